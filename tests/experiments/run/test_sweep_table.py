"""The columns of a sweep's Parquet file."""

import duckdb
import pytest
from support.command import splitbrain

EXPERIMENT = """
name: columns
cluster: {nodes: 1}
system: raft
workload: {register: {clients: 1, rate: 20/s}}
duration: 1s
metrics: [own.py:run_ok]
expect: [ok == 0]
"""


@pytest.mark.costly
def test_no_metric_replaces_another_column(tmp_path):
    (tmp_path / "own.py").write_text("def run_ok(run):\n    return 77\n")
    (tmp_path / "columns.yaml").write_text(EXPERIMENT)
    splitbrain("sweep", tmp_path / "columns.yaml", "--seeds", "1", store=tmp_path / "runs")
    (table,) = (tmp_path / "runs").glob("*.parquet")
    rows = duckdb.read_parquet(str(table)).select('run_ok, ok > 1, seed, "metrics.run_ok"').fetchall()
    assert rows == [(False, True, 1, 77)]
