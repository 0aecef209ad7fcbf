"""One length for all of a run's times without answers, from its summary: that of the users who had the most.

For example, eu has no answers from 0 to 10 s, us from 0 to 9.5 s, and ap from 0 to 2 s. That is 9.5 s in eu and us.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from splitbrain.experiments.results.harms.severity import overlaps
from splitbrain.experiments.results.store.harms import Harm, Impact, SpanMs
from splitbrain.experiments.results.store.timeline import UserGroup

NEARLY_AS_LONG = 0.9  # further users are named if they share so much of the time


class TimeWithoutAnswers(NamedTuple):
    users: frozenset[UserGroup]
    spans_ms: Sequence[SpanMs]  # in which none of them got an answer
    lasts_to_end: bool

    @property
    def length_ms(self) -> float:
        return sum(end_ms - begin_ms for begin_ms, end_ms in self.spans_ms)


def longest_outage_of_run(impact: Impact) -> TimeWithoutAnswers | None:
    """That under all steps, or that before them or at the start if it is longer."""
    outages = filter(None, map(longest_outage, (impact.start_harms, impact.usual_harms, impact.harms)))
    return max(outages, key=lambda outage: outage.length_ms, default=None)


def longest_outage(harms: Iterable[Harm]) -> TimeWithoutAnswers | None:
    """None if no harm is a total outage."""
    outages = [harm for harm in harms if harm.is_total]
    by_group = []
    for group in sorted({group for outage in outages for group in outage.users}):
        of_group = [outage for outage in outages if group in outage.users]
        spans_ms = sorted(span_ms for outage in of_group for span_ms in outage.spans_ms)
        lasts_to_end = any(outage.lasts_to_end for outage in of_group)
        by_group.append(TimeWithoutAnswers(frozenset([group]), spans_ms, lasts_to_end))
    if not by_group:
        return None

    widest, *others = sorted(by_group, key=lambda time: -time.length_ms)
    least_ms = NEARLY_AS_LONG * widest.length_ms
    for other in others:
        spans_ms = overlaps(widest.spans_ms, other.spans_ms)
        shared = TimeWithoutAnswers(widest.users | other.users, spans_ms, widest.lasts_to_end and other.lasts_to_end)
        if shared.length_ms >= least_ms:
            widest = shared
    return widest
