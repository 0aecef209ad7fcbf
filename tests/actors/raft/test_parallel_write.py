"""Thesis §10.2.1 in whole runs: a leader that sends entries while it syncs them saves a sync, and loses nothing."""

import pytest

import splitbrain

SYNC_MS = 30


@pytest.mark.costly
@pytest.mark.parametrize(
    ("parallel_write", "slow", "syncs"), [(False, "all", 2), (True, "all", 1), (False, "n1", 1), (True, "n1", 0)]
)
def test_a_lone_write_waits_for_one_slow_sync_fewer(tmp_path, parallel_write, slow, syncs):
    experiment = {
        "name": "slow-disks",
        "cluster": {"nodes": 3},
        "system": {"raft": {"parallel_write": parallel_write, "preferred": "n1"}},
        "workload": {"register": {"rate": "2/s", "mix": {"write": "100%"}}},
        "duration": "11s",
        "warm_up": "1s",
        "chaos": [{"at": "1s", "slow_fsync": {"nodes": slow, "time": f"{SYNC_MS}ms"}, "for": "10s"}],
        "check": ["linearizable"],
    }
    (run,) = splitbrain.run(experiment, store=tmp_path).runs
    assert run.metrics["latency_p50_ms"] == pytest.approx(syncs * SYNC_MS, abs=4)


@pytest.mark.costly
@pytest.mark.parametrize(("mutant", "valid"), [(None, True), ("counts-own-unsaved", False)])
def test_crash_points_pass_unless_the_leader_counts_its_unsynced_copy(tmp_path, mutant, valid):
    """With n3 cut off, each commit needs the leader's slow disk."""
    experiment = {
        "name": "slow-leader",
        "cluster": {"nodes": 3},
        "system": {"raft": {"parallel_write": True, "preferred": "n1", "mutant": mutant}},
        "workload": {"register": {"rate": "20/s", "keys": 1}},
        "duration": "700ms",
        "chaos": [
            {"at": "400ms", "slow_fsync": {"nodes": "n1", "time": "200ms"}, "for": "300ms"},
            {"at": "400ms", "partition": {"isolate": "n3"}, "for": "300ms"},
        ],
        "crash_points": "all",
        "check": ["linearizable", "raft-safety"],
    }
    (run,) = splitbrain.run(experiment, store=tmp_path).runs
    assert run.verdicts["crash-points"].valid is valid
