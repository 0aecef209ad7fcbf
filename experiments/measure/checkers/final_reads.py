"""Applies a checker of last reads to a run with a final phase, using the final reads at every server."""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence

from msgspec.structs import replace

from splitbrain.actors.final_reads import FinalReadsLeft
from splitbrain.actors.history import Operation
from splitbrain.actors.programs.lines import ProgramFailed
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.final_phase import final_reads, final_servers
from splitbrain.experiments.measure.recording.long_history import LongHistory, Placed
from splitbrain.experiments.measure.recording.pending_work import declared_settle_times, faults_in

INTERRUPTED = "the run was interrupted before its final reads"
NO_FINAL_CALLS = "the workload has no final calls; give its class a method `final_calls`"
NEVER_LATE = frozenset(
    {
        *("unexpected", "phantom", "item-phantom", "message-phantom", "order-phantom"),
        *("duplicated", "item-doubled", "message-doubled", "order-doubled", "event-doubled"),
    }
)
"""The violations of checkers of losses that no longer wait would undo, since they are not about missing data."""


def by_final_reads(check: Callable[[Recording], Verdict], run: Recording) -> Verdict:
    """The verdict of a checker of last reads on a run that has a final phase.

    Servers may give different answers to a final call, so each of these is made the last read in turn.

    Returns: unknown if a final read never succeeded, unless those that did prove a violation.
    """
    if reason := why_not_begun(run):
        return Verdict(valid="unknown", checked=0, reason=reason)
    reads = final_reads(run)
    run = replace(run, is_settled=_are_last(reads, run.history))
    verdict = check(run)
    for history in with_other_last_reads(run):
        if verdict.valid is False:
            break
        other = check(replace(run, history=history))
        verdict = other if other.valid is False or (other.valid == "unknown" and verdict.valid is True) else verdict
    reason = why_unfinished(run, reads)
    if not reason or (verdict.valid is False and run.is_settled):
        return verdict
    return Verdict(valid="unknown", checked=verdict.checked, method=verdict.method, reason=reason)


def unless_unproven(verdict: Verdict, run: Recording) -> Verdict:
    """The verdict of a checker of losses, or unknown if the run's final phase does not prove it."""
    if verdict.valid == "unknown" or any(violation.property in NEVER_LATE for violation in verdict.violations):
        return verdict
    reason = why_unread(run) if verdict.valid else why_too_early(run)
    if not reason:
        return verdict
    suspected = next(iter(verdict.violations), None)
    return Verdict(valid="unknown", checked=verdict.checked, method=verdict.method, reason=reason, suspected=suspected)


def why_unread(run: Recording) -> str:
    """Why a run with a final phase has no final read, so that it may hide any loss; empty if it has some."""
    if reason := why_not_begun(run):
        return reason
    whole = run.whole or run
    reads = final_reads(whole)
    return "" if reads else why_unfinished(whole, reads) or NO_FINAL_CALLS


def why_too_early(run: Recording) -> str:
    """Why what the final reads lack may only be late; empty if the system had time to settle before them."""
    final = run.final
    if final is None or final.wait_from_ns is None or final.reads_from_ns is None:
        return ""
    settle = declared_settle_times(run.whole or run)
    faults_ends_ns = (min(span.end_ns, final.wait_from_ns) for span in faults_in(run))
    is_after_writes = final.reads_from_ns >= final.healed_ns + settle.after_write_ns
    if is_after_writes and all(final.reads_from_ns >= end_ns + settle.after_fault_ns for end_ns in faults_ends_ns):
        return ""
    return (
        "what the final reads lack may only be late, since the system had not settled; "
        f"set `final.wait` to {max(settle) / 1e9:g}s or more"
    )


def with_other_last_reads(run: Recording) -> Iterator[Sequence[Operation]]:
    """Versions of a run's history, such that each other answer to a final call is the last read in one of them."""
    return (_without(run.history, later) for later in _later_reads(final_reads(run)))


def final_reads_differ(run: Recording) -> bool:
    """Whether servers gave different answers to some final call, so that the replicas had not converged."""
    return any(_later_reads(final_reads(run)))


def why_not_begun(run: Recording) -> str:
    """Why a run's final reads never began, if that is known; else empty."""
    if run.final is not None and run.final.reads_from_ns is not None:
        return ""
    if any(of_kinds((run.whole or run).events, ProgramFailed)):
        return "a program stopped the run before its final reads; see servers-up"
    return "" if run.final is None else INTERRUPTED


def settled(run: Recording) -> Recording:
    """The run, marked as settled if all its last reads are final reads."""
    return replace(run, is_settled=_are_last(final_reads(run), run.history))


def _are_last(reads: Sequence[Placed], history: Sequence[Operation]) -> bool:
    """Whether each key that was ever read by a function of the final reads has a final read that succeeded."""
    answered = {(read.function, read.key) for _, read in reads if read.outcome == "ok"}
    functions = {read.function for _, read in reads}
    if isinstance(history, LongHistory):
        called = set(history.ask("SELECT DISTINCT function, key FROM history WHERE outcome = 'ok'"))
    else:
        called = {(operation.function, operation.key) for operation in history if operation.outcome == "ok"}
    return bool(answered) and all(call in answered for call in called if call[0] in functions)


def _later_reads(reads: Sequence[Placed]) -> Iterator[set[int]]:
    """Sets of final reads (by index) to leave out in turn, so that each distinct answer is the last one once."""
    by_call: dict[tuple[str, str, str], list[Placed]] = {}
    for index, read in reversed(reads):
        if read.outcome == "ok":
            by_call.setdefault((read.function, read.key, repr(read.value)), []).append(Placed(index, read))
    left_out: list[set[int]] = []
    for latest_first in by_call.values():
        positions: dict[str, int] = {}  # of the latest read with each answer
        for position, (_, read) in enumerate(latest_first):
            positions.setdefault(repr(read.result), position)
        for turn, position in enumerate(list(positions.values())[1:]):
            if turn == len(left_out):
                left_out.append(set())
            left_out[turn].update(index for index, _ in latest_first[:position])
    return iter(left_out)


def _without(history: Sequence[Operation], indexes: set[int]) -> Sequence[Operation]:
    """A history in which these reads have no result. All other operations keep their indexes."""
    if isinstance(history, LongHistory):
        return history.only("NOT list_contains(?, place)", sorted(indexes))
    return [
        replace(operation, outcome="fail", result=None) if index in indexes else operation
        for index, operation in enumerate(history)
    ]


def why_unfinished(run: Recording, reads: Sequence[Placed]) -> str:
    """Why the final reads of this history are incomplete; empty if all have succeeded."""
    whole, planned = run.whole or run, Counter[int]()
    for observed in of_kinds(whole.events, FinalReadsLeft):
        if isinstance(observed.event, FinalReadsLeft):
            planned[observed.node] += observed.event.reads
    if len(planned) < len(whole.topology.clients):
        return INTERRUPTED
    total = sum(planned[client] for client in {read.node for _, read in reads})
    missing = total - sum(read.outcome == "ok" for _, read in reads)
    if not missing:
        return ""
    servers = final_servers(run)
    attempts = {(read.key, servers[read.process]): read for _, read in reads}  # the last of each read
    failed = [read for read in attempts.values() if read.outcome != "ok"]
    reason = f"{missing:,} of {total:,} final reads had not succeeded when the run ended"
    if failed:
        read = min(failed, key=lambda read: read.ended_ns is None)
        call = f"{read.function} {read.key}".strip()
        reason += f", such as {call} at {run.topology.name(servers[read.process])} ({read.error})"
    return f"{reason}; if the system is only slow, raise final.timeout or clients"
