"""A run's timeline agrees with its history."""

import pytest
from msgspec.structs import replace

import splitbrain
from splitbrain.experiments.measure.metrics import columns
from splitbrain.experiments.measure.recording import long_history
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.upgrade.summary import upgraded_summary

pytestmark = pytest.mark.costly

CUT = {
    "name": "cut",
    "cluster": {"regions": {"us-east-1": 2, "us-east-2": 1}},
    "system": "raft",
    "workload": {"register": {"rate": "60/s", "timeout": "300ms", "mix": {"read": "50%", "write": "50%"}}},
    "duration": "6s",
    "warm_up": "1s",
    "chaos": [{"at": "2s", "region_cut": {"region": "us-east-2"}, "for": "2s"}],
}


def stored(folder, **changes):
    splitbrain.run(CUT | changes, store=folder)
    (run,) = find_runs(folder, "@last")
    return run


def served(run, region):
    return {pool.served for pool in run.summary.users.pools if region in {group.region for group in pool.groups}}


@pytest.mark.parametrize("clients", [{}, {"clients": 2}], ids=["all sent", "some unsent"])
def test_the_reasons_count_every_request_that_did_not_succeed(tmp_path, clients):
    summary = stored(tmp_path, workload={"register": CUT["workload"]["register"] | clients}).summary
    reasons, metrics = summary.effects.reasons, summary.metrics
    assert ("never sent" in reasons) == bool(clients)
    assert sum(reasons.values()) == metrics["failed"]


def test_a_history_in_a_file_has_the_same_timeline(tmp_path, monkeypatch):
    in_memory = stored(tmp_path / "a").summary.effects
    monkeypatch.setattr(long_history, "HELD", 20)
    monkeypatch.setattr(columns, "MOST", 0)
    in_file = stored(tmp_path / "b").summary.effects
    assert (in_file.timeline, in_file.reasons) == (in_memory.timeline, in_memory.reasons)


def test_a_closed_loop_is_down_while_its_clients_wait(tmp_path):
    run = stored(tmp_path, workload={"register": {"clients": 2, "timeout": "5s"}})
    assert {steps[11:30] for steps in served(run, "us-east-2")} == {"0" * 19}


def test_a_run_that_stored_no_users_gets_the_same_from_its_history(tmp_path):
    run = stored(tmp_path)
    summary = upgraded_summary(
        replace(run, summary=replace(run.summary, effects=None, metrics={"ok": 1}, metrics_version=1))
    )
    assert (summary.users, summary.metrics["downtime_ms"]) == (run.summary.users, run.summary.metrics["downtime_ms"])


def test_faults_have_their_steps_and_name_the_region_of_a_server(tmp_path):
    early = {"at": "100ms", "pause": {"nodes": "n1"}, "for": "100ms"}
    crash = {"at": "5s", "crash": {"nodes": "n3"}}
    timeline = stored(tmp_path, chaos=[early, *CUT["chaos"], crash]).summary.effects.timeline
    assert [(fault.title, fault.first, fault.count) for fault in timeline.faults] == [
        ("us-east-2 cut off", 10, 20),
        ("n3 in us-east-2 crashed", 40, 10),
    ]
