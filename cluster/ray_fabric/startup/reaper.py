"""The reaper: a small process that kills the Ray processes that a driver leaves behind.

A killed driver can't clean up, and a Ray worker that was just starting then waits a minute for its raylet. All
processes of a Ray that we started carry a mark in their environment, or log into its folder. The reaper holds the
read end of a pipe. When the driver closes the other end, or is killed, the reaper gives Ray a moment to clean up,
kills all remaining processes, and removes the folder.

It runs as a script and imports nothing from splitbrain, so that it starts in milliseconds.
"""

import os
import shutil
import signal
import subprocess
import sys
import time

MARK = "SPLITBRAIN_RAY"
CLEAN_EXIT = b"all in order"
GRACE_S = 1.0
PATIENCE_S = 8.0
POLL_EVERY_S = 0.1
PROC = "/proc"


def start_reaper(mark: str, folder: str) -> subprocess.Popen[bytes]:
    """Start a reaper for the processes with this mark. It acts when its `stdin` is closed, and then exits."""
    return subprocess.Popen(
        [sys.executable, "-ISE", __file__, mark, folder],
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        start_new_session=True,  # so that Ctrl-C at the terminal does not reach it
        cwd="/",
    )


def dismiss(guardian: subprocess.Popen[bytes]) -> None:
    """Signal a clean shutdown to the reaper, and wait until it has cleaned up."""
    guardian.communicate(CLEAN_EXIT)


def processes_of(mark: str, folder: str) -> list[int]:
    """The pids of the live processes that carry this mark or hold a file of this folder open."""
    if not os.path.isdir(f"{PROC}/self"):
        return _processes_by_ps(mark, folder)
    marker = f"{MARK}={mark}".encode()
    pids = []
    for name in os.listdir(PROC):
        if not name.isdecimal() or int(name) == os.getpid():
            continue
        try:
            with open(f"{PROC}/{name}/environ", "rb") as file:
                marked = marker in file.read().split(b"\0")
            # Some Ray processes overwrite their environment with their title, but all hold a file of the folder open.
            if marked or _holds_a_file_of(folder, f"{PROC}/{name}/fd"):
                pids.append(int(name))
        except OSError:
            continue  # it has exited, belongs to another user, or is a zombie
    return pids


def _processes_by_ps(mark: str, folder: str) -> list[int]:
    """Like `processes_of`, without /proc (macOS): the processes that `ps` lists with the mark or the folder.

    `ps` lists each command with its environment, and Ray's processes have the folder in their arguments.
    """
    listed = subprocess.run(["ps", "axeww", "-o", "pid=,command="], capture_output=True, check=False).stdout
    lines = [line.split(maxsplit=1) for line in listed.decode(errors="replace").splitlines()]
    markers = f"{MARK}={mark}", f"{folder}/"
    pids = [int(pid) for pid, *command in lines if any(marker in "".join(command) for marker in markers)]
    return [pid for pid in pids if pid != os.getpid()]


def _holds_a_file_of(folder: str, descriptors: str) -> bool:
    for descriptor in os.listdir(descriptors):
        try:
            if os.readlink(f"{descriptors}/{descriptor}").startswith(f"{folder}/"):
                return True
        except OSError:
            continue  # it was closed meanwhile
    return False


def main() -> None:
    """Wait for the end of standard input, then clean up."""
    mark, folder = sys.argv[1:]
    driver = os.getppid()  # it logs into the folder too, but must not be killed
    is_clean_exit = sys.stdin.buffer.read() == CLEAN_EXIT
    began_s = time.monotonic()
    while (age_s := time.monotonic() - began_s) < PATIENCE_S:
        remaining = [pid for pid in processes_of(mark, folder) if pid != driver]
        if not remaining and (is_clean_exit or age_s > GRACE_S):
            break  # after a kill, wait GRACE_S: a process just started may appear late
        if age_s > GRACE_S:
            for pid in remaining:
                try:
                    os.kill(pid, signal.SIGKILL)
                except ProcessLookupError:
                    continue
        time.sleep(POLL_EVERY_S)
    shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
