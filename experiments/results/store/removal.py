"""Removes runs from a store: those that are named, or those no longer needed, but never one in progress."""

import fcntl
import os
import re
import shutil
import time
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence, Set
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.store_folders import GROUPS, INPUTS
from splitbrain.cluster.whole_files import DRAFTS
from splitbrain.experiments.results.store.activity import PREFIX
from splitbrain.experiments.results.store.cache_files import (
    CACHE,
    CacheFile,
    cache_files,
    code_hash,
    content_name,
    content_of,
)
from splitbrain.experiments.results.store.errors import StoreError, as_store_error
from splitbrain.experiments.results.store.groups import ID, mark_finished
from splitbrain.experiments.results.store.index import INDEX, LOCK, Entry, entries, locked

ABANDONED_NS = 3600 * 1_000_000_000  # a draft unchanged for this long has been abandoned
DRAFT = re.compile(r"\.\d{8}-\d{6}-.+")  # a hidden run folder: being created, unpacked or removed


class Unneeded(NamedTuple):
    """A path that `gc` would remove, and why."""

    path: Path
    why: str
    run: str = ""  # its id, if it is a run
    size_bytes: int = 0
    cached: tuple[CacheFile, ...] = ()  # if it is the cache: the files to remove from it


def unneeded(
    store: Path, known: Sequence[Entry], *, older_than_ns: int | None = None, keep: int | None = None
) -> list[Unneeded]:
    """What `gc` removes: runs that were cut off, failed or interrupted, drafts left by killed processes, and the
    cached results that no remaining run can use.

    Runs with a tag or a note, and those in progress, are always kept.

    Args:
        older_than_ns: also select complete runs older than this.
        keep: also select all but this many of the newest complete runs of each experiment and variant.
    """
    now_ns, garbage = time.time_ns(), list(_leftovers(store, known))
    complete_so_far = Counter[tuple[str, str | None]]()
    for entry in reversed(known):
        kind = (entry.experiment, entry.variant)
        why = ""
        if entry.state in ("cut off", "failed", "interrupted"):
            why = entry.state
        elif entry.state == "complete":
            complete_so_far[kind] += 1
            if older_than_ns is not None and now_ns - entry.created_ns > older_than_ns:
                why = "old"
            elif keep is not None and complete_so_far[kind] > keep:
                why = f"{complete_so_far[kind] - 1} newer of its kind"
        if why and not entry.tags and not entry.note:
            path = store / entry.folder
            garbage.append(Unneeded(path, why, entry.run, size_bytes(path)))
    removed = {candidate.path.name for candidate in garbage}
    if files := _unusable_results(store, _content_names(entry for entry in known if entry.folder not in removed)):
        why = "cached results of removed runs or other versions"
        garbage.append(Unneeded(store / CACHE, why, size_bytes=sum(file.size_bytes for file in files), cached=files))
    return garbage


def _unusable_results(store: Path, remaining: Set[str]) -> tuple[CacheFile, ...]:
    unusable = []
    for file in cache_files(store):
        cached = content_of(file.path)
        if cached is None or cached.code != code_hash() or not cached.runs <= remaining:
            unusable.append(file)
    return tuple(unusable)


def results_lost_with(store: Path, paths: Collection[Path]) -> list[CacheFile]:
    """The cached results that follow from some runs, unless a copy of each remains. Raises StoreError."""
    if not (files := list(cache_files(store))):
        return []
    folders, stored = {path.name for path in paths}, entries(store)
    lost = _content_names(stored) - _content_names(entry for entry in stored if entry.folder not in folders)
    return [file for file in files if (cached := content_of(file.path)) and cached.runs & lost]


def _content_names(runs: Iterable[Entry]) -> set[str]:
    return {content_name(entry.run, entry.digest) for entry in runs}


def _leftovers(store: Path, known: Sequence[Entry]) -> Iterator[Unneeded]:
    """Drafts that a killed process left, and the progress of work that has ended."""
    try:
        hidden = [Path(child.path) for child in os.scandir(store) if child.name.startswith(".")]
    except FileNotFoundError:
        return
    ended = [path for path in hidden if path.name.startswith(PREFIX) and not locked(path)]
    groups = {entry.group for entry in known}
    of_groups = (path for folder in (INPUTS, GROUPS) for path in store.glob(f"{folder}/*") if ID.fullmatch(path.stem))
    ended += [path for path in of_groups if path.stem not in groups and not locked(path)]
    drafts = [path for path in hidden if DRAFT.fullmatch(path.name) or path.name.startswith(f"{INDEX}.")]
    for path in sorted([*drafts, *ended, *store.glob(DRAFTS), *store.glob(f"[!.]*/{DRAFTS}")]):
        try:
            idle_ns = time.time_ns() - path.stat().st_mtime_ns
        except FileNotFoundError:
            continue
        if idle_ns > ABANDONED_NS:
            why = "progress of work that has ended" if path in ended else "left behind by a process that was killed"
            yield Unneeded(path, why, size_bytes=size_bytes(path))


def prepare_removal(store: Path, paths: Collection[Path]) -> None:
    """Keep the finished groups that lose some of their runs from looking interrupted. Raises StoreError."""
    folders, stored = {path.name for path in paths}, entries(store)
    remaining = {entry.group for entry in stored if entry.folder not in folders}
    mark_finished(store, remaining & {entry.group for entry in stored if entry.folder in folders})


def remove(path: Path) -> None:
    """Remove a run's folder atomically, or a draft.

    Raises: StoreError if the run is in progress, or its files can't be removed.
    """
    if not path.is_dir():
        path.unlink(missing_ok=True)
        return
    with as_store_error(f"{path} can't be removed"), _holding_lock(path):
        hidden = path if path.name.startswith(".") else path.with_name(f".{path.name}")
        path.rename(hidden)
        shutil.rmtree(hidden)


@contextmanager
def _holding_lock(folder: Path) -> Iterator[None]:
    """Take a run's lock. Raises StoreError if the run is in progress, since its driver then holds the lock."""
    try:
        descriptor = os.open(folder / LOCK, os.O_RDWR)
    except FileNotFoundError:  # the run has no lock file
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
