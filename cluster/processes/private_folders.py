"""Gives a container its own /tmp, /var/tmp, /run and /dev/shm, where servers put sockets and lock files.

Otherwise two nodes would collide there, reach each other without the network, and leave files on the machine. The
user's files stay visible: each is mounted at its usual path.
"""

import os
import shutil
import sys
from collections.abc import Collection, Iterable
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.processes.namespaces import MS_BIND, MS_REC, mount

NODE_FOLDER = "/run/node"  # the path of a node's folder in virtual time, and a link to it in real time
FIXED = "/run/splitbrain"  # has what a node sees of the machine at fixed paths, in virtual time or with an image
CLIENT_DIR = f"{FIXED}/client"
ON_DISK = ("/tmp", "/var/tmp")  # their files survive a crash, since some servers keep their data there by default
IN_MEMORY = ("/run", "/dev/shm")
USERS_FILES = ("/run/media", "/run/secrets")
EXPECTED = ("/run/lock", "/run/postgresql")  # packages create these, and programs fail without them
OF_PROCESSES = (".lock", ".pid")
MOST_ENTRIES = 5000  # mounting more would delay each start by seconds


class PrivateFolders(NamedTuple):
    """The folders that a container has replaced."""

    folders: list[Path]
    visible: set[Path]  # the machine's entries in them

    def has(self, path: str) -> bool:
        """Whether a path without links is the container's own."""
        way = {Path(path), *Path(path).parents}
        return not way.isdisjoint(self.folders) and way.isdisjoint(self.visible)


def make_private(storage: Path, needed: Iterable[str], run: Path | None = None) -> PrivateFolders:
    """Replace the shared folders. Raises OSError.

    Args:
        storage: the folder that holds the container's own /tmp and /var/tmp.
        needed: paths that must stay visible, even in /run and /dev/shm.
        run: the folder that becomes its /run; by default an empty one.
    """
    private = PrivateFolders([], set())
    paths = [Path(path) for path in (str(storage), *USERS_FILES, *needed) if os.path.isabs(path)]
    on_the_way = {way for path in paths for form in (path, path.resolve()) for way in (form, *form.parents)}
    for folder in _existing(ON_DISK):
        entries = [entry for entry in folder.iterdir() if entry in on_the_way or entry.suffix not in OF_PROCESSES]
        if len(entries) > MOST_ENTRIES:
            sys.stderr.write(f"splitbrain: {folder} has over {MOST_ENTRIES:,} entries, so all nodes share it\n")
            continue
        own = storage / "-".join(folder.parts[1:])
        own.mkdir(parents=True, exist_ok=True)
        private.visible.update(_replace(folder, own, entries))
        private.folders.append(folder)
    for folder in _existing(IN_MEMORY):
        entries = [entry for entry in folder.iterdir() if entry in on_the_way]
        private.visible.update(_replace(folder, run if folder == Path("/run") else None, entries))
        private.folders.append(folder)
    for path in EXPECTED:
        with suppress(OSError):
            os.mkdir(path)
    return private


def _existing(paths: Iterable[str]) -> Iterable[Path]:
    return dict.fromkeys(Path(path).resolve() for path in paths if os.access(path, os.R_OK))


def _replace(folder: Path, own: Path | None, entries: list[Path]) -> list[Path]:
    """Mount `own`, or an empty tmpfs, on a folder. Of its entries, these stay visible. Returns the mounted ones."""
    shared, mounted = os.open(folder, os.O_RDONLY), []
    if own is None:
        mount("tmpfs", folder, "tmpfs")
    else:
        mount(own, folder, flags=MS_BIND)
    for entry in entries:
        original = Path(f"/proc/self/fd/{shared}/{entry.name}")
        with suppress(OSError):  # it is gone by now, or the container has its own of this name
            if original.is_symlink():
                entry.symlink_to(original.readlink())
            elif original.is_dir() or original.is_file():
                entry.mkdir(exist_ok=True) if original.is_dir() else entry.touch()
                mount(original, entry, flags=MS_BIND | MS_REC)
                mounted.append(entry)
    os.close(shared)
    return mounted


def clear_run(root: Path, kept: Collection[str]) -> None:
    """Empty the /run of a node in virtual time, as a boot does, except for these paths. `root` is the node's `/`."""
    for name in os.listdir(f"{root}/run"):
        if any(f"{path}/".startswith(f"/run/{name}/") for path in kept) or f"/run/{name}".startswith(f"{NODE_FOLDER}."):
            continue
        if (entry := root / "run" / name).is_symlink() or not entry.is_dir():
            entry.unlink()
        else:
            shutil.rmtree(entry, ignore_errors=True)
    for path in EXPECTED:
        os.makedirs(f"{root}{path}", exist_ok=True)
