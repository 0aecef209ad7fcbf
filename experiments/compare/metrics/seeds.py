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
from itertools import compress
from math import exp, fsum, log
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.metrics.estimate import FEWEST, MOST_LOG, Method, Values
from splitbrain.experiments.compare.sides.pairing import Matched, MatrixPoint, matrix_point_of
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.results.store import StoredRun

TOO_GREAT = 1e100  # larger values are ignored, since products of them overflow; so are infinity and NaN

_ByPoint: TypeAlias = dict[MatrixPoint, dict[int, list[float]]]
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


class SideBySeed:
    """Knows the matrix point and the seed of each run of one side. Its methods take a value, or None, for each run."""

    def __init__(self, runs: Sequence[StoredRun], shared: Sequence[str]) -> None:
        self._points = [matrix_point_of(run, shared) for run in runs]
        self._seeds = [run.plan.seed for run in runs]
        self.has_one_run_per_seed = len(set(self._points)) == 1 and len(set(self._seeds)) == len(runs)

    def by_point(self, values: Sequence[float | None]) -> _ByPoint:
        by_point: _ByPoint = {}
        for point, seed, value in zip(self._points, self._seeds, values, strict=True):
            if value is not None:
                by_point.setdefault(point, {}).setdefault(seed, []).append(value)
        return by_point

    def spread(
        self, values: Sequence[float | None], *, method: Method, bounds: Sequence[bool] = ()
    ) -> OverSeeds | None:
        """The median with its range: over the runs, or with several matrix points over the seeds.

        Args:
            bounds: for each run, whether its value is only a lower bound.
        """
        if self.has_one_run_per_seed:
            return over_seeds(values, bounds)
        by_point = self.by_point(values)
        if len(by_point) < 2:
            return over_seeds(values, bounds)
        seeds_with_bound = set(compress(self._seeds, bounds))
        are_bounds = [seed in seeds_with_bound for seed in _seeds_in(by_point)]
        return over_seeds(_value_of_each_seed(by_point, method), are_bounds)


class BySeed:
    """Reduces the values of the runs of two matched sides to one value for each seed."""

    def __init__(self, matched: Matched) -> None:
        self.a = SideBySeed(matched.a, matched.shared)
        self.b = SideBySeed(matched.b, matched.shared)
        self.matched = matched
        self.paired = matched.paired
        self.is_controlled = matched.is_controlled
        self._for_performance = matched.for_performance()

    def for_performance(
        self, a: Sequence[float | None], b: Sequence[float | None]
    ) -> tuple[Sequence[float | None], Sequence[float | None]]:
        """The values of both sides' runs, with None for those that `Matched.for_performance` leaves out."""
        if self._for_performance is self.matched:
            return a, b
        kept = {run.origin.run for run in (*self._for_performance.a, *self._for_performance.b)}

        def of_kept(values: Sequence[float | None], runs: Sequence[StoredRun]) -> list[float | None]:
            return [value if run.origin.run in kept else None for value, run in zip(values, runs, strict=True)]

        return of_kept(a, self.matched.a), of_kept(b, self.matched.b)

    def reduce(self, a: Sequence[float | None], b: Sequence[float | None], *, method: Method) -> Reduced:
        """The sides' values in the order of their seeds; both are empty if no matrix point has a value on both sides.

        Args:
            a, b: a value, or None, for each run of that side.
            method: with "logs", means are geometric and all values must be positive.
        """
        known_a = [value for value in a if value is not None]
        known_b = [value for value in b if value is not None]
        is_complete = len(known_a) == len(a) and len(known_b) == len(b)
        if is_complete and self.a.has_one_run_per_seed and self.b.has_one_run_per_seed:
            return Reduced(Values(known_a, known_b, self.paired), runs_a=len(a), runs_b=len(b))
        if not (known_a and known_b):
            return Reduced(Values([], [], self.paired, fewest=(0, 0)), runs_a=0, runs_b=0)
        kept_a, kept_b = self._comparable(self.a.by_point(a), self.b.by_point(b))
        per_seed = Values(
            a=_value_of_each_seed(kept_a, method),
            b=_value_of_each_seed(kept_b, method),
            paired=self.paired,
            fewest=(_fewest_seeds(kept_a), _fewest_seeds(kept_b)),
        )
        return Reduced(per_seed, runs_a=_run_count(kept_a), runs_b=_run_count(kept_b))

    def _comparable(self, a: _ByPoint, b: _ByPoint) -> tuple[_ByPoint, _ByPoint]:
        """Keep the values that have a partner on the other side, at matrix points that have enough seeds."""
        while True:  # a point that is dropped takes partners from the other side
            kept_a = _with_enough_seeds(self._with_partners(a, b))
            kept_b = _with_enough_seeds(self._with_partners(b, a))
            if (kept_a, kept_b) == (a, b):
                return kept_a, kept_b
            a, b = kept_a, kept_b

    def _with_partners(self, side: _ByPoint, other_side: _ByPoint) -> _ByPoint:
        """The values for which the other side has one at the same point and, if the sides are paired, the same seed."""

        def partner_key(point: MatrixPoint, seed: int) -> object:
            return (point.shared, seed) if self.paired else point.shared

        partners = {partner_key(point, seed) for point, by_seed in other_side.items() for seed in by_seed}
        kept: _ByPoint = {}
        for point, by_seed in side.items():
            kept[point] = {seed: values for seed, values in by_seed.items() if partner_key(point, seed) in partners}
        return kept


def _seeds_in(by_point: _ByPoint) -> list[int]:
    return sorted({seed for by_seed in by_point.values() for seed in by_seed})


def _fewest_seeds(by_point: _ByPoint) -> int:
    return min(map(len, by_point.values()), default=0)


def _with_enough_seeds(by_point: _ByPoint) -> _ByPoint:
    """Drop the matrix points with too few seeds to estimate their noise, unless no point has more."""
    most_seeds = max(map(len, by_point.values()), default=0)
    enough = min(FEWEST, most_seeds)
    return {point: by_seed for point, by_seed in by_point.items() if by_seed and len(by_seed) >= enough}


def _run_count(by_point: _ByPoint) -> int:
    return sum(len(values) for by_seed in by_point.values() for values in by_seed.values())


def _value_of_each_seed(by_point: _ByPoint, method: Method) -> list[float]:
    """Each seed's pseudo-value: n times the mean over all points, less n - 1 times that mean without the seed.

    Here n is the number of seeds. The code computes the same as the overall mean plus the seed's deviation at each
    point. With the values 10, 20 at one point and 100, 200 at another, the two seeds get 55 and 110.
    """
    seeds = _seeds_in(by_point)
    if len(by_point) == 1 and _run_count(by_point) == len(seeds):  # the usual case, without rounding errors
        (by_seed,) = by_point.values()
        return [by_seed[seed][0] for seed in seeds]

    scale: Callable[[float], float] = log if method == "logs" else float
    # The points that both sides share weigh the same. A side that has several variants of one divides its weight.
    variants = Counter(point.shared for point in by_point)
    overall_mean = 0.0
    deviations = dict.fromkeys(seeds, 0.0)
    for point in sorted(by_point):
        weight = 1 / (len(variants) * variants[point.shared])
        values = {seed: fsum(map(scale, repeated)) / len(repeated) for seed, repeated in by_point[point].items()}
        mean = fsum(values.values()) / len(values)
        overall_mean += weight * mean
        for seed, value in values.items():
            deviations[seed] += weight * (value - mean) * (len(seeds) - 1) / max(1, len(values) - 1)
    pseudo_values = [overall_mean + deviations[seed] for seed in seeds]
    if method == "logs":
        return [exp(max(-MOST_LOG, min(MOST_LOG, value))) for value in pseudo_values]
    return pseudo_values
