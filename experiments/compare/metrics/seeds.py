"""Reduces the runs of two sides to one value for each seed, because only seeds are independent of each other.

Runs of one seed have the same arrivals, keys and faults, whatever their variant, matrix point or fabric, and so does a
run that is repeated on Ray. Counting them separately would understate the noise.

Repetitions are averaged first, then a seed's matrix points, with equal weights. If a seed lacks a point, its plain mean
would be biased by that point's level, so each seed gets its jackknife pseudo-value of the mean over the points. If
nothing is missing, that equals the plain mean.

Source: Hurlbert, "Pseudoreplication and the design of ecological field experiments", Ecological Monographs 54, 1984;
Miller, "The jackknife: a review", Biometrika 61, 1974.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from math import exp, fsum, log
from typing import NamedTuple

from splitbrain.experiments.compare.metrics.estimate import FEWEST, MOST_LOG, Method, Values
from splitbrain.experiments.compare.sides.pairing import Matched, MatrixPoint, matrix_point_of
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.results.store import StoredRun

TOO_GREAT = 1e100  # larger values are ignored, since products of them overflow; so are infinity and NaN

Table = dict[MatrixPoint, dict[int, list[float]]]
"""A side's values: matrix point -> seed -> the value of each run."""


def values_of(name: str, runs: Sequence[StoredRun]) -> list[float | None]:
    """Each run's value of a metric; None if it is missing or out of range."""
    values = []
    for run in runs:  # a comparison of two tables calls this 100,000 times, and a loop is the fastest form
        summary = run.summary
        value = summary.metrics.get(name) if summary else None
        values.append(value if value is not None and abs(value) < TOO_GREAT else None)
    return values


class Reduced(NamedTuple):
    """A value for each seed, and the number of runs that contribute on each side."""

    values: Values
    runs_a: int
    runs_b: int


class BySeed:
    """Reduces the values of the runs of two matched sides to one value for each seed."""

    def __init__(self, matched: Matched) -> None:
        self.paired = matched.paired
        self.is_controlled = matched.is_controlled
        self.cells: list[list[tuple[MatrixPoint, int]]] = []  # for each side, the matrix point and seed of each run
        for runs in (matched.a, matched.b):
            self.cells.append([(matrix_point_of(run, matched.shared), run.plan.seed) for run in runs])
        self.is_plain = all(map(_has_one_run_per_seed, self.cells))
        self._matched = matched
        self._for_performance = matched.for_performance()

    def of_performance(
        self, a: Sequence[float | None], b: Sequence[float | None]
    ) -> tuple[Sequence[float | None], Sequence[float | None]]:
        """The values of both sides' runs, with None for those that `Matched.for_performance` leaves out."""
        if self._for_performance is self._matched:
            return a, b
        kept = {run.origin.run for run in (*self._for_performance.a, *self._for_performance.b)}

        def of_kept(values: Sequence[float | None], runs: Sequence[StoredRun]) -> list[float | None]:
            return [value if run.origin.run in kept else None for value, run in zip(values, runs, strict=True)]

        return of_kept(a, self._matched.a), of_kept(b, self._matched.b)

    def _table(self, side: int, values: Sequence[float | None]) -> Table:
        table: Table = {}
        for (point, seed), value in zip(self.cells[side], values, strict=True):
            if value is not None:
                table.setdefault(point, {}).setdefault(seed, []).append(value)
        return table

    def reduce(self, a: Sequence[float | None], b: Sequence[float | None], *, method: Method) -> Reduced:
        """The sides' values in the order of their seeds; both are empty if no matrix point has a value on both sides.

        Args:
            a, b: a value, or None, for each run of that side.
            method: with "logs", means are geometric and all values must be positive.
        """
        left_values = [value for value in a if value is not None]
        right_values = [value for value in b if value is not None]
        if self.is_plain and (len(left_values), len(right_values)) == (len(a), len(b)):  # one value for each seed
            return Reduced(Values(left_values, right_values, self.paired), len(a), len(b))
        if not (left_values and right_values):
            return Reduced(Values([], [], self.paired, (0, 0)), 0, 0)
        left, right = self._comparable([self._table(0, a), self._table(1, b)])
        fewest = (_fewest_seeds(left), _fewest_seeds(right))
        by_seed = Values(_of_seeds(left, method), _of_seeds(right, method), self.paired, fewest)
        return Reduced(by_seed, _runs(left), _runs(right))

    def spread(
        self, side: int, values: Sequence[float | None], *, method: Method, bounds: Sequence[bool] = ()
    ) -> OverSeeds | None:
        """The median of all values of side 0 or 1: over its runs, or with several matrix points over its seeds."""
        if self.is_plain:
            return over_seeds(values, bounds)
        table = self._table(side, values)
        if len(table) < 2:
            return over_seeds(values, bounds)
        seeds = sorted({seed for by_seed_at_point in table.values() for seed in by_seed_at_point})
        bounded = {seed for (_, seed), is_bound in zip(self.cells[side], bounds, strict=False) if is_bound}
        return over_seeds(_of_seeds(table, method), (seed in bounded for seed in seeds))

    def _comparable(self, tables: list[Table]) -> list[Table]:
        """Keep the values that have a partner on the other side, at matrix points that have enough seeds."""
        while True:
            left, right = ({self._key(point, seed) for point in table for seed in table[point]} for table in tables)
            kept = [_with_enough_seeds(self._among(table, left & right)) for table in tables]
            if kept == tables:
                return kept
            tables = kept

    def _key(self, point: MatrixPoint, seed: int) -> object:
        return (point.shared, seed) if self.paired else point.shared

    def _among(self, table: Table, keys: set[object]) -> Table:
        return {
            point: {seed: values for seed, values in seeds.items() if self._key(point, seed) in keys}
            for point, seeds in table.items()
        }


def _has_one_run_per_seed(cells: Sequence[tuple[MatrixPoint, int]]) -> bool:
    """Whether a side has a single matrix point, and repeats no seed."""
    return len({point for point, _ in cells}) == 1 and len(set(cells)) == len(cells)


def _fewest_seeds(table: Table) -> int:
    return min(map(len, table.values()), default=0)


def _with_enough_seeds(table: Table) -> Table:
    """Drop the matrix points with too few seeds to estimate their noise, unless no point has more."""
    least = max(1, min(FEWEST, max(map(len, table.values()), default=0)))
    return {point: seeds for point, seeds in table.items() if len(seeds) >= least}


def _runs(table: Table) -> int:
    return sum(len(values) for seeds in table.values() for values in seeds.values())


def _of_seeds(table: Table, method: Method) -> list[float]:
    """Each seed's pseudo-value: n times the mean over all points, less n - 1 times that mean without the seed."""
    seeds = sorted({seed for by_seed_at_point in table.values() for seed in by_seed_at_point})
    if len(table) == 1 and _runs(table) == len(seeds):  # the usual case, without rounding errors
        return [by_seed_at_point[seed][0] for by_seed_at_point in table.values() for seed in seeds]
    scale: Callable[[float], float] = log if method == "logs" else float
    partners = Counter(point.shared for point in table)
    overall = 0.0
    deviations = dict.fromkeys(seeds, 0.0)
    for point in sorted(table):
        weight = 1 / (len(partners) * partners[point.shared])
        values = {seed: fsum(map(scale, repeated)) / len(repeated) for seed, repeated in table[point].items()}
        mean = fsum(values.values()) / len(values)
        overall += weight * mean
        for seed, value in values.items():
            deviations[seed] += weight * (value - mean) * (len(seeds) - 1) / max(1, len(values) - 1)
    pseudo_values = [overall + deviations[seed] for seed in seeds]
    return [exp(max(-MOST_LOG, min(MOST_LOG, value))) for value in pseudo_values] if method == "logs" else pseudo_values
