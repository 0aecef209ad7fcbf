"""Mutexes, fencing locks and leases."""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

import msgspec

from splitbrain.actors.history import Operation, Outcome
from splitbrain.experiments.measure.checkers.linearizable.models.base import (
    REFUSED,
    Model,
    One,
    Refused,
    State,
    UnusableModel,
)

NEVER_NS = (1 << 63) - 1


class Mutex(Model):
    """A lock without an owner: acquire when it is free, release when it is held. The state: whether it is held."""

    functions: ClassVar[tuple[str, ...]] = ("acquire", "release")
    aliases: ClassVar[Mapping[str, str]] = {"lock": "acquire", "unlock": "release"}
    initial: State = False

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        wanted = function == "acquire"
        return REFUSED if state == wanted else wanted

    def starting_from(self, value: Any) -> Model:
        return super().starting_from(bool(value))


class FencingLock(Model):
    """A lock whose every acquire is answered with a token greater than all before (Kleppmann, 2016).

    The state is (held, the largest token so far, whether that is only a lower bound). A release may name its token,
    which must then be the holder's.
    """

    functions: ClassVar[tuple[str, ...]] = ("acquire", "release")
    aliases: ClassVar[Mapping[str, str]] = Mutex.aliases
    initial: State = (False, None, False)

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        """An acquire of unknown outcome took at least the next token."""
        held, last, at_least = state
        if function == "acquire":
            if held:
                return REFUSED
            if outcome == "info":
                return True, None if last is None else last + 1, True
            return (True, result, False) if last is None or result > last else REFUSED
        if not held:
            return REFUSED
        if value is None or value == last:
            return False, last, at_least and value is None
        later = at_least and (last is None or value > last)
        return (False, value, False) if later else REFUSED

    def problem(self, operation: Operation) -> str | None:
        token = operation.result if operation.function == "acquire" else operation.value
        if operation.outcome != "ok" or type(token) is int:
            return None
        if operation.function == "release":
            return None if token is None else f"its token is {token!r}, which is not an integer"
        return f"it was answered with the token {token!r}, which is not an integer"

    def starting_from(self, value: Any) -> Model:
        """The initial value is the largest token granted before the history began."""
        if value is not None and type(value) is not int:
            raise UnusableModel(f"a fencing lock can't begin with the token {value!r}, which is not an integer")
        return super().starting_from((False, value, False))


class Lease(Model):
    """A lock that expires (Gray and Cheriton, SOSP 1989): acquire and renew for a time in ns, and release.

    Another process may acquire it only after it was released, or after its time has passed since the last grant. The
    holder may acquire it at any time. The state is (holder, earliest expiry, current time). Each operation takes effect
    as early as the order allows, which leaves the most room for the next one.

    The value of `acquire` and `renew` is the duration: a number, or `{"ttl_ns": n}`.
    """

    functions: ClassVar[tuple[str, ...]] = ("acquire", "renew", "release")
    aliases: ClassVar[Mapping[str, str]] = {"lock": "acquire", "unlock": "release", "extend": "renew"}
    initial: State = (None, 0, -(1 << 62))

    def prepare(self, operation: Operation) -> Operation:
        """Replace the value with (process, lease time, invoke time, return time)."""
        end_ns = NEVER_NS if operation.return_ns is None else operation.return_ns
        request: Any = (operation.process, ttl_ns(operation.value), operation.invoke_ns, end_ns)
        return msgspec.structs.replace(operation, value=request)

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        holder, lapses_ns, now_ns = state
        process, granted_ns, invoke_ns, end_ns = value
        now_ns = max(now_ns, invoke_ns)
        if function != "acquire" and holder != process:
            return REFUSED
        if function == "acquire" and holder not in (None, process):
            now_ns = max(now_ns, lapses_ns)
        if now_ns > (NEVER_NS if outcome == "info" else end_ns):
            return REFUSED
        if function == "release":
            return None, 0, now_ns
        return process, NEVER_NS if granted_ns is None else now_ns + granted_ns, now_ns

    def visible(self, unknown: Sequence[One], definite: Sequence[Operation]) -> list[One]:
        return list(unknown)

    def problem(self, operation: Operation) -> str | None:
        time_ns = ttl_ns(operation.value)
        if operation.function == "release" or time_ns is None or (type(time_ns) is int and time_ns >= 0):
            return None
        return f"its time is {operation.value!r}, which is not a number of ns"

    def starting_from(self, value: Any) -> Model:
        """Raises UnusableModel: a lease always starts free."""
        raise UnusableModel("a lease is free at first; it has no initial value")


class FencedLease(Lease):
    """A lease whose holder is whoever has its token: acquire for a time in ns, and renew and release with the token.

    Each acquire is answered with a token greater than all before, and only once the last lease was released or has had
    its time. A renewal begins that time again. The state is (last token, its lease or None if it was released,
    earliest expiry, current time).
    """

    initial: State = (None, None, 0, -(1 << 62))

    def prepare(self, operation: Operation) -> Operation:
        """Replace the value with (lease time or token, invoke time, return time)."""
        end_ns = NEVER_NS if operation.return_ns is None else operation.return_ns
        request: Any = (operation.value, operation.invoke_ns, end_ns)
        return msgspec.structs.replace(operation, value=request)

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        token, lease_ns, lapses_ns, now_ns = state
        argument, invoke_ns, end_ns = value
        now_ns = max(now_ns, invoke_ns)
        if function == "acquire":
            if outcome == "info" or (token is not None and result <= token):
                return REFUSED
            now_ns = now_ns if lease_ns is None else max(now_ns, lapses_ns)
            token, lease_ns = result, argument
        elif lease_ns is None or argument != token:
            return REFUSED
        if now_ns > end_ns:
            return REFUSED
        return (token, None, 0, now_ns) if function == "release" else (token, lease_ns, now_ns + lease_ns, now_ns)

    def visible(self, unknown: Sequence[One], definite: Sequence[Operation]) -> list[One]:
        """Only releases: nobody has the token of an unanswered acquire, and a renewal only makes others wait."""
        return [operation for operation in unknown if operation.function == "release"]

    def problem(self, operation: Operation) -> str | None:
        if operation.function != "acquire" or operation.outcome != "ok":
            return None
        if type(operation.value) is not int or operation.value < 0:
            return f"its time is {operation.value!r}, which is not a number of ns"
        if type(operation.result) is not int:
            return f"it was answered with the token {operation.result!r}, which is not an integer"
        return None


def ttl_ns(value: Any) -> Any:
    """How long a lease is granted for: the number itself, or `ttl_ns` of a map; None for ever."""
    if isinstance(value, tuple):
        return dict(pair for pair in value if isinstance(pair, tuple) and len(pair) == 2).get("ttl_ns")
    return value
