"""Claim C23: the comparison names what changed, by how much, and whether it is more than noise."""

from math import exp, log, sqrt
from pathlib import Path
from statistics import mean, stdev

import pytest
from support.stores.compare_pool import P99, Pool, changed, nothing_changed, recorded

from splitbrain.experiments.compare import Runs, compare_sides

POOL = 400  # runs: half of them before the change, half after it, by the same seeds
COMPARISONS = 200


@pytest.mark.costly
def test_a_small_change_is_found_and_one_that_does_not_matter_is_not(tmp_path: Path) -> None:
    pools = recorded(tmp_path, ("before", "unrelated", "slower"), seeds=5)
    comparison = compare_sides([Runs(name, list(pool.values())) for name, pool in pools.items()])
    assert {one.path for one in comparison.differs} == {
        "variant", "system.raft.election_timeout", "cluster.cpu.message",
    }  # fmt: skip
    rows = {(row.of, row.name): row for row in comparison.metrics}
    slower, unrelated = rows["c", "latency_p50_ms"], rows["b", "latency_p50_ms"]
    assert slower.word == "worse"
    assert slower.low is not None
    assert slower.high is not None
    assert slower.low < 1.23 < slower.high  # the median of the pool of 400: +23.0%
    assert unrelated.word in ("no detectable change", "too few runs to say")
    assert not any(row.word == "worse" for (of, _), row in rows.items() if of == "b" and row.shown)


@pytest.fixture(scope="module")
def pools(tmp_path_factory: pytest.TempPathFactory) -> dict[str, dict[int, object]]:
    return recorded(tmp_path_factory.mktemp("pool"), ("before", "slower"), seeds=POOL // 2)  # type: ignore[return-value]


@pytest.mark.slow
@pytest.mark.timeout(7200)
class TestPool:
    def test_the_change_is_one_of_about_a_quarter(self, pools: dict[str, Pool]) -> None:
        """What the power is measured on: 200 pairs tell it within two or three points."""
        ratios = [log(_p99(pools["slower"], seed) / _p99(pools["before"], seed)) for seed in pools["before"]]
        change, error = exp(mean(ratios)) - 1, stdev(ratios) / sqrt(len(ratios))
        print(f"p99 {change:+.1%}, standard error {error:.1%}, spread of a pair {stdev(ratios):.1%}")
        assert change == pytest.approx(0.25, abs=0.05)

    @pytest.mark.parametrize("pairs", [5, 8])
    def test_one_comparison_of_twenty_raises_a_false_alarm_at_most(self, pools: dict[str, Pool], pairs: int) -> None:
        rates = nothing_changed(pools["before"], pairs=pairs, comparisons=COMPARISONS)
        print(f"{pairs} pairs: {rates}; stated 5%")
        three_errors = 3 * sqrt(0.05 * 0.95 / COMPARISONS)
        assert max(rates) <= 0.05 + three_errors
        assert rates.p99_alone >= 0.05 - three_errors / 1.2  # nor is the test asleep

    @pytest.mark.parametrize(("pairs", "power"), [(5, 0.5), (8, 0.8)])
    def test_a_change_of_a_quarter_is_found(self, pools: dict[str, Pool], pairs: int, power: float) -> None:
        rates = changed(pools["before"], pools["slower"], pairs=pairs, comparisons=COMPARISONS)
        print(f"{pairs} pairs: {rates}")
        assert rates.p99_called > power


def _p99(pool: Pool, seed: int) -> float:
    summary = pool[seed].summary
    assert summary is not None
    return summary.metrics[P99]
