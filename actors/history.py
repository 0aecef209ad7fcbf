"""The history of a run: the operations of clients, with their times and outcomes.

Clients emit an `Invoke` when a request is sent, and a `Return` when its outcome is known; checkers read the
two joined into an `Operation`. The vocabulary is Jepsen's: `ok` happened, `fail` certainly did not, `info` may have.
"""

from collections.abc import Iterable
from typing import Literal

import msgspec

from splitbrain.actors.message import Event, NodeId, Value

Outcome = Literal["ok", "fail", "info"]
"""How an operation ended: `ok` took effect, `fail` certainly did not, `info` may have."""


class Invoke(Event, frozen=True):
    """A client process starts an operation. The event's timestamp is when the request was actually sent."""

    process: int
    workload: str
    function: str
    key: str
    value: Value
    intended_ns: int  # when an open loop meant to send it; latency counts from here, checkers ignore it


class Return(Event, frozen=True):
    """A client process learns the outcome of its open operation."""

    process: int
    outcome: Outcome
    value: Value = None  # the value read; for other operations the system's answer
    error: str | None = None  # a key of `splitbrain.actors.errors.ERRORS`, or a service's error
    server: NodeId | None = None  # that answered; None if none did, or if the workload has no `Routing`


OF_OPERATIONS = (Invoke, Return)
"""The events from which operations are built."""


class Abandoned(Event, frozen=True):
    """An arrival of an open loop that no client process took within the workload's time-out, or before its end.

    Nothing was sent, so it is not an operation in the history; it counts as unanswered.
    """

    workload: str
    intended_ns: int


class Retried(Event, frozen=True):
    """A client process, or the process of a service's call, resends its open operation."""

    process: int
    attempt: int  # 2 for the first retry


class Unanswered(Event, frozen=True):
    """A client process, or the process of a service's call, stops waiting for a server that has given no result.

    It retries, gives up, or is redirected after a long wait.
    """

    process: int
    server: NodeId  # that the request was last sent to
    waited_ns: int  # since the operation or the call began
    timeout_ns: int
    has_retry: bool  # whether the caller's settings allow more than one attempt
    is_refused: bool  # the server refused or reset the connection; otherwise it was silent
    is_pinned: bool  # the caller named this server, so it would ask no other


class CallBegan(Event, frozen=True):
    """A service calls another one. `process` has this one call open, as a client process has its operation."""

    process: int
    cause: int  # the process whose request is being answered; -1 for a call outside any request
    cause_serial: int  # number of that process's operation, from 1
    service: str
    function: str
    key: str
    value: Value
    waited_ns: int = 0  # time spent waiting for one of the `connections`; the event's time is when it was sent


class CallEnded(Event, frozen=True):
    """The outcome of a service's call."""

    process: int
    outcome: Outcome
    value: Value = None
    error: str | None = None  # as in `Return`


class Operation(msgspec.Struct, frozen=True, gc=False, kw_only=True):
    """One operation from its invoke to its return. Times are nanoseconds since the start of the run.

    `return_ns` is None while `outcome` is "info": the operation may take effect at any later time.
    """

    process: int  # has one operation open at a time, and is never reused after `info`
    node: NodeId  # the client node that ran it; the topology gives its region
    workload: str
    function: str
    key: str
    value: Value
    intended_ns: int
    invoke_ns: int
    return_ns: int | None
    outcome: Outcome
    result: Value = None
    error: str | None = None
    ended_ns: int | None = None  # when the client gave up or learned the outcome, info included; None: never
    server: NodeId | None = None  # the server that responded; None if none did, or it was not recorded


class Joiner:
    """Pairs invokes and returns, given in order of time, into operations, which it returns in order of invocation.

    An operation is buffered until all that were invoked before it have ended. If more than `most_waiting` are buffered,
    open operations are skipped and returned late, so that one that never ends does not block all others.
    """

    def __init__(self, most_waiting: int | None = None) -> None:
        self._opened: dict[int, tuple[int, int, NodeId, Invoke]] = {}
        self._waiting: dict[int, Operation] = {}  # by index in the history
        self._invoked = 0
        self._next = 0  # the first index that has not been returned yet
        self._most_waiting = most_waiting

    def take(self, time_ns: int, node: NodeId, item: Invoke | Return) -> list[tuple[int, Operation]]:
        """Add the next event. Returns: the operations that are ready now, each with its index in the history.

        Raises: ValueError if a process invokes while it has an operation open, or returns without one.
        """
        if isinstance(item, Invoke):
            if item.process in self._opened:
                raise ValueError(f"process {item.process} invokes at {time_ns} ns with an operation open")
            self._opened[item.process] = (self._invoked, time_ns, node, item)
            self._invoked += 1
            return []
        if item.process not in self._opened:
            raise ValueError(f"process {item.process} returns at {time_ns} ns without an invoke")
        index, invoke_ns, node, invoke = self._opened.pop(item.process)
        self._waiting[index] = _join(invoke_ns, node, invoke, item, time_ns)
        if index < self._next:
            return [(index, self._waiting.pop(index))]
        if index == self._next:
            return self._pop_in_order()
        if self._most_waiting is not None and len(self._waiting) > self._most_waiting:
            return self._pop_all()
        return []

    def rest(self) -> list[tuple[int, Operation]]:
        """The remaining operations at the end of the run. Those still open get the outcome `info`."""
        for index, invoke_ns, node, invoke in self._opened.values():
            no_answer = Return(invoke.process, "info", error="no-answer")
            self._waiting[index] = _join(invoke_ns, node, invoke, no_answer, None)
        self._opened.clear()
        return self._pop_all()

    def _pop_in_order(self) -> list[tuple[int, Operation]]:
        ready = []
        while self._next in self._waiting:
            ready.append((self._next, self._waiting.pop(self._next)))
            self._next += 1
        return ready

    def _pop_all(self) -> list[tuple[int, Operation]]:
        ready = sorted(self._waiting.items(), key=lambda pair: pair[0])
        self._waiting.clear()
        self._next = max(self._next, ready[-1][0] + 1 if ready else 0)
        return ready


def operations(entries: Iterable[tuple[int, NodeId, Invoke | Return]]) -> list[Operation]:
    """Join invokes and returns (in order of time) into operations, in order of invocation.

    Args:
        entries: (time in ns, client node, Invoke or Return), as recorded.

    Raises: ValueError if a process invokes while it has an operation open, or returns without one.
    """
    joiner, done = Joiner(), []
    for time_ns, node, item in entries:
        done += joiner.take(time_ns, node, item)
    done += joiner.rest()
    return [operation for _, operation in done]


def _join(invoke_ns: int, node: NodeId, invoke: Invoke, end: Return, ended_ns: int | None) -> Operation:
    return Operation(
        process=invoke.process,
        node=node,
        workload=invoke.workload,
        function=invoke.function,
        key=invoke.key,
        value=invoke.value,
        intended_ns=invoke.intended_ns,
        invoke_ns=invoke_ns,
        return_ns=None if end.outcome == "info" else ended_ns,
        outcome=end.outcome,
        result=end.value,
        error=end.error,
        ended_ns=ended_ns,
        server=end.server,
    )
