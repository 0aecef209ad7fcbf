"""Flows: `async def` functions that wait for answers, without an event loop, threads or a clock.

A flow runs inside the handler that woke it, up to its next `await`; its sends and saves are recorded like any
handler's. No other flow runs between two awaits. Flows resume in the order in which their promises were resolved.

A promise stores its exception without the traceback, whose frames refer back to the promise. Only the garbage collector
could free such cycles, and it stops a host for 100 ms when thousands of calls fail.
"""

from collections import deque
from collections.abc import Callable, Coroutine, Generator, Sequence
from contextlib import suppress
from typing import Any, NoReturn, TypeAlias

import msgspec

from splitbrain.actors.errors import Busy as Busy
from splitbrain.actors.errors import Failed as Failed
from splitbrain.actors.errors import Refused as Refused
from splitbrain.actors.errors import meaning_of
from splitbrain.actors.message import Value

Steps: TypeAlias = Coroutine["Promise", None, Any]
"""The coroutine that calling an `async def` returns."""

MOST_FLOWS = 1_000_000  # that resume in one step, or that a user's service has at a time


def failure(error: str, value: Value) -> Failed:
    """The exception for an error in another service's reply."""
    meaning = meaning_of(error)
    kind = Failed if meaning is None or meaning.outcome == "info" else Refused if meaning.answered else Busy
    _, colon, detail = error.partition(": ")
    return kind(detail if colon else error, value, told=error)


class Promise(msgspec.Struct, eq=False):  # a struct, because it is built in a third of the time
    """The future result of a call, a sleep or a flow. Any number of flows may await it, even after it is resolved."""

    flows: Flows
    done: bool = False
    value: Any = None
    why: Exception | None = None  # the exception, if it failed
    waiting: list[Flow | First] = []
    heard: bool = False  # whether a waiter has received its result, so that a failure was noticed

    def end(self, value: Any = None, why: Exception | None = None) -> None:
        """Resolve the promise with `value`, or fail it with the exception `why`. Only the first call has an effect."""
        if not self.done:
            self.done, self.value, self.why = True, value, why
            if self.waiting:
                self.flows.wake(self)
                if why is not None:
                    why.__traceback__ = None

    def __await__(self) -> Generator[Promise, None, Any]:
        if not self.done:
            yield self
        if self.why is not None:
            self.heard = True
            raise self.why.with_traceback(None)
        return self.value

    def __bool__(self) -> bool:
        raise TypeError("this is only a promise; await it to have its value")


class Named(Promise, eq=False):
    """A promise with a label for what is awaited, which traces show."""

    what: str = ""


class First(Promise, eq=False):
    """The result of the first of several promises to succeed; if none does, the last failure."""

    promises: list[Promise] = []  # the promises that are still pending

    def hear(self, promise: Promise) -> None:
        """Called when one of the promises is resolved. Others may be resolved too, with their calls still to come."""
        if self.done:
            return
        self.promises.remove(promise)
        if promise.why is None or not self.promises:
            for other in self.promises:
                if not other.done:
                    other.waiting.remove(self)
            self.end(promise.value, promise.why)


def first_of(flows: Flows, promises: Sequence[Promise]) -> First:
    """A promise of the first of `promises` to succeed. Raises ValueError if the sequence is empty."""
    if not promises:
        raise ValueError("there is nothing to wait for")
    first = First(flows, promises=[promise for promise in dict.fromkeys(promises) if not promise.done])
    resolved = [promise for promise in promises if promise.done]
    for promise in resolved:
        promise.heard = True
    if resolved:
        best = next((promise for promise in resolved if promise.why is None), resolved[-1])
        if best.why is None or not first.promises:
            first.end(best.value, best.why)
            return first
    for promise in first.promises:
        promise.waiting.append(first)
    return first


class Flow(Promise, eq=False, kw_only=True):
    """A running `async def`, and a promise of what it returns."""

    steps: Steps
    request: Any  # the request that it serves; None for a background flow
    answers: bool  # whether its return value is the reply to its request

    @property
    def name(self) -> str:
        """The name of its `async def`."""
        return str(getattr(self.steps, "__qualname__", self.steps))


class Flows:
    """Runs the flows of one node."""

    __slots__ = ("alive", "ended", "ready", "request", "running")

    def __init__(self, ended: Callable[[Flow], None]) -> None:
        self.ended = ended  # called at the end of each flow, before its waiters resume
        self.alive: dict[Flow, None] = {}  # in order of start
        self.ready: deque[Flow] = deque()
        self.running = False
        self.request: Any = None  # the request that the running flow serves

    def begin(self, steps: Steps, request: Any, *, answers: bool = False) -> Flow:
        """Start a flow: at once, or after the running one."""
        flow = Flow(self, steps=steps, request=request, answers=answers)
        self.alive[flow] = None
        self.go_on(flow)
        return flow

    def wake(self, promise: Promise) -> None:
        """Resume the waiters of a promise: at once, or after the running flow."""
        waiting = promise.waiting
        if len(waiting) == 1 and isinstance(only := waiting[0], Flow):  # the common case
            waiting.clear()
            self.go_on(only)
            return
        promise.waiting = []
        was_running = self.hold()
        for waiter in waiting:
            if isinstance(waiter, Flow):
                self.ready.append(waiter)
            else:
                waiter.hear(promise)
        self.let_go(was_running)

    def hold(self) -> bool:
        """Keep woken flows from running until `let_go` is called with the returned value."""
        was_running, self.running = self.running, True
        return was_running

    def let_go(self, before: bool) -> None:
        """Run the flows that were woken since `hold`, unless an outer `hold` is still in force."""
        self.running = before
        if self.ready and not before:
            self.go_on(self.ready.popleft())

    def go_on(self, flow: Flow) -> None:
        """Run a flow, and every flow that it wakes, each up to its next `await`."""
        ready = self.ready
        if self.running:
            ready.append(flow)
            return
        outer_request, self.running = self.request, True
        try:
            for _ in range(MOST_FLOWS):
                self.request = flow.request
                try:
                    promise = flow.steps.send(None)
                except StopIteration as end:
                    flow.done, flow.value = True, end.value
                except Failed as why:
                    flow.done, flow.value, flow.why = True, why.value, why.with_traceback(None)
                else:
                    if not isinstance(promise, Promise):
                        raise_in(flow, not_awaitable(promise))
                    promise.waiting.append(flow)
                if flow.done:
                    del self.alive[flow]
                    self.ended(flow)
                    if flow.waiting:
                        self.wake(flow)
                if not ready:
                    return
                flow = ready.popleft()
            refuse_endless_step(flow)
        finally:
            self.running, self.request = False, outer_request

    def close(self) -> None:
        """Close all flows after their node has crashed, in order of start. None of them wakes another.

        Otherwise the garbage collector would close them at any time, and run their `finally` amid other code.
        """
        self.running = True
        while self.alive:
            for flow in list(self.alive):
                del self.alive[flow]  # at once, because its `finally` may spawn other flows, which are closed unstarted
                for _ in range(CLOSE_ATTEMPTS):  # a coroutine that awaits in its `finally` needs another `close`
                    try:
                        flow.steps.close()
                        break
                    except Exception:
                        continue
        self.ready.clear()


CLOSE_ATTEMPTS = 10


def refuse_endless_step(flow: Flow) -> None:
    """Raises RuntimeError, once `MOST_FLOWS` have run in one step."""
    error = RuntimeError(
        f"coroutines have spawned or woken each other {MOST_FLOWS:,} times, and no time has passed; "
        "await `self.sleep` or a call in between"
    )
    raise_in(flow, error)


def raise_in(flow: Flow, error: Exception) -> NoReturn:
    """Raise an error through a flow's coroutine, so that its traceback has the user's line."""
    with suppress(StopIteration, Failed):
        flow.steps.throw(error)
    raise error


def not_awaitable(what: Any) -> TypeError:
    kind = type(what).__name__
    return TypeError(f"a service can't await a {kind}; await its calls, `self.sleep`, and flows of its own")


def shown(value: Any) -> Any:
    """A service's attribute as plain data, for inspection. A promise is shown as its value, or as "open"."""
    if isinstance(value, Promise):
        return shown(value.value) if value.done else "open"
    if isinstance(value, dict):
        return {_shown_key(key): shown(item) for key, item in value.items()}
    if isinstance(value, list | tuple | deque):
        return [shown(item) for item in value]
    if isinstance(value, set | frozenset):
        return sorted(map(shown, value), key=repr)
    if value is None or isinstance(value, int | float | str):
        return value
    return msgspec.to_builtins(value, str_keys=False, enc_hook=lambda item: type(item).__name__)


def _shown_key(key: Any) -> Any:
    """A dict key as plain data. A list can't be a key, so a tuple becomes a string such as `(k1, 7)`."""
    plain_key = shown(key)
    return f"({', '.join(map(str, plain_key))})" if isinstance(plain_key, list) else plain_key
