"""Real Redis with Sentinel, as a user runs it."""

import pytest
from support.real_servers import needs, run_unprivileged

import splitbrain

pytestmark = [pytest.mark.ray, needs("redis")]

PARTITIONED = """\
name: partitioned
cluster: {nodes: 3}
system: {redis: {down_after: 500ms, failover_timeout: 1s}}
workload: {set: {clients: 6, rate: 40/s, timeout: 1s}}
duration: 60s
chaos:
  steps: [{at: 1s, partition: {isolate: leader}, for: 59s}]
  stop_when: [elections >= 2]
final: {wait: 4s}
check: [set, election-safety]
"""


@pytest.mark.slow
def test_a_failover_loses_acknowledged_writes(tmp_path):
    (tmp_path / "partitioned.yaml").write_text(PARTITIONED)
    said = run_unprivileged("run", "partitioned.yaml", "--full", folder=tmp_path)
    summary = splitbrain.load_run("@last", store=tmp_path / "runs").stored.summary
    assert summary.stopped, said.out + said.err
    assert [summary.verdicts[name].valid for name in ("set", "election-safety")] == [False, True]
    assert "was added, but the last read" in said.out
