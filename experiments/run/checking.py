"""What the command `check` and the function `splitbrain.check` share: finding, reading and judging a history or run."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import BinaryIO, NamedTuple

import msgspec

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.measure.checkers import CHECKERS, foreign, foreign_coverage, one_client
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.columns import Columns, Ints, columns_of
from splitbrain.experiments.measure.checkers.foreign import Options
from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.formats import FORMATS, HistoryError, read_history
from splitbrain.experiments.measure.formats.values import align_booleans, thawed
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.connected import by_connected_services
from splitbrain.experiments.results.anomalies.anomaly import anomalies_of
from splitbrain.experiments.results.judge.judge import Judged, named_checkers
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.description import is_run_folder
from splitbrain.experiments.results.store.recorded import recording_of
from splitbrain.experiments.results.store.summary import untested_line
from splitbrain.experiments.run.recheck import new_violations, recheck
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted

DURATION = re.compile(r"(\d+(?:\.\d+)?)(ms|s|m|min|h)?")
UNITS_S = {None: 1.0, "ms": 1e-3, "s": 1.0, "m": 60.0, "min": 60.0, "h": 3600.0}
TIMEOUT_S = 60.0  # for judging, without --timeout
PLAN = "plan.json"  # in the folder of a run
OF_JEPSEN = ("history.edn", "history.jsonl", "history.json", "history.txt")
ONE_SYSTEM = (
    "this run has separate services, and --model takes their equal keys for the same key; "
    "without --model the run's own checkers keep them apart"
)


def bound_ns(text: str | None) -> int | None:
    """The value of --within, if it was given. Raises BadRequest."""
    try:
        return None if text is None else duration_ns("0s" if text == "0" else text)
    except ValueError as error:
        raise BadRequest(f"--within: {error}") from error


def seconds(text: str) -> float:
    """A time in seconds: `30`, `30s`, `500ms`, `2m`. Raises BadRequest."""
    match = DURATION.fullmatch(text.strip())
    if match is None:
        raise BadRequest(f"--timeout {text}: write a time such as 30s, 500ms or 2m")
    return float(match[1]) * UNITS_S[match[2]]


def models() -> list[str]:
    """All names that `--model` accepts."""
    return sorted(foreign.NAMES)


def history_file(path: Path) -> Path | None:
    """The file that holds a history: a file, a pipe, `-`, or the one in a folder of Jepsen's store. None for a run."""
    if str(path) == "-":
        return path
    if os.path.isdir(path):
        candidates = (path / name for name in OF_JEPSEN if not is_run_folder(path))
        return next((file for file in candidates if file.is_file()), None)
    return path if os.path.exists(path) and path.name != PLAN else None


def run_named(target: str, store: Path) -> StoredRun:
    """The stored run for a target that is not a history file. Raises BadRequest or StoreError."""
    try:
        return find_run(store, target)
    except StoreError as error:
        if Path(target).suffix and not os.path.exists(target):
            raise BadRequest(f"there is no file {target}, and {error}") from error
        raise


def judge_stored(stored: StoredRun, within_ns: int | None) -> Judged:
    """Judge a run by its own plan, with another time bound if one is given."""
    recording = _bounded(stored.plan, recording_of(stored), within_ns)
    judged = recheck(stored, recording)
    judged = msgspec.structs.replace(judged, anomalies=anomalies_of(judged.verdicts, recording))
    if within_ns is not None:
        return judged
    return msgspec.structs.replace(judged, notes=(*judged.notes, *new_violations(stored, judged)))


def _bounded(plan: Plan, recording: Recording, within_ns: int | None) -> Recording:
    """The recording with this bound for all of the run's checkers that have one. Raises BadRequest if none has."""
    if within_ns is None:
        return recording
    names = [name for name in (*plan.check, *named_checkers(plan)) if name not in plan.own_checks]
    timed = [name for name in names if CHECKERS[split_check_name(name)[0]].within_ns is not None]
    if not timed:
        others = " or ".join(f"--model {name}" for name in foreign.with_bound())
        raise BadRequest(f"--within: no checker of this run has a time bound; add {others}")
    return msgspec.structs.replace(recording, within_ns=recording.within_ns | dict.fromkeys(timed, within_ns))


class Skipped(list[HistoryError]):
    """The errors of the first skipped lines, and the total number of skipped lines."""

    def __init__(self, errors: list[HistoryError], count: int) -> None:
        super().__init__(errors)
        self.in_all = count


class Read(NamedTuple):
    """A parsed history, with notes on how it was read."""

    history: Columns
    options: Options
    skipped: Skipped
    notes: tuple[str, ...] = ()
    lines: Ints | None = None  # for a file: the line where each operation begins
    unknown_fields: tuple[str, ...] = ()  # of a file


class Reading(NamedTuple):
    """How to read a file: the arguments of `read_history`."""

    format_name: str | None = None
    lenient: bool = False
    failed: str | None = None
    independent: bool | None = None


def read_file(file: Path | BinaryIO, name: str, reading: Reading, options: Options) -> Read:
    """The history in a file, which errors call `name`. Raises BadRequest."""
    choices = (("format", reading.format_name, FORMATS), ("failed", reading.failed, ("dropped", "observed")))
    for option, value, allowed in choices:
        if value is not None and value not in allowed:
            raise BadRequest(f"--{option} {value}: there is {', '.join(allowed)}")
    try:
        read = read_history(file, **reading._asdict())
    except HistoryError as error:
        raise BadRequest(error.at(name)) from error
    except OSError as error:
        raise BadRequest(f"{name} can't be read: {error.strerror or error}") from error
    except MemoryError as error:
        raise BadRequest(f"{name} needs more memory than there is") from error
    if options.initial is not foreign.UNSAID:
        tables = (read.history.value.table, read.history.result.table)
        options = options._replace(initial=align_booleans(options.initial, tables))
    skipped = Skipped(read.skipped, read.skipped_count)
    return Read(read.history, options, skipped, read.notes, read.lines, read.unknown_fields)


def read_recording(recording: Recording, options: Options) -> Read:
    """The history of a run. Unlike a file, it has a clock bound and node names."""
    initial = thawed(options.initial)
    options = options._replace(initial=initial, clock_bound_ns=recording.clock_bound_ns, name=recording.topology.name)
    notes = (ONE_SYSTEM,) if by_connected_services(recording) else ()
    return Read(columns_of(recording.history), options, Skipped([], 0), notes)


def bad_operation(error: BadOperation, read: Read, target: str) -> BadRequest:
    """The error for an operation that a checker does not understand, with its line if it is from a file."""
    if read.lines is None:
        return BadRequest(f"{target}: {error}")
    return BadRequest(f"{target}:{read.lines[error.place]}: {error.message}")


def judge_by_name(read: Read, model: str, target: str) -> Verdict:
    """The verdict. Raises BadRequest if the user's history or model makes judging impossible."""
    try:
        verdict = foreign.judge(read.history, model, read.options)
    except BadOperation as error:
        raise bad_operation(error, read, target) from error
    except ValueError as error:
        raise BadRequest(f"{target}: {error}") from error
    except MemoryError:
        return Verdict(
            valid="unknown",
            checked=0,
            reason=f"memory was not enough to check {counted(len(read.history), 'operation')}",
        )
    except Exception as error:
        if ".py:" not in model:
            raise
        raise BadRequest(f"{model}: it fails on this history with {type(error).__name__}: {error}") from error
    if model in one_client.LOCKS and one_client.is_of_one_process(read.history):
        verdict = one_client.without_contention(verdict, "mutual exclusion", "record the calls of several processes")
    verdict = foreign_coverage.unless_tested(verdict, read.history, model, read.unknown_fields)
    if read.lines is not None:
        _name_lines(verdict, read.lines)
    return verdict


def _name_lines(verdict: Verdict, lines: Ints) -> None:
    """Add its line number to each operation in the evidence."""
    anomalies = verdict.evidence.get("anomalies")
    shown = (
        [operation for case in anomalies for operation in (case["operation"], *case["window"])]
        if isinstance(anomalies, list)
        else []
    )
    for operation in (*shown, *verdict.evidence.get("window", ())):
        operation["line"] = int(lines[operation["operation"]])


def notes_on(read: Read, verdict: Verdict, model: str) -> list[str]:
    """What was assumed in reading and judging a history by a named model."""
    notes = [*read.notes, *foreign.assumed(read.history, verdict, model, read.options)]
    if verdict.valid is True and (untested := foreign_coverage.untested(read.history, model)):
        notes.append(untested_line(untested))
    return [*notes, one_client.NOTE] if one_client.is_of_one_process(read.history) else notes
