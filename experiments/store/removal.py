"""Removes runs from a store: those that are named, or those no longer needed, but never one in progress."""

import fcntl
import os
import re
import shutil
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.whole_files import DRAFTS
from splitbrain.experiments.store.errors import StoreError
from splitbrain.experiments.store.index import INDEX, LOCK, Entry

ABANDONED_NS = 3600 * 1_000_000_000  # a draft that has not changed for this long belongs to no process
DRAFT = re.compile(r"\.\d{8}-\d{6}-.+")  # of a run's folder: being made, brought from elsewhere, or removed


class Unneeded(NamedTuple):
    """What `gc` would remove, and why."""

    path: Path
    why: str
    run: str = ""  # its id, if it is a run
    size_bytes: int = 0


def unneeded(
    store: Path, known: Sequence[Entry], *, older_than_ns: int | None = None, keep: int | None = None
) -> list[Unneeded]:
    """Unneeded runs: those that were cut off, failed or interrupted, and what a killed process left behind.

    Runs with a tag or a note, and those in progress, are always needed.

    Args:
        older_than_ns: complete runs of this age too.
        keep: of each experiment and variant, complete runs but for this many of the newest too.
    """
    now_ns, found, newer = time.time_ns(), list(_leftovers(store)), dict[tuple[str, str | None], int]()
    for entry in reversed(known):
        point = (entry.experiment, entry.variant)
        why = ""
        if entry.state in ("cut off", "failed", "interrupted"):
            why = entry.state
        elif entry.state == "complete":
            newer[point] = newer.get(point, 0) + 1
            if older_than_ns is not None and now_ns - entry.created_ns > older_than_ns:
                why = "old"
            elif keep is not None and newer[point] > keep:
                why = f"{newer[point] - 1} newer of its kind"
        if why and not entry.tags and not entry.note:
            path = store / entry.folder
            found.append(Unneeded(path, why, entry.run, size_bytes(path)))
    return found


def _leftovers(store: Path) -> Iterator[Unneeded]:
    """Drafts that a killed process left."""
    try:
        paths = [Path(one.path) for one in os.scandir(store) if one.name.startswith(".") and one.name != INDEX]
    except FileNotFoundError:
        return
    paths = [path for path in paths if DRAFT.fullmatch(path.name) or path.name.startswith(f"{INDEX}.")]
    for path in sorted([*paths, *store.glob(DRAFTS), *store.glob(f"[!.]*/{DRAFTS}")]):
        try:
            idle_ns = time.time_ns() - path.stat().st_mtime_ns
        except FileNotFoundError:
            continue
        if idle_ns > ABANDONED_NS:
            yield Unneeded(path, "left behind by a process that was killed", size_bytes=size_bytes(path))


def remove(path: Path) -> None:
    """Remove a run's folder; no reader ever sees a part of it.

    Raises: StoreError if the run is in progress, or its files can't be removed.
    """
    if not path.is_dir():
        path.unlink(missing_ok=True)
        return
    try:
        with _ours(path):
            hidden = path if path.name.startswith(".") else path.with_name(f".{path.name}")
            path.rename(hidden)
            shutil.rmtree(hidden)
    except OSError as error:
        raise StoreError(f"{path} can't be removed: {error.strerror or error}") from error


@contextmanager
def _ours(folder: Path) -> Iterator[None]:
    """Hold a run's lock, which its driver holds while it runs."""
    try:
        descriptor = os.open(folder / LOCK, os.O_RDWR)
    except FileNotFoundError:  # from a version without one
        yield
        return
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield
    except BlockingIOError as error:
        raise StoreError(f"{folder.name} is in progress; end it first, as with Ctrl-C where it runs") from error
    finally:
        os.close(descriptor)


def size_bytes(path: Path) -> int:
    """The total size of a folder's files."""
    if not path.is_dir():
        return path.lstat().st_size
    return sum(file.lstat().st_size for file in path.rglob("*"))


def size_text(size: int) -> str:
    """A size as people read it."""
    for unit, of in (("GB", 10**9), ("MB", 10**6), ("kB", 10**3)):
        if size >= of:
            return f"{size / of:.3g} {unit}"
    return f"{size} B"
