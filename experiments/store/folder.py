"""A run's folder from its creation to its summary, and the state that a folder is in."""

import fcntl
import os
import re
import secrets
import shutil
import time
from contextlib import suppress
from pathlib import Path
from types import TracebackType
from typing import Literal

import msgspec

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.stored import to_run
from splitbrain.experiments.store import checksums
from splitbrain.experiments.store import origin as origins
from splitbrain.experiments.store.checksums import CHECKSUMS, Checksums, Identity
from splitbrain.experiments.store.description import PLAN, SUMMARY, VERDICTS, check_keys, decoded, read_description
from splitbrain.experiments.store.errors import StoreError, note_unverified
from splitbrain.experiments.store.index import LOCK, locked
from splitbrain.experiments.store.marks import MARKS
from splitbrain.experiments.store.origin import Origin
from splitbrain.experiments.store.own_code import CODE, code_of, use_code
from splitbrain.experiments.store.summary import Summary

State = Literal["running", "complete", "cut off", "failed", "interrupted"]

EXPERIMENT, JOURNALS = "experiment.yaml", "journal"
CHANGING = (LOCK, MARKS, CHECKSUMS, "report.html")  # these get no checksum
NAME_LENGTH = 60  # of the experiment's part of a folder's name


class _PlanFile(msgspec.Struct, frozen=True):
    """The fields of `plan.json` besides the plan's own."""

    origin: Origin


class OpenRun:
    """The folder of a run in progress. Its lock is held until the context exits or this process dies."""

    def __init__(self, path: Path, origin: Origin, lock: int, first: Checksums | None = None) -> None:
        """Args:
        first: the checksums of the files that the folder was made with.
        """
        self.path = path
        self.origin = origin
        self._lock = lock
        self._first = first

    def finish(self, summary: Summary) -> None:
        """Write how the run ended, and the checksums of its files. Once `summary.json` is there, the run is over."""
        from splitbrain.experiments.store.tables import written  # here: a reader of summaries needs no tables

        write_atomically(self.path / VERDICTS, _json(summary.verdicts))
        first, data = self._first, _json(summary)
        removed = (JOURNALS,) if written(self.path) else ()  # by `drop_journals`
        later = checksums.of_files(self.path, without=(*CHANGING, *removed, *first.files)) if first else {}
        write_atomically(self.path / SUMMARY, data)
        if first:
            files = first.files | later | {SUMMARY: checksums.sha256(data)}
            write_atomically(self.path / CHECKSUMS, Checksums(first.identity, files).encoded())

    def __enter__(self) -> "OpenRun":
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> None:
        for draft in self.path.glob(".*.parquet"):  # of a table that an error or an interrupt left unfinished
            with suppress(OSError):
                draft.unlink()
        os.close(self._lock)


class StoredRun(msgspec.Struct, frozen=True, kw_only=True):
    """A run, read from its folder."""

    path: Path
    plan: Plan
    origin: Origin
    state: State
    summary: Summary | None  # None: running, or cut off
    is_trusted: bool = False  # whether its classes and models of the user's own are loaded; see `trusted`


def create(store: Path, plan: Plan, *, group: str, source: bytes | None = None, group_size: int = 0) -> OpenRun:
    """Make a run's folder in the store and hold its lock. The folder appears whole or not at all.

    Args:
        group: what the runs of one command have in common.
        source: the experiment file as it was given, if there is one.
        group_size: see `Origin`.

    Raises: StoreError if the store can't be written to.
    """
    run, created_ns = secrets.token_hex(4), time.time_ns()
    origin = Origin(
        run=run,
        group=group,
        group_size=group_size,
        created_ns=created_ns,
        versions=origins.versions(),
        machine=origins.machine(),
        commit=origins.commit(),
        engine=origins.ENGINE,
        checksums=True,
    )
    when = time.strftime("%Y%m%d-%H%M%S", time.gmtime(created_ns // 1_000_000_000))
    path = store.absolute() / f"{when}-{_slug(plan.experiment)}-{run}"
    hidden = path.with_name(f".{path.name}")
    try:
        store.mkdir(parents=True, exist_ok=True)
        hidden.mkdir()
        lock, first = _fill(hidden, plan, origin, source)
        hidden.rename(path)
    except OSError as error:
        shutil.rmtree(hidden, ignore_errors=True)
        raise StoreError(f"no run folder can be made in {store}: {error.strerror or error}") from error
    return OpenRun(path, origin, lock, first)


def _fill(folder: Path, plan: Plan, origin: Origin, source: bytes | None) -> tuple[int, Checksums]:
    """Write the first files of a run folder. Returns the descriptor that holds its lock, and their checksums."""
    from splitbrain.experiments.store.own_classes import CLASSES, classes_of  # here: `list` needs no systems or metrics

    plain = _json(msgspec.to_builtins(plan) | {"origin": origin})
    write_atomically(folder / PLAN, plain)
    if (classes := classes_of(plan)) is not None:
        write_atomically(folder / CLASSES, classes)
    code = code_of(plain)
    if code is not None:
        write_atomically(folder / CODE, code)
    if source is not None:
        write_atomically(folder / EXPERIMENT, source)
    identity = Identity(origin.run, origin.group, origin.created_ns, plan.experiment)
    first = Checksums(identity, checksums.of_files(folder))
    write_atomically(folder / CHECKSUMS, first.encoded())
    lock = os.open(folder / LOCK, os.O_CREAT | os.O_RDWR, 0o644)
    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    return lock, first


def open_run(path: Path) -> StoredRun:
    """Read a run's folder, as data alone. Raises DamagedRun, or StoreError if it is not one or can't be read."""
    from splitbrain.experiments.store.own_classes import to_read  # here: `list` needs no systems or metrics

    path = path.absolute()
    try:
        is_locked = locked(path / LOCK)  # first: a run that is not locked has written all that it will
        plan, origin, summary = _described(path)
        plan = to_read(plan, path)
    except OSError as error:
        raise StoreError(f"{path} is no run folder: {error.strerror or error}") from error
    except (msgspec.DecodeError, LookupError, TypeError, ValueError) as error:
        raise StoreError(f"{path} is damaged, or no run folder that this splitbrain can read: {error}") from error
    return StoredRun(path=path, plan=plan, origin=origin, state=_state(summary, is_locked=is_locked), summary=summary)


def trusted(run: StoredRun) -> StoredRun:
    """The run without stand-ins: reading and judging it loads the Python files that it names. Raises StoreError."""
    try:
        use_code(run.path)
    except (OSError, ValueError) as error:
        raise StoreError(f"{run.path / CODE} can't be read: {error}") from error
    return msgspec.structs.replace(run, plan=to_run(run.plan), is_trusted=True)


def runs(store: Path) -> list[StoredRun]:
    """All runs of a store that can be read, the oldest first, each with its whole plan; `index.entries` is quicker."""
    found = []
    for path in folders(store):
        try:
            found.append(open_run(path))
        except StoreError:
            continue
    return sorted(found, key=lambda run: (run.origin.created_ns, run.path.name))


def unreadable(store: Path) -> list[str]:
    """Why each folder of the store that looks like a run can't be read."""
    reasons = []
    for path in folders(store):
        try:
            open_run(path)
        except StoreError as error:
            reasons.append(str(error))
    return reasons


def folders(store: Path) -> list[Path]:
    """The run folders of a store, by name; none if there is no such store."""
    try:
        return sorted(plan.parent for plan in store.glob(f"[!.]*/{PLAN}"))
    except OSError as error:
        raise StoreError(f"the store {store} can't be read: {error.strerror or error}") from error


def _described(path: Path) -> tuple[Plan, Origin, Summary | None]:
    found = read_description(path)
    plan, origin = decoded(path, PLAN, found.plan, Plan), decoded(path, PLAN, found.plan, _PlanFile).origin
    if not found.has_checksums:
        note_unverified(path)
        check_keys(path / PLAN, found.plan, msgspec.to_builtins(plan) | {"origin": msgspec.to_builtins(origin)})
    if found.summary is None:
        return plan, origin, None
    summary = decoded(path, SUMMARY, found.summary, Summary)
    if not found.has_checksums:
        check_keys(path / SUMMARY, found.summary, msgspec.to_builtins(summary))
    return plan, origin, msgspec.structs.replace(summary, dir=str(path))  # a folder may have been moved


def _state(summary: Summary | None, *, is_locked: bool) -> State:
    if summary is None:
        return "running" if is_locked else "cut off"
    if summary.failed is not None:
        return "failed"
    return "interrupted" if summary.interrupted else "complete"


def _slug(name: str) -> str:
    """A name as part of a folder's name."""
    return re.sub(r"[^a-z0-9]+", "-", name.lower()).strip("-")[:NAME_LENGTH].strip("-") or "run"


def _json(value: object) -> bytes:
    return msgspec.json.format(msgspec.json.encode(value), indent=2) + b"\n"
