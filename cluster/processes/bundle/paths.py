"""The fixed paths of a node that has an image, and how a path is resolved inside an image."""

import os
from collections.abc import Iterable
from pathlib import Path

from splitbrain.cluster.processes.private_folders import FIXED

FOLDER = f"{FIXED}/image"
BUNDLE = f"{FOLDER}/bundle"  # shows the bundle's files
ROOT = f"{FOLDER}/root"  # the server's `/`; see IMAGE_ROOT in stepper/roots.c
SHELL = f"{FOLDER}/shell"  # the machine's shell, with its libraries
PROFILE = f"{FOLDER}/profile"  # a script that sets the variables, the working folder and "$@"
HOST_NAME = f"{FOLDER}/hostname"  # the image's /etc/hostname
ENTER = f"{FOLDER}/enter.py"
IN_IMAGE = f"{FOLDER}/in-image"  # the program $IN_IMAGE
OF_THE_NODE = ("/run", "/dev", "/proc", "/sys")  # the same inside and outside the image

MOST_LINKS = 40  # as in Linux


def is_within(path: str, folder: str) -> bool:
    """Whether a path is a folder or below it. Both are absolute and normalized."""
    return f"{path}/".startswith(f"{folder.rstrip('/')}/")


def is_in_any(path: str, folders: Iterable[str]) -> bool:
    return any(is_within(path, folder) for folder in folders)


def entries(folder: Path) -> list[Path]:
    """Those of a folder, if it is one. They are sorted, since the order of creation decides the numbers of inodes."""
    return sorted(folder.iterdir()) if folder.is_dir() else []


def resolve(root: str, path: str, *, follows_last: bool = True) -> str:
    """As `os.path.realpath` for a process with this root. The result is a path inside the root, too.

    Links in /proc stay, since they depend on the process that reads them.
    """
    resolved, remaining, links = "/", path.split("/"), 0
    while remaining:
        candidate = os.path.normpath(os.path.join(resolved, remaining.pop(0)))
        may_follow = (follows_last or remaining) and links < MOST_LINKS and not is_within(candidate, "/proc")
        if may_follow and os.path.islink(root + candidate):
            target = os.readlink(root + candidate)
            remaining = target.split("/") + remaining
            links += 1
            if os.path.isabs(target):
                resolved = "/"
        else:
            resolved = candidate
    return resolved
