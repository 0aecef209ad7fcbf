"""A Redis server leads while it takes writes, whatever its Sentinel thinks."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode
from support.histories.made import recording
from support.requirements import skip_without

import splitbrain
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.real.agent_messages import Probed
from splitbrain.actors.real.redis import UNNAMED, Redis, RedisSettings
from splitbrain.chaos.cluster_view import ClusterView

SERVERS = 3


def probe(server, role, epoch):
    server.reports[Probed](server, Probed((role, epoch)))


@given(st.lists(st.tuples(st.integers(0, SERVERS - 1), st.booleans(), st.integers(0, 5), st.booleans()), min_size=1))
def test_each_primary_leads_and_no_two_share_a_term(steps):
    """Sentinels name one server in each epoch, and learn of epochs at any time."""
    nodes = [FakeNode(number) for number in range(SERVERS)]
    servers, leaders = {}, {}
    for number, is_primary, epoch, has_restarted in steps:
        node = nodes[number]
        if has_restarted or number not in servers:
            servers[number] = Redis(node, RedisSettings())
        probe(
            servers[number], ("leader" if epoch % SERVERS == number else UNNAMED) if is_primary else "follower", epoch
        )
        while node.timers:
            Redis.timers[node.timers.popitem()[0]](servers[number])
        last = node.emitted(RoleChanged)[-1]
        assert (last.role == "leader") == is_primary
        assert not is_primary or leaders.setdefault(last.term, number) == number


def test_a_failover_is_one_election_and_the_next_leaves_the_old_primary_its_epoch():
    server = Redis(node := FakeNode(1), RedisSettings())
    for role, epoch in (("follower", 0), (UNNAMED, 0), ("leader", 1), (UNNAMED, 2)):
        probe(server, role, epoch)
    assert (node.emitted(RoleChanged), node.timers) == ([RoleChanged("follower", 0), RoleChanged("leader", 1)], {})


@pytest.mark.slow
@skip_without("virtual-servers", "redis")
def test_a_primary_that_wakes_after_a_failover_is_a_second_leader(tmp_path):
    experiment = {
        "name": "primaries",
        "cluster": {"nodes": SERVERS},
        "system": {"redis": {"clock": "virtual"}},
        "workload": {"set": {"rate": "2/s"}},
        "duration": "14s",
        "chaos": [{"at": "1s", "for": "5s", "pause": {"nodes": "leader"}}],
        "check": ["election-safety"],
        "expect": ["leader_overlap_ms > 7s"],
    }
    assert splitbrain.run(experiment, store=tmp_path).ok


def test_a_fault_at_the_leader_spares_an_old_primary_that_has_restarted():
    view = ClusterView(recording([]).topology)
    for number, role, epoch in ((1, "leader", 1), (0, UNNAMED, 1)):
        probe(Redis(node := FakeNode(number), RedisSettings()), role, epoch)
        for event in node.emitted():
            view.observe(number, event, 0)
    assert view.leader == 1
