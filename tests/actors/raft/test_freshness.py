"""Heartbeats renew `staleness`. The walks and the law `bounded_staleness` hold the bound against histories."""

import msgspec
import pytest
from support.laws.experiment import run
from support.raft.cluster import PLAIN, Letter, RaftCluster
from support.raft.read_stories import a_replaced_leader_and_its_follower_are_read

from splitbrain.actors.protocols.raft.messages import Renew, Renewed
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS, SECOND

BOUNDED = {"election_timeout": "200ms..400ms", "heartbeat": "50ms", "reads": "stale", "staleness": "1s"}
ETCD = {"forward": True, "parallel_write": True, "check_quorum": "shortest"}


def without_quorum(system, survivor, at_ms):
    """An experiment in which n1 leads until all servers but one are killed."""
    killed = sorted({"n1", "n2", "n3"} - {survivor})
    return {
        "name": "no-quorum",
        "cluster": {"nodes": 3},
        "system": system,
        "workload": {"register": {"rate": "100/s", "keys": 2, "timeout": "200ms", "routing": {"choose": "spread"}}},
        "duration": "4s",
        "chaos": [{"at": f"{at_ms}ms", "kill": {"nodes": killed}, "max_affected": "all"}],
    }


def answered_for_ms(settings, survivor, at_ms):
    """How long after the loss of the quorum the last answered read began."""
    system = {"raft": BOUNDED | {"first_leader": "n1"} | settings}
    history = run(without_quorum(system, survivor, at_ms)).recording.history
    reads = [one for one in history if one.function == "read" and one.outcome == "ok" and one.return_ns < 4 * SECOND]
    return max(one.invoke_ns for one in reads) // MS - at_ms


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("at_ms", [1510, 1830, 2170])
@pytest.mark.parametrize("survivor", ["n1", "n3"])
@pytest.mark.parametrize("settings", [{}, {"check_quorum": True}, ETCD])
def test_reads_outlast_the_quorum_by_the_bound_less_two_heartbeats(settings, survivor, at_ms):
    """The lower limit allows another 100 ms for the gaps between reads."""
    assert 1000 - 2 * 50 - 100 <= answered_for_ms(settings, survivor, at_ms) <= 1000


def test_a_deposed_leader_renews_nobody_because_it_waits_for_a_quorum():
    def renew_at_once(raft, follower, request):
        raft.node.send(follower, Renewed(request, raft.commit))

    a_replaced_leader_and_its_follower_are_read(Raft)
    hasty = type("Hasty", (Raft,), {"handlers": Raft.handlers | {Renew: renew_at_once}})
    with pytest.raises(AssertionError, match="older than the bound"):
        a_replaced_leader_and_its_follower_are_read(hasty)


def test_a_renewal_from_before_a_restart_counts_for_nothing():
    """Its time is that of another clock."""
    cluster = RaftCluster(3, settings=msgspec.structs.replace(PLAIN, reads="stale", staleness_ns=SECOND))
    cluster.elect(0)
    cluster.crash(1)
    cluster.start(1)
    cluster.hand(Letter(0, 1, Renewed(Renew(incarnation=0, asked_ns=0), index=0)))
    assert not cluster.actors[1].is_fresh(SECOND)
    cluster.hand(Letter(0, 1, Renewed(Renew(incarnation=1, asked_ns=0), index=0)))
    assert cluster.actors[1].is_fresh(SECOND)
