"""The settings that stand for Cassandra's mechanisms, each against the arithmetic of its periods and thresholds."""

from math import log

import pytest
from support.dynamo.alone import KEY, preference, receivers, server
from support.fabrics.fake_node import tell
from support.laws.experiment import run

from splitbrain.actors.errors import outcome_of
from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.events.replicas import Hinted
from splitbrain.actors.protocols.dynamo import expiry
from splitbrain.actors.protocols.dynamo.commit_log import Durable
from splitbrain.actors.protocols.dynamo.heartbeat_gossip import HeartbeatGossip
from splitbrain.actors.protocols.dynamo.membership_gossip import ALIVE, DEAD
from splitbrain.actors.protocols.dynamo.messages import (
    Answer,
    ExpiringHandoff,
    ExpiringRead,
    ExpiringWrite,
    Get,
    Handoff,
    ReadReplica,
    ReplicaRead,
    ReplicaWrote,
    StampedPut,
    WriteReplica,
)
from splitbrain.actors.protocols.dynamo.read_latencies import DynamicSnitch, ReadPercentile
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.versions.content import NEVER, Content
from splitbrain.actors.versions.last_write import LastWrite

CLIENT = 5
OWNERS = preference()[:3]
LWW = {
    "conflicts": "lww",
    "quorum": "strict",
    "avoid_silent": False,
    "anti_entropy": "none",
    "detector": "gossip",
    "timestamps": "client",
}
READS = LWW | {"ask": "needed", "dynamic_snitch": True, "speculative_percentile": 0.99, "read_timeout_ns": 5 * SECOND}
CONVICTION_S = 8 * log(10)  # of silence, at a mean interval of 1 s


def recording(chaos, seconds, *, workload=None, more=None, **settings):
    document = {
        "name": "like-cassandra",
        "cluster": {"nodes": 3},
        "system": {"dynamo": LWW | settings},
        "workload": {"register": {"rate": "20/s", "keys": 50} | (workload or {})},
        "duration": f"{seconds}s",
        "chaos": [step | {"max_affected": "all"} for step in chaos],
        "check": ["invariants"],
    }
    trial = run(document | (more or {}))
    assert not trial.error
    assert not trial.violated
    return trial.recording


def put(serial=1, stamp_ns=1):
    return StampedPut(0, serial, KEY, serial, False, b"", stamp_ns=stamp_ns)


def copy(number=1):
    return WriteReplica(number, KEY, LastWrite(number, Content(number, NEVER)))


def errors(history):
    return {op.error for op in history if op.error}


# the commit log


def lost_ages_ns(fault, sync_every):
    """How long before a stop of the only server the writes were acknowledged that later reads miss."""
    chaos = [{"at": "2500ms", "for": "100ms", **fault}]
    more = {"cluster": {"nodes": 1}, "final": {"wait": "10ms"}}
    workload = {"rate": "200/s", "keys": 200, "timeout": "100ms"}
    history = recording(chaos, 2.6, workload=workload, more=more, n=1, sync_every=sync_every).history
    written = {op.key: op for op in history if op.function == "write" and op.error != "connection-refused"}
    found = {op.key: op.result for op in history if op.function == "read" and op.invoke_ns > 2600 * MS}
    lost = [op for key, op in written.items() if op.outcome == "ok" and found[key] != op.value]
    return [2500 * MS - op.return_ns for op in lost]


@pytest.mark.costly
@pytest.mark.parametrize(("fault", "most_ns"), [("kill", 100 * MS), ("power_loss", 2 * SECOND)])
def test_a_kill_loses_the_writes_since_the_last_flush_and_a_power_loss_since_the_last_sync(fault, most_ns):
    assert most_ns / 20 < max(lost_ages_ns({fault: {"nodes": "n1"}}, "2s")) <= most_ns + MS


def test_a_power_loss_keeps_nothing_of_a_log_that_was_never_synced():
    assert max(lost_ages_ns({"power_loss": {"nodes": "n1"}}, "1000h")) > 2400 * MS


@pytest.mark.costly
def test_no_write_is_lost_in_a_planned_stop_or_without_periodic_syncs():
    assert not lost_ages_ns({"kill": {"nodes": "n1", "grace": "50ms"}}, "2s")
    assert not lost_ages_ns({"power_loss": {"nodes": "n1"}}, "0s")


def server_with_stalled_sync():
    """An owner whose second sync has begun 10 s after the first, and has not ended; and when the first began."""
    actor, node = server(**LWW, sync_every_ns=10 * SECOND)
    notes = []
    while len(notes) < 2:
        tell(actor, OWNERS[1], copy(node.clock_ns + 1))
        node.fire(actor, "flush")
        notes = [note for _, note in node.sent(Durable)]
        if notes:
            tell(actor, node.id, notes[0])
    assert notes[1].synced_ns - notes[0].synced_ns == 10 * SECOND
    node.forget()
    return actor, node, notes


@pytest.mark.parametrize(("after_ns", "is_blocked"), [(15 * SECOND, False), (15 * SECOND + 1, True)])
def test_writes_wait_for_a_sync_only_after_one_and_a_half_periods_and_reads_never(after_ns, is_blocked):
    actor, node, (done, stalled) = server_with_stalled_sync()
    node.clock_ns = done.synced_ns + after_ns
    tell(actor, OWNERS[1], copy())
    tell(actor, OWNERS[1], ReadReplica(1, KEY, False))
    unheld = [type(call[2]) for call in node.asked if call[0] == "send unsaved"]
    assert unheld == ([ReplicaRead] if is_blocked else [ReplicaWrote, ReplicaRead])
    tell(actor, node.id, stalled)
    assert len(node.sent(ReplicaWrote)) == 1


def test_the_state_has_the_blocked_writes():
    actor, node, (_, stalled) = server_with_stalled_sync()
    node.clock_ns += 6 * SECOND
    tell(actor, OWNERS[1], copy())
    restored, node = server(**LWW, sync_every_ns=10 * SECOND)
    restored.restore(actor.state())
    node.clock_ns = actor.node.monotonic_ns()
    tell(restored, node.id, stalled)
    assert receivers(node, ReplicaWrote) == [OWNERS[1]]


def test_a_coordinator_with_a_lagging_log_sends_its_copies_and_does_not_count_its_own():
    actor, node, _ = server_with_stalled_sync()
    node.clock_ns += 6 * SECOND
    tell(actor, CLIENT, put())
    assert receivers(node, WriteReplica) == list(OWNERS)
    for owner in OWNERS[1:]:
        assert not node.sent(Answer)
        tell(actor, owner, ReplicaWrote(actor.ops))
    assert node.sent(Answer)


@pytest.mark.parametrize(("timestamps", "syncs"), [("server", 1), ("client", 0)])
def test_a_store_in_memory_syncs_only_to_recognize_the_duplicates_that_it_would_stamp_anew(timestamps, syncs):
    chaos = [{"at": "0s", "for": "1s", "slow_fsync": {"nodes": "all", "time": "40ms"}}]
    history = recording(chaos, 1, storage="memory", timestamps=timestamps).history
    assert min(op.return_ns - op.invoke_ns for op in history if op.function == "write") // (40 * MS) == syncs


# timestamps and timeouts


@pytest.mark.parametrize(("timestamps", "is_stale"), [("server", True), ("client", False)])
def test_a_late_copy_of_a_retried_write_replaces_newer_ones_unless_the_client_stamps_it(timestamps, is_stale):
    chaos = [{"at": f"{second}s", "for": "700ms", "pause": {"nodes": "n1"}} for second in (1, 2, 3)]
    workload = {"rate": "80/s", "keys": 10, "retry": {"attempts": 2, "after": "50ms"}}
    done = [op for op in recording(chaos, 4, workload=workload, timestamps=timestamps).history if op.outcome == "ok"]
    writes = {op.value: op for op in done if op.function == "write"}
    assert is_stale == any(
        newer.key == read.key and writes[read.result].return_ns < newer.invoke_ns and newer.return_ns < read.invoke_ns
        for read in done
        if read.function == "read" and read.result in writes
        for newer in writes.values()
    )


def mark_owners(actor, health):
    for owner in OWNERS:
        actor._mark(owner, health)


@pytest.mark.parametrize("later_puts", [0, 1])
def test_a_late_duplicate_of_a_refused_stamped_put_has_no_effect(later_puts):
    actor, node = server(3, **LWW)
    mark_owners(actor, DEAD)
    for serial in range(1, later_puts + 2):
        tell(actor, CLIENT, put(serial))
    mark_owners(actor, ALIVE)
    tell(actor, CLIENT, put())
    assert {answer.error for _, answer in node.sent(Answer)} == {"unavailable"}
    assert not node.sent(WriteReplica)


def test_a_stamped_put_is_sent_out_for_each_copy_and_a_later_refusal_is_not_definite():
    actor, node = server(3, **LWW)
    for health in (ALIVE, ALIVE, DEAD):
        mark_owners(actor, health)
        tell(actor, CLIENT, put())
    assert sorted(receivers(node, WriteReplica)) == sorted(2 * OWNERS)
    assert [outcome_of(answer.error) for _, answer in node.sent(Answer)] == ["info"]


def test_a_write_times_out_before_an_earlier_read():
    actor, node = server(3, **LWW, timeout_ns=2 * SECOND, read_timeout_ns=5 * SECOND)
    tell(actor, CLIENT, Get(1, 1, KEY))
    node.clock_ns += SECOND
    tell(actor, CLIENT, put())
    for second, error in ((3, "too-few-replicas"), (5, "read-timed-out")):
        node.fire(actor, "deadline")
        assert (node.clock_ns, node.sent(Answer)[-1][1].error) == (second * SECOND, error)


@pytest.mark.parametrize(("delay_ns", "is_stored"), [(SECOND, True), (SECOND + 1, False)])
def test_a_replica_drops_a_write_that_arrives_after_the_timeout(delay_ns, is_stored):
    coordinator, sender = server(3, **LWW, drop_expired=True)
    tell(coordinator, CLIENT, put())
    replica, node = server(**LWW)
    node.clock_ns = delay_ns
    tell(replica, sender.id, sender.sent(ExpiringWrite)[0][1])
    assert (KEY in replica.store) == is_stored


@pytest.mark.parametrize(
    ("settings", "failures"),
    [
        ({}, {"timed-out"}),
        ({"forward_lww": False}, set()),
        ({"like": "cassandra", "r": 2, "ask": "all"}, set()),
    ],
)
def test_which_lww_writes_are_forwarded_to_a_dead_owner(settings, failures):
    chaos, more = [{"at": "0s", "for": "3s", "kill": {"nodes": "n1"}}], {"cluster": {"nodes": 5}}
    history = recording(chaos, 3, workload={"timeout": "500ms"}, more=more, timestamps="server", **settings).history
    assert errors(history) - {"connection-refused"} == failures


# the failure detector


def changes_s(recorded, health):
    events = (seen for seen in recorded.events if isinstance(seen.event, HealthChanged))
    return [seen.time_ns / SECOND for seen in events if seen.event.health == health]


def test_a_killed_server_times_requests_out_until_gossip_marks_it_down():
    recorded = recording([{"at": "5s", "for": "24s", "kill": {"nodes": "n1"}}], 32, r="all", w="all", clients="pinned")
    down_s, up_s = changes_s(recorded, "dead"), changes_s(recorded, "alive")
    assert len(down_s) == len(up_s) == 2
    assert all(4 + CONVICTION_S < second < 5 + 1.1 * CONVICTION_S + 2 for second in down_s)
    assert all(29 < second < 31 for second in up_s)
    refused_s = [op.invoke_ns / SECOND for op in recorded.history if op.error == "unavailable"]
    assert min(down_s) - 0.01 < min(refused_s) < max(refused_s) < max(up_s)


@pytest.mark.parametrize(("detector", "convictions"), [("phi", 2), ("gossip", 0)])
def test_a_third_server_passes_heartbeats_around_a_cut_link(detector, convictions):
    chaos = [{"at": "1s", "for": "29s", "partition": {"between": ["n1", "n2"]}}]
    assert len(changes_s(recording(chaos, 30, workload={"rate": "1/s"}, detector=detector), "dead")) == convictions


def test_tcp_does_not_prolong_a_cut_that_gossip_has_noticed():
    """A connection would retransmit after 25.4 s, and then after 51 s."""
    chaos = [{"at": "1s", "for": "28s", "partition": {"isolate": "n1"}}]
    recorded = recording(chaos, 37, workload={"rate": "2/s"}, more={"cluster": {"nodes": 3, "transport": "tcp"}})
    assert len(changes_s(recorded, "alive")) == 4


def test_after_its_own_pause_a_server_marks_none_as_down_for_five_periods():
    gossip = HeartbeatGossip.begin([1], SECOND, 0, is_restart=False)
    assert [bool(gossip.silent(8, second * SECOND)) for second in range(30, 36)] == [False] * 5 + [True]


def test_a_restarted_server_marks_those_as_down_that_do_not_reply_within_a_period():
    chaos = [{"at": "1s", "for": "7s", "kill": {"nodes": "n1"}}, {"at": "2s", "for": "1s", "kill": {"nodes": "n2"}}]
    (down_s,) = changes_s(recording(chaos, 8), "dead")
    assert 4 <= down_s <= 5


@pytest.mark.costly
def test_a_restarted_server_refuses_clients_for_its_start_delay():
    chaos = [{"at": "1s", "for": "1s", "kill": {"nodes": "all"}}]
    history = recording(chaos, 4, workload={"rate": "100/s"}, start_delay="700ms").history
    first_ns = min(op.return_ns for op in history if op.outcome == "ok" and op.return_ns > 1100 * MS)
    assert 2700 * MS < first_ns < 2800 * MS


@pytest.mark.costly
def test_while_gossip_settles_a_server_is_up_for_its_peers_but_refuses_clients():
    chaos = [{"at": "1s", "for": "1s", "kill": {"nodes": "all"}}]
    history = recording(chaos, 5, workload={"rate": "100/s"}, start_delay="1s", gossip_settle="1s").history
    assert (
        4000 * MS < min(op.return_ns for op in history if op.outcome == "ok" and op.return_ns > 1100 * MS) < 4100 * MS
    )
    chaos = [{"at": "1s", "rolling_restart": {"nodes": "n1", "down": "1s"}}]
    assert len(changes_s(recording(chaos, 7, start_delay="1s", gossip_settle="8s"), "alive")) == 2


def test_a_probe_from_before_a_planned_restart_makes_no_suspect():
    chaos = [{"at": "1s", "rolling_restart": {"nodes": "all", "down": "3s", "pause": "1s"}}]
    recorded = recording(chaos, 14, detector="swim")
    changes = [seen.event for seen in recorded.events if isinstance(seen.event, HealthChanged)]
    assert not any(change.health == "suspect" and change.incarnation for change in changes)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("others", "ready_s"),
    [({"nodes": "n2"}, 3), ({"nodes": ["n2", "n3"]}, 3 + 7)],
)
def test_a_restarted_server_waits_for_a_running_peer_for_at_most_its_shadow_round(others, ready_s):
    chaos = [{"at": "1s", "for": "1s", "kill": {"nodes": "n1"}}, {"at": "1s", "for": "10s", "kill": others}]
    cluster = {"regions": {"us-east-1": 1, "us-east-2": 2}}
    workload = {"client_regions": "us-east-1", "routing": {"failover": "never"}}
    settings = {"r": 1, "w": 1, "clients": "pinned", "start_delay": "1s", "shadow_round": "7s"}
    history = recording(chaos, 11, workload=workload, more={"cluster": cluster}, **settings).history
    first_ns = min(op.return_ns for op in history if op.outcome == "ok" and op.return_ns > 1100 * MS)
    assert ready_s < first_ns / SECOND < ready_s + 0.5


@pytest.mark.parametrize(("nodes", "outcomes"), [("n1", {"ok"}), ("all", {"info"})])
def test_a_stamped_write_moves_on_from_a_starting_server_but_never_fails_for_certain(nodes, outcomes):
    chaos = [{"at": "1s", "for": "1s", "kill": {"nodes": nodes}}]
    history = recording(chaos, 9, workload={"timeout": "500ms"}, clients="pinned", gossip_settle="8s").history
    assert {
        op.outcome for op in history if 3 * SECOND < op.invoke_ns < 8 * SECOND and op.function == "write"
    } == outcomes


# expiry


@pytest.mark.costly
@pytest.mark.parametrize(
    ("jump", "failing"),
    [("500ms", set()), ("1500ms", {"write"}), ("1min", {"read", "write"}), ("1h", set())],
)
def test_requests_expire_if_clocks_differ_by_more_than_their_timeout_but_plausibly(jump, failing):
    chaos = [{"at": "1s", "clock_jump": {"nodes": "n3", "by": jump}}]
    settings = {"r": "all", "w": "all", "read_timeout": "2s", "drop_expired": "all"}
    history = recording(chaos, 15, workload={"timeout": "3s"}, **settings).history
    assert {op.function for op in history if op.error and op.invoke_ns < 12 * SECOND} == failing


@pytest.mark.parametrize(
    "late", [ExpiringRead(1, KEY, False, SECOND), ExpiringHandoff(((KEY, copy().clock),), 1, SECOND)]
)
def test_a_jump_of_the_clock_expires_requests_only_from_the_next_sample_on(late):
    actor, node = server(**LWW, drop_expired="all")
    actor.clock_off_ns = 60 * SECOND
    tell(actor, OWNERS[1], late)
    assert len(node.sent()) == 1
    expiry.sample_clock(actor)
    tell(actor, OWNERS[1], late)
    assert len(node.sent()) == 1


@pytest.mark.parametrize(("near", "far"), [(3, 1), (3, 3), (5, 2)])
def test_a_read_at_each_quorum_queries_a_majority_of_each_region_and_no_more(near, far):
    size = {"servers": near + far, "n": near + far}
    remote = preference(**size)[near:]
    actor, node = server(remote=remote, **size, **READS, r="each-quorum", exact_each_quorum=True)
    tell(actor, near + far, Get(0, 1, KEY, None))
    is_remote = sorted(replica in remote for replica in receivers(node, ReadReplica))
    assert is_remote == [False] * (near // 2 + 1) + [True] * (far // 2 + 1)


# stops and reconnections


@pytest.mark.costly
def test_a_server_is_down_for_its_peers_from_the_start_of_its_drain_to_the_end_of_its_start_delay():
    chaos = [{"at": "2s", "rolling_restart": {"nodes": "n1", "down": "1s"}}]
    recorded = recording(chaos, 11, r="all", clients="pinned", stop_delay="3s", start_delay="2s")
    assert changes_s(recorded, "dead") == pytest.approx([2, 2], abs=0.02)
    up_s = changes_s(recorded, "alive")
    assert len(up_s) == 2
    assert all(2 + 3 + 1 + 2 < second < 11 for second in up_s)


def writes_around_an_outage(fault, reconnect_every):
    """The writes at ALL through n1, with a timeout of 1 s, while n2 is down from 1 s to 5.2 s."""
    cluster = {"regions": {"us-east-1": 1, "us-east-2": 1}, "transport": "tcp", "tcp_reconnect_every": reconnect_every}
    workload = {"rate": "50/s", "mix": {"write": "100%"}, "timeout": "2s", "client_regions": "us-east-1"}
    chaos = [{"at": "1s", "for": "4200ms", fault: {"nodes": "n2"}}]
    settings = {"n": 2, "w": "all", "clients": "pinned", "drop_expired": True}
    history = recording(chaos, 10, workload=workload, more={"cluster": cluster}, **settings).history
    return [op for op in history if op.outcome == "ok" and op.invoke_ns > SECOND]


@pytest.mark.costly
@pytest.mark.parametrize(("reconnect_every", "sent_s", "done_s"), [("0s", 5.2, 5.2), ("500ms", 4.5, 5.5)])
def test_writes_for_a_killed_server_wait_for_the_next_attempt_to_connect(reconnect_every, sent_s, done_s):
    writes = writes_around_an_outage("kill", reconnect_every)
    assert min(op.invoke_ns for op in writes) / SECOND == pytest.approx(sent_s, abs=0.15)
    assert min(op.return_ns for op in writes) / SECOND == pytest.approx(done_s, abs=0.15)


def test_writes_for_a_machine_that_lost_power_are_lost_until_the_next_retransmission():
    """The fifth comes after 31 timeouts of 200 ms and a round trip, and a timer is up to an eighth late."""
    first_s = min(op.invoke_ns for op in writes_around_an_outage("power_loss", "500ms")) / SECOND
    assert 31 * 0.2 < first_s - 1 < 31 * 0.22 * 9 / 8 + 0.15


# hints


def test_a_hint_is_handed_over_in_the_second_round_after_its_flush():
    actor, node = server(3, **LWW, hint_flush_every_ns=10 * SECOND, handoff_every_ns=10 * SECOND)
    tell(actor, CLIENT, put())
    for timer in ("deadline", "handoff", "handoff"):
        node.fire(actor, timer)
    assert not node.saved()
    for timer in ("hint_flush", "handoff", "handoff"):
        assert not node.sent(Handoff)
        node.fire(actor, timer)
    assert receivers(node, Handoff) == sorted(OWNERS)


def test_hints_that_have_expired_on_their_way_are_sent_again_in_the_next_round():
    actor, node = server(3, **LWW, drop_expired="all", handoff_every_ns=10 * SECOND)
    tell(actor, CLIENT, put())
    for timer in ("deadline", "handoff", "handoff"):
        node.fire(actor, timer)
    assert receivers(node, ExpiringHandoff) == sorted(OWNERS) * 2


def test_only_the_writes_in_the_window_get_hints():
    actor, node = server(3, **LWW, hint_window_ns=3 * SECOND)
    for serial in range(1, 7):  # each times out after 1 s
        tell(actor, CLIENT, put(serial, stamp_ns=serial))
        node.fire(actor, "deadline")
    assert len(node.emitted(Hinted)) == 3 * len(OWNERS)


# reads


def test_a_read_speculates_once_at_first_after_half_its_timeout_and_then_after_the_percentile():
    actor, node = server(3, **READS, r=1)
    tell(actor, CLIENT, Get(0, 1, KEY))
    node.fire(actor, "speculate")
    assert (node.clock_ns, receivers(node, ReadReplica)) == (2500 * MS, list(OWNERS[:2]))
    assert "speculate" not in node.timers
    tell(actor, OWNERS[1], ReplicaRead(actor.ops, 0, None))
    node.fire(actor, "percentile")
    tell(actor, CLIENT, Get(0, 2, KEY))
    assert 2500 * MS <= node.timers["speculate"] - node.clock_ns < 1.2 * 2500 * MS


@pytest.mark.parametrize("level", ["all", "each-quorum"])
def test_some_levels_never_speculate(level):
    actor, node = server(3, **READS, r=level)
    tell(actor, CLIENT, Get(0, 1, KEY))
    assert "speculate" not in node.timers


@pytest.mark.parametrize(("age_s", "expected_ns"), [(0, MS), (55, MS), (65, SECOND)])
def test_the_percentile_halves_the_weight_of_reads_each_minute(age_s, expected_ns):
    percentile = ReadPercentile(0)
    for _ in range(198):
        percentile.note(MS, 0)
    percentile.note(SECOND, age_s * SECOND)
    percentile.update(0.99)
    assert expected_ns <= percentile.value_ns < 1.2 * expected_ns


@pytest.mark.parametrize(("nearest_ms", "order"), [(20, [1, 2]), (21, [2, 1])])
def test_the_snitch_keeps_the_nearest_replica_until_it_is_twice_as_slow(nearest_ms, order):
    snitch = DynamicSnitch()
    snitch.note(1, nearest_ms * MS, 0)
    snitch.note(2, 10 * MS, 0)
    assert list(snitch.ranked([1, 2])) == order


def test_the_snitch_passes_over_a_silent_replica_only_after_a_timeout():
    actor, node = server(3, **READS, r=1)
    for serial in (1, 2):
        tell(actor, CLIENT, Get(0, serial, KEY))
        node.clock_ns += 2 * SECOND
    node.fire(actor, "deadline")
    tell(actor, CLIENT, Get(0, 3, KEY))
    assert receivers(node, ReadReplica) == [OWNERS[0], OWNERS[0], OWNERS[1]]


# regions and clients


@pytest.mark.parametrize(("remote_fallback", "failures"), [(True, set()), (False, {"unavailable"})])
@pytest.mark.parametrize("level", ["local-one", "local-quorum"])
def test_a_local_level_in_a_region_without_replicas(level, remote_fallback, failures):
    more = {"cluster": {"regions": {"us-east-1": 2, "us-east-2": 1}}}
    settings = {"n": {"us-east-1": 2}, "r": level, "w": level, "remote_fallback": remote_fallback, "clients": "pinned"}
    history = recording([], 1, workload={"client_regions": "us-east-2"}, more=more, **settings).history
    assert {op.error for op in history} == (failures or {None})


def test_a_dead_relay_fails_its_third_of_the_writes_until_it_is_marked_down():
    more = {"cluster": {"regions": {"us-east-1": 1, "us-east-2": 3}}}
    workload = {"rate": "30/s", "keys": 1, "mix": {"write": "100%"}, "client_regions": "us-east-1", "clients": 30}
    chaos = [{"at": "0s", "for": "24s", "crash": {"nodes": "n4"}}]
    settings = {"n": 4, "w": "each-quorum", "relay": "random", "timeout": "200ms"}
    history = recording(chaos, 24, workload=workload, more=more, **settings).history
    failed = [op.outcome != "ok" for op in history if op.invoke_ns < 18 * SECOND]
    assert sum(failed) / len(failed) == pytest.approx(1 / 3, abs=0.07)
    assert not errors(op for op in history if op.invoke_ns > 21 * SECOND)


@pytest.mark.parametrize(("clients", "failures"), [("rerouting", set()), ("pinned", {"unavailable"})])
def test_a_pinned_client_tries_no_other_coordinator(clients, failures):
    chaos = [{"at": "0s", "for": "5s", "partition": {"isolate": "n1"}}]
    history = recording(chaos, 5, clients=clients, probe_every="100ms", timeout="100ms").history
    assert errors(op for op in history if op.invoke_ns > 3 * SECOND) == failures
