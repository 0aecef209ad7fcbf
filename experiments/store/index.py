"""What `list` shows of each run, kept in one file of the store so that 10,000 runs are listed in well under a second.

The index is only a cache of the folders. Each entry has the stamps of the files that it was read from, and is read
again when they differ. So an index that is old, broken, deleted or from another machine only costs time. Two processes
may write it at once: each replaces the whole file, and the next reader rereads what is missing.
"""

import fcntl
import os
import re
import time
import zlib
from collections.abc import Iterable, Iterator
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Literal, TypeAlias

import msgspec

from splitbrain.cluster.whole_files import draft_of
from splitbrain.experiments.store import checksums
from splitbrain.experiments.store.checksums import SETTLED_NS, Identity
from splitbrain.experiments.store.description import PLAN, SUMMARY, decoded, is_run_folder, read_description
from splitbrain.experiments.store.errors import StoreError
from splitbrain.experiments.store.marks import MARKS, Marks, read_marks

INDEX = ".index"
FORMAT = 2  # of the index; the entries of format 1 were not verified
LOCK = "lock"
FOLDER_NAME = re.compile(r"(\d{8}-\d{6})-.+-([0-9a-f]{8})")  # when the run began, and its id

State: TypeAlias = Literal["running", "complete", "cut off", "failed", "interrupted", "unreadable"]
Stamp: TypeAlias = tuple[int, ...]


class Entry(msgspec.Struct, kw_only=True, array_like=True):
    """A run in one row."""

    folder: str  # its name in the store
    run: str = ""
    group: str = ""
    created_ns: int = 0
    commit: str | None = None
    experiment: str = ""
    variant: str | None = None
    fabric: str = ""
    seed: int = 0
    duration_ns: int = 0
    matrix: dict[str, Any] = {}
    params: dict[str, Any] = {}
    state: State = "unreadable"
    ok: bool | None = None  # None: not judged
    too_small: bool = False
    digest: str | None = None
    messages: int = 0
    wall_s: float = 0.0
    virtual_s: float | None = None
    metrics: dict[str, float] = {}  # those without labels
    verdicts: dict[str, bool | str] = {}
    tags: tuple[str, ...] = ()
    note: str = ""
    problem: str = ""  # why it can't be read


class _Origin(msgspec.Struct):
    run: str
    group: str
    created_ns: int
    commit: str | None = None


class _Plan(msgspec.Struct):
    """What is read of `plan.json`: a part, for speed."""

    experiment: str
    seed: int
    duration_ns: int
    origin: _Origin
    variant: str | None = None
    fabric: str = "sim"
    matrix: dict[str, Any] = {}
    params: dict[str, Any] = {}


class _Verdict(msgspec.Struct):
    valid: bool | str


class _Summary(msgspec.Struct):
    """What is read of `summary.json`."""

    ok: bool = False
    interrupted: bool = False
    failed: str | None = None
    too_small: bool = False
    digest: str | None = None
    messages: int = 0
    wall_s: float = 0.0
    virtual_s: float | None = None
    metrics: dict[str, float] = {}
    verdicts: dict[str, _Verdict] = {}


class _Kept(msgspec.Struct, array_like=True):
    """An entry of the file, with the stamps of what it was read from."""

    stamp: Stamp
    entry: Entry


_index = msgspec.msgpack.Decoder(list[_Kept])


def entries(store: Path) -> list[Entry]:
    """All run folders of a store, oldest first. Unreadable ones have the reason, and their names as far as known.

    Raises: StoreError if the store can't be read; one that isn't there is empty.
    """
    known = _load(store)
    kept: dict[str, _Kept] = {}
    broken, read = [], 0
    for folder in _folders(store):
        stamp = _stamp(folder)
        if stamp is None:  # not a run's folder, or removed meanwhile
            continue
        name = os.path.basename(folder)
        found = known.get(name)
        if found is None or found.stamp != stamp or found.entry.problem:
            found = _Kept(stamp, entry_of(folder))
            if found.entry.state == "unreadable":  # it is not cached: a repair may change a file that has no stamp
                broken.append(found.entry)
                continue
            read += 1
        kept[name] = found
    if read or len(kept) != len(known):
        _save(store, kept.values())
    rows = [one.entry for one in kept.values()]
    for row in rows:
        if row.state in ("running", "cut off"):
            row.state = "running" if locked(store / row.folder / LOCK) else "cut off"
    return sorted(rows + broken, key=lambda row: (row.created_ns, row.folder))


def _folders(store: Path) -> list[str]:
    """The paths of all folders that may be runs, by name."""
    try:
        with os.scandir(store) as found:
            return sorted(one.path for one in found if not one.name.startswith(".") and one.is_dir())
    except FileNotFoundError:
        return []
    except OSError as error:
        raise StoreError(f"the store {store} can't be read: {error.strerror or error}") from error


def _stamp(folder: str) -> Stamp | None:
    """A stamp that changes with a run's files: from its folder, which atomic writes touch, its plan and its summary.

    None if it is no run's folder. The summary has its own stamp, because an editor may change it in place.
    """
    try:
        plan, place = os.stat(f"{folder}/{PLAN}"), os.stat(folder)
    except OSError:
        return () if is_run_folder(folder) else None
    stamp = (place.st_mtime_ns, plan.st_mtime_ns, plan.st_size, plan.st_ino)
    try:
        summary = os.stat(f"{folder}/{SUMMARY}")
    except OSError:
        return stamp
    return (*stamp, summary.st_mtime_ns, summary.st_size, summary.st_ino)


def entry_of(folder: str) -> Entry:
    """A run from its folder. A run in progress is given as cut off."""
    try:
        found = read_description(folder)
        plan = decoded(folder, PLAN, found.plan, _Plan)
        summary = None if found.summary is None else decoded(folder, SUMMARY, found.summary, _Summary)
        marks = read_marks(Path(folder)) if os.path.exists(f"{folder}/{MARKS}") else Marks()
    except StoreError as error:
        return _unreadable(Path(folder), str(error))
    entry = Entry(
        folder=os.path.basename(folder),
        run=plan.origin.run,
        group=plan.origin.group,
        created_ns=plan.origin.created_ns,
        commit=plan.origin.commit,
        experiment=plan.experiment,
        variant=plan.variant,
        fabric=plan.fabric,
        seed=plan.seed,
        duration_ns=plan.duration_ns,
        matrix=plan.matrix,
        params=plan.params,
        state="cut off",
        tags=marks.tags,
        note=marks.note,
    )
    return entry if summary is None else _ended(entry, summary)


def _unreadable(folder: Path, problem: str) -> Entry:
    """The entry of a run that can't be read. It keeps its names, so that none of them resolves to other runs."""
    entry = Entry(folder=folder.name, problem=problem, **msgspec.structs.asdict(_identity(folder)))
    with suppress(StoreError):
        entry.tags = read_marks(folder).tags
    return entry


def _identity(folder: Path) -> Identity:
    """From the checksums; else from the plan; else from the folder's name, as the last run of its second."""
    with suppress(StoreError):
        if listed := checksums.load(folder):
            return listed.identity
    with suppress(StoreError):
        plan = decoded(folder, PLAN, checksums.read(folder, PLAN, None) or b"", _Plan)
        return Identity(plan.origin.run, plan.origin.group, plan.origin.created_ns, plan.experiment)
    with suppress(ValueError):
        if named := FOLDER_NAME.fullmatch(folder.name):
            began_s = int(datetime.strptime(named[1], "%Y%m%d-%H%M%S").replace(tzinfo=UTC).timestamp())
            return Identity(named[2], "", (began_s + 1) * 1_000_000_000 - 1, "")
    return Identity("", "", 0, "")


def _ended(entry: Entry, summary: _Summary) -> Entry:
    entry.state = "failed" if summary.failed is not None else "interrupted" if summary.interrupted else "complete"
    entry.ok, entry.too_small, entry.digest = summary.ok, summary.too_small, summary.digest
    entry.messages, entry.wall_s, entry.virtual_s = summary.messages, summary.wall_s, summary.virtual_s
    entry.metrics = {name: value for name, value in summary.metrics.items() if "[" not in name}
    entry.verdicts = {name: verdict.valid for name, verdict in summary.verdicts.items()}
    return entry


def locked(lock: Path) -> bool:
    """Whether another process holds the lock. Tries a shared lock, so that two such checks don't see each other."""
    try:
        descriptor = os.open(lock, os.O_RDONLY)
    except FileNotFoundError:
        return False
    try:
        fcntl.flock(descriptor, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    finally:
        os.close(descriptor)
    return False


def _load(store: Path) -> dict[str, _Kept]:
    """The entries of the index; empty if it is missing or broken. Its first bytes are a checksum of the rest."""
    try:
        data = (store / INDEX).read_bytes()
        if data[:5] != _head(data[5:]):
            return {}
        return {kept.entry.folder: kept for kept in _index.decode(memoryview(data)[5:])}
    except (OSError, msgspec.DecodeError, RecursionError):
        return {}


def _save(store: Path, kept: Iterable[_Kept]) -> None:
    """Replace the index atomically, unless the folder is read-only. Entries that changed just now are left out."""
    data = msgspec.msgpack.encode(list(_settled(kept)))
    with suppress(OSError), draft_of(store / INDEX, durable=False) as draft:
        draft.write_bytes(_head(data) + data)


def _settled(kept: Iterable[_Kept]) -> Iterator[_Kept]:
    before = time.time_ns() - SETTLED_NS
    return (one for one in kept if one.stamp[0] < before)


def _head(data: bytes) -> bytes:
    return bytes([FORMAT]) + zlib.crc32(data).to_bytes(4, "big")
