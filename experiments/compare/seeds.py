"""Reduces the runs of two sides to one value for each seed, because only seeds are independent of each other.

Runs of one seed have the same arrivals, keys and faults, whatever their variant, their place in a matrix or their
fabric, and so has a run that is repeated on Ray. Counted one by one they make noise look smaller than it is.

Repetitions are averaged first, then the places of a seed, each with the same weight. If a seed lacks a place, its plain
mean would be off by that place's level, so each seed gets its jackknife pseudo-value of the mean over the places. Where
nothing is missing, that is the plain mean.

Source: Hurlbert, "Pseudoreplication and the design of ecological field experiments", Ecological Monographs 54, 1984;
Miller, "The jackknife: a review", Biometrika 61, 1974.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from math import exp, log
from statistics import fmean
from typing import NamedTuple

from splitbrain.experiments.compare.estimate import FEWEST, MOST_LOG, Method, Values
from splitbrain.experiments.compare.sides import Matched, Place, place_of

Table = dict[Place, dict[int, list[float]]]
"""A side's values: place -> seed -> the value of each run."""


class Reduced(NamedTuple):
    """A value for each seed, and the number of runs behind each side's values."""

    values: Values
    runs_a: int
    runs_b: int


class BySeed:
    """Two matched sides, whose runs' values it reduces to a value for each seed."""

    def __init__(self, matched: Matched) -> None:
        self.paired = matched.paired
        self.cells = [
            [(place_of(run, matched.shared), run.plan.seed) for run in runs] for runs in (matched.a, matched.b)
        ]

    def reduce(self, a: Sequence[float | None], b: Sequence[float | None], *, method: Method) -> Reduced:
        """The sides' values in the order of their seeds; both are empty if no place has a value on both sides.

        Args:
            a: a value for each run of the side, or None; so is `b`.
            method: by "logs" means are geometric, and all values must be positive.
        """
        tables: list[Table] = [{}, {}]
        for table, cells, values in zip(tables, self.cells, (a, b), strict=True):
            for (place, seed), value in zip(cells, values, strict=True):
                if value is not None:
                    table.setdefault(place, {}).setdefault(seed, []).append(value)
        left, right = self._comparable(tables)
        fewest = [min(map(len, table.values()), default=0) for table in (left, right)]
        found = Values(_of_seeds(left, method), _of_seeds(right, method), self.paired, (fewest[0], fewest[1]))
        return Reduced(found, _runs(left), _runs(right))

    def _comparable(self, tables: list[Table]) -> list[Table]:
        """Keep the values that have a partner on the other side, in places that have enough seeds."""
        while True:
            left, right = ({self._key(place, seed) for place in table for seed in table[place]} for table in tables)
            kept = [_with_enough_seeds(self._among(table, left & right)) for table in tables]
            if kept == tables:
                return kept
            tables = kept

    def _key(self, place: Place, seed: int) -> object:
        return (place.shared, seed) if self.paired else place.shared

    def _among(self, table: Table, keys: set[object]) -> Table:
        return {
            place: {seed: values for seed, values in seeds.items() if self._key(place, seed) in keys}
            for place, seeds in table.items()
        }


def _with_enough_seeds(table: Table) -> Table:
    """A place whose noise can't be estimated is left out, unless no place has more seeds."""
    least = max(1, min(FEWEST, max(map(len, table.values()), default=0)))
    return {place: seeds for place, seeds in table.items() if len(seeds) >= least}


def _runs(table: Table) -> int:
    return sum(len(values) for seeds in table.values() for values in seeds.values())


def _of_seeds(table: Table, method: Method) -> list[float]:
    """Each seed's pseudo-value: n times the mean over the places, less n - 1 times that mean without the seed."""
    seeds = sorted({seed for of_place in table.values() for seed in of_place})
    if len(table) == 1 and _runs(table) == len(seeds):  # the usual case, without rounding errors
        return [of_place[seed][0] for of_place in table.values() for seed in seeds]
    scale: Callable[[float], float] = log if method == "logs" else float
    partners = Counter(place.shared for place in table)
    whole, apart = 0.0, dict.fromkeys(seeds, 0.0)
    for place in sorted(table):
        weight = 1 / (len(partners) * partners[place.shared])
        values = {seed: fmean(map(scale, repeated)) for seed, repeated in table[place].items()}
        mean = fmean(values.values())
        whole += weight * mean
        for seed, value in values.items():
            apart[seed] += weight * (value - mean) * (len(seeds) - 1) / max(1, len(values) - 1)
    found = [whole + apart[seed] for seed in seeds]
    return [exp(max(-MOST_LOG, min(MOST_LOG, value))) for value in found] if method == "logs" else found
