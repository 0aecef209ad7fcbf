"""Why a server can't run from its image on this machine. Each problem has its remedy."""

import os
import re
import shlex
import tarfile
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from splitbrain.actors.real.requirements import program_of
from splitbrain.actors.real.server import ServerSettings
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.processes.bundle.config import Bundle, read_bundle
from splitbrain.cluster.processes.bundle.folder import is_bundle
from splitbrain.cluster.processes.bundle.image import can_be_volume, stop_signal_of
from splitbrain.cluster.processes.bundle.paths import resolve
from splitbrain.cluster.processes.executables import is_shell_word

ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}  # as Linux names them -> as images do
UMOCIS_COMMAND = ("sh",)  # what it writes for an image without one
IMAGE_NAME = re.compile(r"(docker://)?[a-z0-9][\w./:@-]*")
ARCHIVE_SUFFIXES = re.compile(r"\.(tar|tgz|tar\.\w+)$")


def image_problems(settings: ServerSettings) -> Iterator[str]:
    """The problems of a server that has an image, whatever the machine's architecture."""
    image = settings.image
    assert image is not None
    if not is_bundle(image):
        yield _why_no_bundle(image)
        return
    try:
        bundle = read_bundle(image)
        stop_signal_of(bundle, settings)
    except FabricError as error:
        yield str(error)
        return
    if not bundle.is_rootless:
        yield f"the bundle {image} has files of several users; unpack the image again, with `umoci unpack --rootless`"
    yield from _volume_problems(settings, bundle)
    yield from _program_problems(settings, bundle)


def platform_problems(settings: ServerSettings) -> Iterator[str]:
    """Why this machine can't execute an image that has no other problem. Raises FabricError."""
    assert settings.image is not None
    bundle, machine = read_bundle(settings.image), os.uname().machine
    if machine not in ARCHITECTURES:
        yield f"images need {' or '.join(ARCHITECTURES)}, and this is {machine}; install the server instead"
        return
    own = ARCHITECTURES[machine]
    platform = f"{bundle.os or 'linux'}/{bundle.architecture or own}"
    if platform != f"linux/{own}":
        yield (
            f"the image in {settings.image} is built for {platform}, and this machine is linux/{own}; "
            f"fetch it again with `skopeo --override-os linux --override-arch {own} copy`"
        )


def _why_no_bundle(image: str) -> str:
    if os.path.isfile(image):
        return _with_commands(f"{image} is a file", f"{_archive_format(image)}:{image}")
    if os.path.isfile(os.path.join(image, "oci-layout")):
        return _with_commands(f"{image} is a packed image", f"oci:{image}")
    if os.path.isdir(image) and not os.access(image, os.R_OK | os.X_OK):
        return f"the bundle {image} can't be read; unpack the image as the user who runs splitbrain"
    if os.path.isdir(image):
        return f"{image} is not a bundle; `image` names the folder that `umoci unpack --rootless` has made"
    if ARCHIVE_SUFFIXES.search(image) or not IMAGE_NAME.fullmatch(image):
        return f"there is no bundle {image}; each machine needs the folder from `umoci unpack --rootless` at this path"
    source = "docker://" + image.removeprefix("docker://")
    return _with_commands(f"there is no folder {image}, and splitbrain pulls nothing", source)


def _archive_format(path: str) -> str:
    """The name that skopeo has for it. Newer archives of `docker save` are valid in both formats."""
    with suppress(OSError, EOFError, tarfile.TarError), tarfile.open(path) as archive:
        if "manifest.json" not in map(os.path.normpath, archive.getnames()):
            return "oci-archive"
    return "docker-archive"


def _with_commands(reason: str, source: str) -> str:
    last_part = Path(source.partition(":")[2]).name
    name = re.sub(r"\W+", "-", ARCHIVE_SUFFIXES.sub("", last_part)).strip("-") or "image"
    copy = shlex.join(("skopeo", "copy", source, f"oci:{name}-oci:latest"))
    unpack = shlex.join(("umoci", "unpack", "--rootless", "--image", f"{name}-oci:latest", f"{name}-bundle"))
    return f"`image` needs a bundle, but {reason}; run `{copy} && {unpack}`, and write `image: {name}-bundle`"


def _volume_problems(settings: ServerSettings, bundle: Bundle) -> Iterator[str]:
    for volume in settings.volumes:
        if not can_be_volume(resolve(bundle.root, volume)):
            yield (
                f"{volume} can't be in `volumes`, since the node's own /dev, /proc, /run and /sys must stay; "
                "list the folders that the server writes to, or let it write in the node's folder, /run/node"
            )


def _program_problems(settings: ServerSettings, bundle: Bundle) -> Iterator[str]:
    if not settings.run and bundle.arguments in ((), UMOCIS_COMMAND):
        yield f"the image in {settings.image} has no entrypoint and no command; give the server a `run`"
        return
    if settings.setup:  # it may put programs into a volume
        return
    if settings.run:
        programs = [name for name in map(program_of, settings.run) if name and not is_shell_word(name)]
    else:
        programs = list(bundle.arguments[:1])
    search_path = (bundle.variables | settings.environment()).get("PATH", os.defpath)
    for program in programs:
        if not _has_program(bundle, program, search_path):
            yield (
                f"the image in {settings.image} has no program {program}; start one of its own in `run`, "
                f"whose PATH is {search_path}"
            )


def _has_program(bundle: Bundle, program: str, search_path: str) -> bool:
    """A path outside the bundle, as in $CLIENT_DIR, counts as found."""
    folders = [""] if "/" in program else search_path.split(os.pathsep)
    for folder in folders:
        path = resolve(bundle.root, os.path.join(bundle.working_folder, folder, program))
        if os.path.isfile(bundle.root + path) or not can_be_volume(path):
            return True
    return False
