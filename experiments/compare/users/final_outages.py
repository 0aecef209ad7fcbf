"""Finds users who never get answers again on one side, while those of the other side have long recovered.

A test of means takes that for noise if only some seeds have it. So these seeds are counted, as for a failed check.
"""

from collections.abc import Collection, Sequence

from splitbrain.experiments.compare.metrics.verdicts import tested_violations
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.user_changes import Certainty
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import Group, merged
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.store import StoredRun

LONG_NS = 2_000_000_000  # a shorter outage at the end may only be a slightly later recovery
LEAST_UNANSWERED = 3  # in an open loop; fewer may be lost by chance
MOST_DOWN = 0.1  # the share of downtime that users who have recovered may still have
LEAST_SEEDS = 2  # a system that tips over now and then may do so in any one seed


def final_outage_ms(table: Table, groups: Sequence[Group], span: Span) -> float:
    """For how long some users of one workload had been waiting in vain when a span ended; 0 if less than LONG_NS."""
    requests = merged([table.requests[group] for group in groups]).due_in(Span(0, span.end_ns))
    # An answer after the end shows nothing, since all faults are healed by then.
    is_answered = requests.answered & (requests.ended_ns <= span.end_ns)
    last_answer_ns = int(requests.ended_ns[is_answered].max(initial=span.begin_ns))
    unanswered = requests.where(requests.ended_ns > last_answer_ns)
    # A closed loop sends nothing more while it waits, so one unanswered request is enough.
    least = 1 if groups[0].workload in table.closed_loops else LEAST_UNANSWERED
    if unanswered.sizes.sum() < least:
        return 0.0
    begin_ns = max(last_answer_ns, int(unanswered.due_ns[0]))
    end_ns = min(span.end_ns, int(unanswered.ended_ns.max()))
    return (end_ns - begin_ns) / 1e6 if end_ns - begin_ns >= LONG_NS else 0.0


def has_long_recovered(table: Table, groups: Collection[Group], span: Span) -> bool:
    """Whether some users were served in the last LONG_NS of a span, but for the share MOST_DOWN of that time."""
    downtime_ms = table.downtime_ms(groups, Span(span.end_ns - LONG_NS, span.end_ns)) or 0
    return downtime_ms <= MOST_DOWN * LONG_NS / 1e6


def certainty_of_outages(
    matched: Matched, a_ms: Sequence[float | None], b_ms: Sequence[float | None], *, alpha: float
) -> tuple[Certainty, float]:
    """The certainty and the p-value of final outages that only one side has, given their length in each run.

    Controlled runs are sure from LEAST_SEEDS seeds with an outage on. Others need a p-value of at most `alpha`.
    """

    def recoveries(runs: Sequence[StoredRun], lengths_ms: Sequence[float | None]) -> list[tuple[int, bool]]:
        """Each run's seed, and whether it ended without an outage."""
        return [(run.plan.seed, not length_ms) for run, length_ms in zip(runs, lengths_ms, strict=True)]

    a, b = recoveries(matched.a, a_ms), recoveries(matched.b, b_ms)
    _, p = tested_violations(a, b, paired=matched.paired)
    seeds_with_outage = {seed for seed, has_recovered in (*a, *b) if not has_recovered}
    is_sure = len(seeds_with_outage) >= LEAST_SEEDS if matched.is_controlled else p <= alpha
    return (Certainty.SURE if is_sure else Certainty.POSSIBLE), p
