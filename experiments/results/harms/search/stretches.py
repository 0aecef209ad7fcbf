"""Finds the stretches of a series of requests in which more are harmed than usual.

A *score* is the logarithm of a likelihood ratio, so that 10 stands for odds of about 20,000 to 1.

Source: the maximal scoring segments of Ruzzo and Tompa, 1999; the G-test, as in Sokal and Rohlf, "Biometry".
"""

from collections.abc import Iterator
from math import exp, log
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

CLEAR = 5.0  # the least score of a difference that was looked for in one place
# The *levels* of harm that are tried: each is a share of the requests that would be unharmed without faults.
EXCESSES = np.array([0.003, 0.01, 0.03, 0.1, 0.3, 0.6, 0.95])[:, None]
GAP_NS = 1_000_000_000  # a shorter recovery does not end a stretch of harm that comes in bursts
GAP_EXCESS = 1 / 8  # a gap in a stretch is tested for having only this part of the stretch's excess over the usual


class HarmTally(NamedTuple):
    """How many of some requests were harmed, and how many could have been."""

    harmed: float
    judged: float

    @property
    def share(self) -> float:
        return self.harmed / self.judged if self.judged else 0.0


class MarkedSeries(NamedTuple):
    """Requests in order of time. All arrays have one length."""

    due_ns: NDArray[np.int64]
    harmed: NDArray[np.int64]
    judged: NDArray[np.int64]
    usual: NDArray[np.float64]  # the share that is harmed without faults, above 0 and below 1


class Stretch(NamedTuple):
    """Consecutive requests, of which the first and the last are harmed."""

    score: float
    first: int
    stop: int


def score_of_more(some: HarmTally, others: HarmTally) -> float:
    """The score for the claim that a larger share of some requests is harmed than of others; 0 if it is not larger."""
    if some.share <= others.share or not others.judged:
        return 0.0
    together = HarmTally(some.harmed + others.harmed, some.judged + others.judged)
    return _likelihood(some) + _likelihood(others) - _likelihood(together)


def is_gap_by_chance(tally: HarmTally, unharmed: int) -> bool:
    """Whether so many unharmed consecutive requests may well occur among some, of which any could be harmed."""
    return tally.harmed * (1 - tally.share) ** unharmed > exp(-CLEAR)


def _likelihood(tally: HarmTally) -> float:
    """The log-likelihood of a tally, if each request is harmed with the tally's own share."""
    return sum(count * log(count / tally.judged) for count in (tally.harmed, tally.judged - tally.harmed) if count > 0)


def stretches(series: MarkedSeries, least_score: float, least_gap_ns: int = GAP_NS) -> list[Stretch]:
    """All stretches with at least some score, the clearest first. They don't overlap, and have no gap.

    If that is 0, they cover every harmed request.
    """
    if not series.harmed.any():
        return []
    return sorted(_stretches(series, least_score, least_gap_ns), reverse=True)


def _stretches(series: MarkedSeries, least_score: float, least_gap_ns: int) -> Iterator[Stretch]:
    """Takes the best stretch of the series, and goes on with the requests on both sides. One with a gap is split."""
    edges, totals = _scored_blocks(series)
    parts = [(0, len(series.due_ns))]
    while parts:
        first, stop = parts.pop()
        harmed = first + np.flatnonzero(series.harmed[first:stop])
        if not len(harmed):
            continue
        first_block, stop_block = edges.searchsorted([harmed[0], harmed[-1] + 1]).tolist()
        blocks = _best(totals, first_block, stop_block)
        best = Stretch(blocks.score, int(edges[blocks.first]), int(edges[blocks.stop]))
        if best.score < least_score:
            continue
        if best.first == best.stop:  # too few of the many requests at one index are harmed to score
            yield Stretch(0.0, int(harmed[0]), int(harmed[-1]) + 1)
        elif gap := _gap(series, best, least_gap_ns):
            parts += [(first, gap.first), (gap.first, gap.stop), (gap.stop, stop)]
        else:
            yield best
            parts += [(first, best.first), (best.stop, stop)]


def _scored_blocks(series: MarkedSeries) -> tuple[NDArray[np.intp], NDArray[np.float64]]:
    """The indexes at which a stretch can begin or stop, and the `_totals` of the blocks between them.

    Neighbouring indexes are one block if all of their requests are harmed, or none.
    """
    is_spared = series.harmed == 0
    is_hit = ~is_spared & (series.harmed == series.judged)
    is_joined = (is_spared[:-1] & is_spared[1:]) | (is_hit[:-1] & is_hit[1:])
    edges = np.flatnonzero(np.r_[True, ~is_joined, True])
    harmed = np.flatnonzero(series.harmed)
    # A request's score is the logarithm of how much likelier its outcome is at a level of harm than without faults.
    harmed_scores = np.log1p(EXCESSES * (1 / series.usual[harmed] - 1))
    unharmed_scores = np.log1p(-EXCESSES)
    harmed_totals = _totals(np.multiply(series.harmed[harmed], harmed_scores))
    unharmed_before = np.r_[0, (series.judged - series.harmed).cumsum()]
    unharmed_totals = unharmed_before[edges] * unharmed_scores
    totals: NDArray[np.float64] = harmed_totals[:, harmed.searchsorted(edges)] + unharmed_totals
    return edges, totals


def _totals(scores: NDArray[np.float64]) -> NDArray[np.float64]:
    """(levels, indexes + 1): the sums of the scores before each index."""
    totals = np.zeros((len(scores), scores.shape[1] + 1))
    scores.cumsum(axis=1, out=totals[:, 1:])
    return totals


def _best(totals: NDArray[np.float64], first: int, stop: int) -> Stretch:
    """The shortest stretch with the highest sum at any level."""
    searched = totals[:, first : stop + 1]
    gains = searched - np.minimum.accumulate(searched, axis=1)  # of the best stretch that ends at each place
    level, end = divmod(int(gains.argmax()), gains.shape[1])
    length = int(searched[level, end::-1].argmin())  # back to the nearest lowest total
    return Stretch(float(gains[level, end]), first + end - length, first + end)


def _gap(series: MarkedSeries, stretch: Stretch, least_ns: int) -> Stretch | None:
    """The clearest part of a stretch in which far fewer were harmed."""
    due_ns, harmed, judged, usual = MarkedSeries._make(column[stretch.first : stretch.stop] for column in series)
    share = HarmTally(harmed.sum(), judged.sum()).share
    usual_share = usual.mean()
    if not usual_share < share < 1 or due_ns[-1] - due_ns[0] < least_ns:
        return None
    if not least_ns:
        share = _share_in_bursts(harmed, judged)
    gap_share = usual_share + GAP_EXCESS * (share - usual_share)
    scores = harmed * log(gap_share / share) + (judged - harmed) * log((1 - gap_share) / (1 - share))
    score, first, stop = _best(_totals(scores[None]), 0, len(scores))
    if score < CLEAR + log(harmed.sum()) or due_ns[stop - 1] - due_ns[first] < least_ns:
        return None
    return Stretch(score, stretch.first + first, stretch.first + stop)


def _share_in_bursts(harmed: NDArray[np.int64], judged: NDArray[np.int64]) -> float:
    """The share right after a harmed request, if that is clearly higher. In the mean, gaps would hide each other."""
    follows_harm = np.r_[False, harmed[:-1] > 0]
    after_harm = HarmTally(harmed[follows_harm].sum(), judged[follows_harm].sum())
    elsewhere = HarmTally(harmed[~follows_harm].sum(), judged[~follows_harm].sum())
    if after_harm.share < 1 and score_of_more(after_harm, elsewhere) >= CLEAR:
        return after_harm.share
    return HarmTally(harmed.sum(), judged.sum()).share
