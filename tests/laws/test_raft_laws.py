"""Raft obeys its laws on generated experiments, and the laws find known faults if their fixes are taken out.

The experiments have random settings, layouts, clients and faults. In all of them, the shortest election timeout is at
least four times as long as a round trip and two disk syncs.

1. Safety. No crash, pause, partition, slow disk, planned stop or membership change loses a committed write or breaks
   linearizability. Neither does clock drift up to `clock_drift`. Stale reads keep their bound instead.
2. Availability. Clients that reach no majority, not even through other servers, get no write acknowledged. Clients get
   responses if a majority of the voters all reach each other, and the clients reach every server that could lead. This
   holds after ten of the longest election timeouts, one client timeout for each server, and one `probe_every`. While a
   server is slow, lossy or cut off from the leader alone, the operations that clients send to it may still fail.
3. Latency. Without faults, a write takes the way to the leader and back, the leader's round trip to a majority, and two
   syncs, or one with `parallel_write`. A read-index read needs no sync, and a lease read no round trip to a majority.

The second law needs `pre_vote` and `check_quorum`. Unless both are set, it holds only if each faulty server is silent
to the majority and to the clients. Without `pre_vote`, a server that reaches others but doesn't hear the leader deposes
one leader after another. Without `check_quorum`, a leader that hears no majority keeps its clients, and its heartbeats
prevent an election.
"""

from random import Random

import pytest
from support.laws.experiment import run
from support.laws.network import draw_faults
from support.laws.raft import availability, bounded_staleness, draw_cluster, draw_safety_experiment, latency, safety
from support.search import sized

from splitbrain.actors.protocols.raft.elections import Elections
from splitbrain.actors.protocols.raft.reads import Reads
from splitbrain.actors.protocols.raft.settings import RaftSettings

SAMPLE = 18
BATCH = sized(20, search=50)
JUDGED = {
    safety: {"linearizable", "raft-safety", "invariants"},
    bounded_staleness: {"staleness"},
    availability: {"all", "no write"},
    latency: {"exact"},
}


def judged(law, seeds):
    return {case for seed in seeds for case in law(seed)}


@pytest.mark.smoke
@pytest.mark.parametrize("law", JUDGED)
def test_a_law_holds_on_a_sample(law):
    assert judged(law, range(SAMPLE)) >= JUDGED[law]


@pytest.mark.slow
@pytest.mark.parametrize("first", range(SAMPLE, sized(SAMPLE + BATCH, search=300), BATCH))
@pytest.mark.parametrize("law", JUDGED)
def test_a_law_holds_on_more_experiments(law, first):
    assert judged(law, range(first, first + BATCH)) >= JUDGED[law]


def test_clients_stay_away_from_a_cut_off_server_whose_errors_come_late():
    document = {
        "name": "late-errors",
        "cluster": {"regions": {"us-east-1": 1, "us-east-2": 2}},
        "system": {"raft": {"forward": True, "parallel_write": True, "check_quorum": "shortest", "first_leader": "n2"}},
        "workload": {"register": {"rate": "20/s", "timeout": "1s", "client_regions": ["us-east-1"]}},
        "duration": "12s",
        "chaos": [{"at": "1s", "partition": {"isolate": "n1"}}],
    }
    history = run(document).recording.history
    failures = sum(one.outcome != "ok" and one.invoke_ns > 4e9 for one in history)
    assert failures <= 5  # one trial in each time-out and period of probes


def has_leases_and_ticks(seed):
    cluster, _ = draw_safety_experiment(seed)
    return cluster.settings.reads == "lease" and cluster.is_like_etcd


@pytest.mark.slow
def test_safety_finds_a_server_that_campaigns_during_a_lease(monkeypatch):
    """To save time, it skips the experiments that the fix has no effect on."""
    monkeypatch.setattr(Elections, "is_bound_by_lease", lambda _: False)
    with pytest.raises(AssertionError, match="holds its lease"):
        judged(safety, filter(has_leases_and_ticks, range(3000)))


@pytest.mark.costly
def test_bounded_staleness_finds_renewals_that_last_too_long(monkeypatch):
    is_fresh = Reads.is_fresh
    monkeypatch.setattr(Reads, "is_fresh", lambda raft, bound_ns: is_fresh(raft, 2 * bound_ns))
    with pytest.raises(AssertionError, match="behind"):
        judged(bounded_staleness, range(100))


def has_removal(seed):
    rng = Random(f"availability {seed}")
    cluster, _ = draw_cluster(rng, timeouts=8)
    return any(fault.removed for fault in draw_faults(rng, cluster.layout))


@pytest.mark.slow
def test_availability_finds_a_removed_server_that_does_not_learn_of_it(monkeypatch):
    monkeypatch.setattr(RaftSettings, "sends_removal_notices", False)
    with pytest.raises(AssertionError, match=r"(?s)is owed all answers.*remove_node"):
        judged(availability, filter(has_removal, range(3000)))
