"""What `--fail-on` decides, also with too few runs."""

from math import exp
from random import Random

import pytest
from support.search import sized
from support.stores.compared_runs import compared, side, stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.verdict import result, verdict_sentences
from splitbrain.experiments.compare.metrics.estimate import ALPHA
from splitbrain.experiments.compare.metrics.measuring import OF_STALE_READS
from splitbrain.experiments.views.terminal.comparison_junit import junit

P50 = "latency_p50_ms"
ANOMALIES = (*OF_STALE_READS, "writes_lost", "writes_missing")


@pytest.mark.parametrize("fabric", ["sim", "ray"])
@pytest.mark.parametrize("seeds", [1, 2, 3])
def test_a_fiftyfold_change_never_passes(seeds: int, fabric: str) -> None:
    values = {"base": [1, 1.01, 0.99], "same": [1.01, 1, 0.99], "slow": [50.0] * 3}
    comparison = compare_sides([side(name, P50, each[:seeds], fabric=fabric) for name, each in values.items()])
    assert str(gate_of(comparison, "worse")).startswith("gate failed: slow has")
    assert "slow is worse than base: it has latency p50 of 50 ms, not 1 ms" in result(comparison)
    assert junit(comparison).count(b"<failure") == 1


@pytest.mark.parametrize(
    ("metric", "a", "b", "outcomes"),
    [
        (P50, [10, 11], [12, 10], ("undecided", "undecided")),
        (P50, [50, 51], [1, 1], ("undecided", "failed")),
        (P50, [50, 51, 50], [1, 1, 1], ("passed", "failed")),
        (P50, [10] * 5, [7, 8, 8.5, 10, 10], ("passed", "undecided")),
        (P50, [1, 90, 1], [90, 91, 90], ("undecided", "undecided")),
        (P50, [10, 11, 12], [10.01, 11, 11.99], ("passed", "passed")),
        ("availability", [1], [0.3], ("failed", "failed")),
        ("writes_lost", [0, 0, 0], [1, 40, 2], ("failed", "failed")),
        ("writes_lost", [0], [1], ("undecided", "undecided")),
    ],
)
def test_outcomes_in_real_time(metric: str, a: list[float], b: list[float], outcomes: tuple[str, str]) -> None:
    comparison = compared(metric, a, b, fabric="ray")
    assert (gate_of(comparison, "worse").outcome, gate_of(comparison, "change").outcome) == outcomes


@pytest.mark.parametrize("metric", ANOMALIES)
@pytest.mark.parametrize("values", [[1.0] * 5, [0, 0, 1, 0, 0]])
def test_an_anomaly_that_one_side_never_has_is_judged_by_default(metric: str, values: list[float]) -> None:
    sides = [side("never", metric, [0] * 5), side("some", metric, values)]
    is_one_stale_read = "stale" in metric and not all(values)
    words = ["too few runs to say"] * 2 if is_one_stale_read else ["worse", "better"]
    assert [compare_sides(order).shown[0].word for order in (sides, sides[::-1])] == words


@pytest.mark.parametrize("counted", [["writes_missing"], ["writes_lost", "writes_missing"]], ids=["register", "set"])
def test_a_store_that_begins_to_lose_writes_fails_the_gate_once(counted: list[str]) -> None:
    a, b = ([stored(seed, {P50: 1} | dict.fromkeys(counted, lost)) for seed in range(5)] for lost in (0, 7))
    gate = gate_of(compare_sides([Runs("a", a), Runs("b", b)]), "worse")
    assert str(gate) == "gate failed: b has 7 lost writes, not 0"


def test_anomalies_that_no_run_has_cost_no_power() -> None:
    a, b = ([stored(seed, {P50: value} | dict.fromkeys(ANOMALIES, 0)) for seed in range(6)] for value in (1, 1.5))
    assert compare_sides([Runs("a", a), Runs("b", b)]).worse


@pytest.mark.parametrize("seeds", [1, 8])
def test_a_correct_side_that_is_far_slower_is_a_trade_off(seeds: int) -> None:
    """It also answers a few more operations, which can't explain that median."""
    a, b = (
        [stored(seed, {P50: ms, "availability": share}, verdicts={"linearizable": valid}) for seed in range(seeds)]
        for ms, share, valid in ((1, 0.98, False), (200, 1, True))
    )
    sentence, *doubts = verdict_sentences(compare_sides([Runs("dynamo", a), Runs("raft", b)]))
    assert "raft is a trade-off against dynamo: it passes check linearizable" in sentence
    assert sentence.startswith("In this run") == (seeds == 1)
    assert doubts == ["One seed is too few to estimate the noise; run with --repeat 8."] * (seeds == 1)
    assert sentence.endswith("; but it has latency p50 of 200 ms, not 1 ms.")


def test_a_value_without_a_unit_is_stated_as_a_change() -> None:
    comparison = compare_sides([side("old", "elections", [40] * 5), side("new", "elections", [1] * 5)])
    assert "it changes elections from 40 to 1" in result(comparison)


@pytest.mark.slow
@pytest.mark.parametrize("seeds", sized([3], search=[3, 5]))
def test_equal_systems_pass_at_the_stated_rate(seeds: int) -> None:
    """One variant's median has two modes far apart, and the other loses writes in some seeds."""
    luck, trials = Random(seeds), 1000

    def drawn(name: str) -> Runs:
        runs = []
        for seed in range(seeds):
            modes = {P50: luck.choice((1, 100)) * exp(luck.gauss(0, 0.01))}
            losses = {P50: exp(luck.gauss(0, 0.3)), "writes_lost": luck.choice((0, 0, 1, 5))}
            runs += [stored(seed, modes, variant="x", fabric="ray"), stored(seed, losses, variant="y", fabric="ray")]
        return Runs(name, runs)

    gates = [gate_of(compare_sides([drawn("a"), drawn("b")], with_shift=False), "worse") for _ in range(trials)]
    assert sum(gate.outcome == "failed" for gate in gates) <= ALPHA * trials
