"""Measures for how long users had no answers when a run ended, or whether they had long recovered by then."""

from collections.abc import Collection, Sequence

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import Group, merged
from splitbrain.experiments.measure.users.table import Table

LONG_NS = 2_000_000_000  # a shorter outage at the end may only be a slightly later recovery
LEAST_UNANSWERED = 3  # in an open loop; fewer may be lost by chance
MOST_DOWN = 0.1  # the share of downtime that users who have recovered may still have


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
