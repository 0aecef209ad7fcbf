"""A run's folder on another machine than its driver's, kept as long as one of the run's hosts is there.

A killed driver can't clean up, and a machine that is cut off gets no message. So every host's process holds a lock on
the folder, which the kernel releases when the process ends. A small separate process, the caretaker, waits until there
is no lock any more, and removes the folder.

It runs as a script, without anything imported from here, so that it starts in milliseconds.
"""

import contextlib
import fcntl
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

GRACE_S = 60.0  # for the next process of a killed host to start
OVER = "over"


def lodge(folder: Path, host: str) -> None:
    """Use a run's folder until this process ends. An earlier process of the same host is ended first.

    It should be gone already, but on a machine that was cut off the order to end may not have arrived.
    """
    while not _is_shared(folder):
        continue  # a caretaker has just removed it
    keeping = _open(folder / "caretaker")
    with contextlib.suppress(BlockingIOError):  # a caretaker exists already
        fcntl.flock(keeping, fcntl.LOCK_EX | fcntl.LOCK_NB)
        subprocess.run([sys.executable, "-ISE", __file__, folder], pass_fds=[keeping], cwd="/", check=True)
    os.close(keeping)
    _evict(folder / f"{host}.process")


def leave(folder: Path) -> None:
    """Mark the run as over: its folder is removed with the last of its processes."""
    (folder / OVER).touch()


def _evict(path: Path) -> None:
    """End any other process that the host has here."""
    mine = _open(path)
    try:
        fcntl.flock(mine, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        with contextlib.suppress(ProcessLookupError, ValueError):
            os.kill(int(path.read_text()), signal.SIGKILL)
        fcntl.flock(mine, fcntl.LOCK_EX)
    os.truncate(mine, 0)
    os.write(mine, str(os.getpid()).encode())


def _is_shared(folder: Path) -> bool:
    """Take a shared lock on the folder; False if it was removed meanwhile."""
    folder.mkdir(exist_ok=True)
    try:
        lock = _open(folder / "lock")
    except FileNotFoundError:
        return False
    fcntl.flock(lock, fcntl.LOCK_SH)
    return os.fstat(lock).st_nlink > 0


def _open(path: Path) -> int:
    """Open a file that stays open, with its lock, until the process ends."""
    return os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)


def main() -> None:
    """Wait until no process uses the folder any more, then remove it."""
    folder = Path(sys.argv[1])
    if os.fork():
        return  # Ray ends its workers' children with them; this process must have no such parent
    os.setsid()
    for stream in (0, 1, 2):
        os.dup2(os.open(os.devnull, os.O_RDWR), stream)
    lock = _open(folder / "lock")
    while True:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / OVER).exists():
            fcntl.flock(lock, fcntl.LOCK_UN)
            time.sleep(GRACE_S)
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                continue
        shutil.rmtree(folder, ignore_errors=True)
        return


if __name__ == "__main__":
    main()
