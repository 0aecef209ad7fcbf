"""Real Redis with Sentinel, as a user runs it."""

import pytest
from support.real_servers import needs, run_unprivileged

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
expect: [set is invalid, elections >= 2]
"""


@pytest.mark.slow
def test_a_failover_loses_acknowledged_writes(tmp_path):
    (tmp_path / "partitioned.yaml").write_text(PARTITIONED)
    said = run_unprivileged("run", "partitioned.yaml", "--full", folder=tmp_path)
    assert said.code == 0, said.out + said.err
    assert "was added, but the last read" in said.out
