"""The chance that noise alone moves every seed of some cell by a given amount, the *gap*.

A comparison may have thousands of cells and five seeds. A t test corrected for so many has little power, and trusts
values that have two modes, such as the latency in a crash that hits the leader in some seeds. So the noise is read from
the other cells: each way in which some cell divides the runs, other than into the two sides, is one *source* of noise.
Correlated cells divide the runs alike, and count once. A source that puts a share s of the runs into its upper mode
separates two sides of n seeds with the chance 2 (s (1 - s))^n.

For example, a cell has the values 0, 0, 4 on one side and 0, 4, 4 on the other. That is a source with s = 1/2 and a gap
of 4. So noise makes a gap of up to 4 with the chance 2 (1/4)^3 = 1/32, and no wider one.

Values are levels (see `measures.py`), so that changes of different metrics have one scale.

Source: the maximum statistic of Westfall and Young, "Resampling-based multiple testing", 1993. Its permutations are
replaced by that formula, because five pairs have no p-value below 1/16.
"""

from collections.abc import Hashable, Iterable, Iterator
from itertools import pairwise
from typing import NamedTuple

from splitbrain.experiments.compare.metrics.estimate import Values


class _Source(NamedTuple):
    pattern: Hashable  # how it divides the runs
    gap: float
    chance: float  # that it separates the sides


class Noise:
    """The sources of noise in some cells."""

    def __init__(self, cells: Iterable[Values], *, is_controlled: bool, least: float) -> None:
        """Find the sources whose gap is `least` or more. For `is_controlled` see `Matched`."""
        widest: dict[Hashable, _Source] = {}
        for levels in cells:
            sources = _sources_in_pairs(levels, least) if is_controlled else _sources_in_runs(levels, least)
            for source in sources:
                if source.gap > widest.setdefault(source.pattern, source).gap:
                    widest[source.pattern] = source
        self._sources = list(widest.values())

    def chance(self, gap: float) -> float:
        """The chance that one of the sources separates the sides by this gap or more."""
        return sum(source.chance for source in self._sources if source.gap >= gap)


def gap_of(levels: Values, *, by_pairs: bool) -> float:
    """How far every seed moved in one direction: from its partner, or else from all seeds of the other side."""
    if by_pairs:
        changes = [b - a for a, b in zip(levels.a, levels.b, strict=True)]
        return max(0.0, min(changes), -max(changes))
    return max(0.0, min(levels.b) - max(levels.a), min(levels.a) - max(levels.b))


def _sources_in_runs(levels: Values, least: float) -> Iterator[_Source]:
    """The gaps in the sorted values of both sides, except one between the sides."""
    runs_a, runs_b = len(levels.a), len(levels.b)
    ordered = sorted((level, run) for run, level in enumerate((*levels.a, *levels.b)))
    # A set of runs is an integer with a bit for each run; those of side a have the lowest bits.
    everyone = (1 << (runs_a + runs_b)) - 1
    side_a = (1 << runs_a) - 1
    lower = 0
    for count, ((below, run), (above, _)) in enumerate(pairwise(ordered), 1):
        lower |= 1 << run
        pattern = min(lower, everyone ^ lower)  # the same, whichever of the two sets is the lower one
        if above - below >= least and pattern != side_a:
            share = count / (runs_a + runs_b)
            chance = share**runs_a * (1 - share) ** runs_b + share**runs_b * (1 - share) ** runs_a
            yield _Source((runs_a, runs_b, pattern), above - below, chance)


def _sources_in_pairs(levels: Values, least: float) -> Iterator[_Source]:
    """The sizes of change at which some seeds rose and others fell. The share of seeds that moved is 2 s (1 - s)."""
    changes = [b - a for a, b in zip(levels.a, levels.b, strict=True)]
    for gap in {abs(change) for change in changes if abs(change) >= least}:
        directions = tuple(_direction_beyond(change, gap) for change in changes)
        if 1 in directions and -1 in directions:
            moved_share = 1 - directions.count(0) / len(directions)
            pattern = max(directions, tuple(-direction for direction in directions))  # the same for its mirror image
            yield _Source(pattern, gap, 2 * (moved_share / 2) ** len(directions))


def _direction_beyond(change: float, gap: float) -> int:
    """1 for a rise by at least the positive `gap`, -1 for such a fall, and otherwise 0."""
    if change >= gap:
        return 1
    return -1 if change <= -gap else 0
