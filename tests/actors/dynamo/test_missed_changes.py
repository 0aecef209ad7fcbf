"""A server misses changes of the ring, or hears of them in another order: no write is lost, and no delete undone.

Each story also shows the mistake of a mutant.
"""

from typing import Any

import msgspec
import pytest
from support.dynamo.alone import KEY, server
from support.dynamo.ring_stories import Line, add, crash, members, remove, replace, tell, undone
from support.dynamo.storms import complaints, fast
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.node import Actor, Stored
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.membership_gossip import JOINING, LEAVING, LEFT, NORMAL, Exchange, Rumour
from splitbrain.actors.protocols.dynamo.messages import Fetch, Fetched, Moved, ReadReplica, ReplicaRead
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.zoo.dynamo_moves import MOVES
from splitbrain.experiments.measure.workloads.siblings import Siblings
from splitbrain.experiments.run.trial import plan_of, try_plan

COLLECTED = {"tombstone_grace_ns": 1000 * MS, "hint_lifetime_ns": 700 * MS}


def cut(at: int, name: str, lasts: int) -> Line:
    return Line(at, "partition", {"isolate": (name,)}, lasts)


STORIES: dict[str, tuple[str, tuple[Line, ...], dict[str, Any]]] = {
    "a spare that was cut off takes the seat of a member that has left": (
        "sends-after-leaving",
        (cut(1000, "n5", 3000), remove(1100, "n2"), replace(3500, "n2", "n5")),
        {"n": 1, "probe_every_ns": SECOND, "seed": 2},
    ),
    "the keeper of a hint hears of two changes in the wrong order, and owns the key in between": (
        "hints-by-passing-ring",
        (crash(500, "n3", lasts=2500), crash(2900, "n2", lasts=7000), add(3500, "n5"), remove(6500, "n3")),
        {"n": 1, "quorum": "sloppy", "seed": 1},
    ),
    "an owner is cut off while a node joins, which is dead when the partition ends": (
        "misses-join-of-the-dead",
        (add(2000, "n5"), cut(2450, "n2", 9000), crash(9000, "n5"), remove(12000, "n5")),
        COLLECTED | {"detector": "phi", "phi_threshold": 2.0, "seed": 1},
    ),
    "an owner crashes just after it has lost a partition, and gains it again at its return": (
        "drops-only-what-it-owned",
        (add(1000, "n5"), crash(2300, "n2", lasts=6000), remove(8000, "n5")),
        COLLECTED | {"seed": 0},
    ),
    "a node has fetched for a leave that is taken back in its absence, and gains the same by another": (
        "drops-only-what-it-owned",
        (
            crash(900, "n3", lasts=1500),
            remove(1000, "n4", lasts=1600),
            crash(2300, "n2", lasts=6000),
            remove(8000, "n1"),
        ),
        COLLECTED | {"n": 2, "seed": 3},
    ),
    "a node is cut off while a leave is taken back, and gains the same by a join of which it hears first": (
        "misses-step-back",
        (remove(3000, "n4", lasts=500), cut(3450, "n2", 10000), add(13300, "n5")),
        COLLECTED | {"detector": "phi", "phi_threshold": 2.0, "partitioner": "modulo", "seed": 5},
    ),
}


@pytest.mark.costly
@pytest.mark.parametrize("story", STORIES)
@pytest.mark.sampled(every=4)
def test_writes_are_kept_and_deletes_are_final(story: str) -> None:
    mutant, steps, settings = STORIES[story]
    mix = {"get": 0.3, "put": 0.35, "delete": 0.35}
    # The stories are exact runs, which were found with clients without a router, and without `avoid_silent`.
    asked = Siblings(clients=12, rate=100.0, keys=80, mix=mix, timeout_ns=SECOND, settle_ns=3 * SECOND, routing=None)

    def found(kind: type[Actor], **changes: bool) -> list[str]:
        run = tell(*steps, kind=kind, workload=asked, servers=5, spares=1, seconds=18, **settings, **changes)
        return complaints(run, ("writes-kept", "deletes-final"))

    assert found(Dynamo) == found(Dynamo, avoid_silent=False) == []
    assert found(MOVES[mutant], avoid_silent=False)


def test_no_layer_takes_the_name_of_another_layers_timer() -> None:
    for layer in Dynamo.__mro__:
        for name, handler in vars(layer).get("timers", {}).items():
            assert Dynamo.timers[name].__name__ == handler.__name__


def test_a_node_that_has_left_sends_no_partition() -> None:
    """It has forgotten the keys, and its successor would take the empty batch for all of them."""
    actor, node = server(spares=1)
    actor.describe_self(place=LEFT)
    actor.hear((Rumour(4, 1, place=JOINING, seat=node.id, since=1),))
    actor.on_fetch(4, Fetch(actor.partition(KEY), "", 1))
    assert not node.sent(Fetched)


def test_a_successor_believes_that_its_predecessor_has_left_by_itself() -> None:
    spare = Dynamo(FakeNode(2, servers=3), fast(spares=1, n=1))
    spare.start()
    spare.succeed(0)
    spare.hear((Rumour(0, 2, place=LEFT, since=2),))
    assert [member.node for member in spare.ring.members] == [1]


@pytest.mark.parametrize("seed", [pytest.param(1, marks=pytest.mark.slow), 2])
@pytest.mark.slow
def test_a_member_that_missed_a_leave_does_not_stall_the_join_at_that_seat(seed: int) -> None:
    """n3 hears of the join first, and takes it for a replacement. By this layout it has to fetch for the join."""
    steps = (Line(1000, "partition", {"isolate": ("n3", "n8")}, 4000), remove(1100, "n2"), replace(4000, "n2", "n8"))
    asked = Siblings(clients=6, rate=40.0, keys=40, timeout_ns=SECOND, settle_ns=3 * SECOND)
    layout: dict[str, Any] = {"partitioner": "hash", "partitions": 64, "racks": 2}
    run = tell(*steps, workload=asked, servers=8, spares=1, seconds=18, seed=seed, **layout)
    assert (undone(run), complaints(run, ("writes-kept", "deletes-final"))) == ([], [])
    assert members(run)["n8"] == 2
    assert undone(tell(*steps, kind=MOVES["doubts-the-heir"], servers=8, spares=1, seconds=18, seed=seed, **layout))


@pytest.mark.parametrize("me", [0, 1])
@pytest.mark.parametrize(("sender", "believed"), [(4, True), (2, False)])
def test_only_the_joining_node_can_tell_that_its_seat_was_left(me: int, sender: int, believed: bool) -> None:
    """Any other may have heard of the end of a replacement before it heard of its beginning."""
    actor, _ = server(me, spares=1)
    joins = Rumour(4, 1, place=JOINING, seat=1, since=1)
    actor.hear((joins,))
    actor.on_exchange(sender, Exchange((Rumour(1, 2, place=LEFT, since=2), joins), answer=False))
    assert (actor.record_of(1).place == LEFT) == believed


@pytest.mark.costly
@pytest.mark.parametrize("mutant", [None, "one-source-will-do"])
def test_a_replica_that_moves_to_another_region_waits_for_a_quorum_of_sources(mutant: str | None) -> None:
    """Only the owner that has missed writes is up when the new one begins to fetch."""
    levels = {"n": 3, "spread": "regions", "quorum": "strict", "r": "local-quorum", "w": "each-quorum", "spares": 1}
    unrepaired = {"anti_entropy": "none", "hinted_handoff": False, "read_repair": "none"}
    quick = {"ring_delay": "600ms", "probe_every": "100ms", "probe_timeout": "40ms"}
    document = {
        "name": "moved",
        "cluster": {"regions": {"us-east-1": 3, "us-east-2": 1}, "latency": "aws-2025"},
        "system": {"dynamo": levels | unrepaired | quick | {"mutant": mutant}},
        "workload": {"siblings": {"clients": 6, "rate": "40/s", "keys": 100, "timeout": "500ms"}},
        "duration": "10s",
        "seed": 0,
        "chaos": [
            {"at": "1s", "crash": {"nodes": "n2"}, "for": "2s"},
            {"at": "3.2s", "crash": {"nodes": ["n1", "n3"]}, "for": "2.5s", "max_affected": "all"},
            {"at": "3.5s", "add_node": {"nodes": "n4"}, "max_affected": "all"},
        ],
        "check": ["writes-visible", {"commands": {"within": "3s"}}],
    }
    assert try_plan(plan_of(document)).violated == ({"writes-visible"} if mutant else set())


@pytest.mark.parametrize("kind", [Dynamo, MOVES["keeps-late-hints"]])
def test_a_hint_that_comes_after_a_change_has_settled_goes_to_the_present_owners(kind: type[Dynamo]) -> None:
    """Its coordinator was cut off. The former owner would refuse it for ever, and so hold up the hints behind it."""
    keeper, node = server(4, kind=kind, quorum="sloppy")
    former = keeper.ring.owners(keeper.partition(KEY))[0]
    keeper.take_up(Rumour(former, 2, place=LEFT, since=2))
    node.clock_ns += 5 * SECOND
    keeper.on_settled()
    keeper.keep_hint(former, KEY, keeper.mechanism.empty)
    keeper.on_handoff_due()
    assert (set(keeper.hints) == set(keeper.ring.owners(keeper.partition(KEY)))) == (kind is Dynamo)


@pytest.mark.parametrize("all_leave", [False, True])
def test_a_former_owners_hint_survives_leaves_that_are_taken_back(all_leave: bool) -> None:
    """The hint may be the write's only copy. If all members seem to leave, the next ring is a placeholder."""
    holder, _ = server(1, quorum="sloppy", n=1)
    holder.describe_self(place=LEFT)
    (former,) = holder.ring.owners(holder.partition(KEY))
    holder.take_up(Rumour(former, 2, place=LEFT, since=3))
    (owner,) = holder.ring.owners(holder.partition(KEY))
    leavers = [member.node for member in holder.ring.members if all_leave or member.node == owner]
    for node in leavers:
        holder.take_up(Rumour(node, 2, place=LEAVING, since=4))
    holder.keep_hint(former, KEY, holder.mechanism.empty)
    holder.on_handoff_due()
    assert not holder.takes_hint(KEY)
    assert former not in holder.hints
    assert owner in holder.hints


JOINED = Rumour(4, 2, place=NORMAL, since=2)
LEAVES = Rumour(4, 3, place=LEAVING, since=3)


def restarted(node: FakeNode, kind: type[Dynamo] = Dynamo) -> tuple[Dynamo, FakeNode]:
    """The server of a node, started again with what that has saved."""
    again = FakeNode(node.id, servers=5, disk=Stored(facts={**node.disk.facts, **msgspec.to_builtins(node.saved())}))
    again.incarnation = node.incarnation + 1
    actor = kind(again, fast(spares=1))
    actor.start()
    return actor, again


def loser(kind: type[Dynamo] = Dynamo) -> tuple[Dynamo, FakeNode, str]:
    """A server that has just restarted, and a key on it that it loses when the spare joins."""
    node = FakeNode(1, servers=5)
    actor = Dynamo(node, fast(spares=1))
    actor.start()
    after = actor.ring_with((NORMAL,), ((4, NORMAL, -1),))
    lost = set(actor.ring.owned_by(1)) - set(after.owned_by(1))
    key = next(key for key in map(str, range(100)) if actor.partition(key) in lost)
    actor.merge(key, actor.mechanism.empty)
    return *restarted(node, kind), key


def hear_answer(actor: Dynamo, *rumours: Rumour) -> None:
    actor.on_exchange(0, Exchange(rumours, answer=False, question=actor.question))


@pytest.mark.parametrize("kind", [Dynamo, MOVES["forgets-absence"]])
def test_a_lost_partition_is_dropped_though_the_node_restarts_before_it_has_the_whole_ring(kind: type[Dynamo]) -> None:
    actor, node, key = loser(kind)
    actor.hear((LEAVES,))
    actor, node = restarted(node, kind)
    assert key in actor.store
    hear_answer(actor, LEAVES)
    assert (key not in actor.store) == (kind is Dynamo)


def test_what_was_fetched_after_a_return_outlasts_the_next_restart() -> None:
    actor, node, key = loser()
    hear_answer(actor, LEAVES)
    actor.merge(key, actor.mechanism.empty)
    actor, node = restarted(node)
    hear_answer(actor, LEAVES)
    assert key in actor.store


def test_a_dropped_partition_is_not_read_after_a_restart() -> None:
    actor, node, key = loser()
    hear_answer(actor, JOINED)
    actor, node = restarted(node)
    actor.on_read_replica(0, ReadReplica(1, key, False))
    assert not node.sent(ReplicaRead)


def test_no_fetch_is_reported_that_the_return_would_drop() -> None:
    """The answers to its question for the ring are lost for longer than `ring_delay`."""
    actor, node, _ = loser()
    actor.hear((LEAVES,))
    actor.on_change()
    while node.sent(Fetch):
        ((source, fetch),) = node.sent(Fetch)
        node.forget()
        actor.on_fetched(source, Fetched(fetch.partition, (), True, fetch.number))
    assert not node.sent(Moved)
