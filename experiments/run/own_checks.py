"""Judges a history by whatever a Python program passes: a name, a `Model`, a `Checker` or a function."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers import CHECKERS, foreign
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.columns import columns_of
from splitbrain.experiments.measure.checkers.foreign import UNSAID
from splitbrain.experiments.measure.checkers.linearizable import linearizable
from splitbrain.experiments.measure.checkers.linearizable.models import MODELS, BadOperation, Model, UnusableModel
from splitbrain.experiments.measure.checkers.linearizable.models.user_defined import model_of
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.formats.values import thawed
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.run.checking import Read, bad_operation, judge_by_name, notes_on
from splitbrain.experiments.text.bad_request import BadRequest


class Subject(NamedTuple):
    """A history to judge."""

    name: str  # its name in error messages
    read: Read
    operations: Sequence[Operation] | None = None  # with the fields that columns lack; None for a file
    run: Recording | None = None


def judge_by(model: Any, subject: Subject) -> tuple[str, Verdict, list[str]]:
    """The name of the model or checker, its verdict, and notes on what was assumed.

    Raises: BadRequest; whatever the user's code raises.
    """
    read = subject.read
    model = next((name for name, kind in MODELS.items() if kind is model), model)
    if isinstance(model, str):
        if model in CHECKERS and model not in foreign.NAMES:
            raise BadRequest(f"{model} needs more than a history; list it under `check` in the experiment")
        verdict = judge_by_name(read, model, subject.name)
        return model, verdict, notes_on(read, verdict, model)
    name = model.name if isinstance(model, Checker) else getattr(model, "__name__", type(model).__name__)
    if read.options.consistency is not None or read.options.within_ns is not None:
        raise BadRequest(f"consistency and within go with the name of a built-in checker, not with {name}")
    if isinstance(model, type | Model):
        verdict = _linearizable(model, name, subject)
    elif isinstance(model, Checker):
        verdict = _by_checker(model, subject)
    elif callable(model):
        verdict = _by_function(model, name, subject)
    else:
        raise BadRequest(f"the model is of type {name}; pass a name, a Model or its class, a Checker or a function")
    return name, verdict, list(read.notes)


def _operations(subject: Subject) -> list[Operation]:
    """The operations for the user's code, which compares with Python's True and False."""
    if subject.operations is not None:
        return list(subject.operations)
    return [
        msgspec.structs.replace(operation, value=thawed(operation.value), result=thawed(operation.result))
        for operation in subject.read.history
    ]


def _linearizable(model: type | Model, name: str, subject: Subject) -> Verdict:
    history, options = subject.read.history, subject.read.options
    if subject.operations is None:
        history = replace(columns_of(_operations(subject)), timed=history.timed)
    try:
        rules = model if isinstance(model, Model) else model_of(model, name)
        return linearizable(
            history,
            model=rules if options.initial is UNSAID else rules.starting_from(thawed(options.initial)),
            timeout_s=options.timeout_s,
            clock_bound_ns=options.clock_bound_ns,
            name=options.name,
            called=name,
        )
    except BadOperation as error:
        raise bad_operation(error, subject.read, subject.name) from error
    except UnusableModel as error:
        raise BadRequest(str(error)) from error


def _by_checker(checker: Checker, subject: Subject) -> Verdict:
    read, run = subject.read, subject.run
    if run is not None and checker.of_run is not None:
        if read.options.initial is not UNSAID:
            raise BadRequest(f"{checker.name} checks the whole run, and takes no initial value")
        return _verdict(checker.of_run(run), checker.name, len(read.history))
    if not checker.judges_files:
        raise BadRequest(f"{checker.name} has `of_run`, so it needs a run and not only a history")
    return _by_function(checker.function, checker.name, subject)


def _by_function(function: Callable[..., object], name: str, subject: Subject) -> Verdict:
    initial, operations = thawed(subject.read.options.initial), _operations(subject)
    given = {} if initial is UNSAID else {"initial": initial}
    return _verdict(function(operations, **given), name, len(subject.read.history))


def _verdict(result: object, name: str, operations: int) -> Verdict:
    """What a user's function returned, as a verdict. True for an empty history is unknown: nothing was tested."""
    if isinstance(result, Verdict):
        if isinstance(result.valid, bool) or result.valid == "unknown":
            return result
        raise BadRequest(f"{name} returned a Verdict with valid={result.valid!r}; it must be True, False or 'unknown'")
    if not isinstance(result, bool):
        raise BadRequest(f"{name} returned {type(result).__name__}; return a Verdict, True or False")
    if result and not operations:
        return Verdict(valid="unknown", checked=0, reason="there are no operations")
    return Verdict(valid=result, checked=operations, reason="" if result else "it returned False")
