"""`--metric` chooses columns, instead of the default metrics and tables. Its help says so."""

import pytest
from support.command import splitbrain


@pytest.mark.parametrize("command", ["compare", "sweep"])
def test_the_help_says_what_stays(command, tmp_path):
    text = " ".join(splitbrain(command, "--help", store=tmp_path).out.split())
    assert "this metric instead of the default metrics and tables" in text
    assert "Checks and expectations still apply" in text


CRASHED = """
name: crashed
cluster: {nodes: 1}
system: {raft: {}}
workload: {register: {rate: 20/s}}
duration: 3s
warm_up: 1s
chaos: [{at: 2s, crash: n1}]
max_affected: all
matrix: {cluster.fsync: [1ms, 2ms, 3ms]}
"""


@pytest.mark.costly
def test_only_the_table_of_designs_is_left(tmp_path):
    (tmp_path / "crashed.yaml").write_text(CRASHED)
    store = tmp_path / "runs"
    assert "n1 crashed" in splitbrain("run", tmp_path / "crashed.yaml", "--jobs", 1, store=store).out
    lines = splitbrain("compare", "--metric", "availability", store=store).out.splitlines()
    assert lines[1:4] == ["", "whole runs", "fsync  available"]
