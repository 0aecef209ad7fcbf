"""The time spans in which work may be delayed. A last read in or soon after one need not show the final state.

Such a read comes *too soon*: a finding that delayed work may explain gives unknown instead of invalid. The spans are
the faults, except duplication and wrong wall clocks, and the retries of calls between services. "Soon" is 1 s, or
longer if a service's `settle_times` say so. Calls that never succeed again are not excused (`stuck_calls`).
"""

from collections.abc import Iterable, Iterator

from splitbrain.actors.guarantees import RETRIED_CALLS, SettleTimes
from splitbrain.actors.history import CallBegan, Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.final_state.last_read import LastRead
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.pending_work import SETTLE, Call, Span, attempts_by_caller, faults_in

SETTLE_NS = SETTLE.after_fault_ns

REGIONS_SETTLE_NS = 3_000_000_000
"""The time that a region needs to catch up, with the default `ask_every` and `timeout`."""
REGIONS_SETTLE = SettleTimes(0, REGIONS_SETTLE_NS)
"""The default for a bare history, which does not show whether its store replicates in the background."""

UNSEEN_CALLS_NS = 2_000_000_000
"""How long unrecorded calls may continue after a fault, with the default `timeout` and the longest backoff."""


def is_held_up(read: Operation | LastRead, spans: Iterable[Span], settle_ns: int = SETTLE_NS) -> bool:
    """Whether a read overlaps one of the spans, or began less than `settle_ns` after it."""
    return any(begin_ns <= (read.return_ns or 0) and read.invoke_ns < end_ns + settle_ns for begin_ns, end_ns in spans)


def too_soon(what: str, settle_ns: int = SETTLE_NS) -> str:
    """The reason of an unknown verdict, for a finding that delayed work may explain."""
    return (
        f"{what}. But the last reads came too early, while work may have been in progress: end all faults earlier, or "
        f"make the run and the workload's settle time longer, so that the last reads come more than "
        f"{settle_ns / 1e9:g} s after all writes, faults and retries"
    )


def is_early(read: Operation | LastRead, writes: Iterable[Operation], settle: SettleTimes) -> bool:
    """Whether a read began within the settle time of one of these writes."""
    ends_ns = (write.ended_ns or write.invoke_ns for write in writes if write.outcome != "fail")
    return any(read.invoke_ns < end_ns + settle.after_write_ns for end_ns in ends_ns)


def held_up_in(run: Recording) -> list[Span]:
    """The spans of a run's faults, and of the calls between its services that got no answer at first."""
    if run.is_settled:
        return []
    run = run.whole or run
    if not any(of_kinds(run.events, CallBegan)):
        return [Span(begin_ns, end_ns + UNSEEN_CALLS_NS) for begin_ns, end_ns in faults_in(run)]
    return [*faults_in(run), *_repeated_calls(run)]


def _repeated_calls(run: Recording) -> Iterator[Span]:
    """Each unanswered attempt of a call that its caller retries, and the attempts after it."""
    unanswered: set[Call] = set()
    for caller, (call, span, error) in attempts_by_caller(run):
        if error is not None and call[1] in _retried_by(caller, run):
            unanswered.add(call)
        if call in unanswered:
            yield span


def _retried_by(caller: NodeId, run: Recording) -> tuple[str, ...]:
    facts = run.known_of.get(run.topology.service_of(caller))
    return RETRIED_CALLS if facts is None else facts.retried_calls
