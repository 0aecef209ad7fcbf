"""Real etcd, as a user runs it."""

import pytest
from support.real_servers import needs, run_unprivileged

pytestmark = [pytest.mark.ray, needs("etcd")]

PARTITIONED = """\
name: partitioned
cluster: {nodes: 3}
system: {etcd: {election_timeout: 500ms, heartbeat: 50ms}}
workload: {register: {clients: 6, rate: 40/s, keys: 4, timeout: 1s, mix: {read: 50%, write: 30%, cas: 20%}}}
duration: 8s
chaos: [{at: 1s, partition: {isolate: leader}, for: 5s}]
check: [linearizable]
expect: [elections >= 2, availability >= 10%]
"""


@pytest.mark.smoke
def test_etcd_elects_another_leader_and_stays_linearizable(tmp_path):
    (tmp_path / "partitioned.yaml").write_text(PARTITIONED)
    said = run_unprivileged("run", "partitioned.yaml", folder=tmp_path)
    assert said.code == 0, said.out + said.err
