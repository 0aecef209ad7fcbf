"""Separates the mistakes in a `Connection` from the errors that faults cause. A mistake ends the run."""

from __future__ import annotations

import reprlib
import sys
from typing import TYPE_CHECKING, Any, NamedTuple, cast, get_args

from splitbrain.actors.real.agent_messages import HttpResult, Mistake
from splitbrain.actors.real.connection import Connection

if TYPE_CHECKING:
    from splitbrain.actors.election import Role
    from splitbrain.actors.message import Value

ALWAYS = (NameError, ImportError, NotImplementedError)
IN_OWN_CODE = (AttributeError, TypeError)  # libraries raise these too, when a connection breaks at a bad moment

LAST_GROUP = 999_999  # that a target such as `leader of group 7` can name


class WrongResult(Exception):
    """A method of a connection has returned a value of the wrong type."""


class _Frame(NamedTuple):
    path: str
    line: int
    function: str


def as_value(result: Any) -> Value:
    """An operation's result, with tuples in place of lists. Raises WrongResult if a history can't hold it."""
    if result is None or type(result) in (int, float, str, bool, HttpResult):
        return cast("Value", result)
    import msgspec  # imported late: it would double the cost of an agent's start

    from splitbrain.actors.message import Value

    try:
        value: Value = msgspec.convert(result, Value)
    except msgspec.ValidationError:
        remedy = "return None, a number, a string, or a list of these"
        raise WrongResult(f"an operation returned {reprlib.repr(result)}; {remedy}") from None
    return value


def as_role(result: Any) -> tuple[Role, int] | tuple[Role, int, int] | None:
    """The result of `Connection.role`. Raises WrongResult."""
    match result:
        case None:
            return None
        case tuple(("follower" | "candidate" | "leader" as name, term)) if (type(name), type(term)) == (str, int):
            return name, term
        case (name, term, group):
            if type(group) is not int or not 0 <= group <= LAST_GROUP:
                remedy = f"its third item, the group, must be an integer from 0 to {LAST_GROUP:,}"
                raise WrongResult(f"role returned {reprlib.repr(result)}; {remedy}")
            pair = as_role((name, term))
            return pair and (pair[0], pair[1], group)
    import msgspec  # imported late, as above

    from splitbrain.actors.election import Role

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
    frames = _frames_of(error)
    is_in_own_code = bool(frames) and frames[-1].path == _file_of(kind)
    if isinstance(error, (WrongResult, *ALWAYS)) or (isinstance(error, IN_OWN_CODE) and is_in_own_code):
        return described(kind, error)
    return None


def is_silence(error: BaseException) -> bool:
    """Whether an error means that no whole reply has come. Libraries raise their own types from those of a socket.

    Some also report a reply with an `OSError`, as urllib does, but that has no number.
    """
    for raised in _with_causes(error):
        has_number = isinstance(raised, OSError) and isinstance(raised.errno, int)
        if has_number or isinstance(raised, TimeoutError | ConnectionError | EOFError):
            return True
    return False


def is_refusal(error: BaseException) -> bool:
    """Whether an error means that nothing listens on the server's port."""
    return any(isinstance(raised, ConnectionRefusedError) for raised in _with_causes(error))


def _with_causes(error: BaseException) -> list[BaseException]:
    chain: list[BaseException] = []
    raised: BaseException | None = error
    while raised is not None and raised not in chain:
        chain.append(raised)
        raised = raised.__cause__ if raised.__suppress_context__ else raised.__context__
    return chain


def described(kind: type[Connection], error: Exception) -> Mistake:
    """An error, with the last line of the connection's file that it has passed."""
    path = _file_of(kind)
    frames = [frame for frame in _frames_of(error) if frame.path == path]
    line, function = (frames[-1].line, frames[-1].function) if frames else (0, kind.__name__)
    text = str(error) if isinstance(error, WrongResult) else f"{type(error).__name__}: {error}"
    return Mistake(path, line, function, " ".join(text.split()))


def _file_of(kind: type[Connection]) -> str:
    return sys.modules[kind.__module__].__file__ or ""


def _frames_of(error: Exception) -> list[_Frame]:
    """The outermost first. `traceback.extract_tb` would read their source files."""
    frames, entry = [], error.__traceback__
    while entry is not None:
        frames.append(_Frame(entry.tb_frame.f_code.co_filename, entry.tb_lineno or 0, entry.tb_frame.f_code.co_name))
        entry = entry.tb_next
    return frames
