"""Pairs events (an invoke, then ok, fail or info) into operations."""

from collections.abc import Callable, Iterator
from itertools import chain
from typing import Any, NamedTuple

from splitbrain.experiments.measure.checkers.columns import FAIL, INFO, NEVER_NS, OK
from splitbrain.experiments.measure.checkers.functions import COMPARES, plain
from splitbrain.experiments.measure.checkers.linearizable.models import COMPARE_DIFFERED
from splitbrain.experiments.measure.checkers.messages.polls import are_steps
from splitbrain.experiments.measure.checkers.transactions.store import is_transaction
from splitbrain.experiments.measure.formats.building import Rows
from splitbrain.experiments.measure.formats.errors import HistoryError, skip_or_raise
from splitbrain.experiments.measure.formats.notes import Notes
from splitbrain.experiments.measure.formats.outcomes import TIMED_OUT, TYPES, UNSET, failure, was_refused

Skip = Callable[[HistoryError], None] | None
ROWS = 65_536
NEMESIS = ("nemesis", ":nemesis")
NO_TIME = -1  # the time that Jepsen writes in histories made without a clock
MAX_STEP_BACK_SHARE = (
    0.1  # share of the history's duration; a smaller step back is clock error, a larger one a different order
)
TOUCHING = (
    "some operations begin at the time at which another process's ends, and were taken as concurrent with it; "
    "without times the order of the file counts"
)
__all__ = ["TYPES", "Event", "Opened", "Pairing", "Skip"]


class Event(NamedTuple):
    """An invocation or a completion by a process, as the file lists it."""

    process: Any
    type: str  # a key of TYPES
    function: str
    key: Any
    value: Any
    time: int | float | None  # ns; None: the file has no times, only an order
    error: Any
    line: int
    final: bool = False  # marked as part of the final phase, after the system had time to recover
    server: Any = None  # its name or number


class Opened(NamedTuple):
    """An invocation that has not completed yet."""

    row: int  # how many operations were invoked before
    event: Event
    time_ns: int | float


class Unnamed(str):
    """A generated name for a process that the history leaves unnamed."""


class StepBack(NamedTuple):
    """A step backwards in the file's times, with the error to report for it."""

    by: int | float
    error: HistoryError


class Pairing:
    """Pairs each invocation with its completion, process by process."""

    def __init__(self, skip: Skip, notes: Notes | None = None) -> None:
        self._skip = skip
        self._notes = notes or Notes()
        self._open: dict[Any, Opened] = {}
        self._first_ns: int | float = 0
        self._last_ns: int | float | None = None
        self._late = False  # whether the last event's time was moved forward to preserve the file's order
        self._back: StepBack | None = None  # the largest step back
        self._ended: Event | None = None  # the last event that ended an operation
        self._timed: bool | None = None
        self._count = 0
        self._done: list[tuple[Opened, Event | None, int | float]] = []
        self._ends: dict[Any, int | float] | None = (
            None  # last completion time by process; kept once a transaction lacks an invoke
        )

    def rows(self, events: Iterator[Event]) -> Iterator[Rows]:
        """Yield all operations in chunks, in order of completion; those that never completed come last.

        Raises: HistoryError with the line, if a process invokes while it has an operation open, a completion has no
        invoke, or the times contradict the file's order. With `skip` such an event is left out.
        """
        for event in self._without_placeholder(events):
            try:
                self._take(event)
            except HistoryError as error:
                error.line = event.line
                skip_or_raise(error, self._skip)
            if len(self._done) >= ROWS:
                yield self._flush()
        self._check_order()
        self._done.extend((opened, None, NEVER_NS) for opened in self._open.values())
        self._open.clear()
        if self._done:
            yield self._flush()

    def _without_placeholder(self, events: Iterator[Event]) -> Iterator[Event]:
        """The events, with their times removed if all are equal: such a time is a placeholder, and gives no order."""
        head: list[Event] = []
        for event in events:
            head.append(event)
            if event.time in (None, NO_TIME) or event.time != head[0].time:
                return chain(head, events)
            if len(head) >= ROWS:
                break
        if len(head) < 2:
            return iter(head)
        time = head[0].time
        self._notes.add(f"every event has the time {time}, which was taken as a placeholder")
        return (event._replace(time=None) if event.time == time else event for event in chain(head, events))

    def _take(self, event: Event) -> None:
        time_ns = self._time(event)
        if event.process is None:
            event = event._replace(process=self._unnamed(event))
        opened = self._open.get(event.process)
        if event.type == "invoke":
            if opened is not None:
                raise HistoryError(
                    f"process {event.process} invokes {event.function} while its {opened.event.function} of line "
                    f"{opened.event.line} is open"
                )
            if self._ended is not None and self._ended.time == time_ns and self._ended.process != event.process:
                self._notes.add(TOUCHING)
            self._open[event.process] = Opened(self._count, event, time_ns)
            self._count += 1
            return
        if opened is None and is_transaction(event.value):
            opened = self._open_without_invoke(event)
        if opened is None:
            raise HistoryError(f"process {event.process} has an {event.type} of {event.function} without an invoke")
        if event.function in TIMED_OUT:  # some logs put the error in place of the value
            event = event._replace(function=opened.event.function, error=event.function)
        if opened.event.function != event.function:
            raise HistoryError(
                f"process {event.process} has an {event.type} of {event.function}, but what it invoked in line "
                f"{opened.event.line} is {opened.event.function}"
            )
        self._open.pop(event.process, None)
        self._done.append((opened, event, time_ns))
        if event.time is not None and event.time != NO_TIME:
            self._ended = event
        if self._ends is not None:
            self._ends[event.process] = time_ns

    def _unnamed(self, event: Event) -> str:
        """A process for a transaction that has none: that of the open invoke with the same request, or a new one."""
        if event.type != "invoke":
            for name, opened in self._open.items():
                if isinstance(name, Unnamed) and _request_of(opened.event.value) == _request_of(event.value):
                    return name
        return Unnamed(f"txn of line {event.line}")

    def _open_without_invoke(self, event: Event) -> Opened:
        """Open a transaction that has no invoke: it began when the previous one of its process ended."""
        if self._ends is None:
            self._notes.add(
                "transactions without an invoke were taken as begun when the one before in their process ended"
            )
            self._ends = {done.process: time_ns for _, done, time_ns in self._done if done is not None}
        self._count += 1
        return Opened(self._count - 1, event, self._ends.get(event.process, self._first_ns))

    def _time(self, event: Event) -> int | float:
        """The event's time, or its position if the file has no times. The result never decreases."""
        time = event.time
        if time == NO_TIME and (self._last_ns is None or self._last_ns >= 0):
            time = None
        if self._timed is None:
            self._timed = time is not None
            self._first_ns = time or 0
        if self._timed != (time is not None):
            raise HistoryError("some events have a time and some have none")
        last = self._last_ns
        time_ns = (last or 0) + 1 if time is None else time
        if last is not None and (time_ns < last or (time_ns == last and self._late)):
            if last - time_ns > (self._back.by if self._back else 0):
                message = f"time goes backwards, from {last} to {time_ns}; --lenient takes the file's order"
                self._back = StepBack(last - time_ns, HistoryError(message, line=event.line))
            time_ns = last + (1 if isinstance(last, int) else 1e-6)
            self._late = True
        else:
            self._late = False
        self._last_ns = time_ns
        return time_ns

    def _check_order(self) -> None:
        """Keep the file's order if times go back a little. Raises HistoryError if they go back far."""
        if self._back is None or self._last_ns is None:
            return
        if self._back.by > MAX_STEP_BACK_SHARE * (self._last_ns - self._first_ns):
            skip_or_raise(self._back.error, self._skip)
        self._notes.add(f"times go back, first or most in line {self._back.error.line}: the file's order counts")

    def _flush(self) -> Rows:
        rows, done = Rows(), self._done
        rows.client = [opened.event.process for opened, _, _ in done]
        rows.function = [opened.event.function for opened, _, _ in done]
        rows.key = [opened.event.key for opened, _, _ in done]
        rows.value = [opened.event.value for opened, _, _ in done]
        rows.called = [opened.time_ns for opened, _, _ in done]
        rows.ended = [time_ns for _, _, time_ns in done]
        ends = [_end(opened.event, end) for opened, end, _ in done]
        rows.outcome = [outcome for outcome, _, _ in ends]
        rows.result = [result for _, result, _ in ends]
        rows.error = [error for _, _, error in ends]
        rows.line = [opened.event.line for opened, _, _ in done]
        rows.final = [opened.event.final or (end is not None and end.final) for opened, end, _ in done]
        rows.server = [_server(opened.event, end) for opened, end, _ in done]
        rows.timed = bool(self._timed)
        self._done = []
        return rows


def _server(invoke: Event, end: Event | None) -> Any:
    """The server that answered. Jepsen names a process's server also where it was silent."""
    if end is None or end.type == "info":
        return None
    return invoke.server if end.server is None else end.server


def _request_of(value: Any) -> Any:
    """The request of a transaction: its micro-operations without the values that were read."""
    return [step[:2] if step[0] in ("r", "read") else step for step in value]


def _end(invoke: Event, end: Event | None) -> tuple[int, Any, str | None]:
    """(outcome, result, error) of an operation."""
    if end is not None and end.type != "ok" and end.value != invoke.value and are_steps(end.value):
        return TYPES[end.type], end.value, None  # keep what a log transaction had sent and polled so far
    if end is None or end.type == "info":
        return INFO, None, None
    if end.type == "ok":
        if was_refused(invoke.function, end.value):
            return FAIL, end.value, COMPARE_DIFFERED if plain(invoke.function) in COMPARES else None
        return OK, end.value, None
    reason = end.error
    if reason is None and isinstance(end.value, str) and isinstance(invoke.value, tuple):
        reason = end.value  # some logs put the error in place of the value
    return failure(invoke.function, reason, UNSET)
