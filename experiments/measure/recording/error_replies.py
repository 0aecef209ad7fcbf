"""Requests that were answered with an error: which errors, and which failed calls a function did not catch."""

from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import CallBegan, CallEnded
from splitbrain.experiments.measure.recording.intervals import Intervals
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.many_events import LazyEvents
from splitbrain.experiments.measure.recording.recording import Recording, of_kinds

WITHOUT_REPLY = ("timed-out", "no-answer", "caller-crashed")
"""The errors that a caller records without getting a reply."""
UNCAUGHT = "call-failed"


def errors_replied(run: Recording) -> Counter[str]:
    """The errors of operations after the warm-up that got a reply, and yet count against availability."""
    history = run.history
    if isinstance(history, LongHistory):
        query = "SELECT error, count(*) FROM history WHERE NOT answered AND intended_ns >= ? GROUP BY 1"
        counts = Counter(dict(history.ask(query, run.warm_up_ns)))
    else:
        lost = (
            operation
            for operation in history
            if operation.error and operation.intended_ns >= run.warm_up_ns and not is_answered(operation)
        )
        counts = Counter(operation.error for operation in lost)
    return Counter({error: counts[error] for error in sorted(filter(None, counts)) if error not in WITHOUT_REPLY})


class FailedCall(NamedTuple):
    """A call to another service that ended with an error."""

    service: str
    function: str
    error: str


class Uncaught(NamedTuple):
    """A function that answered `call-failed`."""

    service: str
    function: str
    calls: tuple[FailedCall, ...]  # its failed calls, one of which it did not catch; () if unknown


class _Request(NamedTuple):
    process: int
    service: str
    function: str
    began_ns: int
    ended_ns: int


def uncaught(run: Recording) -> Counter[Uncaught]:
    """How often each function answered `call-failed` to a request from after the warm-up.

    For a run that is too long for memory, only the requests of clients count, without their calls: reading all events
    again would take too long.
    """
    if isinstance(run.events, LazyEvents) or isinstance(run.history, LongHistory):
        return _of_long_run(run)
    requests = list(_of_clients(run))
    failed: dict[int, list[tuple[_Request, str]]] = defaultdict(list)  # by the process whose request caused them
    for cause, call, error in _failed_calls(run):
        failed[cause].append((call, error))
        if error == UNCAUGHT and call.began_ns >= run.warm_up_ns:
            requests.append(call)
    by_begin = {process: Intervals(calls, lambda pair: (pair[0].began_ns,) * 2) for process, calls in failed.items()}
    counts: Counter[Uncaught] = Counter()
    for request in requests:
        begun = (
            by_begin[request.process].overlapping(request.began_ns, request.ended_ns)
            if request.process in by_begin
            else ()
        )
        failures = {
            FailedCall(call.service, call.function, error) for call, error in begun if call.ended_ns <= request.ended_ns
        }
        counts[Uncaught(request.service, request.function, tuple(sorted(failures)))] += 1
    return counts


def _of_long_run(run: Recording) -> Counter[Uncaught]:
    if not isinstance(run.history, LongHistory):
        return Counter(Uncaught(request.service, request.function, ()) for request in _of_clients(run))
    counts: Counter[Uncaught] = Counter()
    query = """SELECT node, function, count(*) FROM history WHERE error = ? AND intended_ns >= ?
               GROUP BY ALL ORDER BY ALL"""
    for node, function, count in run.history.ask(query, UNCAUGHT, run.warm_up_ns):
        counts[Uncaught(run.topology.service_of(node), function, ())] += count
    return counts


def _of_clients(run: Recording) -> Iterator[_Request]:
    for operation in run.history:
        if operation.error == UNCAUGHT and operation.intended_ns >= run.warm_up_ns and operation.ended_ns is not None:
            yield _Request(
                operation.process,
                run.topology.service_of(operation.node),
                operation.function,
                operation.invoke_ns,
                operation.ended_ns,
            )


def _failed_calls(run: Recording) -> Iterator[tuple[int, _Request, str]]:
    """Each call between services that failed: the process whose request caused it, the call, and its error."""
    opened: dict[int, tuple[int, CallBegan]] = {}
    for observed in of_kinds(run.events, CallBegan, CallEnded):
        event = observed.event
        if isinstance(event, CallBegan):
            opened[event.process] = observed.time_ns, event
        elif isinstance(event, CallEnded) and event.error is not None and event.process in opened:
            began_ns, call = opened.pop(event.process)
            yield (
                call.cause,
                _Request(call.process, call.service, call.function, began_ns, observed.time_ns),
                event.error,
            )
