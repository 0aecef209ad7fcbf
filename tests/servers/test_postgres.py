"""Real PostgreSQL, as a user runs it."""

import pytest
from support.real_runs import assert_at_most_one_seed_fails, runs_of
from support.real_servers import needs, run_unprivileged
from support.search import sized

import splitbrain

pytestmark = [pytest.mark.ray, needs("postgres")]

CRASHED = """\
name: crashed
cluster: {nodes: 3}
system: {postgres: {replication: synchronous, failover_after: 1s, config: [deadlock_timeout = 20ms]}}
workload:
  list-append: {clients: 3, rate: 10/s, keys: 3, timeout: 1s}
  set: {clients: 3, rate: 10/s, timeout: 1s}
duration: 6s
chaos: [{at: 2s, crash: {nodes: primary}, for: 4s}]
final: {wait: 2s}
check: [strict-serializable, set, election-safety]
expect: [elections >= 2]
"""
RANDOM_FAULTS = """\
name: random-faults
cluster: {nodes: 3}
system: {postgres: {replication: synchronous, failover_after: 500ms}}
workload: {set: {clients: 6, rate: 20/s, timeout: 1s}}
duration: 30s
chaos:
  - every: 4s
    one_of:
      - {partition: {isolate: primary}, for: 2s}
      - {partition: {halves: random, clients: true}, for: 2s}
      - {half_open: {nodes: primary}, for: 2s}
      - {crash: {nodes: primary}, for: 2s}
      - {crash: {nodes: random}, for: 2s}
      - {pause: {nodes: primary}, for: 2s}
      - {loss: {nodes: all, share: 20%}, for: 2s}
    allow_empty: true
final: {wait: 5s}
check: [set, election-safety]
"""


@pytest.mark.slow
def test_a_synchronous_standby_takes_over_with_every_commit(tmp_path):
    (tmp_path / "crashed.yaml").write_text(CRASHED)
    said = run_unprivileged("run", "crashed.yaml", folder=tmp_path)
    assert said.code == 0, said.out + said.err


@pytest.mark.slow
@pytest.mark.timeout(sized(900, search=3600))
@pytest.mark.parametrize("experiment", ["real-postgres-failover", "real-postgres-isolation"])
def test_a_file_of_the_catalogue_fails_with_at_most_one_seed(tmp_path, experiment):
    """Two seeds only show that the file can be ok. The rate of 19 in 20 needs a search."""
    assert_at_most_one_seed_fails(experiment, tmp_path, seeds=sized(2, search=20))


@pytest.mark.slow
@pytest.mark.timeout(1200)
@pytest.mark.parametrize("experiment", ["log-shipping-vs-postgres", "transactions-vs-postgres"])
def test_the_emulator_shows_the_same_effects(tmp_path, experiment):
    assert {run.ok for run in runs_of(experiment, tmp_path, 1)} == {True}


@pytest.mark.slow
@pytest.mark.timeout(sized(900, search=3600))
def test_synchronous_replication_loses_nothing_under_random_faults(tmp_path):
    (tmp_path / "random-faults.yaml").write_text(RANDOM_FAULTS)
    repeat = sized(2, search=10)
    assert [run.ok for run in runs_of(tmp_path / "random-faults.yaml", tmp_path, repeat)] == [True] * repeat


@pytest.mark.slow
def test_only_read_only_transactions_go_to_standbys(tmp_path):
    file = {"name": "near", "cluster": {"nodes": 3}, "duration": "3s", "check": ["read-committed"]}
    file["system"] = {"postgres": {"reads": "any", "level": "repeatable-read"}}
    file["workload"] = {"list-append": {"clients": 4, "rate": "30/s", "read_at": "near"}}
    history = splitbrain.run(file, store=tmp_path).runs[0].recording().history
    assert [one.error for one in history if "ReadOnly" in (one.error or "")] == []
    assert sum(one.outcome == "ok" for one in history) > 20
