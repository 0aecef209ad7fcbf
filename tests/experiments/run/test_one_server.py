"""A server alone: its run comes to a proper end if its code fails, and if there is nobody who could be behind."""

from pathlib import Path
from typing import Any

import pytest

from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory

ALONE: dict[str, Any] = {
    "name": "alone",
    "cluster": {"nodes": 1},
    "workload": {"register": {"clients": 2}},
    "duration": "1s",
}


def test_a_nodes_code_that_fails_ends_the_run_which_says_where(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def fails(_: Any) -> None:
        raise IndexError("a hole")

    monkeypatch.setattr(Raft, "become_candidate", fails)
    done = execute(plan_of({**ALONE, "system": "raft"}, 1), tmp_path, group="g", watch=lambda _: None)
    assert (done.summary.failed or "").startswith("IndexError: a hole (n1, ")
    assert (open_run(done.path).state, done.summary.ok) == ("failed", False)


def test_a_store_of_one_server_has_no_trips_to_predict_staleness_by() -> None:
    plan = plan_of({**ALONE, "system": {"dynamo": {"n": 1, "r": 1, "w": 1}}}, 1)
    found = measure(run_in_memory(plan, controller_of(plan)).recording)
    assert found["availability"] == 1
    assert found["pbs_stale_share"] is None
