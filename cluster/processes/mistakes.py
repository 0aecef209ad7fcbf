"""Separates the mistakes in a `Connection` from the errors that faults cause. A mistake ends the run."""

import inspect
import reprlib
from traceback import extract_tb
from typing import Any, get_args

import msgspec

from splitbrain.actors.election import Role
from splitbrain.actors.message import Value
from splitbrain.actors.real.connection import Connection
from splitbrain.actors.real.container import Mistake

ALWAYS = (NameError, ImportError, NotImplementedError)
IN_OWN_CODE = (AttributeError, TypeError)  # libraries raise these too, when a connection breaks at a bad moment


class WrongResult(Exception):
    """A method of a connection has returned a value of the wrong type."""


def as_value(result: Any) -> Value:
    """An operation's result, with tuples in place of lists. Raises WrongResult if a history can't hold it."""
    try:
        value: Value = msgspec.convert(result, Value)
    except msgspec.ValidationError:
        remedy = "return None, a number, a string, or a list of these"
        raise WrongResult(f"an operation returned {reprlib.repr(result)}; {remedy}") from None
    return value


def as_role(result: Any) -> tuple[Role, int] | None:
    """The result of `Connection.role`. Raises WrongResult."""
    try:
        role: tuple[Role, int] | None = msgspec.convert(result, tuple[Role, int] | None)
    except msgspec.ValidationError:
        remedy = f"return None, or a pair of {', '.join(map(repr, get_args(Role)))} and the term as an integer"
        raise WrongResult(f"role returned {reprlib.repr(result)}; {remedy}") from None
    return role


def as_readiness(result: Any) -> bool:
    """The result of `Connection.is_ready`. Raises WrongResult if its `return` is missing."""
    if result is None:
        raise WrongResult("is_ready returned None; return True or False")
    return bool(result)


def mistake_in(kind: type[Connection], error: Exception) -> Mistake | None:
    """An error with its place, if no fault can have caused it; else None."""
    frames = extract_tb(error.__traceback__)
    is_in_own_code = bool(frames) and frames[-1].filename == inspect.getfile(kind)
    if isinstance(error, (WrongResult, *ALWAYS)) or (isinstance(error, IN_OWN_CODE) and is_in_own_code):
        return described(kind, error)
    return None


def described(kind: type[Connection], error: Exception) -> Mistake:
    """An error, with the last line of the connection's file that it has passed."""
    path = inspect.getfile(kind)
    frames = [frame for frame in extract_tb(error.__traceback__) if frame.filename == path]
    line, function = (frames[-1].lineno or 0, frames[-1].name) if frames else (0, kind.__name__)
    text = str(error) if isinstance(error, WrongResult) else f"{type(error).__name__}: {error}"
    return Mistake(path, line, function, " ".join(text.split()))
