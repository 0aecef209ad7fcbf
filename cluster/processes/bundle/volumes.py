"""Copies the volumes of an image into a node's folder, and what the image has in /run into the node's /run."""

import os
import shutil
import stat
from pathlib import Path

from splitbrain.cluster.processes.bundle.paths import BUNDLE, OF_THE_NODE, entries, is_in_any, is_within, resolve
from splitbrain.cluster.processes.private_folders import NODE_FOLDER


def copy_missing(volumes: tuple[str, ...]) -> None:
    """Copy what the node lacks. The volumes have no links, and are sorted. Raises OSError."""
    for volume in volumes:
        copy, original = Path(NODE_FOLDER + volume), Path(BUNDLE + volume)
        if not is_within(target := os.path.realpath(copy), NODE_FOLDER):
            raise OSError(
                f"the volume {volume} is a link to {target}, where no fault reaches it; "
                "keep it in the node's folder, and copy files into it"
            )
        if copy.exists():
            continue
        copy.parent.mkdir(parents=True, exist_ok=True)
        if original.exists():
            _copy(original, copy, volumes)
        else:
            copy.mkdir()
    for original in entries(Path(BUNDLE + resolve(BUNDLE, "/run"))):  # such as the folder of a server's socket
        if not os.path.lexists(copy := Path("/run", original.name)):
            _copy(original, copy, volumes)


def _copy(original: Path, copy: Path, volumes: tuple[str, ...]) -> None:
    """Copy a tree. All of it becomes writable, as it is for root, whom most images expect."""
    mode = original.lstat().st_mode
    if stat.S_ISLNK(mode):
        copy.symlink_to(_link_target(original, volumes))
    elif stat.S_ISREG(mode):
        shutil.copyfile(original, copy)
        copy.chmod(stat.S_IMODE(mode) | stat.S_IRUSR | stat.S_IWUSR)
    elif stat.S_ISDIR(mode):
        copy.mkdir()
        copy.chmod(stat.S_IMODE(mode) | stat.S_IRWXU)
        for entry in entries(original):
            _copy(entry, copy / entry.name, volumes)


def _link_target(link: Path, volumes: tuple[str, ...]) -> str:
    """A target that means the same file inside and outside the image.

    `setup` has the machine's root. With the image's own target, it would write to a file of the machine.
    """
    target = os.readlink(link)
    folder = str(link.parent).removeprefix(BUNDLE)
    next_path = resolve(BUNDLE, os.path.join(folder, target), follows_last=False)
    if is_in_any(next_path, volumes):
        is_direct = not os.path.isabs(target) and os.path.normpath(os.path.join(folder, target)) == next_path
        return target if is_direct else NODE_FOLDER + next_path
    last_path = resolve(BUNDLE, next_path)
    if is_in_any(last_path, volumes):
        return NODE_FOLDER + last_path
    if is_in_any(last_path, OF_THE_NODE):
        return last_path
    return BUNDLE + last_path
