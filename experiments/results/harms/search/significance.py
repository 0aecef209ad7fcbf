"""Decides whether more of some users' requests meet a criterion than without faults, beyond chance.

A *score* is the logarithm of a likelihood ratio, and a *stretch* is a series of consecutive requests of which more are
harmed than usual. No threshold depends on what comes after a stretch, so a longer run finds the same.
"""

from math import log

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.baseline import Baseline
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Indexes, RequestColumns, UserSet
from splitbrain.experiments.results.harms.evidence.spans import length_ns
from splitbrain.experiments.results.harms.search.criteria import STALL_NS, Criterion, Marked
from splitbrain.experiments.results.harms.search.spared import tallies_of
from splitbrain.experiments.results.harms.search.stretches import (
    CLEAR,
    GAP_NS,
    HarmTally,
    MarkedSeries,
    Stretch,
    score_of_more,
    stretches,
)

BEYOND_CHANCE = 9.0  # the least score of a stretch that begins with the first fault; later ones need a little more
BEYOND_BURSTS = 2  # times the score of the clearest stretch without faults: queues harm requests in bursts
RAREST = 0.001  # the usual share of what never happened without faults
ASSUMED_REQUESTS = 10  # unharmed ones, for users who had fewer without faults


class Significance:
    """The tests of one run against its baseline, by one criterion."""

    def __init__(self, evidence: Evidence, baseline: Baseline, criterion: Criterion) -> None:
        self._facts, self._requests = evidence
        self._baseline = baseline
        self._criterion = criterion
        self._marked_usual = criterion.signs(baseline.usual)
        self._marked_calm = criterion.signs(baseline.calm) if baseline.calm else None
        self.usual = tallies_of(baseline.usual, self._marked_usual, slice(None))
        self._usual_shares = ((self.usual.harmed + RAREST) / (self.usual.judged + 1)).clip(RAREST, 1 - RAREST)
        self._usual_bursts: dict[UserSet, float] = {}

    def stretches(self, users: UserSet, due: Indexes, marked: Marked) -> list[Stretch]:
        """The stretches among some requests of these users that stand out, the clearest first."""
        series = self._series(self._requests, marked, due)
        if not self._is_certain(users):
            beyond_chance = stretches(series, BEYOND_CHANCE)
            return [stretch for stretch in beyond_chance if stretch.score >= BEYOND_BURSTS * self._usual_burst(users)]
        # A clear recovery ends a stretch of failures, however short it is. Other harms, and a closed loop's requests,
        # come in bursts by nature.
        ends_at_any_gap = self._criterion.slot == "failed" and not self._facts.is_closed(users)
        return stretches(series, least_score=0, least_gap_ns=0 if ends_at_any_gap else GAP_NS)

    def is_harm(self, users: UserSet, span: Span, marked: Marked) -> bool:
        """Whether the requests of a span, of which some are marked, are worse than without faults."""
        due = self._requests.of(users, span)
        seen = marked.tally(due)
        harmed = due[marked.harmed[due] > 0]
        is_clear = self._is_beyond_chance(users, span, seen) and not self._is_one_queue(harmed, span)
        if not (is_clear or self._is_certain(users)):
            return False
        if self._is_as_in_calm_run(users, span, seen):
            return False
        return self._criterion.confirms is None or self._criterion.confirms(users, span)

    def _is_certain(self, users: UserSet) -> bool:
        """Whether a single request is a harm: these users have none without faults, and not just by chance."""
        usual = self.usual.of(users)
        if usual.harmed or not self._criterion.is_exact:
            return False
        others = self.usual.of(self._facts.workload_of(users) - users)
        return not others.harmed or score_of_more(others, usual) >= CLEAR

    def _is_one_queue(self, harmed: Indexes, span: Span) -> bool:
        """Whether some slow requests all waited in one short queue, which makes them a single event of chance."""
        if self._criterion.slot != "slow":
            return False
        slow = self._requests.where(harmed)
        return bool(min(length_ns([span]), slow.ended_ns.max() - slow.due_ns[0]) < STALL_NS)

    def _is_beyond_chance(self, users: UserSet, span: Span, seen: HarmTally) -> bool:
        harmed, judged = self.usual.of(users)
        usual = HarmTally(harmed, max(judged, ASSUMED_REQUESTS))
        # Chance had a try in each earlier span of this length since the first fault, so a late span needs more.
        earlier_spans = max(0, span.begin_ns - (self._facts.disturbed_ns or 0)) / length_ns([span])
        return score_of_more(seen, usual) >= BEYOND_CHANCE + log(1 + earlier_spans)

    def _is_as_in_calm_run(self, users: UserSet, span: Span, seen: HarmTally) -> bool:
        """Whether the calm run fared about as badly at that time, as when the load rises in both."""
        if self._baseline.calm is None or self._marked_calm is None:
            return False
        meanwhile = self._marked_calm.tally(self._baseline.calm.requests.of(users, span))
        return meanwhile.share > self.usual.of(users).share and score_of_more(seen, meanwhile) < CLEAR

    def _usual_burst(self, users: UserSet) -> float:
        """The score of the clearest stretch without faults."""
        if users not in self._usual_bursts:
            requests = self._baseline.usual.requests
            bursts = stretches(
                self._series(requests, self._marked_usual, requests.of(users)), BEYOND_CHANCE / BEYOND_BURSTS
            )
            self._usual_bursts[users] = bursts[0].score if bursts else 0.0
        return self._usual_bursts[users]

    def _series(self, requests: RequestColumns, marked: Marked, due: Indexes) -> MarkedSeries:
        return MarkedSeries(
            requests.due_ns[due], marked.harmed[due], marked.judged[due], self._usual_shares[requests.users[due]]
        )
