"""The progress of runs, batches and hunts, for other processes to read.

It is the first line of a file whose lock the working process holds, so a killed one can't look alive. A run uses its
lock file, and a batch or a hunt has `.activity-ID` in the store. The line is overwritten in place, because a new file
would not have the lock; its checksum reveals a torn read. No error here ends the work that it describes.
"""

import fcntl
import os
import secrets
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any, Literal, TypeVar

import msgspec

from splitbrain.experiments.results.store.checksums import fails_checksum, with_checksum
from splitbrain.experiments.results.store.index import locked
from splitbrain.experiments.text.decoding import decode_json

PREFIX = ".activity-"
LONGEST_BYTES = 65_536
READS = 3  # before a line counts as damaged, not as torn
ENDINGS = ("finished", "interrupted", "failed")
T = TypeVar("T")


class RunProgress(msgspec.Struct, frozen=True):
    """How far a run is."""

    now_ns: int


class Activity(msgspec.Struct, frozen=True, kw_only=True):
    """How far a batch of runs or a hunt is."""

    kind: Literal["experiment", "sweep", "hunt"]
    name: str
    total: int  # runs; a hunt may end sooner
    done: int = 0
    failed: int = 0  # runs that are not ok, or a hunt's findings
    group: str = ""
    budget_s: float | None = None
    state: str = "running"  # or shrinking, rerunning, or one of ENDINGS; `activities` adds killed
    began_ns: int = msgspec.field(default_factory=time.time_ns)
    updated_ns: int = 0


@contextmanager
def published(store: Path, activity: Activity, *, keep: bool = False) -> Iterator[Callable[..., None]]:
    """Publish an activity while the block runs. Yields a function that changes its fields, given as keywords.

    Args:
        keep: leave the file with the last state, until `gc` removes it.
    """
    path, descriptor = store.absolute() / f"{PREFIX}{secrets.token_hex(4)}", None

    def update(**changes: Any) -> None:
        nonlocal activity
        activity = msgspec.structs.replace(activity, updated_ns=time.time_ns(), **changes)
        if descriptor is not None:
            write_progress(descriptor, activity)

    with ExitStack() as stack:
        with suppress(OSError):
            store.mkdir(parents=True, exist_ok=True)
            descriptor = os.open(path, os.O_CREAT | os.O_EXCL | os.O_RDWR, 0o644)
            stack.callback(os.close, descriptor)
            fcntl.flock(descriptor, fcntl.LOCK_EX)
        try:
            update()
            yield update
        except BaseException as error:
            update(state="failed" if isinstance(error, Exception) else "interrupted")
            raise
        finally:
            if not keep:
                with suppress(OSError):
                    path.unlink()


def activities(store: Path) -> list[Activity]:
    """The activities of a store, newest first."""
    found = []
    for path in store.glob(f"{PREFIX}*"):
        with suppress(OSError):
            is_alive = path.is_file() and locked(path)  # checked first: an unlocked file has its last line
            if (activity := read_progress(path, Activity)) is not None:
                is_killed = not is_alive and activity.state not in ENDINGS
                found.append(msgspec.structs.replace(activity, state="killed") if is_killed else activity)
    return sorted(found, key=lambda activity: -activity.began_ns)


def write_progress(descriptor: int, progress: Activity | RunProgress) -> None:
    """Replace the first line of a locked file."""
    with suppress(OSError, UnicodeError, OverflowError):
        os.pwrite(descriptor, with_checksum(msgspec.json.encode(progress)) + b"\n", 0)


def read_progress(path: Path, kind: type[T]) -> T | None:
    """The progress in a file; None if it has none, or can't be read."""
    if not path.is_file() or path.is_symlink():
        return None
    for _ in range(READS):
        with suppress(OSError, msgspec.DecodeError, UnicodeError), path.open("rb") as file:
            if not fails_checksum(line := file.readline(LONGEST_BYTES).rstrip()):
                return decode_json(line, kind)
    return None
