"""What each command says of a run that `stop_when` or an exception in a handler has ended."""

import pytest
from support.command import splitbrain

from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.run_result import result_of
from splitbrain.experiments.tools.ui.results import reason_of

pytestmark = pytest.mark.costly

STOPPED = """\
name: stopped
cluster: {nodes: 3}
system: dynamo
workload: {register: {rate: 100/s, timeout: 50ms}}
duration: 5s
chaos:
  steps: [{at: 2s, for: 2s, kill: all}]
  stop_when: [failed > 2]
expect: [availability >= 90%, failed == 0, availability >= 90% in 50% of runs]
claim: [{id: C1, says: so, metric: availability, figure: 100%, within: 10%, verdict: holds}]
"""
BOOM = """\
from splitbrain.nodes import Service

class Boom(Service):
    def on_read(self, key):
        raise ValueError("<b>boom</b>")
"""


def test_a_stopped_run_says_so_everywhere_and_meets_no_limit(tmp_path):
    (tmp_path / "stopped.yaml").write_text(STOPPED)

    def said(*words):
        return splitbrain(*words, store=tmp_path / "runs")

    ran = said("run", tmp_path / "stopped.yaml", "--json")
    (run,) = ran.document["runs"]
    assert (ran.code, run["stopped"]["condition"]) == (1, "failed > 2")
    assert 2e9 < run["stopped"]["time_ns"] < 3e9
    assert [line["holds"] for line in (*run["expect"], *ran.document["expect"])] == ["unknown", False, "unknown"]
    assert [claim["verdict"] for claim in ran.document["claims"]] == ["unjudged"]
    assert "stop_when: failed > 2" in said("show", "@last").out
    assert "stopped)" in said("list").out
    assert [row["stopped"] for row in said("list", "--json").document["runs"]] == [True]
    assert said("list", "--where", "availability >= 90%", "--json").document["runs"] == []
    assert said("sql", "SELECT stopped FROM runs", "--json").document["rows"] == [{"stopped": True}]
    assert "stop_when" in reason_of(*entries(tmp_path / "runs"))
    said("report", "@last", "-o", tmp_path / "report.html")
    assert "by stop_when" in (tmp_path / "report.html").read_text()


def test_a_stop_condition_that_never_comes_true_changes_nothing(tmp_path):
    (tmp_path / "stopped.yaml").write_text(STOPPED)
    ran = splitbrain("run", tmp_path / "stopped.yaml", "--set", "chaos.steps=[]", "--json", store=tmp_path / "runs")
    assert (ran.code, "stopped" in ran.document["runs"][0]) == (0, False)


def test_a_run_whose_handler_raised_is_failed_with_the_error(tmp_path):
    (tmp_path / "boom.py").write_text(BOOM)
    file = "name: boom\ncluster: {nodes: 1}\nsystem: {use: boom.py:Boom}\nduration: 2s\n"
    (tmp_path / "boom.yaml").write_text(file + "workload: {register: {rate: 20/s, mix: {read: 100%}}}\n")

    def said(*words):
        return splitbrain(*words, store=tmp_path / "runs")

    error = "boom.py:5: on_read: ValueError"
    ran = said("run", tmp_path / "boom.yaml")
    assert (ran.code, error in ran.err) == (2, True)
    assert said("sql", "SELECT state, ok FROM runs", "--json").document["rows"] == [{"state": "failed", "ok": False}]
    assert [row["state"] for row in said("list", "--not-ok", "--json").document["runs"]] == ["failed"]
    assert result_of(*entries(tmp_path / "runs")) == "failed"
    assert "ValueError" in said("show", "@last").out
    said("report", "@last", "-o", tmp_path / "report.html")
    assert f"{error}: &lt;b&gt;boom" in (tmp_path / "report.html").read_text()
