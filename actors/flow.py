"""Flows: `async def` functions that wait for answers, without an event loop, threads or a clock.

A flow runs inside the handler that woke it, up to its next `await`; what it sends and saves is recorded as any
handler's is. Between two awaits nobody else runs. Flows go on in the order in which what they wait for came.
"""

from collections import deque
from collections.abc import Callable, Coroutine, Generator, Sequence
from typing import Any, ClassVar, TypeAlias

import msgspec

from splitbrain.actors.errors import meaning_of
from splitbrain.actors.message import Value

Steps: TypeAlias = Coroutine["Promise", None, Any]
"""What calling an `async def` gives."""


class Failed(Exception):
    """A call did not end well, and may have been carried out, or be carried out later: `timed-out`, for one."""

    kind: ClassVar = "failed"

    def __init__(self, error: str, value: Value = None, *, told: str | None = None) -> None:
        """Args:
        told: the error as another service's answer has it; None if it is one's own word.
        """
        super().__init__(error)
        self.error = error
        self.value = value
        self.told = told

    @property
    def answer(self) -> str:
        """The error that a request is answered with that ends so.

        A service that lets the failure of a call pass may have had its effect by an earlier one.
        """
        return f"{self.kind}: {self.error}" if self.told is None else "call-failed"


class Refused(Failed):
    """The answer is no, and nothing was done: `sold out`."""

    kind = "refused"


class Busy(Refused):
    """Nothing was done, for want of room or time: `overloaded`. Counts against availability."""

    kind = "busy"


def failure(error: str, value: Value) -> Failed:
    """The exception for an error that another service's answer has."""
    meaning = meaning_of(error)
    kind = Failed if meaning is None or meaning.outcome == "info" else Refused if meaning.answered else Busy
    _, colon, word = error.partition(": ")
    return kind(word if colon else error, value, told=error)


class Promise(msgspec.Struct, eq=False):  # a struct, for it is made in a third of the time
    """What a call, a pause or a flow will come to. Any number of flows may await it, before and after that is known."""

    flows: "Flows"
    done: bool = False
    value: Any = None
    why: Exception | None = None  # it failed
    waiting: list["Flow | First"] = []
    heard: bool = False  # somebody was told that it failed

    def end(self, value: Any = None, why: Exception | None = None) -> None:
        """It has come to this: a value, or a failure. Only the first time counts."""
        if not self.done:
            self.done, self.value, self.why = True, value, why
            if self.waiting:
                self.flows.wake(self)

    def __await__(self) -> Generator["Promise", None, Any]:
        if not self.done:
            yield self
        if self.why is not None:
            self.heard = True
            raise self.why.with_traceback(None)
        return self.value

    def __bool__(self) -> bool:
        raise TypeError("this is only a promise; await it to have its value")


class Named(Promise, eq=False):
    """A promise that says what is waited for: for those who look where time goes."""

    what: str = ""


class First(Promise, eq=False):
    """What the first of several comes to that ends well; if none does, how the last one failed."""

    promises: list[Promise] = []  # that are still open

    def hear(self, promise: Promise) -> None:
        """One of them has ended. So may others have that are yet to tell it, some by this very end."""
        if self.done:
            return
        self.promises.remove(promise)
        if promise.why is None or not self.promises:
            for other in self.promises:
                if not other.done:
                    other.waiting.remove(self)
            self.end(promise.value, promise.why)


def first_of(flows: "Flows", promises: Sequence[Promise]) -> First:
    """A promise of the first of these that ends well. Raises ValueError if there is none."""
    if not promises:
        raise ValueError("there is nothing to wait for")
    first = First(flows, promises=[one for one in dict.fromkeys(promises) if not one.done])
    ended = [one for one in promises if one.done]
    for one in ended:
        one.heard = True
    if ended:
        best = next((one for one in ended if one.why is None), ended[-1])
        if best.why is None or not first.promises:
            first.end(best.value, best.why)
            return first
    for one in first.promises:
        one.waiting.append(first)
    return first


class Flow(Promise, eq=False, kw_only=True):
    """A running `async def`, and a promise of what it returns."""

    steps: Steps
    request: Any  # that it works for; None if it is nobody's
    answers: bool  # what it returns is the answer to its request

    @property
    def name(self) -> str:
        """What its `async def` is called."""
        return str(getattr(self.steps, "__qualname__", self.steps))


class Flows:
    """Runs the flows of one node."""

    __slots__ = ("alive", "ended", "ready", "request", "running")

    def __init__(self, ended: Callable[[Flow], None]) -> None:
        self.ended = ended  # called at the end of each flow, ahead of those that wait for it
        self.alive: dict[Flow, None] = {}  # in the order of their beginnings
        self.ready: deque[Flow] = deque()
        self.running = False
        self.request: Any = None  # that the running flow works for

    def begin(self, steps: Steps, request: Any, *, answers: bool = False) -> Flow:
        """Start a flow: at once, or behind the one that runs."""
        flow = Flow(self, steps=steps, request=request, answers=answers)
        self.alive[flow] = None
        self.go_on(flow)
        return flow

    def wake(self, promise: Promise) -> None:
        """Let those go on that waited for a promise, at once or behind the flow that runs."""
        waiting = promise.waiting
        if len(waiting) == 1 and isinstance(only := waiting[0], Flow):  # nearly always
            waiting.clear()
            self.go_on(only)
            return
        promise.waiting = []
        before = self.hold()
        for one in waiting:
            if isinstance(one, Flow):
                self.ready.append(one)
            else:
                one.hear(promise)
        self.let_go(before)

    def hold(self) -> bool:
        """Hold all flows until `let_go` is called with the result."""
        before, self.running = self.running, True
        return before

    def let_go(self, before: bool) -> None:
        """Run what was woken meanwhile, unless somebody else holds it still."""
        self.running = before
        if self.ready and not before:
            self.go_on(self.ready.popleft())

    def go_on(self, flow: Flow) -> None:
        """Run a flow, and all that it wakes, each to its next `await`."""
        ready = self.ready
        if self.running:
            ready.append(flow)
            return
        before, self.running = self.request, True
        try:
            while True:
                self.request = flow.request
                try:
                    promise = flow.steps.send(None)
                except StopIteration as end:
                    flow.done, flow.value = True, end.value
                except Failed as why:
                    flow.done, flow.value, flow.why = True, why.value, why
                else:
                    if not isinstance(promise, Promise):
                        raise not_awaitable(promise)
                    promise.waiting.append(flow)
                if flow.done:
                    del self.alive[flow]
                    self.ended(flow)
                    if flow.waiting:
                        self.wake(flow)
                if not ready:
                    return
                flow = ready.popleft()
        finally:
            self.running, self.request = False, before

    def close(self) -> None:
        """End all flows where they stand, for their node has crashed: in order, and none wakes another one.

        Python would do it when it likes, and their `finally` would run in the middle of something else.
        """
        self.running = True
        while self.alive:
            flow = next(iter(self.alive))
            del self.alive[flow]  # at once, for its `finally` may spawn others, which end before they begin
            for _ in range(A_FEW):  # one that awaits in its `finally` is not over yet
                try:
                    flow.steps.close()
                    break
                except Exception:
                    continue
        self.ready.clear()


A_FEW = 10


def not_awaitable(what: Any) -> TypeError:
    kind = type(what).__name__
    return TypeError(f"a service can't await a {kind}; await its calls, `self.sleep`, and flows of its own")


def shown(value: Any) -> Any:
    """What a service holds, as plain data for whoever looks into it: of a promise what it has come to."""
    if isinstance(value, Promise):
        return shown(value.value) if value.done else "open"
    if isinstance(value, dict):
        return {_shown_key(key): shown(one) for key, one in value.items()}
    if isinstance(value, list | tuple | deque):
        return [shown(one) for one in value]
    if isinstance(value, set | frozenset):
        return sorted(map(shown, value), key=repr)
    if value is None or isinstance(value, int | float | str):
        return value
    return msgspec.to_builtins(value, str_keys=False, enc_hook=lambda one: type(one).__name__)


def _shown_key(key: Any) -> Any:
    """A key as plain data, which a list can't be: a tuple becomes the text `(k1, 7)`."""
    found = shown(key)
    return f"({', '.join(map(str, found))})" if isinstance(found, list) else found
