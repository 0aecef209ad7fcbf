"""Calls invariants: they may not send or set timers, and may return a value instead of asserting."""

import ast
import inspect
from collections import deque
from collections.abc import Callable, Container, Iterator
from contextvars import ContextVar
from functools import lru_cache, partial
from sys import getrefcount
from typing import Any, SupportsFloat

INVARIANTS = ("check", "check_with_peers", "check_with_history", "grows")  # the methods of `Actor` that state them
REFUSED = ("send", "send_unsaved", "set_timer", "cancel_timer")  # they decide which handlers run
DISK_WRITES = ("save", "append", "append_unsynced", "sync", "cut", "snapshot")

_running = ContextVar("invariant", default="")  # not per node, since an invariant can reach the nodes of its peers
running_invariant = _running.get  # its name; "" if none is running


class InvariantWrites(RuntimeError):
    """An invariant has called a method of a node that it may not. That is an error of the code, and no violation."""


def refuse_in_invariant(call: str) -> None:
    """Raise InvariantWrites if an invariant is running."""
    if method := _running.get():
        raise InvariantWrites(
            f"`{method}` is an invariant, so it can't call `{call}`; "
            "move that to a handler, or rename the method if it is no invariant"
        )


def protect(node: Any, *, but: Container[str]) -> None:
    """Make the `REFUSED` methods of a wrapper of a node raise inside invariants. Call it before an actor can bind them.

    Args:
        but: the methods that test `running_invariant` themselves, since a further call would slow each step.
    """

    def protected(name: str, write: Callable[..., None]) -> Callable[..., None]:
        def call(*args: Any, **keywords: Any) -> None:
            if _running.get():
                refuse_in_invariant(name)
            write(*args, **keywords)

        return call

    for name in REFUSED:
        if name not in but and hasattr(node, name):
            setattr(node, name, protected(name, getattr(node, name)))


def call_invariant(method: str, invariant: Callable[[], Any]) -> Any:
    """The result of the invariant of this name. It may raise InvariantWrites."""
    token = _running.set(method)
    try:
        return invariant()
    finally:
        _running.reset(token)


def check_invariant(method: str, invariant: Callable[..., Any], *args: Any) -> None:
    """Call an invariant, and raise as `assert_holds` does.

    Also raise AssertionError if it builds or yields a list of problems, and InvariantWrites.
    """
    token = _running.set(method)
    try:
        if (result := invariant(*args)) is None or result is True:
            return
        if isinstance(result, Iterator):
            result = list(result)
    finally:
        _running.reset(token)
    assert_holds(result, method)
    unshared = object()
    is_built = getrefcount(result) == getrefcount(unshared)  # so it is no part of any state
    if is_built and (violation := _violation_in(result, method, invariant)):
        raise AssertionError(violation)


def _violation_in(result: Any, method: str, invariant: Callable[..., Any]) -> str:
    """What a container that an invariant has built reports; "" if nothing."""
    problems = _problems_in(result)
    if sentences := [problem for problem in problems if isinstance(problem, str) and " " in problem]:
        return min(sentences)
    if any(problem is False for problem in problems):
        return f"{method} does not return False"
    function = invariant.func if isinstance(invariant, partial) else getattr(invariant, "__func__", invariant)
    if not problems or _returns_condition(function):
        return ""
    return (
        f"{method} returned a new {type(result).__name__} with items, which counts as a list of problems; "
        "if it is a condition, write `return bool(...)`"
    )


def assert_holds(result: Any, method: str) -> None:
    """Raise AssertionError if an invariant has returned false, a message or an exception.

    A `Violation`, several of them, or a `Verdict` count as in an own check. They are recognised by their fields,
    since this package can't import them. Other values pass, as those of `return not self.log or self.log`.
    """
    if result is True or type(result) in (int, float):  # 0 may be a count of problems
        return
    if isinstance(result, list | tuple | Iterator):
        first = next(iter(result), None)
        result = first if first is False or _is_violation(first) else result
    if _is_violation(result):
        raise AssertionError(result.property or result.text or f"{method} returned a Violation")
    if hasattr(result, "valid") and hasattr(result, "reason"):
        assert result.valid is True, result.reason or f"{method} returned a Verdict that is not valid"
    elif isinstance(result, SupportsFloat):  # also NumPy's booleans
        assert result, f"{method} does not return False"
    elif result and isinstance(result, str | Exception):
        # The text is part of the digest, and an exception may print an address or the order of a set.
        shown = repr(result) if isinstance(result, str) else f"a {type(result).__name__}"
        raise AssertionError(f"{method} returned {shown}; assert, or return a bool or a Violation")


def _problems_in(result: Any) -> list[Any]:
    """The items of a list. Other containers count only if they hold texts, since `votes & quorum` is a condition."""
    if isinstance(result, list):
        return [item for item in result if item is not True and item is not None]  # those are results of passed checks
    if not isinstance(result, tuple | set | frozenset | deque | dict):
        return []
    items = list(result.values() if isinstance(result, dict) else result)
    if all(isinstance(item, bool) for item in items):
        return [item for item in items if not item]
    return items if all(isinstance(item, str | Exception) for item in items) else []


@lru_cache(maxsize=256)
def _returns_condition(function: Callable[..., Any]) -> bool:
    """Whether a function's only `return` is like `not log or log[-1:]`, where a true value means that all is well.

    No value can tell: the same items could be the entries that break a rule.
    """
    try:
        source = inspect.getsource(function)
        tree = ast.parse(f"if True:\n{source}" if source[0].isspace() else source)
    except OSError, SyntaxError, TypeError:
        return False
    match [node.value for node in ast.walk(tree) if isinstance(node, ast.Return)]:
        case [ast.BoolOp(ast.Or(), [ast.UnaryOp(ast.Not()) | ast.Compare(), *_])]:
            return True
    return False


def _is_violation(value: Any) -> bool:
    return hasattr(value, "property") and hasattr(value, "text")
