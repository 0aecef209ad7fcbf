"""What a run shows of unfinished work: the faults that may delay it, and the attempts of calls between services."""

from collections.abc import Iterator
from functools import reduce
from typing import NamedTuple, TypeAlias

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.errors import meaning_of
from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.history import CallBegan, CallEnded
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.open_calls import OpenCalls

SETTLE = SettleTimes()
"""The shortest settle times; a system's settings can only make them longer."""

OPEN = "no-answer"  # the error of an attempt that was still open when the run ended

Call: TypeAlias = tuple[str, str, str]
"""A call, identified by (service, function, key)."""


class Span(NamedTuple):
    """An interval in which work may be delayed."""

    begin_ns: int
    end_ns: int


class Attempt(NamedTuple):
    """One attempt of a service's call, or one read of a client."""

    call: Call
    span: Span
    error: str | None  # None: it was answered


def settle_times_in(run: Recording, least: SettleTimes = SETTLE) -> SettleTimes:
    """The longest settle times of a run's services; zero if its last reads are those of a final phase."""
    return SettleTimes(0, 0) if run.is_settled else declared_settle_times(run, least)


def declared_settle_times(run: Recording, least: SettleTimes = SETTLE) -> SettleTimes:
    """The longest settle times that a run's services declare."""
    return reduce(SettleTimes.at_least, (service.settle_times for service in run.known_of.values()), least)


def faults_in(run: Recording) -> list[Span]:
    """The spans of the faults that can delay work."""
    run = run.whole or run
    return [Span(fault.earliest_ns, run.delay_end_ns(fault)) for fault in run.faults if fault.traits.delays_work]


def attempts_in(run: Recording) -> Iterator[Attempt]:
    """The attempts of the calls between services, in order of their ends."""
    return (attempt for _, attempt in attempts_by_caller(run))


def attempts_by_caller(run: Recording) -> Iterator[tuple[NodeId, Attempt]]:
    """Like `attempts_in`, each with the node that made it."""
    calls = OpenCalls[tuple[NodeId, int, Call]]()  # with the caller and the time of each start
    for observed in of_kinds(run.events, CallBegan, CallEnded, NodeStopped, RoleChanged):
        if isinstance(event := observed.event, CallBegan):
            calls.begin(
                observed.node, event, (observed.node, observed.time_ns, (event.service, event.function, event.key))
            )
        elif isinstance(event, RoleChanged) and event.role != "leader":
            event = NodeStopped()  # a leader that steps down drops its calls, as in a crash
        for (caller, began_ns, call), end in calls.ended_by(observed.node, event):
            meaning = meaning_of(end.error)
            error = None if meaning is None or meaning.answered else end.error
            yield caller, Attempt(call, Span(began_ns, observed.time_ns), error)
    for caller, began_ns, call in calls.notes():
        yield caller, Attempt(call, Span(began_ns, run.end_ns), OPEN)
