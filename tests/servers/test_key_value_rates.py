"""How often runs of real etcd and Redis end as they should. In a search, each test takes about a quarter of an hour."""

import pytest
from support.real_runs import assert_at_most_one_seed_fails, runs_of
from support.real_servers import needs
from support.search import sized

pytestmark = [pytest.mark.ray, pytest.mark.slow, pytest.mark.timeout(sized(900, search=3600))]

RANDOM_FAULTS = """\
name: random-faults
cluster: {nodes: 3}
system: {etcd: {election_timeout: 500ms, heartbeat: 50ms, flags: [--snapshot-count=100]}}
workload:
  register: {clients: 16, rate: 40/s, keys: 4, timeout: 500ms, mix: {read: 50%, write: 25%, cas: 25%}}
duration: 16s
final: {wait: 1s}
chaos:
  - every: 3s
    one_of:
      - {partition: {isolate: leader}, for: 2s, allow_empty: true}
      - {partition: {halves: random, clients: true}, for: 2s, allow_empty: true}
      - {half_open: {nodes: leader}, for: 2s, allow_empty: true}
      - {crash: {nodes: leader}, for: 2s, allow_empty: true}
      - {crash: {nodes: random}, for: 2s, allow_empty: true}
      - {pause: {nodes: leader}, for: 2s, allow_empty: true}
      - {loss: {nodes: all, share: 20%}, for: 2s, allow_empty: true}
      - {delay: {nodes: leader, time: 300ms}, for: 2s, allow_empty: true}
      - {duplicate: {nodes: all, share: 30%}, for: 2s, allow_empty: true}
      - {corrupt: {nodes: all, share: 5%}, for: 2s, allow_empty: true}
  - {every: 4s, jitter: 1s, transfer: {to: random}, allow_empty: true}
check: [linearizable, election-safety]
"""


@pytest.mark.parametrize(
    "experiment",
    [pytest.param("real-etcd", marks=needs("etcd")), pytest.param("real-redis-failover", marks=needs("redis"))],
)
def test_a_file_of_the_catalogue_fails_with_at_most_one_seed(tmp_path, experiment):
    """Two seeds only show that the file can be ok. The rate of 19 in 20 needs a search."""
    assert_at_most_one_seed_fails(experiment, tmp_path, seeds=sized(2, search=20))


@needs("etcd")
def test_etcd_is_never_accused_under_random_faults(tmp_path):
    (tmp_path / "random-faults.yaml").write_text(RANDOM_FAULTS)
    repeat = sized(4, search=30)
    assert [run.ok for run in runs_of(tmp_path / "random-faults.yaml", tmp_path, repeat)] == [True] * repeat
