"""The times in which work may be held up, so that a last read then or soon after does not show the final state."""

from collections.abc import Iterable, Iterator
from functools import reduce
from typing import NamedTuple, TypeAlias

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.errors import meaning_of
from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.history import CallBegan, CallEnded, Operation
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.experiments.checkers.final_state.last_read import LastRead
from splitbrain.experiments.recording import FaultRecord, Recording, of_kinds
from splitbrain.experiments.recording.open_calls import OpenCalls

SETTLE = SettleTimes()
"""The shortest settle times; a system's settings can only make them longer."""
SETTLE_NS = SETTLE.after_fault_ns

REGIONS_SETTLE_NS = 3_000_000_000
"""The time in which a region gets what it has missed, with the default `ask_every` and `timeout`."""
REGIONS_SETTLE = SettleTimes(0, REGIONS_SETTLE_NS)
"""For a history alone, which does not say that its store replicates in the background."""

UNSEEN_CALLS_NS = 2_000_000_000
"""How long calls that are not recorded may go on after a fault, with the default `timeout` and the longest pause."""

DELAY_NOTHING = ("clock_freeze", "clock_jump", "clock_strobe", "clock_sync", "duplicate", "leap_second")
ENDS_WORK = ("do", "undo", "commit", "take")  # the calls that a service repeats until they are answered
OPEN = "no-answer"  # in place of the error of an attempt that the run's end cut off

Call: TypeAlias = tuple[str, str, str]
"""(service, function, key)"""


class Span(NamedTuple):
    """A time in which work may be held up."""

    begin_ns: int
    end_ns: int


class Attempt(NamedTuple):
    """One attempt of a service's call, or one read of a client."""

    call: Call
    span: Span
    error: str | None  # None: it was answered


def is_held_up(read: Operation | LastRead, spans: Iterable[Span], settle_ns: int = SETTLE_NS) -> bool:
    """Whether a read overlaps one of the spans, or began less than `settle_ns` after it."""
    return any(begin_ns <= (read.return_ns or 0) and read.invoke_ns < end_ns + settle_ns for begin_ns, end_ns in spans)


def too_soon(what: str, settle_ns: int = SETTLE_NS) -> str:
    """The reason of an unknown verdict, for a finding that work which was held up may explain."""
    return (
        f"{what}. But the work may still have been under way, too soon to tell: end all faults earlier, or make the "
        f"run and the workload's settle time longer, so that the last reads come more than {settle_ns / 1e9:g} s after "
        "all writes, faults and retries"
    )


def settle_times_in(run: Recording, least: SettleTimes = SETTLE) -> SettleTimes:
    """The longest settle times of a run's services."""
    return reduce(SettleTimes.at_least, (known.settle_times for known in run.known_of.values()), least)


def is_early(read: Operation | LastRead, writes: Iterable[Operation], settle: SettleTimes) -> bool:
    """Whether a read began before the work of all these writes had to be done, even without faults."""
    ends_ns = (one.ended_ns or one.invoke_ns for one in writes if one.outcome != "fail")
    return any(read.invoke_ns < end_ns + settle.after_write_ns for end_ns in ends_ns)


def held_up_in(run: Recording) -> list[Span]:
    """The spans of a run's faults, and of the calls between its services that got no answer at first."""
    run = run.whole or run
    if not any(of_kinds(run.events, CallBegan)):
        return [Span(begin_ns, end_ns + UNSEEN_CALLS_NS) for begin_ns, end_ns in faults_in(run)]
    return [*faults_in(run), *_repeated_calls(run)]


def faults_in(run: Recording) -> list[Span]:
    """The spans of the faults that can delay work."""
    run = run.whole or run
    return [Span(one.earliest_ns, end_of(one, run)) for one in run.faults if one.fault not in DELAY_NOTHING]


def end_of(fault: FaultRecord, run: Recording) -> int:
    """When a fault no longer delays work. A change that stays, such as an upgrade, ends with its last restart."""
    kind, end_ns = FAULTS.get(fault.fault), run.fault_end_ns(fault)
    if kind is None or not kind.stays:
        return end_ns
    starts = (one.time_ns for one in of_kinds(run.events, NodeStarted) if one.node in fault.nodes)
    return max([end_ns if end_ns < run.asked_until_ns else fault.injected_ns, *starts])


def attempts_in(run: Recording) -> Iterator[Attempt]:
    """The attempts of the calls between services, in order of their ends."""
    calls = OpenCalls[tuple[int, Call]]()  # with the time of each start
    for one in of_kinds(run.events, CallBegan, CallEnded, NodeStopped, RoleChanged):
        if isinstance(event := one.event, CallBegan):
            calls.begin(one.node, event, (one.time_ns, (event.service, event.function, event.key)))
        elif isinstance(event, RoleChanged) and event.role != "leader":
            event = NodeStopped()  # a leader that steps down drops its calls, as in a crash
        for (began_ns, call), end in calls.ended_by(one.node, event):
            meaning = meaning_of(end.error)
            yield Attempt(call, Span(began_ns, one.time_ns), None if meaning is None or meaning.answered else end.error)
    yield from (Attempt(call, Span(began_ns, run.end_ns), OPEN) for began_ns, call in calls.notes())


def _repeated_calls(run: Recording) -> Iterator[Span]:
    """Each attempt of a call that got no answer, and the attempt that then got one."""
    unanswered: set[Call] = set()
    for call, span, error in attempts_in(run):
        if call[1] in ENDS_WORK and error is not None:
            unanswered.add(call)
        if call in unanswered:
            yield span
