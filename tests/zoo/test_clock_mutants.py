"""Each wrong clock is caught in a run that harms no right one; and no right one is accused, whatever clocks do."""

import pytest

import splitbrain
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.run.trial import try_document

pytestmark = pytest.mark.costly

SEEDS = (1, 2, 3)


FEW = {"clients": 12, "rate": "120/s", "keys": 3}
MANY = {"clients": 600, "rate": "300/s", "keys": 80, "mix": {"read": "70%", "write": "30%"}}


def run_of(registers, *chaos, check, nodes=3, clients=FEW):
    """The document of a run of the store."""
    return {
        "name": "clocks",
        "cluster": {"latency": "lan"},
        "services": {
            "store": {"nodes": nodes, "registers": registers},
            "time": {"time-server": {}},
        },
        "workload": {"register": {**clients, "timeout": "2s"}},
        "duration": "5s",
        "warm_up": "500ms",
        "chaos": {"beyond_fault_model": True, "steps": [*chaos]},
        "check": check,
    }


def jump(nodes, by, at="1s", lasts="2s", direction="forward"):
    return {"at": at, "clock_jump": {"nodes": nodes, "by": by, "direction": direction}, "for": lasts}


LATE = {"direction": "in", "time": "900ms"}

RUNS = {
    "forgets-counter": run_of({"stamps": "hybrid"}, jump("store1", "400ms"), check=["causal"]),
    "believes-far-ahead": run_of(
        {"stamps": "hybrid"},
        # Its servers tell store5 late of it, and so do clients: each of them thinks a second after an operation.
        {"at": "0s", "delay": {**LATE, "nodes": "store5", "peers": "not store5"}, "for": "5s"},
        {"at": "0s", "slow_client": {"time": "1s"}, "for": "5s"},
        jump("store1", "1h", lasts="300ms"),
        nodes=5,
        clients=MANY,
        check=[{"staleness": {"within": "300ms"}}],
    ),
    "waits-for-mean": run_of(
        {"stamps": "interval", "most_off": "20ms"},
        jump("store1", "20ms", at="0s", lasts="5s"),
        jump("store3", "20ms", at="0s", lasts="5s", direction="back"),
        check=["linearizable"],
    ),
    "steps-back": run_of({"stamps": "wall", "follow": "time"}, jump("time", "300ms"), nodes=1, check=["linearizable"]),
    "forgets-drift": run_of(
        {"stamps": "interval", "follow": "time", "drift_ppm": 100_000},
        {"at": "0s", "clock_drift": {"nodes": "store1", "ppm": -100_000}, "for": "5s"},
        {"at": "0s", "clock_drift": {"nodes": "store3", "ppm": 100_000}, "for": "5s"},
        {"at": "1s", "crash": {"nodes": "time"}, "for": "3s"},  # nobody tells the time
        check=["linearizable"],
    ),
}
"""Mutant -> a run that shows it."""

FAULTS = {
    "forward": jump("store1", "10s"),
    "back": jump("store1", "10s", direction="back"),
    "frozen": {"at": "1s", "clock_freeze": {"nodes": "store1"}, "for": "2s"},
    "fast": {"at": "1s", "clock_drift": {"nodes": "store1", "ppm": 100_000}, "for": "3s"},
    "slow": {"at": "1s", "clock_drift": {"nodes": "store1", "ppm": -100_000}, "for": "3s"},
    "strobe": {"at": "1s", "clock_strobe": {"nodes": "store1", "by": "400ms"}, "for": "2s"},
}


def accused(document, seed):
    return try_document(document, seed, with_digest=False).violated


def test_every_mutant_has_its_run():
    assert RUNS.keys() == MUTANTS["registers"].keys()


@pytest.mark.parametrize("mutant", RUNS)
@pytest.mark.sampled(every=4)
def test_a_run_shows_it_and_the_right_clock_passes(mutant):
    document = RUNS[mutant]
    assert not any(accused(document, seed) for seed in SEEDS)
    store = document["services"]["store"]
    wrong = {**store, "registers": {**store["registers"], "mutant": mutant}}
    document = {**document, "services": {**document["services"], "store": wrong}}
    assert any(accused(document, seed) for seed in SEEDS)


@pytest.mark.parametrize("fault", FAULTS)
def test_hybrid_clocks_keep_causal_order_whatever_clocks_do(fault):
    document = run_of({"stamps": "hybrid", "timeout": "200ms"}, FAULTS[fault], check=["causal"])
    assert not accused(document, 1)


@pytest.mark.parametrize("fault", FAULTS)
def test_faults_of_wall_clocks_do_not_reach_those_that_follow_a_server(fault):
    """But for drift, which is within the bound here."""
    settings = {"stamps": "interval", "follow": "time", "drift_ppm": 100_000}
    assert not accused(run_of(settings, FAULTS[fault], check=["linearizable"]), 1)


def test_a_server_alone_believes_its_own_stamps_after_its_clock_was_ahead(tmp_path):
    document = run_of({"stamps": "hybrid"}, jump("store1", "10s", lasts="300ms"), nodes=1, check=["causal"])
    (run,) = splitbrain.run(document, store=tmp_path).runs
    assert run.metrics["availability"] == 1
