"""Uptime: the share of time in which operations were answered, whoever asks and however often."""

from typing import Any

import pytest

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory

OUTAGE: dict[str, Any] = {
    "name": "no-majority",
    "cluster": {"nodes": 3, "latency": "lan"},
    "system": "raft",
    "duration": "6s",
    "warm_up": "1s",
    "chaos": [{"at": "2s", "crash": {"nodes": "majority"}, "for": "2s"}],
}


@pytest.mark.costly
def test_clients_that_wait_tell_the_outage_that_an_open_loop_sees() -> None:
    """A majority is down for 2 s of 5, and who waits learns up to a time-out late that it is back."""
    found = {}
    for loop, workload in {"closed": {"clients": 3}, "open": {"clients": 100, "rate": "100/s"}}.items():
        plan = plan_of({**OUTAGE, "workload": {"register": {"timeout": "100ms", **workload}}}, 1)
        found[loop] = measure(run_in_memory(plan, controller_of(plan)).recording)
    closed, open_ = found["closed"], found["open"]
    assert closed["failed"] < 0.05 * closed["operations"]
    share = pytest.approx(open_["availability"], abs=0.07)  # of some 500 arrivals at random, within three deviations
    assert (closed["availability"], closed["uptime"], open_["uptime"]) == (share, share, share)


def test_a_run_that_was_stopped_tells_nothing_of_the_time_that_it_did_not_last() -> None:
    """The longest outage is the leader's; nobody asked in the 50 s of the plan that never came."""
    chaos = {"steps": [{"at": "5s", "crash": {"nodes": "n1"}, "for": "1s"}], "stop_when": ["crashes > 0"]}
    workload = {"register": {"clients": 5, "rate": "100/s"}}
    plan = plan_of({**OUTAGE, "duration": "60s", "chaos": chaos, "workload": workload}, 1)
    recording = run_in_memory(plan, controller_of(plan)).recording
    found = measure(recording)
    assert 5 < recording.end_ns / 1e9 < 10
    assert found["uptime"] > 0.9
    assert found["longest_outage_ms"] < 1000
    assert found["throughput_ops_s"] == pytest.approx(100, rel=0.2)
    assert found["unrecovered"] == 0
    assert CHECKERS["liveness"](recording).valid is not False  # it may be unknown
