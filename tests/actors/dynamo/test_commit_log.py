"""What waits for a commit log that is synced in the background, and what a restart finds in it."""

import pytest
from support.dynamo.alone import (
    CLIENT,
    KEY,
    answer_polls,
    disk_of,
    last_sent,
    mark,
    outcomes,
    preference,
    put,
    receivers,
    server,
    version,
)
from support.fabrics.fake_node import FakeNode, tell

from splitbrain.actors.protocols.dynamo.commit_log import CommitLog, Durable
from splitbrain.actors.protocols.dynamo.heartbeat_gossip import Echo
from splitbrain.actors.protocols.dynamo.messages import Answer, Forwarded, ReplicaWrote, WriteReplica
from splitbrain.actors.settings import MS, SECOND

A, B, C, D, E = preference()  # the key's three owners, and its fallback nodes
PERIOD_NS = 10 * SECOND


def lagging(place=0, **settings):
    actor, node = server(place, sync_every_ns=PERIOD_NS, detector="none", **settings)
    node.clock_ns = 2 * PERIOD_NS
    return actor, node


def end_sync(actor, node):
    tell(actor, node.id, Durable(0, node.clock_ns))


def new_log():
    node = FakeNode()
    return CommitLog(node, PERIOD_NS), node


def disk_calls(node):
    return [call[0] for call in node.asked if not call[0].startswith("send")]


@pytest.mark.parametrize(("sender", "message"), [(CLIENT, put()), (D, Forwarded(CLIENT, put()))])
@pytest.mark.parametrize(("wait_ns", "error"), [(SECOND - 1, None), (SECOND, "too-few-replicas")])
def test_a_put_waits_for_a_lagging_log_until_its_timeout_however_it_came(sender, message, wait_ns, error):
    actor, node = lagging(w=1)
    tell(actor, sender, message)
    assert not node.asked
    node.clock_ns += wait_ns
    end_sync(actor, node)
    assert (receivers(node, Answer), outcomes(node), KEY in actor.store) == ([CLIENT], [error], error is None)


def test_a_put_that_waited_for_a_poll_waits_for_the_log_too():
    actor, node = lagging(3, quorum="sloppy", w=1)
    actor.on_poll_round()
    node.clock_ns += SECOND
    tell(actor, CLIENT, put())
    mark(actor, A, B, C)
    answer_polls(actor, silent=(A, B, C))
    assert not outcomes(node)
    end_sync(actor, node)
    assert outcomes(node) == [None]


def test_a_forwarded_put_is_not_forwarded_again_after_its_wait():
    actor, node = lagging(3)
    for _ in range(2):
        tell(actor, E, Forwarded(CLIENT, put()))
    end_sync(actor, node)
    assert (receivers(node, WriteReplica), receivers(node, Forwarded), outcomes(node)) == ([A, B, C], [], [])


@pytest.mark.parametrize(("forwarded", "copies"), [(1, [A, B, C]), (2, [])])
def test_a_waiting_put_makes_no_event_if_its_duplicate_was_forwarded(forwarded, copies):
    actor, node = lagging(3)
    tell(actor, E, Forwarded(CLIENT, put(2)))
    tell(actor, CLIENT, put(forwarded))
    end_sync(actor, node)
    assert (receivers(node, WriteReplica), receivers(node, Forwarded)) == (copies, [A])


def test_a_sync_releases_only_the_writes_that_came_soon_enough_after_its_start_and_each_once():
    actor, node = lagging()
    for number in (1, 2):
        tell(actor, B, WriteReplica(number, KEY, version(number)))
        node.clock_ns += 1
    tell(actor, A, Durable(0, PERIOD_NS // 2))
    assert node.sent(ReplicaWrote) == [(B, ReplicaWrote(1))]
    end_sync(actor, node)
    assert node.sent(ReplicaWrote) == [(B, ReplicaWrote(1)), (B, ReplicaWrote(2))]


def test_a_store_in_memory_has_no_log_to_wait_for():
    actor, node = lagging(w=1, storage="memory")
    tell(actor, CLIENT, put())
    assert outcomes(node) == [None]
    assert not server(disk=disk_of(node))[0].store


def test_the_dot_of_a_write_that_the_log_has_lost_is_not_used_again():
    actor, node = server(sync_every_ns=PERIOD_NS)
    tell(actor, CLIENT, put(1))
    node.fire(actor, "flush")
    tell(actor, CLIENT, put(2))
    restarted, _ = server(sync_every_ns=PERIOD_NS, disk=disk_of(node), incarnation=1)
    restarted.epochs = actor.epochs  # a real node draws other numbers after a restart
    tell(restarted, CLIENT, put(3))
    tell(restarted, B, last_sent(node, WriteReplica))
    assert sorted(content.value for content in restarted.clock_of(KEY).siblings) == [1, 2, 3]


def test_puts_and_hints_go_through_the_log_and_are_known_after_a_restart():
    actor, node = server(sync_every_ns=PERIOD_NS)
    mark(actor, C)
    tell(actor, CLIENT, put())
    node.fire(actor, "flush")
    assert not node.saved()
    restarted, _ = server(sync_every_ns=PERIOD_NS, disk=disk_of(node))
    tell(restarted, CLIENT, put())
    assert (restarted.clock_of(KEY), restarted.hints) == (actor.clock_of(KEY), actor.hints)


@pytest.mark.parametrize(
    ("durable", "call"), [([], "send"), ([0], "send"), ([1], "send unsaved"), ([1, 0], "send unsaved")]
)
def test_a_message_waits_for_all_saves_and_for_no_entry_of_the_log(durable, call):
    log, node = new_log()
    log.save(first=1)
    log.save(second=2)
    log.log("third", 3)
    assert [call[0] for call in node.asked] == ["save", "send"] * 2
    for index in durable:
        log.on_durable(node.sent(Durable)[index][1])
    log.send(1, Echo())
    assert node.asked[-1] == (call, 1, Echo())


def test_an_older_note_does_not_make_the_log_lag():
    log, _ = new_log()
    for synced_ns in (PERIOD_NS, 0):
        log.on_durable(Durable(0, synced_ns))
    assert not log.lags_at(2 * PERIOD_NS)


def test_the_last_entry_of_a_name_replaces_its_saved_value():
    log, node = new_log()
    log.save(logged=0, saved=0)
    for value in (1, 2):
        log.log("logged", value)
    log.on_flush()
    node.disk = disk_of(node)
    assert log.load().facts == {"logged": 2, "saved": 0}


@pytest.mark.parametrize(
    ("now_ns", "syncs", "next_ns"), [(PERIOD_NS - 1, [], PERIOD_NS), (PERIOD_NS, ["sync"], PERIOD_NS + 100 * MS)]
)
def test_a_sync_begins_exactly_a_period_after_the_last(now_ns, syncs, next_ns):
    log, node = new_log()
    log.log("name", 1)
    node.clock_ns = now_ns
    log.on_flush()
    assert (disk_calls(node), node.timers["flush"]) == (["append unsynced", *syncs], next_ns)


def test_an_idle_log_keeps_up_without_the_disk():
    log, node = new_log()
    node.clock_ns = PERIOD_NS
    log.on_flush()
    assert node.asked == [("send", node.id, Durable(0, PERIOD_NS))]


def test_a_log_starts_within_a_period_even_if_that_is_shorter_than_a_flush():
    node = FakeNode()
    log = CommitLog(node, 10 * MS)
    log.start()
    assert 0 < node.timers["flush"] < 10 * MS
    assert (log.lags_at(5 * MS), log.lags_at(15 * MS)) == (False, True)
    node.clock_ns = node.timers["flush"]
    log.on_flush()
    assert node.timers["flush"] == node.clock_ns + 10 * MS


def test_nothing_is_flushed_during_a_sync_so_a_planned_stop_needs_another():
    log, node = new_log()
    log.log("name", 1)
    for syncs in (1, 2):
        node.clock_ns += MS
        assert not log.sync_now()
        if syncs == 1:
            log.log("name", 2)
        log.on_flush()
        assert not log.sync_now()
        assert disk_calls(node) == ["append unsynced", "sync"] * syncs
        log.on_durable(last_sent(node, Durable))
    assert log.sync_now()


def test_a_save_before_the_start_does_not_stop_the_syncs():
    """A restarting server saves first. Early in a run, the last sync that it then assumes is before time 0."""
    _, node = server()
    log = CommitLog(node, 10 * SECOND)
    log.save(gossip=1)
    log.start()
    for _, note in node.sent(Durable):
        log.on_durable(note)
    assert log.sync_now()
