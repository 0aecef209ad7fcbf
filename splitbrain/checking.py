"""`check`: check a stored run, a history file, or operations in memory."""

from __future__ import annotations

import io
import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, Literal

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.cluster.user_imports import UserImports
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.columns import columns_of
from splitbrain.experiments.measure.checkers.foreign import UNSAID, Options
from splitbrain.experiments.measure.checkers.linearizable.models import Model
from splitbrain.experiments.measure.checkers.verdict import Verdict, worst_of
from splitbrain.experiments.measure.formats.values import pairs
from splitbrain.experiments.results.judge.judge import Judged
from splitbrain.experiments.results.store.folder import StoredRun, trusted
from splitbrain.experiments.run import checking
from splitbrain.experiments.run.checking import Read, Reading, Skipped
from splitbrain.experiments.run.kept_code import running_code_of
from splitbrain.experiments.run.own_checks import Subject, judge_by
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.results import Run

IN_MEMORY = "operations"  # in errors, in place of a file's name


class Checked(Judged, frozen=True, kw_only=True):
    """What `check` returns. It is true only if `ok`, so `assert splitbrain.check(...)` fails on invalid and unknown.

    With a model or checker, it has only that check's result, and no metrics or expectations.
    """

    def __bool__(self) -> bool:
        return self.ok

    @property
    def valid(self) -> bool | Literal["unknown"]:
        """False if a check failed, "unknown" if one is unknown or there are no checks, and otherwise True."""
        return worst_of(self.verdicts.values()).valid if self.verdicts else "unknown"

    @property
    def reason(self) -> str:
        """One line for each check that failed or is unknown, with the checker's name and the reason."""
        doubtful = {name: verdict for name, verdict in self.verdicts.items() if verdict.valid is not True}
        return "\n".join(f"{name}: {verdict.reason}" for name, verdict in doubtful.items())


def check(
    target: Run | str | Path | Iterable[Operation] | Iterable[Mapping[str, Any]],
    model: str | Model | type | Checker | Callable[[Sequence[Operation]], Verdict | bool] | None = None,
    *,
    initial: Any = UNSAID,
    consistency: str | None = None,
    within: str | None = None,
    timeout: str | None = None,
    format: str | None = None,
    failed: str | None = None,
    independent: bool | None = None,
    lenient: bool = False,
    store: str | Path = "runs",
    trust: bool = False,
) -> Checked:
    """Check a stored run again, or a history, as `splitbrain check` does. A violation raises no exception.

    The keyword arguments are the command's options. Errors and notes use the options' names, such as `--initial`.

    Args:
        target: a `Run`, or a name that `load_run` takes; the path of a history file; or operations in memory. These
            are `Operation`s, or mappings with the fields of a JSON history: one for each operation, or for each event.
        model: what the history must follow; without it a run is checked by its own checkers and expectations.
            A name in `splitbrain list models`, or `file.py:ClassName`. A `Model` or its class, for linearizability.
            A `Checker`. A function that takes the list of operations and returns a `Verdict` or a bool.
        initial: each object's initial value.
        consistency: the isolation level that transactions must keep, such as "serializable".
        within: the time bound of a checker that has one, such as "2s".
        timeout: how long a built-in search may take before its result is unknown; "60s" by default.
        format: the file's format; by default it is detected.
        failed: "observed" if a failed compare-and-set shows that the state differed, "dropped" if it shows nothing.
        independent: whether values are [key, value]; by default it is detected.
        lenient: skip lines that can't be read, and count them in `notes`.
        store: the folder that holds the runs.
        trust: execute the Python files that a run names, to check it by its own model.

    Raises:
        BadRequest: a wrong argument, a history that can't be read, or an operation that the model does not know.
        StoreError: there is no such run, or it can't be read.
        An exception in a function, `Checker` or `Model` that you pass is raised as it is.
    """
    timeout_s = checking.TIMEOUT_S if timeout is None else checking.seconds(str(timeout))
    within_ns = checking.bound_ns(None if within is None else str(within))
    options = Options(_frozen(initial), timeout_s, consistency=consistency, within_ns=within_ns)
    reading = Reading(format, lenient, failed, independent)
    with UserImports():
        if isinstance(target, Run):
            return _check_run(target.stored, model, options, reading, trust=trust)
        if not isinstance(target, str | os.PathLike):
            return _check_history(_in_memory(target, reading, options), model)
        if (file := checking.history_file(Path(target))) is not None:
            return _check_history(Subject(str(file), checking.read_file(file, str(file), reading, options)), model)
        return _check_run(checking.run_named(str(target), Path(store)), model, options, reading, trust=trust)


def _check_run(stored: StoredRun, model: Any, options: Options, reading: Reading, *, trust: bool) -> Checked:
    name = f"run {stored.origin.run}"
    if reading != Reading():
        raise BadRequest(f"format, failed, independent and lenient go with the history in a file, not with {name}")
    if model is not None:
        recording = Run(trusted(stored) if trust else stored).recording()
        read = checking.read_recording(recording, options)
        return _check_history(Subject(name, read, recording.history, recording), model)
    if options.initial is not UNSAID or options.consistency is not None:
        raise BadRequest(f"initial and consistency go with a model; without one, {name} is checked as its plan says")
    trust = trust or stored.is_trusted
    with running_code_of(stored.path if trust else None, say=lambda _: None):
        judged = checking.judge_stored(trusted(stored) if trust else stored, options.within_ns)
    return Checked(**msgspec.structs.asdict(judged))


def _check_history(subject: Subject, model: Any) -> Checked:
    if model is None:
        raise BadRequest(f"{subject.name}: name the model that the history must follow: {', '.join(checking.models())}")
    name, verdict, notes = judge_by(model, subject)
    if skipped := subject.read.skipped:
        notes.append(f"lines left out: {skipped.in_all:,}; the first: {skipped[0].at(subject.name)}")
    return Checked(verdicts={name: verdict}, metrics={}, expect=(), ok=verdict.valid is True, notes=tuple(notes))


def _in_memory(operations: object, reading: Reading, options: Options) -> Subject:
    """Operations in memory. Mappings are read as the lines of a JSON file, so that they mean the same as there."""
    items: list[Any] = list(operations) if isinstance(operations, Iterable) else [operations]
    if all(isinstance(item, Operation) for item in items):
        history = _as_history(items)
        return Subject(IN_MEMORY, Read(columns_of(history), options, Skipped([], 0)), history)
    if not all(isinstance(item, Mapping) for item in items):
        given = f"{type(operations).__name__} of {', '.join(sorted({type(item).__name__ for item in items}))}"
        raise BadRequest(f"check takes one run, a path, Operations or mappings; it got {given}")
    try:
        lines = b"\n".join(msgspec.json.encode(dict(item)) for item in items)
    except (TypeError, RecursionError) as error:
        raise BadRequest(f"{IN_MEMORY}: {error}; use the values of JSON") from error
    return Subject(IN_MEMORY, checking.read_file(io.BytesIO(lines), IN_MEMORY, reading, options))


def _as_history(operations: list[Operation]) -> list[Operation]:
    """The operations as checkers expect them: in order of invocation, with hashable values. Raises BadRequest."""
    for index, operation in enumerate(operations):
        if problem := _problem(operation):
            raise BadRequest(f"{IN_MEMORY}[{index}]: {problem}")
    return [
        msgspec.structs.replace(operation, value=_frozen(operation.value), result=_frozen(operation.result))
        for operation in sorted(operations, key=lambda operation: operation.invoke_ns)
    ]


def _problem(operation: Operation) -> str | None:
    if operation.outcome not in ("ok", "fail", "info"):
        return f"the outcome is {operation.outcome!r}; there are ok, fail and info"
    if (operation.return_ns is None) != (operation.outcome == "info"):
        return f"return_ns is {operation.return_ns} with the outcome {operation.outcome}; it is None for info only"
    if operation.return_ns is not None and operation.return_ns < operation.invoke_ns:
        return f"it returns at {operation.return_ns} ns, before it is invoked at {operation.invoke_ns} ns"
    return None


def _frozen(value: Any) -> Any:
    """A hashable value as a file would give it: a list as a tuple, a mapping as a tuple of pairs."""
    if isinstance(value, Mapping):
        return pairs((key, _frozen(item)) for key, item in value.items())
    if isinstance(value, list) or type(value) is tuple:
        return tuple(map(_frozen, value))
    return frozenset(value) if isinstance(value, set) else value
