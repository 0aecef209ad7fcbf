"""The files outside the store that this command writes to. They are not among its inputs."""

import fcntl
import os
import stat
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

STANDARD_STREAMS = (1, 2)
LONGEST_PATH_BYTES = 1024  # on macOS

named_outputs: set[Path] = set()  # by options such as --junit


def output_files() -> set[str]:
    """The real paths of the named outputs, and of the files that standard output and standard error go to."""
    paths = {os.path.realpath(path) for path in named_outputs}
    for descriptor in STANDARD_STREAMS:
        with suppress(OSError):
            target = _target_of(descriptor)
            paths.update(_written_by_readers(target) if target.startswith("pipe:") else [target])
    return paths


def _target_of(descriptor: int) -> str:
    if hasattr(fcntl, "F_GETPATH"):  # macOS
        return os.fsdecode(fcntl.fcntl(descriptor, fcntl.F_GETPATH, bytes(LONGEST_PATH_BYTES)).partition(b"\0")[0])
    return os.readlink(f"/proc/self/fd/{descriptor}")


def _written_by_readers(pipe: str) -> Iterator[str]:
    """The files that the next command of a pipeline, such as `tee`, has opened for writing."""
    for process in filter(str.isdigit, os.listdir("/proc")):
        with suppress(OSError):
            if os.getpgid(int(process)) == os.getpgrp() and os.readlink(f"/proc/{process}/fd/0") == pipe:
                links = Path(f"/proc/{process}/fd").iterdir()
                yield from (os.readlink(link) for link in links if link.lstat().st_mode & stat.S_IWUSR)
