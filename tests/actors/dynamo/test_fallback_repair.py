"""Reads repair fallback nodes, and the hints that this makes bring no deleted value back."""

from itertools import permutations

import pytest
from support.dynamo.alone import CLIENT, KEY, last_sent, mark, outcomes, preference, server, version
from support.fabrics.fake_node import tell

from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.messages import (
    AskForgotten,
    Get,
    Handoff,
    ReadReplica,
    ReplicaRead,
    ReplicaWrote,
    SameHeld,
    WriteReplica,
)
from splitbrain.actors.protocols.dynamo.replica import fingerprint
from splitbrain.actors.settings import MS, SECOND

A, B, C, D, E = preference()  # the key's three owners, and its fallback nodes
OLD, NEW, TOMBSTONE = version(1), version(2), version(2, is_deleted=True)
SHORT_LIVES = {"quorum": "sloppy", "hint_lifetime_ns": 4 * SECOND, "tombstone_grace_ns": 4 * SECOND + 1}


def read(replies, *, down=(C,), **settings):
    """A coordinator that has had these replies, as pairs of a node and its clock."""
    actor, node = server(quorum="sloppy", **settings)
    mark(actor, *down)
    tell(actor, CLIENT, Get(0, 1, KEY))
    for replica, clock in replies:
        tell(actor, replica, ReplicaRead(actor.ops, fingerprint(clock), clock))
    return actor, node


def repair(clock, owner=None):
    return WriteReplica(0, KEY, clock, owner, repair=True)


@pytest.mark.parametrize("read_repair", ["background", "blocking"])
@pytest.mark.parametrize("r", [1, 2, 3])
@pytest.mark.parametrize(("held", "latest"), [(None, NEW), (OLD, NEW), (OLD, TOMBSTONE)])
def test_a_stale_fallback_node_is_repaired_once_and_no_read_waits_for_that(read_repair, r, held, latest):
    for replies in permutations([(A, latest), (B, latest), (D, held)]):
        actor, node = read(replies, r=r, read_repair=read_repair)
        assert (node.sent(WriteReplica), outcomes(node), actor.reading) == ([(D, repair(latest, C))], [None], {})


@pytest.mark.parametrize("settings", [{"read_repair": "none"}, {"hinted_handoff": False}])
def test_no_fallback_node_is_repaired_without_read_repair_or_hints(settings):
    _, node = read([(A, NEW), (B, NEW), (D, None)], **settings)
    assert node.sent(WriteReplica) == []


def test_no_hint_is_copied_from_another_hint():
    for replies in permutations([(A, None), (D, NEW), (E, None)]):
        _, node = read(replies, down=(B, C), r=3)
        assert node.sent(WriteReplica) == [(A, repair(NEW))]


def test_an_empty_fallback_node_gets_no_tombstone():
    _, node = read([(A, TOMBSTONE), (B, TOMBSTONE), (D, None)])
    assert node.sent(WriteReplica) == []


def test_a_coordinator_that_was_paused_repairs_no_fallback_node_with_what_it_read_before():
    actor, node = read([(A, NEW), (B, OLD)], read_repair="blocking")
    node.forget()
    node.clock_ns += 2 * SECOND
    tell(actor, D, ReplicaRead(actor.ops, 0, None))
    tell(actor, B, ReplicaWrote(actor.ops))
    assert node.sent(WriteReplica) == []


def test_a_repair_is_read_handed_off_and_expires_as_a_hint():
    actor, node = server(3, **SHORT_LIVES)
    tell(actor, A, repair(NEW, C))
    tell(actor, A, ReadReplica(1, KEY, False))
    node.fire(actor, "handoff")
    assert (last_sent(node, ReplicaRead).clock, node.sent(Handoff)) == (NEW, [(C, Handoff(((KEY, NEW),), actor.ops))])
    node.clock_ns = 4 * SECOND + 1
    assert (actor.readable(KEY), actor.hints, actor.store) == (None, {}, {})


@pytest.mark.parametrize(
    ("after_ns", "is_repair", "kept"), [(SECOND, True, NEW), (SECOND + 1, True, OLD), (SECOND + 1, False, NEW)]
)
def test_the_hint_window_ends_repairs_but_not_writes(after_ns, is_repair, kept):
    actor, node = server(3, quorum="sloppy", hint_window_ns=SECOND)
    tell(actor, A, repair(OLD, C))
    node.clock_ns = after_ns
    tell(actor, A, WriteReplica(0, KEY, NEW, C, repair=is_repair))
    assert actor.hinted(KEY) == kept


# An owner learns of a delete at time 0. A read that it has just answered makes a hint up to 1 s later, which lives 4 s.


@pytest.mark.parametrize(
    ("settings", "after_ns", "confirms"),
    [({}, 5 * SECOND, False), ({}, 5 * SECOND + 1, True), ({"quorum": "strict"}, MS, True)],
)
def test_an_owner_confirms_a_tombstone_only_after_the_hints_of_its_value_have_expired(settings, after_ns, confirms):
    actor, node = server(1, **SHORT_LIVES | settings)
    actor.merge(KEY, TOMBSTONE)
    node.clock_ns = after_ns
    tell(actor, A, AskForgotten(KEY, fingerprint(TOMBSTONE)))
    assert bool(node.sent(SameHeld)) == confirms


def test_the_first_owner_waits_for_those_hints_too():
    actor, node = server(**SHORT_LIVES)
    actor.merge(KEY, TOMBSTONE)
    for after_ns, asks in ((5 * SECOND, False), (5 * SECOND + 1, True)):
        node.clock_ns = after_ns
        actor.on_collect()
        assert bool(node.sent(AskForgotten)) == asks


class ConfirmsAtOnce(Dynamo):
    def _may_confirm(self, key):
        return key in self.deleted_ns


def wait(servers, time_ns):
    for actor in servers.values():
        actor.node.clock_ns += time_ns


def deliver(servers):
    """Let the servers exchange messages until none is left."""
    while sender := next((actor for actor in servers.values() if actor.node.sent()), None):
        messages = sender.node.sent()
        sender.node.forget()
        for receiver, message in messages:
            if receiver in servers:
                tell(servers[receiver], sender.node.id, message)


@pytest.mark.parametrize(("kind", "left"), [(Dynamo, None), (ConfirmsAtOnce, OLD)])
def test_an_owner_that_missed_a_delete_leaves_no_hint_that_outlives_the_tombstone(kind, left):
    """B is cut off with D for longer than the grace period, and repairs D just before it learns of the delete."""
    servers = {
        node: server(place, kind=kind, detector="none", **SHORT_LIVES)[0] for place, node in enumerate((A, B, C, D))
    }
    for node, clock in ((A, TOMBSTONE), (B, OLD), (C, TOMBSTONE)):
        servers[node].merge(KEY, clock)
    wait(servers, 10 * SECOND)
    mark(servers[B], A, C, E)
    tell(servers[B], CLIENT, Get(0, 1, KEY))
    deliver({B: servers[B], D: servers[D]})
    assert servers[D].hinted(KEY) == OLD
    servers[B].merge(KEY, TOMBSTONE)
    for _ in range(2):
        servers[A].on_collect()
        deliver(servers)
        servers[D].on_handoff_due()
        deliver(servers)
        wait(servers, 10 * SECOND)
    assert [servers[node].clock_of(KEY) for node in (A, B, C)] == [left, None, None]
