"""A cache of the rows of `list`, in one file of the store, so that 10,000 runs are listed in well under a second.

Each entry has a stamp (times, sizes, inodes) of the files that it was read from, and is read again when the stamp
differs. So an index that is stale, broken, deleted or from another machine only costs time. Two processes may write
it at once: each replaces the whole file, and the next reader reads the missing entries from the folders.
"""

import fcntl
import os
import re
import time
import zlib
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Literal, TypeAlias

import msgspec

from splitbrain.cluster.whole_files import draft_of
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.results.store import checksums
from splitbrain.experiments.results.store.checksums import SETTLED_NS, Identity
from splitbrain.experiments.results.store.description import (
    METRICS_VERSION,
    PLAN,
    SUMMARY,
    ShortSummary,
    decoded,
    is_run_folder,
    read_description,
)
from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.experiments.results.store.marks import MARKS, Marks, read_marks
from splitbrain.experiments.text.decoding import decode_json

INDEX = ".index"
FORMAT = 10  # of the index; it changes with the fields of `Entry`
HEAD_BYTES = 6  # of the index: its format, METRICS_VERSION, and a CRC-32 of the rest
LOCK = "lock"
FOLDER_NAME = re.compile(r"(\d{8}-\d{6})-.+-([0-9a-f]{8})")  # when the run began, and its id
OF_ONE_RUN = ("origin", "seed", "place", "params", "defaults")  # a plan's keys that may differ if its settings don't
LABELS = ("origin", "description", "matrix", "params", "place")  # a plan's keys that change no result
SCENARIO_LABELS = ("name", "title", "place", "row", "left_out", "places_in_all")

State: TypeAlias = Literal["running", "complete", "cut off", "failed", "interrupted", "unreadable"]
Stamp: TypeAlias = tuple[int, ...]


class Entry(msgspec.Struct, kw_only=True, array_like=True):
    """One run, as a row of `list`."""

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
    metrics: dict[str, float] = {}  # only metrics without labels
    verdicts: dict[str, bool | str] = {}
    tags: tuple[str, ...] = ()
    note: str = ""
    problem: str = ""  # why it can't be read
    group_size: int = 0  # as planned; 0: not known
    release: tuple[str | None, int] = (None, 0)  # the version and the engine that recorded it
    settings: str = ""  # a hash: runs that share it have the same settings
    unmet: dict[str, bool | str] = {}  # the expectations that are false or unknown
    may_have_links: bool = True  # whether symbolic links may be among its top-level files
    bounds: tuple[str, ...] = ()  # those of `metrics` that are only lower bounds
    code: dict[str, str] = {}  # a hash of each of the user's Python files, by its name
    key: str = ""  # see `run_key`; "" if the sources that ran it are not known
    programs: str = ""  # a hash of the files of its programs
    lag_bounds: dict[str, str] = {}  # those of `metrics` that the machine's lag leaves open, each with its word
    has_old_metrics: bool = False  # if so, `metrics` lacks the corrected and the new ones; see `with_todays_metrics`
    stopped: bool = False  # whether `stop_when` ended it

    @property
    def setup(self) -> tuple[str, ...]:
        """Runs that share it have the same settings and code."""
        return self.settings, self.programs, *self.code.values()


class _Origin(msgspec.Struct):
    run: str
    group: str
    created_ns: int
    commit: str | None = None
    group_size: int = 0
    versions: dict[str, str] = {}
    engine: int = 1
    sources: str = ""


class _Plan(msgspec.Struct):
    """The fields of `plan.json` that the index needs; decoding only these is faster."""

    experiment: str
    seed: int
    duration_ns: int
    origin: _Origin
    variant: str | None = None
    fabric: str = "sim"
    matrix: dict[str, Any] = {}
    params: dict[str, Any] = {}


class _Cached(msgspec.Struct, array_like=True):
    """A cached entry, with the stamp of the files that it was read from."""

    stamp: Stamp
    entry: Entry


_index = msgspec.msgpack.Decoder(list[_Cached])


def entries(store: Path) -> list[Entry]:
    """All run folders of a store, oldest first. An unreadable one has the error, and whatever ids are still known.

    Raises: StoreError if the store can't be read. A store that does not exist is empty.
    """
    cache = _load(store)
    current: dict[str, _Cached] = {}
    broken, reread = [], 0
    for folder in _folders(store):
        stamp = _stamp(folder)
        if stamp is None:  # not a run's folder, or removed meanwhile
            continue
        name = os.path.basename(folder)
        cached = cache.get(name)
        if cached is None or cached.stamp != stamp or cached.entry.problem:
            cached = _Cached(stamp, entry_of(folder))
            if cached.entry.state == "unreadable":  # it is not cached: a repair may change a file that has no stamp
                broken.append(cached.entry)
                continue
            reread += 1
        current[name] = cached
    if reread or len(current) != len(cache):
        _save(store, current.values())
    rows = [cached_row.entry for cached_row in current.values()]
    for row in rows:
        if row.state in ("running", "cut off"):
            row.state = "running" if locked(store / row.folder / LOCK) else "cut off"
    # If a worker dies, its run and the retry have the same time.
    return sorted(rows + broken, key=lambda row: (row.created_ns, row.state != "cut off", row.folder))


def with_todays_metrics(store: Path, listed: Sequence[Entry], *, if_named_in: str | None = None) -> list[Entry]:
    """The entries, each with today's metrics if its recording can be read. The index then keeps those.

    Args:
        if_named_in: a condition or some names of columns. No run is measured unless they may need a metric.
    """
    old = [entry.folder for entry in listed if entry.has_old_metrics]
    if not old:
        return list(listed)
    from splitbrain.experiments.results.store.other_releases import may_need_metrics  # lazy: few runs are old
    from splitbrain.experiments.text.progress_line import with_progress

    if if_named_in is not None and not may_need_metrics(if_named_in):
        return list(listed)
    measured: dict[str, _Cached] = {}
    for name in with_progress(old, "measuring the runs of an earlier release"):
        stamp, entry = _stamp(f"{store}/{name}"), entry_of(f"{store}/{name}", corrects=True)
        if stamp and not entry.problem and not entry.has_old_metrics:
            measured[name] = _Cached(stamp, entry)
    if measured:
        _save(store, (_load(store) | measured).values())
    return [measured[entry.folder].entry if entry.folder in measured else entry for entry in listed]


def _folders(store: Path) -> list[str]:
    """The paths of all folders that may be runs, sorted by name."""
    try:
        with os.scandir(store) as listing:
            return sorted(child.path for child in listing if not child.name.startswith(".") and child.is_dir())
    except FileNotFoundError:
        return []
    except OSError as error:
        raise StoreError(f"the store {store} can't be read: {error.strerror or error}") from error


def _stamp(folder: str) -> Stamp | None:
    """A value that changes when a run's files do; None if this is not a run's folder.

    It covers the folder, whose time every atomic write changes, and the plan and the summary, which an editor may
    change in place.
    """
    try:
        plan, directory = os.stat(f"{folder}/{PLAN}"), os.stat(folder)
    except OSError:
        return () if is_run_folder(folder) else None
    stamp = (directory.st_mtime_ns, plan.st_mtime_ns, plan.st_size, plan.st_ino)
    try:
        summary = os.stat(f"{folder}/{SUMMARY}")
    except OSError:
        return stamp
    return (*stamp, summary.st_mtime_ns, summary.st_size, summary.st_ino)


def entry_of(folder: str, *, corrects: bool = False) -> Entry:
    """Read a run's entry from its folder. The lock is not checked, so a run in progress appears as cut off.

    Args:
        corrects: measure the run if it has old metrics.
    """
    from splitbrain.experiments.results.store.folder import read_summary  # lazy: it imports this module
    from splitbrain.experiments.results.store.program_hashes import kept_hashes  # lazy: a current index needs neither
    from splitbrain.experiments.results.store.user_code import code_hashes

    try:
        description = read_description(folder)
        plan = decoded(folder, PLAN, description.plan, _Plan)
        content = msgspec.json.encode(read_summary(Path(folder))) if corrects else description.summary
        summary = None if content is None else decoded(folder, SUMMARY, content, ShortSummary)
        marks = read_marks(Path(folder)) if os.path.exists(f"{folder}/{MARKS}") else Marks()
        parts = decoded(folder, PLAN, description.plan, dict[str, msgspec.Raw])
        lag_bounds = _lag_bounds(folder, content) if summary and summary.has_lag else {}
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
        group_size=plan.origin.group_size,
        release=(plan.origin.versions.get("splitbrain"), plan.origin.engine),
        settings=checksums.sha256(b",".join(part for key, part in parts.items() if key not in OF_ONE_RUN))[:16],
        may_have_links=_may_have_links(folder),
        code=code_hashes(Path(folder)),
        lag_bounds=lag_bounds,
    )
    if programs := kept_hashes(Path(folder)):
        entry.programs = checksums.sha256(msgspec.json.encode(sorted(programs.values())))[:16]
    if plan.origin.sources:
        with suppress(msgspec.DecodeError, UnicodeDecodeError):  # the commands that need the plan report its damage
            entry.key = run_key(description.plan, plan.origin.sources, plan.origin.versions)
    return entry if summary is None else _with_summary(entry, summary)


def run_key(plan: bytes, sources: str, versions: Mapping[str, str]) -> str:
    """A hash of all that decides a simulated run of a built-in system.

    Args:
        plan: as JSON. Its labels don't count, but the order of its keys does, as in a workload's `mix`.
        sources, versions: as in `Origin`.
    """
    parts = {key: part for key, part in decode_json(plan, dict[str, Any]).items() if key not in LABELS}
    if isinstance(scenario := parts.get("scenario"), dict):
        parts["scenario"] = {key: part for key, part in scenario.items() if key not in SCENARIO_LABELS}
    return checksums.sha256(msgspec.json.encode((parts, sources, versions)))[:32]


def _may_have_links(folder: str) -> bool:
    try:
        with os.scandir(folder) as listing:
            return any(child.is_symlink() for child in listing)
    except OSError:
        return True


def _unreadable(folder: Path, problem: str) -> Entry:
    """The entry of a run that can't be read. It keeps its ids and tags, so that they don't resolve to other runs."""
    entry = Entry(folder=folder.name, problem=problem, **msgspec.structs.asdict(_identity(folder)))
    with suppress(StoreError):
        entry.tags = read_marks(folder).tags
    return entry


def _identity(folder: Path) -> Identity:
    """A run's ids, from its checksums, else its plan, else its folder's name (dated to the end of that second)."""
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


def _with_summary(entry: Entry, summary: ShortSummary) -> Entry:
    from splitbrain.experiments.measure.metrics import reading  # lazy: a current index needs no metrics

    entry.state = "failed" if summary.failed is not None else "interrupted" if summary.interrupted else "complete"
    entry.ok, entry.too_small, entry.digest = summary.ok, summary.too_small, summary.digest
    entry.stopped = summary.stopped is not None
    entry.messages, entry.wall_s, entry.virtual_s = summary.messages, summary.wall_s, summary.virtual_s
    entry.metrics = {name: value for name, value in summary.metrics.items() if not MetricName.parse(name).labels}
    if summary.has_old_metrics:
        from splitbrain.experiments.results.store.other_releases import without_corrected  # lazy: few runs are old

        entry.metrics, entry.has_old_metrics = without_corrected(entry.metrics), True
    entry.bounds = tuple(name for name in entry.metrics if reading.is_lower_bound(name, summary.metrics))
    entry.verdicts = {name: verdict.valid for name, verdict in summary.verdicts.items()}
    entry.unmet = {line.text: line.holds for line in summary.expect if line.holds is not True}
    return entry


def _lag_bounds(folder: str, stored_summary: bytes | None) -> dict[str, str]:
    """Raises StoreError."""
    from splitbrain.experiments.results.store.lag import lag_bound  # lazy: only runs in real time have lag
    from splitbrain.experiments.results.store.summary import Summary

    summary = decoded(folder, SUMMARY, stored_summary or b"", Summary)
    words = {name: lag_bound(name, [summary]) for name in summary.metrics if not MetricName.parse(name).labels}
    return {name: word for name, word in words.items() if word}


def locked(lock: Path) -> bool:
    """Whether another process holds the lock. Probes with a shared lock, so that two probes don't conflict."""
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


def _load(store: Path) -> dict[str, _Cached]:
    """The entries of the index; empty if it is missing or broken."""
    try:
        data = (store / INDEX).read_bytes()
        if data[:HEAD_BYTES] != _head(data[HEAD_BYTES:]):
            return {}
        return {cached.entry.folder: cached for cached in _index.decode(memoryview(data)[HEAD_BYTES:])}
    except OSError, msgspec.DecodeError, RecursionError:
        return {}


def _save(store: Path, cached: Iterable[_Cached]) -> None:
    """Replace the index atomically, unless the folder is read-only. Entries that changed just now are left out."""
    settled_ns = time.time_ns() - SETTLED_NS
    data = msgspec.msgpack.encode([row for row in cached if row.stamp[0] < settled_ns])
    with suppress(OSError), draft_of(store / INDEX, durable=False) as draft:
        draft.write_bytes(_head(data) + data)


def _head(data: bytes) -> bytes:
    return bytes([FORMAT, METRICS_VERSION]) + zlib.crc32(data).to_bytes(4, "big")
