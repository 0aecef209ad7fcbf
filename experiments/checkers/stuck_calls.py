"""Calls that have failed for long without a fault, and still do at a run's end: no longer run would finish their work.

A checker of last reads says "too soon to tell" while work may be under way. Such a call is always under way, and such
a read keeps an early one the last. So the verdict is invalid in place of unknown.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from splitbrain.actors.errors import is_progress
from splitbrain.experiments.checkers.old_verdicts import suspected_in
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.recording.pending_work import (
    OPEN,
    Attempt,
    Call,
    Span,
    attempts_in,
    faults_in,
    settle_times_in,
)

WITHIN_NS = 10_000_000_000  # the shortest time for which a stuck call has failed
FEWEST = 3  # failed attempts that show it


@dataclass(slots=True)
class Failing:
    """The attempts of a call since it was last answered."""

    since_ns: int
    until_ns: int
    error: str
    count: int = 0


def unless_stuck(verdict: Verdict, run: Recording) -> Verdict:
    """Invalid in place of a verdict that says "too soon to tell", if `stuck_in` finds a call."""
    suspected = suspected_in(verdict)
    if suspected is None or (stuck := stuck_in(run)) is None:
        return verdict
    violation = replace(suspected, text=f"{suspected.text}; {stuck}")
    evidence = verdict.evidence | {"stuck": stuck}
    return replace(
        verdict, valid=False, reason=violation.text, evidence=evidence, violations=(violation,), suspected=None
    )


def stuck_in(run: Recording) -> str | None:
    """In words, the call or read that has failed longest without a fault and was never answered again; None if none.

    It must have failed for 10 s, and for three times the longest time-out and settle time of the services.
    """
    whole = run.whole or run
    timeouts_ns = (known.longest_timeout_ns for known in whole.known_of.values())
    within_ns = max(WITHIN_NS, 3 * max(*settle_times_in(whole), *timeouts_ns))
    faults = sorted(faults_in(whole))
    stuck = [
        (calm_ns, call, one)
        for attempts in (attempts_in(whole), _reads(run))
        for call, one in _failing(attempts, within_ns).items()
        if one.until_ns + within_ns >= run.asked_until_ns and (one.count >= FEWEST or one.error == OPEN)
        if (calm_ns := _longest_calm_ns(Span(one.since_ns, one.until_ns), faults)) >= within_ns
    ]
    if not stuck:
        return None
    calm_ns, (service, function, key), one = max(stuck, key=lambda found: found[0])
    call = f"{function} {key!r}" + (f" at {service}" if len(whole.topology.services) > 1 else "")
    return f"{call} has failed for {calm_ns / 1e9:.1f} s without any fault ({one.count} attempts, last: {one.error})"


def _failing(attempts: Iterable[Attempt], pause_ns: int) -> dict[Call, Failing]:
    """The calls whose last attempts failed, with pauses shorter than `pause_ns` between them."""
    failing: dict[Call, Failing] = {}
    for call, span, error in attempts:
        one = failing.pop(call, None)
        if error is None:
            continue
        if one is None or span.begin_ns - one.until_ns >= pause_ns:
            one = Failing(*span, error)
        failing[call] = Failing(one.since_ns, max(one.until_ns, span.end_ns), error, one.count + 1)
    return failing


def _reads(run: Recording) -> Iterator[Attempt]:
    """The reads of clients that ended."""
    for one in run.history:
        if one.function == "read" and one.ended_ns is not None and one.node in run.topology.clients:
            call = run.topology.service_of(one.node), one.function, one.key
            yield Attempt(call, Span(one.invoke_ns, one.ended_ns), None if is_progress(one) else one.error)


def _longest_calm_ns(span: Span, faults: Sequence[Span]) -> int:
    """The longest part of a span without a fault; `faults` are in order of their beginnings."""
    longest_ns, since_ns = 0, span.begin_ns
    for begin_ns, end_ns in faults:
        longest_ns = max(longest_ns, min(begin_ns, span.end_ns) - since_ns)
        since_ns = max(since_ns, end_ns)
    return max(longest_ns, span.end_ns - since_ns)
