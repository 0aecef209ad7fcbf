"""Loads and calls the user's own checks and metrics, which an experiment names as `path/to/file.py:function`."""

import inspect
import math
import numbers
import sys
from collections.abc import Callable, Iterator
from enum import EnumType
from functools import cache, partial
from pathlib import Path
from traceback import extract_tb
from types import ModuleType
from typing import Any

import msgspec
from msgspec.structs import replace

from splitbrain.actors.annotations import signature_of
from splitbrain.cluster.user_class import NoSuchClass, load_module
from splitbrain.cluster.user_state import RunState
from splitbrain.experiments.measure.checkers.own.errors import ERROR, LACKS_STATE, METRIC_ERROR
from splitbrain.experiments.measure.checkers.own.run import FinishedRun, MissingData, MissingState
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import MOST_CHARACTERS, Violation
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.text.near_words import did_you_mean


def load_function(place: str) -> Callable[[FinishedRun], Any]:
    """The function at `path/to/file.py:name`. Raises NoSuchClass unless it can be called with a run."""
    module, name = load_module(place, "function"), place.rpartition(":")[2]
    function = getattr(module, name, None)
    if not callable(function) or isinstance(function, type):
        defined = (key for key, value in vars(module).items() if inspect.isfunction(value))
        raise NoSuchClass(f"{module.__file__} has no function {name}; {did_you_mean(name, defined)}")
    if inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function):
        raise NoSuchClass(f"{name} is async, but the run is over when it is called; write `def {name}(run):`")
    try:
        signature_of(function).bind(None)
    except TypeError, ValueError:
        raise NoSuchClass(f"{name} must take one argument, the run; write `def {name}(run):`") from None
    loaded: Callable[[FinishedRun], Any] = function
    return loaded


def own_verdict(name: str, recording: Recording) -> Verdict:
    """The verdict of an own check. An error in the check itself gives unknown, with `ERROR` in the evidence."""
    place = recording.own.checks[name]
    try:
        check = load_function(place)
        run = _run_for(check, recording)
        with RunState((check,), is_check=True):
            verdict = _verdict(_called(check, run), run, place)
        verdict = msgspec.json.decode(msgspec.json.encode(verdict), type=Verdict)  # as the run's summary will have it
    except MissingData as missing:
        evidence = {LACKS_STATE: True} if isinstance(missing, MissingState) else {}
        return Verdict(valid="unknown", checked=0, reason=str(missing), evidence=evidence)
    except (Exception, SystemExit) as error:
        reason = f"the check has an error, which says nothing about the system: {_described(error, place)}"
        return Verdict(valid="unknown", checked=0, reason=reason, evidence={ERROR: True})
    if verdict.valid is not False:
        return verdict
    cases = verdict.violations or (Violation(text=verdict.reason),)
    # Shrinking keeps the property, and the text may name other keys in a smaller run.
    cases = tuple(replace(case, property=case.property or name) for case in cases)
    return replace(verdict, violations=cases, reason=verdict.reason or cases[0].text or f"{name} does not hold")


def own_value(name: str, recording: Recording) -> float | str | None:
    """The value of an own metric; None if it returns that; or a text that says why it has no value."""
    place = recording.own.metrics[name]
    try:
        metric = load_function(place)
        with RunState((metric,), is_check=True):
            value = metric(_run_for(metric, recording))
        if value is not None and not (isinstance(value, numbers.Real) and math.isfinite(value)):
            raise TypeError(f"it returned {value!r:.60}; return a finite number, or None without data")
    except MissingData as missing:
        return str(missing)
    except (Exception, SystemExit) as error:
        return f"{METRIC_ERROR}: {_described(error, place)}"
    return None if value is None else int(value) if isinstance(value, numbers.Integral) else float(value)


def _run_for(function: Callable[..., Any], recording: Recording) -> FinishedRun:
    """The run, with the classes that this function knows in its final states."""
    enums = [kind for kind in _classes_of(function) if isinstance(kind, EnumType)]
    return FinishedRun(recording, enums, cache(partial(_class_named, function)))


def _classes_of(function: Callable[..., Any]) -> list[type]:
    """The classes that a function can name: its globals, and those in the classes and modules that it has imported."""
    function = inspect.unwrap(function)
    named = list(getattr(function, "__globals__", {}).values())
    named += map(sys.modules.get, function.__code__.co_names if inspect.isfunction(function) else ())
    named += [inner for outer in named if isinstance(outer, type | ModuleType) for inner in vars(outer).values()]
    return [value for value in named if isinstance(value, type)]


def _class_named(function: Callable[..., Any], name: str) -> type | None:
    """The class of this name that a function can name, or else one in the module of such a class, as subclasses are."""
    classes = _classes_of(function)
    beside = [getattr(sys.modules.get(kind.__module__), "__dict__", {}).get(name) for kind in classes]
    return next((kind for kind in (*classes, *beside) if isinstance(kind, type) and kind.__name__ == name), None)


def _called(check: Callable[[FinishedRun], Any], run: FinishedRun) -> Any:
    """What a check returns, or the list of what it yields if anything; a failed assertion is its last violation."""
    found: list[Any] = []
    result = None
    try:
        result = check(run)
        if not isinstance(result, Iterator):
            return result
        while True:
            found.append(next(result))
    except StopIteration as end:
        if not isinstance(result, Iterator):  # raised by the check, as next() of nothing does
            raise
        if not found:
            return end.value
    except AssertionError as error:
        frame = extract_tb(error.__traceback__)[-1]
        if _module_of(error).startswith("splitbrain."):  # one of ours is no statement about the system
            raise
        said = error.args[0] if error.args else f"{frame.line} ({Path(frame.filename).name}:{frame.lineno})"
        found.append(said if isinstance(said, Violation) else Violation(text=str(said)[:MOST_CHARACTERS]))
    except MissingData:
        if not found:  # what it has found stays true
            raise
    return found


def _module_of(error: BaseException) -> str:
    """The name of the module that raised an error."""
    trace = error.__traceback__
    while trace is not None and trace.tb_next is not None:
        trace = trace.tb_next
    return "" if trace is None else str(trace.tb_frame.f_globals.get("__name__"))


def _verdict(result: Any, run: FinishedRun, place: str) -> Verdict:
    """The verdict that a check's result stands for. Raises TypeError, MissingData."""
    checked, method = sum(run.read.values()), Path(place).name
    if isinstance(result, Verdict):
        return replace(result, method=result.method or method)
    if isinstance(result, Violation):
        result = [result]
    is_list = isinstance(result, list | tuple) and all(isinstance(item, Violation) for item in result)
    if not (is_list or result is None or isinstance(result, bool)):
        raise TypeError(f"it gave {result!r:.60}; assert, or return a bool, a Verdict or each Violation")
    if result is False or (is_list and result):
        return Verdict(valid=False, checked=checked, method=method, violations=first_in_reason(result or ()))
    if run.lacks_operations and not checked:
        raise MissingData("there are no operations to check")
    return Verdict(valid=True, checked=checked, method=method)


def _described(error: BaseException, place: str) -> str:
    """An error with the last line of the function's file that led to it."""
    path, _, name = place.rpartition(":")
    lines = [frame.lineno for frame in extract_tb(error.__traceback__) if Path(frame.filename).name == Path(path).name]
    return f"{type(error).__name__}: {error!s:.500} ({Path(path).name}:{lines[-1] if lines else name})"
