"""Finds calls that keep failing without a fault until the end of a run, so that a longer run would not help.

A checker of last reads returns unknown while work may be in progress. A stuck call is in progress
for ever, and a stuck read leaves an earlier read as the last one. In both cases the verdict becomes invalid.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from splitbrain.actors.errors import is_progress
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.verdict_text import suspected_in
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.pending_work import (
    OPEN,
    Attempt,
    Call,
    Span,
    attempts_in,
    faults_in,
    settle_times_in,
)
from splitbrain.experiments.text.plurals import counted

WITHIN_NS = 10_000_000_000  # how long a call must have failed to count as stuck
FEWEST = 3  # how many failed attempts it must have had


@dataclass(slots=True)
class Failing:
    """The attempts of a call since it was last answered."""

    since_ns: int
    until_ns: int
    error: str
    count: int = 0


def unless_stuck(verdict: Verdict, run: Recording) -> Verdict:
    """Turn a verdict that is unknown because of early reads into invalid if `stuck_in` finds a stuck call."""
    suspected = suspected_in(verdict)
    if suspected is None or (stuck := stuck_in(run)) is None:
        return verdict
    violation = replace(suspected, text=f"{suspected.text}; {stuck}")
    evidence = verdict.evidence | {"stuck": stuck}
    return replace(
        verdict, valid=False, reason=violation.text, evidence=evidence, violations=(violation,), suspected=None
    )


def stuck_in(run: Recording) -> str | None:
    """Describe the call or read that failed longest without a fault and never recovered; None if there is none.

    It must have failed for 10 s, and for three times the longest time-out and settle time of the services.
    """
    whole = run.whole or run
    timeouts_ns = (facts.longest_timeout_ns for facts in whole.known_of.values())
    within_ns = max(WITHIN_NS, 3 * max(*settle_times_in(whole), *timeouts_ns))
    faults = sorted(faults_in(whole))
    stuck = [
        (fault_free_ns, call, failing)
        for attempts in (attempts_in(whole), _reads(run))
        for call, failing in _failing(attempts, within_ns).items()
        if failing.until_ns + within_ns >= run.asked_until_ns and (failing.count >= FEWEST or failing.error == OPEN)
        if (fault_free_ns := _longest_fault_free_ns(Span(failing.since_ns, failing.until_ns), faults)) >= within_ns
    ]
    if not stuck:
        return None
    fault_free_ns, (service, function, key), failing = max(stuck, key=lambda candidate: candidate[0])
    call = f"{function} {key!r}" + (f" at {service}" if len(whole.topology.services) > 1 else "")
    tried = f"{counted(failing.count, 'attempt')}, last: {failing.error}"
    return f"{call} has failed for {fault_free_ns / 1e9:.1f} s without any fault ({tried})"


def _failing(attempts: Iterable[Attempt], pause_ns: int) -> dict[Call, Failing]:
    """The calls whose last attempts failed, with pauses shorter than `pause_ns` between them."""
    failing: dict[Call, Failing] = {}
    for call, span, error in attempts:
        streak = failing.pop(call, None)
        if error is None:
            continue
        if streak is None or span.begin_ns - streak.until_ns >= pause_ns:
            streak = Failing(*span, error)
        failing[call] = Failing(streak.since_ns, max(streak.until_ns, span.end_ns), error, streak.count + 1)
    return failing


def _reads(run: Recording) -> Iterator[Attempt]:
    """The completed reads of clients, as attempts."""
    for operation in run.history:
        if operation.function == "read" and operation.ended_ns is not None and operation.node in run.topology.clients:
            call = run.topology.service_of(operation.node), operation.function, operation.key
            yield Attempt(
                call, Span(operation.invoke_ns, operation.ended_ns), None if is_progress(operation) else operation.error
            )


def _longest_fault_free_ns(span: Span, faults: Sequence[Span]) -> int:
    """The longest part of a span without a fault; `faults` are in order of their beginnings."""
    longest_ns, since_ns = 0, span.begin_ns
    for begin_ns, end_ns in faults:
        longest_ns = max(longest_ns, min(begin_ns, span.end_ns) - since_ns)
        since_ns = max(since_ns, end_ns)
    return max(longest_ns, span.end_ns - since_ns)
