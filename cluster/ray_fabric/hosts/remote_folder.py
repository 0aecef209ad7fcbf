"""A run's temporary folder on a remote machine, kept as long as one of the run's hosts runs there.

A killed driver can't clean up, and a machine that is cut off gets no message. So every host's process holds a lock on
the folder, which the kernel releases when the process ends. A small cleanup process waits until no lock is held, and
removes the folder.

That process runs this file as a script, which imports nothing from splitbrain, so that it starts in milliseconds.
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

GRACE_S = 60.0  # time for a killed host's replacement to start
OVER = "over"


def hold_folder(folder: Path, host: str) -> None:
    """Hold a run's folder until this process ends, and kill any earlier process of the same host.

    That process should be gone already, but the kill may not have reached a machine that was cut off.
    """
    while not _lock_shared(folder):
        continue  # a cleanup process has just removed it
    cleanup_lock = _open(folder / "caretaker")
    with contextlib.suppress(BlockingIOError):  # a cleanup process exists already
        fcntl.flock(cleanup_lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        subprocess.run([sys.executable, "-ISE", __file__, folder], pass_fds=[cleanup_lock], cwd="/", check=True)
    os.close(cleanup_lock)
    _evict(folder / f"{host}.process")


def leave(folder: Path) -> None:
    """Mark the run as over: its folder is removed with the last of its processes."""
    (folder / OVER).touch()


def _evict(path: Path) -> None:
    """Kill the process that holds this host's pid file, if any, and take the file over."""
    pid_file = _open(path)
    try:
        fcntl.flock(pid_file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        with contextlib.suppress(ProcessLookupError, ValueError):
            os.kill(int(path.read_text()), signal.SIGKILL)
        fcntl.flock(pid_file, fcntl.LOCK_EX)
    os.truncate(pid_file, 0)
    os.write(pid_file, str(os.getpid()).encode())


def _lock_shared(folder: Path) -> bool:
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
        return  # daemonise, since Ray kills a worker's children along with it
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
