"""Runs a command as the user nobody. Only root can: `unshare --mount python as_nobody.py PATHS COMMAND...`.

PATHS, joined by colons, are the folders that the command needs. They may lie in folders that only root can enter. So
each such folder is covered with an open one that has the needed entries, which only this mount namespace sees.
"""

import os
import stat
import subprocess
import sys
from pathlib import Path

NOBODY = 65534


def is_closed(folder):
    status = folder.stat()
    return status.st_uid != NOBODY and not status.st_mode & stat.S_IXOTH


def cover(folder, names):
    """Put an open folder in the place of a closed one, with these of its entries."""
    closed = os.open(folder, os.O_RDONLY)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", folder], check=True)
    for name in names:
        source, target = Path(f"/proc/self/fd/{closed}/{name}"), folder / name
        if source.is_symlink():
            target.symlink_to(source.readlink())
            continue
        target.mkdir() if source.is_dir() else target.touch()
        subprocess.run(["mount", "--no-canonicalize", "--rbind", source, target], check=True, pass_fds=[closed])
    os.close(closed)


def main():
    named = [Path(path).absolute() for path in sys.argv[1].split(":") if os.path.isdir(path)]
    needed = {*named, *(path.resolve() for path in named)}
    on_the_way = {folder for path in needed for folder in (path, *path.parents)}
    for folder in sorted(on_the_way):  # outer folders first
        if not folder.is_symlink() and is_closed(folder):
            is_whole = not needed.isdisjoint((folder, *folder.parents))
            cover(folder, os.listdir(folder) if is_whole else [way.name for way in on_the_way if way.parent == folder])
    os.chdir(os.getcwd())
    os.setgroups([])
    os.setgid(NOBODY)
    os.setuid(NOBODY)
    os.execv(sys.argv[2], sys.argv[2:])


if __name__ == "__main__":
    main()
