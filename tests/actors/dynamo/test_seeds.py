"""From ten servers on, one that was away asks the seeds first, as in Cassandra's shadow round."""

from collections import Counter
from unittest.mock import patch

import pytest
from support.dynamo.alone import receivers
from support.dynamo.ring_stories import Line, add, crash, members, remove, tell, undone
from support.dynamo.ring_storms import disorders, drawn_run
from support.dynamo.storms import complaints
from support.fabrics import fake_node
from support.laws.experiment import run
from support.laws.network import LARGE
from support.search import sized

from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.membership_gossip import LEFT, AwayToo, Exchange, Rumour
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.protocols.dynamo.startup import ShadowReply, ShadowRequest
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.zones import whole_regions
from splitbrain.chaos.zoo.dynamo_members import TrustsOldRing
from splitbrain.cluster.engine.tcp_transport import TcpTransport
from splitbrain.experiments.measure.workloads.siblings import Siblings
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.run.trial import plan_of

SEEDS = ("n1", "n2", "n3")
CASSANDRA = {"like": "cassandra", "racks": 3}


def restarted(node_id=4, *, regions=("us",) * 12, **settings):
    """A server that has just restarted, and its node."""
    node = fake_node.FakeNode(node_id, servers=len(regions))
    node.regions, node.incarnation = regions, 1
    server = Dynamo(node, DynamoSettings(**settings))
    server.start()
    return server, node


def file(servers, settings, chaos, seconds):
    return {
        "name": "seeds",
        "seed": 1,
        "cluster": {"nodes": servers},
        "system": {"dynamo": settings},
        "workload": {"register": {"rate": "20/s", "keys": 50}},
        "duration": f"{seconds}s",
        "chaos": [step | {"max_affected": "all"} for step in chaos],
        "check": ["invariants"],
    }


# who is asked


@pytest.mark.parametrize(
    ("node_id", "regions", "asked"),
    [
        (4, ("us",) * 9, [0, 1, 2, 3, 5, 6, 7, 8]),
        (4, ("us",) * 10, [0, 1, 2]),
        (1, ("us",) * 10, [0, 2]),
        (4, ("us",) * 6 + ("eu",) * 5 + ("ap",), [0, 1, 2, 6, 7, 8, 11]),
        (2, whole_regions(("us-a",) * 5 + ("us-b",) * 5, {"us-a": "us", "us-b": "us"}), [0, 1, 5]),
    ],
    ids=["nine", "ten", "a seed", "regions", "zones"],
)
def test_a_restarted_server_asks_up_to_three_seeds_of_each_region(node_id, regions, asked):
    _, node = restarted(node_id, regions=regions, shadow_round_ns=30 * SECOND)
    assert sorted(receivers(node, Exchange)) == sorted(receivers(node, ShadowRequest)) == asked


@pytest.mark.parametrize("start_delay_s", [0, 1, 3])
def test_all_peers_are_asked_after_five_seconds_of_silence(start_delay_s):
    server, node = restarted(start_delay_ns=start_delay_s * SECOND, shadow_round_ns=30 * SECOND)
    node.forget()
    while node.timers["started"] < 5 * SECOND:
        node.fire(server, "started")
    assert not node.sent()
    node.fire(server, "started")
    node.fire(server, "seeds_silent")
    assert node.clock_ns == 5 * SECOND
    assert receivers(node, ShadowRequest) == receivers(node, Exchange) == list(server.others)


def test_no_other_peer_is_asked_once_a_seed_has_answered():
    server, node = restarted()
    fake_node.tell(server, 0, Exchange((), answer=False, question=server.question))
    node.forget()
    assert server.knows_ring()
    node.fire(server, "seeds_silent")
    assert not node.sent()


def test_the_shadow_round_ends_if_all_seeds_are_starting_too():
    server, node = restarted(shadow_round_ns=30 * SECOND)
    for seed in range(3):
        fake_node.tell(server, seed, ShadowReply(is_starting=True))
    node.fire(server, "started")
    assert "started" not in node.timers


def test_a_server_that_waits_for_the_seeds_vouches_for_no_ring():
    server, node = restarted()
    node.forget()
    fake_node.tell(server, 7, Exchange((), answer=True, question=9))
    assert node.sent() == [(7, AwayToo(9))]


@pytest.mark.parametrize(
    ("seeds", "age", "asks_all"), [([0, 1, 2], 0, True), ([0, 1, 1], 0, False), ([0, 1, 2], 1, False)]
)
def test_all_peers_are_asked_at_once_if_all_seeds_were_away_too(seeds, age, asks_all):
    server, node = restarted()
    node.forget()
    for seed in seeds:
        fake_node.tell(server, seed, AwayToo(server.question - age))
    assert receivers(node, Exchange) == (list(server.others) if asks_all else [])


def test_a_server_that_learns_late_of_a_change_asks_all_peers():
    """The seeds may have been on its side of a partition."""
    server, node = restarted()
    fake_node.tell(server, 0, Exchange((), answer=False, question=server.question))
    node.forget()
    server.hear((Rumour(9, 1, place=LEFT, since=2),))
    assert set(receivers(node, Exchange)) == set(server.others)


# whole runs


@pytest.mark.costly
@pytest.mark.parametrize("servers", [12, 30])
def test_the_requests_of_a_restarted_rack_grow_only_with_its_servers(servers):
    sent, send = Counter(), TcpTransport.send

    def counting(transport, source, target, message, leaves_ns):
        if 2 * SECOND <= leaves_ns < 3 * SECOND:
            sent[type(message)] += 1
        send(transport, source, target, message, leaves_ns)

    with patch.object(TcpTransport, "send", counting):
        run(file(servers, CASSANDRA, [{"at": "1s", "for": "1s", "kill": {"nodes": "rack3"}}], 4))
    requests = 3 * (servers // 3) - 1  # one of the three seeds is in that rack
    assert sent[ShadowRequest] == requests
    assert requests <= sent[Exchange] <= 2 * requests + 2 * servers  # with replies, and the gossip of a second


@pytest.mark.costly
@pytest.mark.parametrize(
    ("settings", "down", "ready_s"),
    [
        (CASSANDRA, SEEDS[:2], 1 + 8),  # `start_delay` and `gossip_settle`
        (CASSANDRA, SEEDS, 5 + 1 + 8),  # the silence, the next check, and `gossip_settle`
        ({}, SEEDS[:2], 0),
        ({"probe_every": "100ms", "probe_timeout": "50ms"}, SEEDS, 0.1),  # its gossip finds a peer
    ],
)
def test_a_server_serves_again_although_seeds_are_down(settings, down, ready_s):
    chaos = [{"at": "1s", "kill": {"nodes": list(down)}}, {"at": "1s", "for": "1s", "kill": {"nodes": "n5"}}]
    simulation = InMemoryRun(plan_of(file(10, settings, chaos, 20)))
    with simulation.advancing():
        simulation.simulator.start()
        simulation.simulator.run_until(2 * SECOND + MS)
        server = simulation.loop.nodes[4].actor
        while (server._is_starting or not server.knows_ring()) and not simulation.has_ended:
            simulation.simulator.run_until(simulation.loop.now_ns + 50 * MS)
        assert simulation.loop.now_ns / SECOND - 2 == pytest.approx(ready_s, abs=0.3)
    assert not simulation.failure


class VouchesWhileAway(Dynamo):
    """A mutant: it answers with its outdated records while it waits for the seeds."""

    def on_exchange(self, peer, exchange):
        if exchange.answer:
            self._awaited_seeds = ()
        super().on_exchange(peer, exchange)


def removed_while_away(*names, fault="crash"):
    """The outage outlasts the operator's repeats, from which the servers would learn of their removal."""
    return Line(3000, fault, {"nodes": names}, 13000), remove(4000, *names)


STORIES = {  # the steps, the members at the end, and a mutant that brings deleted values back
    "a server is removed": (removed_while_away("n5"), 11, TrustsOldRing),
    "all seeds are paused and removed with it": (removed_while_away(*SEEDS, "n5", fault="pause"), 8, TrustsOldRing),
    "a seed is removed with it": (removed_while_away("n1", "n5"), 10, TrustsOldRing),
    "all seeds are removed with it": (removed_while_away(*SEEDS, "n5"), 8, VouchesWhileAway),
    "all seeds are down at its return": (
        (*removed_while_away("n5"), crash(15500, *SEEDS, lasts=3000)),
        11,
        TrustsOldRing,
    ),
    "all seeds have left before": ((remove(500, *SEEDS), *removed_while_away("n5")), 8, TrustsOldRing),
    "a spare joins meanwhile": ((*removed_while_away("n5"), add(4500, "n13")), 12, TrustsOldRing),
}


@pytest.mark.costly
@pytest.mark.parametrize("story", STORIES)
@pytest.mark.sampled(every=2)
def test_a_server_that_was_removed_while_away_brings_no_deleted_value_back(story):
    steps, member_count, mutant = STORIES[story]
    mix = {"get": 0.3, "put": 0.35, "delete": 0.35}
    workload = Siblings(clients=12, rate=60.0, keys=40, mix=mix, timeout_ns=SECOND, settle_ns=11 * SECOND)
    settings = {
        "n": 5,
        "suspicion_periods": 1,
        "probe_every_ns": 600 * MS,
        "anti_entropy_every_ns": 100 * MS,
        "tombstone_grace_ns": 450 * MS,
        "hint_lifetime_ns": 400 * MS,
    }
    right, wrong = (
        tell(*steps, kind=kind, workload=workload, servers=13, spares=1, seconds=24, **settings)
        for kind in (Dynamo, mutant)
    )
    assert complaints(right, ("writes-kept", "deletes-final")) == undone(right) == []
    assert len(members(right)) == member_count
    assert complaints(wrong, ("deletes-final",))


@pytest.mark.costly
@pytest.mark.parametrize(
    "seeds", [range(4), pytest.param(range(4, sized(30, search=200)), marks=pytest.mark.slow)], ids=str
)
def test_after_any_commands_and_outages_a_large_ring_is_as_the_last_commands_say(seeds):
    for seed in seeds:
        lines, settings, storm = drawn_run(seed, sizes=LARGE)
        assert list(disorders(lines, storm)) == [], (seed, lines, settings)
