"""What counts as an answer: no time-out inside the system, and no reply that the final heal made possible."""

import pytest

import splitbrain
from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.measure.recording import long_history
from splitbrain.experiments.results.store import tables
from splitbrain.experiments.results.store.query import query
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory

pytestmark = pytest.mark.costly

RAFT = {
    "name": "answers",
    "cluster": {"nodes": 3, "inside_region": "40ms"},
    "system": "raft",
    "workload": {"register": {"rate": "30/s", "timeout": "1500ms"}},
    "duration": "4s",
    "warm_up": "2s",
}
NO_QUORUM = {"at": "1500ms", "crash": {"nodes": ["n1", "n2"]}, "max_affected": "all"}


def measured(document):
    plan = plan_of(document, 1)
    return measure(run_in_memory(plan, controller_of(plan)).recording)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "step",
    [
        NO_QUORUM,
        {"at": "1500ms", "pause": {"nodes": "all"}, "max_affected": "all"},
        {"at": "3s", "pause": {"nodes": "all"}, "max_affected": "all"},
        {"at": "1500ms", "delay": {"nodes": "all", "time": "100ms"}},
        {"at": "3950ms", "delay": {"nodes": "all", "time": "1ms"}},
        {"at": "3s", "clock_jump": {"nodes": "n1", "by": "1ms"}},
    ],
)
def test_a_fault_that_lasts_to_the_end_costs_what_it_would_cost_if_it_were_never_healed(step):
    healed = measured(RAFT | {"chaos": [step]})
    marker = {"name": "same", "at": "2s", "duplicate": {"nodes": "n1", "share": "0%"}, "for": "2s"}
    longer = measured(RAFT | {"chaos": [step, marker], "duration": "6s"})
    assert healed["availability"] == longer["availability[during=same]"]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("held", [long_history.HELD, 20], ids=["in memory", "written in parts"])
def test_the_stored_tables_follow_the_same_rule(tmp_path, monkeypatch, held):
    monkeypatch.setattr(tables, "HELD", held)
    (run,) = splitbrain.run(RAFT | {"chaos": [NO_QUORUM]}, store=tmp_path).runs
    history = "SELECT bool_or(outcome = 'ok'), bool_or(answered) FROM history WHERE intended_ns > 2e9"
    assert query(tmp_path, history).rows == [(True, False)]
    assert query(tmp_path, "SELECT max(availability) FROM seconds WHERE second >= 2").rows == [(0,)]
    assert run.metrics["availability"] == 0
    assert run.stored.summary.effects.faults[0].operations >= run.metrics["failed"]


@pytest.mark.parametrize("coordinator", ["two-phase-commit", "saga"])
def test_a_transfer_that_a_dead_participant_aborts_is_not_answered(coordinator):
    services = {"bank": {coordinator: {"timeout": "100ms"}}, "east": {"accounts": {}}, "west": {"accounts": {}}}
    workload = {"transfers": {"rate": "30/s", "customers": 200, "timeout": "9s", "settle": "1s"}}
    chaos = [{"at": "1s", "crash": {"nodes": "west"}, "for": "2s"}]
    metrics = measured({"name": "abort", "services": services, "workload": workload, "duration": "5s", "chaos": chaos})
    assert metrics["rejected"] > 10
    assert metrics["availability[during=crash]"] < 0.7
