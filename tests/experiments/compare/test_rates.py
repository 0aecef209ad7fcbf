"""For every shape of group, equal systems raise a false alarm 1 time in 20 at most, and intervals hold a known change.

The runs are made up. Most of a run's noise comes from its seed, as in real runs, and each place has its own level.
"""

from collections.abc import Callable, Sequence
from itertools import cycle, product
from math import exp, sqrt
from random import Random
from statistics import fmean
from typing import Any, NamedTuple

import pytest
from support.search import sized
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import Comparison, Runs, by_point, compare_sides
from splitbrain.experiments.compare.comparison import CHANGES, MetricRow
from splitbrain.experiments.compare.metrics.estimate import ALPHA
from splitbrain.experiments.compare.sides.pairing import grouped
from splitbrain.experiments.compare.words import SMALL, assessment
from splitbrain.experiments.results.store import StoredRun

Fields = dict[str, Any]  # of a run: its seed, and where it belongs


def runs(seeds: Sequence[int], places: Sequence[int] = (), **fields: Any) -> list[Fields]:
    matrices = [{"size": place} for place in places] or [{}]
    return [{"seed": seed, "matrix": matrix, **fields} for matrix in matrices for seed in seeds]


def crossed(rate: int) -> list[Fields]:
    return [{"seed": seed, "variant": name, "matrix": {"rate": rate}} for name, seed in product("xy", FIVE)]


class Shape(NamedTuple):
    a: list[Fields]
    b: list[Fields]
    seeds: int  # that the interval of a may rest on
    split: Callable[[list[StoredRun]], list[Runs]] | None = None  # how one group becomes the sides


FIVE, OTHER_FIVE, PLACES = range(5), range(10, 15), (1, 2, 3)
SHAPES = {
    "repeats": Shape(runs(FIVE), runs(OTHER_FIVE), 5),
    "three seeds": Shape(runs(range(3)), runs(range(3)), 3),
    "three seeds against twelve": Shape(runs(range(3)), runs(range(10, 22)), 3),
    "variants": Shape(runs(FIVE, variant="x"), runs(FIVE, variant="y"), 5, by_point),
    "matrix or sweep": Shape(runs(FIVE, PLACES), runs(FIVE, PLACES), 5),
    "matrix with other seeds": Shape(runs(FIVE, PLACES), runs(OTHER_FIVE, PLACES), 5),
    "group-by": Shape(crossed(1), crossed(2), 5, lambda both: grouped(both, "rate")),
    "two fabrics": Shape(runs(FIVE, (1, 2)), runs(FIVE, (1, 2), fabric="ray") * 2, 5),
    "seeds run three times on Ray": Shape(runs(FIVE, fabric="ray") * 3, runs(OTHER_FIVE, fabric="ray") * 3, 5),
    "missing runs": Shape(runs(FIVE, PLACES)[1:], runs(FIVE, PLACES)[:-2], 5),
    "missing runs with other seeds": Shape(runs(FIVE, PLACES)[2:], runs(OTHER_FIVE, PLACES)[:-2], 5),
    "other places": Shape(runs(FIVE, (1, 2, 3)), runs(OTHER_FIVE, (2, 3, 4)), 5),
    "many shared seeds": Shape(runs(range(6), (1, 2)), runs(range(2, 8), (1, 2)), 4),
    "one shared seed": Shape(runs(FIVE, (1, 2)), runs(range(4, 9), (1, 2)), 4),
}
SIDES = ((0, "x"), (10, "y"), (20, "z"))  # first seed, name
NOISES: dict[str, Callable[[Random], float]] = {
    "normal": lambda luck: luck.gauss(0, 0.2),
    "skewed": lambda luck: luck.expovariate(2),
    "two modes": lambda luck: luck.choice((0, 1)) + luck.gauss(0, 0.01),
    "count": lambda luck: sum(luck.random() < 0.3 for _ in range(3)) - 20,  # below 0: always by differences
}
RATIO, MORE = 1.25, 2  # the known change: of a count by a difference, else by a ratio


def made_up(shape: Shape, noises: Sequence[str], *, changed: bool) -> list[Runs]:
    """Two sides with a metric for each of `noises`, each an independent trial."""
    luck = Random(repr((shape[:2], noises, changed)))
    sides: list[list[StoredRun]] = [[], []]
    for number, (side, fields) in enumerate(zip(sides, shape[:2], strict=True)):
        seeds = dict.fromkeys(one["seed"] for one in fields)
        of_seed = {seed: [NOISES[noise](luck) for noise in noises] for seed in seeds}
        for one in fields:
            level, shifted = one["matrix"].get("size", 0), changed and number == 1
            values = [
                value + 5 * (level % 2) + MORE * shifted if noise == "count"
                else exp(value + level + luck.gauss(0, 0.01)) * RATIO**shifted
                for noise, value in zip(noises, of_seed[one["seed"]], strict=True)
            ]  # fmt: skip
            side.append(stored(metrics={f"m{trial}": value for trial, value in enumerate(values)}, **one))
    return shape.split([*sides[0], *sides[1]]) if shape.split else [Runs("a", sides[0]), Runs("b", sides[1])]


def covers(row: MetricRow) -> bool:
    low, high = (row.low, row.high) if row.method == "logs" else (row.difference_low, row.difference_high)
    assert low is not None
    assert high is not None
    return low - 1e-9 <= (RATIO if row.method == "logs" else MORE) <= high + 1e-9


def most(trials: int) -> float:
    """The stated rate, and three standard errors of its measurement."""
    return ALPHA + 3 * sqrt(ALPHA * (1 - ALPHA) / trials)


def rates(shape: Shape, noises: Sequence[str]) -> tuple[float, float]:
    """The share of false alarms, and of intervals that miss the known change."""
    equal, changed = (
        compare_sides(made_up(shape, noises, changed=changed), every=True, with_shift=False, pooled=True).metrics
        for changed in (False, True)
    )
    assert {row.seeds_a for row in changed} == {shape.seeds}
    return fmean(row.p is not None and row.p <= ALPHA for row in equal), fmean(not covers(row) for row in changed)


@pytest.mark.costly
@pytest.mark.parametrize("name", SHAPES)
@pytest.mark.sampled(every=8)
def test_false_alarms_and_intervals_keep_their_rates(name: str) -> None:
    alarms, misses = rates(SHAPES[name], [*NOISES] * 50)
    assert max(alarms, misses) <= most(200)
    assert alarms + misses > 0, "the intervals are too wide to be of use"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "noise"), sized(list(zip(SHAPES, cycle(NOISES))), search=list(product(SHAPES, NOISES)))
)
def test_they_do_so_for_each_kind_of_noise(name: str, noise: str) -> None:
    found = rates(SHAPES[name], [noise] * 2000)
    print(f"{name}, {noise}: false alarms {found[0]:.1%}, misses {found[1]:.1%}")
    assert max(found) <= most(2000)


def reports_a_change(comparison: Comparison) -> bool:
    """Whether anything that the command prints, or has in its JSON, is called a change."""
    return comparison.changed or any(assessment(row) in (*CHANGES, SMALL) for row in comparison.metrics)


@pytest.mark.slow
@pytest.mark.parametrize("trials", sized([100], search=[100, 3000]))
def test_the_rate_holds_for_many_sides_metrics_and_verdicts_together(trials: int) -> None:
    """Of the metrics one varies too little to matter and two are not shown; a fifth of the seeds has a violation."""
    luck, spreads = Random(trials), {"latency_p99_ms": 0.3, "latency_p50_ms": 0.003, "retries": 0.3, "made_up": 0.3}

    def run(seed: int) -> StoredRun:
        metrics = {name: exp(luck.gauss(0, spread)) for name, spread in spreads.items()}
        return stored(
            seed, metrics, verdicts={"linearizable": luck.random() > 0.2}, expect={"ok > 1": luck.random() > 0.2}
        )

    drawn = ([Runs(name, [run(first + seed) for seed in FIVE]) for first, name in SIDES] for _ in range(trials))
    found = fmean(reports_a_change(compare_sides(sides, with_shift=False)) for sides in drawn)
    print(f"false alarms {found:.1%}")
    assert found <= most(trials)


@pytest.mark.costly
@pytest.mark.parametrize("name", SHAPES)
def test_a_constant_metric_never_changes(name: str) -> None:
    """Means over places and repetitions have rounding errors, and no noise to hide them in."""
    a, b = (
        Runs(
            letter, [stored(metrics={"made_up": 1e9 / (3 + one["matrix"].get("size", 0)) - 1e9}, **one) for one in side]
        )
        for letter, side in zip("ab", SHAPES[name][:2], strict=True)
    )
    (row,) = compare_sides([a, b], every=True, pooled=True).metrics
    assert (row.word, row.difference, row.p) == ("no detectable change", 0, 1)


@pytest.mark.parametrize("seeds", [(1, 1), (1, 2)])
def test_one_seed_has_no_noise_estimate_however_many_runs_it_has(seeds: tuple[int, int]) -> None:
    shape = Shape(runs(seeds[:1], range(6)), runs(seeds[1:], range(6)), 1)
    (row,) = compare_sides(made_up(shape, ["normal"], changed=True), every=True, pooled=True).metrics
    assert (row.word, row.low, row.p, row.pairs, row.runs_a) == (
        "no noise estimate",
        None,
        None,
        len(set(seeds)) % 2,
        6,
    )


def test_each_place_has_the_same_weight_however_many_of_its_runs_are_missing() -> None:
    a, b = (
        [stored(metrics={"made_up": 4.0 ** one["matrix"]["size"]}, **one) for one in side]
        for side in SHAPES["missing runs with other seeds"][:2]
    )
    (row,) = compare_sides([Runs("a", a), Runs("b", b)], every=True, pooled=True).metrics
    assert (row.a, row.b) == pytest.approx((16, 16))
