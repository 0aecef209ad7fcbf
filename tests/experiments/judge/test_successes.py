"""A run in which no request succeeded is not ok, unless its file expects that."""

import pytest
from msgspec.structs import replace

import splitbrain
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.results.judge.successes import HALF_SUCCEED, success_verdict

CLOSED = """
from splitbrain.nodes import Refused, Service

class Closed(Service):
    def on_read(self, key):
        raise Refused("maintenance")

class Open(Service):
    def on_read(self, key):
        return None
"""


def run_of(folder, **changes):
    (folder / "closed.py").write_text(CLOSED)
    file = {
        "name": "closed",
        "cluster": {"nodes": 1},
        "system": {"use": f"{folder}/closed.py:Closed"},
        "workload": {"register": {"rate": "20/s", "timeout": "100ms", "mix": {"read": "100%"}}},
        "duration": "1s",
        "check": [],
    }
    return splitbrain.run(file | changes, store=folder / "runs", jobs=1)


@pytest.mark.parametrize(
    ("lines", "is_ok"),
    [
        ([], False),
        (["availability >= 99%", "latency_p99_ms < 300ms"], False),
        (["latency_p50_ms > 0ms", "operations > 0"], False),
        (["refused_share > 1%"], False),
        (["refused_share[op=read] >= 99%"], False),
        (["ok == 0"], True),
        (["refused_share >= 99%"], True),
    ],
)
def test_refusing_every_request_is_ok_only_if_a_line_says_so(tmp_path, lines, is_ok):
    (run,) = run_of(tmp_path, expect=lines).runs
    assert all(line.holds is True for line in run.stored.summary.expect)
    assert (run.ok, "clients" in run.verdicts) == (is_ok, not is_ok)


@pytest.mark.parametrize(("line", "is_ok"), [("a.ok < b.ok + 1", False), ("a.ok == 0", True), ("a: ok == 0", True)])
def test_a_line_excuses_only_its_own_variant(tmp_path, line, is_ok):
    runs = run_of(tmp_path, variants={"a": {}, "b": {"cluster.nodes": 2}}, expect=[line]).runs
    assert [run.ok for run in runs] == [is_ok, False]


def test_a_success_in_the_warm_up_does_not_count(tmp_path):
    system = {"use": f"{tmp_path}/closed.py:Open"}
    outcomes = []
    for warm_up in ("0s", "600ms"):
        (run,) = run_of(tmp_path, system=system, warm_up=warm_up, chaos=[{"at": "500ms", "crash": "all"}]).runs
        recording = run.recording()
        on_disk = replace(recording, history=LongHistory(run.stored.path / "history.parquet", len(recording.history)))
        assert success_verdict(run.stored.plan, on_disk) == run.verdicts.get("clients")
        outcomes.append(run.ok)
    assert outcomes == [True, False]


def test_a_response_that_only_the_final_heal_allowed_is_no_success(tmp_path):
    system, chaos = {"use": f"{tmp_path}/closed.py:Open"}, [{"at": "100ms", "pause": "all"}]
    (run,) = run_of(tmp_path, system=system, warm_up="200ms", chaos=chaos).runs
    assert any(sent.outcome == "ok" and sent.intended_ns > 200e6 for sent in run.recording().history)
    assert (run.ok, run.metrics["ok"], run.metrics["failed"]) == (False, 0, run.metrics["operations"])


def test_the_metrics_of_outcomes_exist():
    assert METRICS.keys() >= HALF_SUCCEED.keys()
