"""Creates, finishes and reads a run's folder, and determines the run's state."""

import fcntl
import os
import re
import shutil
import time
from collections.abc import Mapping
from contextlib import ExitStack, suppress
from pathlib import Path
from types import TracebackType
from typing import Literal

import msgspec

from splitbrain.cluster.start_time import START, Start
from splitbrain.cluster.whole_files import draft_of, write_atomically
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.stored import to_run
from splitbrain.experiments.results.store import checksums
from splitbrain.experiments.results.store import origin as origins
from splitbrain.experiments.results.store.activity import RunProgress, write_progress
from splitbrain.experiments.results.store.checksums import CHECKSUMS, Checksums, Identity
from splitbrain.experiments.results.store.description import (
    PLAN,
    SUMMARY,
    VERDICTS,
    Description,
    check_keys,
    decoded,
    read_description,
)
from splitbrain.experiments.results.store.errors import DamagedRun, StoreError, note_unverified
from splitbrain.experiments.results.store.index import LOCK, locked
from splitbrain.experiments.results.store.marks import MARKS
from splitbrain.experiments.results.store.origin import Origin
from splitbrain.experiments.results.store.summary import Summary
from splitbrain.experiments.results.store.user_code import CODE, code_of, code_with_late_modules, use_code
from splitbrain.experiments.results.upgrade import is_plan_current
from splitbrain.experiments.text.decoding import decode_json
from splitbrain.experiments.text.ids import new_id

State = Literal["running", "complete", "cut off", "failed", "interrupted"]

EXPERIMENT, JOURNALS = "experiment.yaml", "journal"
AS_GIVEN = (
    b"# This is the file as it was given: no --set, --seed or sweep is applied, and no variant is chosen.\n"
    b"# `splitbrain new NAME --from RUN` writes the file of exactly one run.\n"
)
EVIDENCE = "evidence.bin"  # see `experiments.results.harms.evidence.file`
RUN_LINK = "run"  # in a folder of `maelstrom test`: the link to its run
CHANGING = (LOCK, MARKS, CHECKSUMS, "report.html", "nodes")  # these get no checksum
NAME_LENGTH = 60  # most characters of the experiment's name in a folder's name


class _PlanFile(msgspec.Struct, frozen=True):
    """The fields that `plan.json` holds in addition to the plan."""

    origin: Origin


class OpenRun:
    """The folder of a run in progress. Its lock is held until the context exits or this process dies."""

    def __init__(self, path: Path, origin: Origin, lock: int, first: Checksums | None = None) -> None:
        """Args:
        first: the checksums of the files that the folder was created with.
        """
        self.path = path
        self.origin = origin
        self._lock = lock
        self._first = first
        self._process = os.getpid()

    def reached(self, now_ns: int) -> None:
        """Let other processes know the run's time."""
        if os.getpid() == self._process:  # a forked process may have closed the descriptor
            write_progress(self._lock, RunProgress(now_ns))

    def finish(self, summary: Summary, known: Mapping[str, str] | None = None) -> None:
        """Write how the run ended, and the checksums of its files. Once `summary.json` exists, the run is over.

        Args:
            known: by name, the checksums of files that need not be read for them.
        """
        from splitbrain.experiments.results.store.tables import written  # lazy: reading summaries needs no tables

        write_atomically(self.path / VERDICTS, _json(summary.verdicts))
        self._keep_late_modules()
        first, data, known = self._first, _json(summary), dict(known or {})
        removed = (JOURNALS,) if written(self.path) else ()  # `drop_journals` will delete them
        later = checksums.of_files(self.path, without=(*CHANGING, *removed, *first.files, *known)) if first else {}
        write_atomically(self.path / SUMMARY, data)
        if first:
            files = first.files | known | later | {SUMMARY: checksums.sha256(data)}
            write_atomically(self.path / CHECKSUMS, Checksums(first.identity, files).encoded())

    def _keep_late_modules(self) -> None:
        """Add the modules that only a handler has imported to the copies of the user's files."""
        if self._first is None or (code := code_with_late_modules(self.path)) is None:
            return
        # The file is unlisted while it changes, so that a kill in between leaves no damaged run.
        files = {name: digest for name, digest in self._first.files.items() if name != CODE}
        self._first = Checksums(self._first.identity, files)
        write_atomically(self.path / CHECKSUMS, self._first.encoded())
        write_atomically(self.path / CODE, code)

    def __enter__(self) -> OpenRun:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> None:
        for draft in self.path.glob(".*.parquet"):  # of a table that an error or an interrupt left unfinished
            with suppress(OSError):
                draft.unlink()
        with suppress(OSError):
            os.ftruncate(self._lock, 0)
        os.close(self._lock)


class StoredRun(msgspec.Struct, frozen=True, kw_only=True):
    """A run, read from its folder."""

    path: Path
    plan: Plan
    origin: Origin
    state: State
    summary: Summary | None  # None: running, or cut off
    is_trusted: bool = False  # whether the user-defined classes and models that it names are loaded; see `trusted`

    @property
    def stored_summary(self) -> Summary | None:
        """The summary without an upgrade, so its metrics may be old. Unlike `summary`, it never reads the recording."""
        return self.summary

    @property
    def metrics(self) -> dict[str, float]:
        """Today's metrics, which cost less than an upgrade of the whole summary. Empty without a summary."""
        summary = self.stored_summary
        return {} if summary is None else _with_todays_metrics(self.path, summary).metrics

    @property
    def start_wall_ns(self) -> int:
        """The wall time of the run's time 0, since 1970. Raises DamagedRun.

        It is the time of the folder's creation for a run that has no `start.json`, such as a simulated one.
        """
        data = checksums.read(self.path, START, checksums.load(self.path))
        if data is None:
            return self.origin.created_ns
        try:
            return decode_json(data, Start).wall_ns
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            raise DamagedRun(self.path / START, str(error)) from error


def create(
    store: Path,
    plan: Plan,
    *,
    group: str,
    source: bytes | None = None,
    group_size: int = 0,
    queued_ns: int | None = None,
    copy_of: StoredRun | None = None,
) -> OpenRun:
    """Create a run's folder in the store, atomically, and hold its lock.

    Args:
        group: the id shared by all runs that one command starts.
        source: the experiment file as it was given, if there is one.
        group_size: how many runs that command plans; 0 if unknown.
        queued_ns: when the run was queued for a worker, since 1970. It counts as created then; None: now.
        copy_of: a complete run that equals the plan's. The folder then appears finished, with copies of its results.

    Raises: StoreError if the store can't be written to, or if `copy_of` is damaged.
    """
    run, created_ns = new_id(), queued_ns or time.time_ns()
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
        sources=origins.sources_hash(),
    )
    when = time.strftime("%Y%m%d-%H%M%S", time.gmtime(created_ns // 1_000_000_000))
    path = store.absolute() / f"{when}-{_slug(plan.experiment)}-{run}"
    hidden = path.with_name(f".{path.name}")
    try:
        store.mkdir(parents=True, exist_ok=True)
        hidden.mkdir()
        lock, first = _fill(hidden, plan, origin, source)
        with ExitStack() as on_error:
            draft = on_error.enter_context(OpenRun(hidden, origin, lock, first))
            if copy_of is not None:
                copied = _copy_tables(copy_of.path, hidden)
                draft.finish(summary_of_copy(copy_of, plan, origin, path), copied)
            hidden.rename(path)
            on_error.pop_all()
    except OSError as error:
        raise StoreError(f"no run folder can be made in {store}: {error.strerror or error}") from error
    finally:
        shutil.rmtree(hidden, ignore_errors=True)
    return OpenRun(path, origin, lock, first)


def summary_of_copy(run: StoredRun, plan: Plan, origin: Origin, path: Path) -> Summary:
    """A complete run's summary, with the id and the labels of its copy. `wall_s` stays what the simulation took."""
    assert run.summary is not None
    return msgspec.structs.replace(run.summary, run=origin.run, dir=str(path), params=plan.params)


def _copy_tables(source: Path, folder: Path) -> dict[str, str]:
    """Copy a run's tables, and return their checksums. Raises OSError, StoreError.

    With links, damage to one run would reach the other.
    """
    from splitbrain.experiments.results.store import tables  # lazy: reading summaries needs no tables

    listed, copied = checksums.load(source), {}
    evidence = [EVIDENCE] if (source / EVIDENCE).exists() else []
    for name in (tables.EVENTS, tables.HISTORY, tables.METRICS, *evidence):
        if listed is None or name not in listed.files:
            raise DamagedRun(source / name, "it has no checksum")
        checksums.compare(source / name, listed.files[name])
        copied[name] = listed.files[name]
        with draft_of(folder / name) as draft, draft.open("wb") as copy, (source / name).open("rb") as table:
            shutil.copyfileobj(table, copy)
    return copied


def _fill(folder: Path, plan: Plan, origin: Origin, source: bytes | None) -> tuple[int, Checksums]:
    """Write the first files of a run folder. Returns the descriptor that holds its lock, and their checksums."""
    from splitbrain.experiments.results.store.user_classes import CLASSES, classes_of  # lazy, as in `read_run`

    plain = _json(msgspec.to_builtins(plan) | {"origin": origin})
    write_atomically(folder / PLAN, plain)
    if (classes := classes_of(plan)) is not None:
        write_atomically(folder / CLASSES, classes)
    if (code := code_of(plain)) is not None:
        write_atomically(folder / CODE, code)
    if source is not None:
        write_atomically(folder / EXPERIMENT, _with_note(source) if plan.params else source)
    identity = Identity(origin.run, origin.group, origin.created_ns, plan.experiment)
    first = Checksums(identity, checksums.of_files(folder))
    write_atomically(folder / CHECKSUMS, first.encoded())
    lock = os.open(folder / LOCK, os.O_CREAT | os.O_RDWR, 0o644)
    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    return lock, first


def _with_note(source: bytes) -> bytes:
    """A file that ends in AS_GIVEN. At the end it moves no line, and after a line break it changes no value."""
    is_utf8 = b"\0" not in source
    return source + AS_GIVEN if is_utf8 and source.endswith(b"\n") and not source.endswith(AS_GIVEN) else source


def read_run(path: Path) -> StoredRun:
    """Read a run's folder without running user code. Its summary is as stored; `opening.open_run` upgrades that too.

    Raises: DamagedRun, or StoreError if it can't be read as a run.
    """
    from splitbrain.experiments.results.store.user_classes import to_read  # lazy: `list` needs no systems or metrics

    path = path.absolute()
    try:
        is_locked = locked(path / LOCK)  # checked first: an unlocked run has finished writing
        description = read_description(path)
        plan, origin, summary = _decode_description(path, description)
        plan = to_read(plan, path)
        if not is_plan_current(plan, description.plan):
            from splitbrain.experiments.results.upgrade.plan import upgraded_plan, with_lines_of  # lazy: for few runs

            plan = upgraded_plan(plan, description.plan)
            summary = summary and with_lines_of(plan, summary)
    except OSError as error:
        raise StoreError(f"{path} is not a run folder: {error.strerror or error}") from error
    except (msgspec.DecodeError, LookupError, TypeError, ValueError) as error:
        raise StoreError(f"{path} is damaged, or not a run folder that this splitbrain can read: {error}") from error
    unended: State = "running" if is_locked else "cut off"
    return StoredRun(path=path, plan=plan, origin=origin, state=summary.state if summary else unended, summary=summary)


def read_summary(path: Path) -> Summary | None:
    """A run's stored summary with today's metrics, which is faster than opening the run. Raises StoreError."""
    content = read_description(path).summary
    return None if content is None else _with_todays_metrics(path, decoded(path, SUMMARY, content, Summary))


def _with_todays_metrics(path: Path, summary: Summary) -> Summary:
    if not summary.has_old_metrics:
        return summary
    from splitbrain.experiments.results.store.other_releases import corrected  # lazy: few runs are old

    return corrected(path, summary)


def origin_of(path: Path) -> Origin:
    """A run's origin, which is faster than opening the run. Raises StoreError."""
    plan = checksums.read(path, PLAN, checksums.load(path))
    return decoded(path, PLAN, plan or b"", _PlanFile).origin


def trusted(run: StoredRun) -> StoredRun:
    """Mark a run as trusted, so that reading and checking it loads the Python files it names. Raises StoreError."""
    try:
        use_code(run.path)
    except (OSError, ValueError) as error:
        raise StoreError(f"{run.path / CODE} can't be read: {error}") from error
    return msgspec.structs.replace(run, plan=to_run(run.plan), is_trusted=True)


def _decode_description(path: Path, description: Description) -> tuple[Plan, Origin, Summary | None]:
    plan, origin = decoded(path, PLAN, description.plan, Plan), decoded(path, PLAN, description.plan, _PlanFile).origin
    if not description.has_checksums:
        note_unverified(path)
        check_keys(path / PLAN, description.plan, msgspec.to_builtins(plan) | {"origin": msgspec.to_builtins(origin)})
    if description.summary is None:
        return plan, origin, None
    summary = decoded(path, SUMMARY, description.summary, Summary)
    if not description.has_checksums:
        check_keys(path / SUMMARY, description.summary, msgspec.to_builtins(summary))
    return plan, origin, msgspec.structs.replace(summary, dir=str(path))  # a folder may have been moved


def _slug(name: str) -> str:
    """Make a name safe for use in a folder's name."""
    return re.sub(r"[^a-z0-9]+", "-", name.lower()).strip("-")[:NAME_LENGTH].strip("-") or "run"


def _json(value: object) -> bytes:
    return msgspec.json.format(msgspec.json.encode(value), indent=2) + b"\n"
