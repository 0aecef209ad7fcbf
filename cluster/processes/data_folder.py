"""The folder `data` of a run, with the files of its containers. It is removed however the run ends.

A killed driver can't do that, so a small cleanup process does: it waits until the driver closes its pipe, and until no
host and no container holds a lock. It runs this file as a script, which imports nothing from splitbrain.
"""

import fcntl
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

FOLDER = "data"
CONTAINER_LOCK = ".hosts"  # the suffix of the file that is locked while a container has a process
PATIENCE_S = 30.0
ATTEMPTS = 3  # a container that was just starting may add a file before it notices that its host is gone


@contextmanager
def data_folder(run: Path) -> Iterator[None]:
    """Create a run's data folder, and remove it when the block ends or this process is killed. Raises OSError."""
    folder = run.absolute() / FOLDER
    folder.mkdir()
    cleanup = subprocess.Popen(
        [sys.executable, "-ISE", __file__, folder],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        start_new_session=True,  # so that Ctrl-C at the terminal does not reach it
        cwd="/",
    )
    try:
        yield
    finally:
        with suppress(subprocess.TimeoutExpired):  # it goes on waiting for a host that hangs
            cleanup.communicate(timeout=PATIENCE_S)


def hold(folder: Path) -> int:
    """Keep a data folder from being removed until the returned descriptor is closed. Raises OSError if it is gone."""
    descriptor = os.open(folder, os.O_RDONLY)
    fcntl.flock(descriptor, fcntl.LOCK_SH)
    return descriptor


def remove(folder: Path) -> None:
    """Remove a data folder once none of its containers has a process left."""
    for _ in range(ATTEMPTS):
        for path in folder.glob(f"*{CONTAINER_LOCK}"):
            with suppress(OSError), path.open("rb") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
        for parent, names, _ in os.walk(folder):
            for path in (Path(parent, name) for name in names):
                with suppress(OSError):
                    if not path.is_symlink():
                        path.chmod(0o700)  # a program may have made a folder read-only
        shutil.rmtree(folder, ignore_errors=True)


def main() -> None:
    """Wait for the end of standard input and of all hosts, then remove the folder."""
    folder = Path(sys.argv[1])
    if os.fork():
        return  # daemonise, since Ray kills the children of a job's driver along with it
    sys.stdin.buffer.read()
    fcntl.flock(os.open(folder, os.O_RDONLY), fcntl.LOCK_EX)
    remove(folder)


if __name__ == "__main__":
    main()
