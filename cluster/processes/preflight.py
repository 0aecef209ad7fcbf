"""Whether this machine can run a real system. Each problem is one line with its remedy.

As a program, it creates an empty container, and fails if the kernel refuses a step.
"""

import glob
import os
import re
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import closing
from functools import cache
from importlib.util import find_spec
from pathlib import Path

from splitbrain.actors.real.addresses import NETMASK, address_of
from splitbrain.actors.real.faults import CLOCK_FAULTS, FSYNC_FAULTS, POWER_LOSS
from splitbrain.actors.real.requirements import Program
from splitbrain.actors.real.server import RealServer, RealSettings, ServerSettings
from splitbrain.cluster.failures import CannotStep
from splitbrain.cluster.processes.bundle.image import has_image
from splitbrain.cluster.processes.bundle.problems import image_problems, platform_problems
from splitbrain.cluster.processes.executables import users_variable, why_unusable

SYSCTL = Path("/proc/sys")
FORBIDDING = {
    "kernel.apparmor_restrict_unprivileged_userns": ("1", "AppArmor restricts them, as on Ubuntu 24.04", "0"),
    "kernel.unprivileged_userns_clone": ("0", "they are disabled", "1"),
    "user.max_user_namespaces": ("0", "they are disabled", "10000"),
}
"""A kernel setting -> the value that forbids containers, the reason, and a value that allows them."""
IN_CLIENT_DIR = re.compile(r'\s*(?:exec\s+)?"?\$CLIENT_DIR/([\w./-]+)"?(?:\s|$)')  # a command's first word
OTHER_REMEDY = "in Docker, add `--security-opt seccomp=unconfined --security-opt apparmor=unconfined`"


def problems(
    kind: type[RealServer], settings: RealSettings, faults: Iterable[str] = (), *, with_programs: bool = True
) -> Iterator[str]:
    """Everything that a real system lacks on this machine. A machine with only its clients needs no programs."""
    if sys.platform != "linux":
        yield f"real servers need Linux namespaces, and this is {sys.platform}; run splitbrain in a Linux VM"
        return
    path = search_path(kind, settings)
    if with_programs:
        for program in kind.programs(settings):
            if (problem := why_unusable(program, path)) is not None:
                yield problem
    if with_programs and isinstance(settings, ServerSettings):
        yield from _unbuilt_go_programs(settings)
    if with_programs and has_image(settings):
        yield from list(image_problems(settings)) or platform_problems(settings)
    for library in kind.libraries:
        if find_spec(library) is None:
            yield (
                f"the client needs the Python package {library}; "
                "install the extra, as with `pip install '.[servers]'` in splitbrain's checkout"
            )
    if settings.clock == "virtual":
        yield from filter(None, [_why_no_virtual_time()])
        return
    yield from filter(None, [_why_no_namespaces()])
    if with_programs:
        yield from _fault_problems({fault for fault in faults if kind.why_unsupported(fault, settings) is None})


def _unbuilt_go_programs(settings: ServerSettings) -> Iterator[str]:
    """The programs of `run` that are missing from the folder of their Go module, if the run can't build them first."""
    if not settings.client_dir or settings.setup or settings.after or settings.restart_ns:
        return
    for match in filter(None, map(IN_CLIENT_DIR.match, settings.run)):
        program = Path(settings.client_dir, match[1])
        if os.path.exists(program.parent / "go.mod") and not os.path.exists(program):
            build = shlex.join(["go", "build", "-C", os.path.relpath(program.parent), "-o", program.name])
            yield f"the server {match[1]} is not built; run `{build}`"


def _why_no_namespaces() -> str | None:
    refusal = _refusal()
    return None if refusal is None else f"real servers need unprivileged user namespaces ({refusal}); {_remedy()}"


@cache
def _why_no_virtual_time() -> str | None:
    """Run a command in an empty node."""
    from splitbrain.cluster.processes.program import why_no_stepper  # imported here: real time doesn't need it
    from splitbrain.cluster.processes.virtual.stepper import NodeStepper  # imported here: real time doesn't need it

    if (reason := why_no_stepper()) is not None:
        return f"servers can't run in virtual time here: {reason}"
    try:
        with closing(NodeStepper("preflight", address_of(0), seed=1, hosts="", environment={})) as stepper:
            stepper.spawn(1, ["/bin/sh", "-c", ":"])
            stepper.step(0, 0)
    except CannotStep as error:
        return _why_no_namespaces() or f"servers can't run in virtual time here: {'; '.join(error.args)}"
    return None


def _fault_problems(faults: set[str]) -> Iterator[str]:
    from splitbrain.cluster.processes import fsyncs, wall_clock  # imported here: they need Linux

    if faults.intersection(FSYNC_FAULTS) and (reason := fsyncs.why_unavailable()) is not None:
        yield reason
    if POWER_LOSS in faults and (reason := fsyncs.why_unavailable(tracks=True)) is not None:
        yield reason
    if faults.intersection(CLOCK_FAULTS) and (reason := wall_clock.why_unavailable()) is not None:
        yield reason


def search_path(kind: type[RealServer], settings: RealSettings) -> str:
    """The PATH of a system's commands: the user's, and then the folders of the programs that are not on it."""
    path = settings.environment().get("PATH") or users_variable("PATH", os.defpath)
    for program in kind.programs(settings):
        if program.folders and not _is_on(path, program):
            candidates = [*glob.glob(program.folders), *_printed_by(program.folder_command, path)]
            folders = [folder for folder in candidates if _is_on(folder, program)]
            path = os.pathsep.join([path, *sorted(folders, key=_version)[-1:]])
    return path


def _printed_by(command: tuple[str, ...], path: str) -> list[str]:
    """The lines that a command prints; none if it is not installed."""
    if not command or not shutil.which(command[0], path=path):
        return []
    return subprocess.run(command, env={"PATH": path}, capture_output=True, text=True, check=False).stdout.splitlines()


def _is_on(path: str, program: Program) -> bool:
    return any(shutil.which(name, path=path) for name in program.names)


def _version(folder: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", folder)]


@cache
def _refusal() -> str | None:
    """The error with which the creation of a container fails; None if it succeeds."""
    with tempfile.NamedTemporaryFile() as hosts_file:
        ended = subprocess.run(
            [sys.executable, "-Pm", __name__, hosts_file.name],
            env=os.environ | {"PYTHONPATH": str(Path(__file__).parents[3])},
            capture_output=True,
            text=True,
            check=False,
        )
    if ended.stdout == "created\n" and not ended.returncode:
        return None
    return ended.stderr.strip().rpartition("\n")[2] or f"the test of them exited with status {ended.returncode}"


def _remedy() -> str:
    for setting, (forbidding, reason, allowing) in FORBIDDING.items():
        file = SYSCTL / setting.replace(".", "/")
        if os.access(file, os.R_OK) and file.read_text().strip() == forbidding:
            return f"{reason}: run `sudo sysctl {setting}={allowing}`"
    return OTHER_REMEDY


def main() -> None:
    """Take the steps that a container's process 1 takes."""
    from splitbrain.cluster.processes import namespaces  # imported here: only this program needs them
    from splitbrain.cluster.processes.device import create_device

    control, _other_end = socket.socketpair()
    try:
        namespaces.become_init(control.fileno())
        namespaces.set_up_host("preflight", Path(sys.argv[1]))
        create_device(address_of(0), NETMASK, RealSettings().mtu).close()
    except OSError as error:
        sys.exit(f"{error.filename}: {error.strerror}" if error.filename else error.strerror)
    sys.stdout.write("created\n")


if __name__ == "__main__":
    main()
