"""The failpoints that a hunt knows, and the order in which it tries them."""

from collections import Counter
from random import Random

import msgspec

from splitbrain.cluster.processes.failpoints import Call, Failpoint
from splitbrain.experiments.tools.search.hunt.reached import Moment, Reached
from splitbrain.experiments.tools.search.hunt.schedule import Schedule

MOST_KNOWN = 2000
FIRST_SHARE, LEAST_SHARE = 0.6, 0.2  # of the runs that aim at a failpoint
HALF_SHARE_RUNS = 20  # after so many of them, their share has halved
FEW_KNOWN, ROUND_SHARE = 40, 0.9  # so few are soon through, and get this share until each has been tried
BREADTH = 0.7  # probability of choosing a failpoint with the fewest tries, and not a rare one once more
RETRY_FACTOR = 4  # for that second choice, a try counts like so many times the hits
TRIES_OF_A_FAILURE = 4  # a failpoint that has made a run fail would do so again
FREQUENT_SAMPLES = 4  # a failpoint with so many is likely to come again after another fault


class Known(msgspec.Struct, kw_only=True):
    """A failpoint, with a run that has passed it."""

    failpoint: Failpoint
    source: int  # the hunt's seed of that run
    moments: list[Moment]  # of some of its hits there
    hits: int = 0  # in all runs
    tries: int = 0  # as the first fault after its source's
    extra_tries: int = 0  # as a later one
    is_stale: bool = False  # whether its source has been used, so that the next run with it takes its place
    is_suspect: bool = False  # whether a run that aimed at it has failed


class KnownFailpoints(msgspec.Struct, kw_only=True):
    """What the runs so far have passed and tried. A source may itself have aimed at a failpoint, which gives pairs."""

    known: dict[str, Known] = {}  # by the failpoint's text
    sources: dict[int, Schedule] = {}
    aimed: dict[int, list[str]] = {}  # a seed without a result -> its failpoints, in order
    runs: int = 0  # that were planned to aim at one

    def take(self, seed: int, schedule: Schedule, reached: Reached, *, has_failed: bool) -> None:
        """Learn from the next run. One that has failed is no source, since it would fail again."""
        aimed = [self.known[text] for text in self.aimed.pop(seed, ())]
        if has_failed:
            for known in aimed:
                known.is_suspect = True
            for known in aimed[:1]:
                known.tries += TRIES_OF_A_FAILURE
            return
        for failpoint, hits in reached.failpoints:
            moments = [Moment(*sample) for sample in hits.samples if sample[0] < schedule.safety_ns]
            if moments and str(failpoint) not in self.known and len(self.known) < MOST_KNOWN:
                self.known[str(failpoint)] = Known(failpoint=failpoint, source=seed, moments=moments)
            if str(failpoint) in self.known:
                known = self.known[str(failpoint)]
                known.hits += hits.count
                if moments and known.is_stale:
                    known.source, known.moments, known.is_stale = seed, moments, False
        sources = self.sources | {seed: schedule}
        self.sources = {known.source: sources[known.source] for known in self.known.values()}

    def choose(self, rng: Random) -> Known | None:
        """The failpoint at which the next run aims; None if it is to do something else.

        Each is tried once, the rare ones first. Those of recoveries follow, since they need two faults. Pairs of kinds
        of calls take turns, since a server may give each of its files a new name.
        """
        if not self.known or rng.random() >= self._share():
            return None
        hits, tries = self._hits_of_rarer_call(), Counter[tuple[str, str]]()
        if rng.random() >= BREADTH:
            return self.known[min(hits, key=lambda text: hits[text] * RETRY_FACTOR ** sum(_round_of(self.known[text])))]
        for known in self.known.values():
            tries[known.failpoint.kinds] += known.tries
        return min(
            self.known.values(),
            key=lambda known: (*_round_of(known), tries[known.failpoint.kinds], hits[str(known.failpoint)], known.hits),
        )

    def extras(self, first: Known) -> list[Known]:
        """The failpoints with which a run may go on after its first, in order."""
        hits = self._hits_of_rarer_call()
        others = (known for known in self.known.values() if known is not first and not known.is_suspect)
        likely = (known for known in others if len(known.moments) >= FREQUENT_SAMPLES or known.failpoint.is_recovering)
        return sorted(likely, key=lambda known: (known.tries + known.extra_tries, hits[str(known.failpoint)]))

    def note_plan(self, seed: int, first: Known, extras: list[Known]) -> None:
        """Count the tries of a run that has been planned."""
        self.runs += 1
        self.aimed[seed] = [str(known.failpoint) for known in (first, *extras)]
        first.tries, first.is_stale = first.tries + 1, True
        for known in extras:
            known.extra_tries += 1

    def _share(self) -> float:
        """The share of the runs that aim at a failpoint."""
        ends_soon = len(self.known) <= FEW_KNOWN and not all(_round_of(known)[0] for known in self.known.values())
        return max(LEAST_SHARE, ROUND_SHARE if ends_soon else FIRST_SHARE / (1 + self.runs / HALF_SHARE_RUNS))

    def _hits_of_rarer_call(self) -> dict[str, int]:
        """How rare each failpoint is. Two frequent calls that seldom meet are an accident of their threads' order."""
        calls = Counter[tuple[Call | None, bool]]()
        for known in self.known.values():
            calls[known.failpoint.call, known.failpoint.is_recovering] += known.hits
        failpoints = ((text, known.failpoint, known.hits) for text, known in self.known.items())
        return {
            text: min(max(own, calls[call, one.is_recovering]) for call in (one.call, one.previous))
            for text, one, own in failpoints
        }


def _round_of(known: Known) -> tuple[int, bool]:
    """An extra try may miss in a recovery, whose calls depend on the crash before it."""
    return (known.tries, True) if known.failpoint.is_recovering else (known.tries + known.extra_tries, False)
