"""The detectors with which each server decides for itself who is down."""

from itertools import accumulate
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.dynamo.alone import mark, preference, receivers, server
from support.fabrics.fake_node import tell

from splitbrain.actors.protocols.dynamo.heartbeat_gossip import Beats, Echo, HeartbeatGossip, partners
from splitbrain.actors.protocols.dynamo.membership_gossip import ALIVE, DEAD, LEAVING, Rumour
from splitbrain.actors.protocols.dynamo.phi_detector import Heartbeat
from splitbrain.actors.settings import SECOND

A, B, C, D, E = preference()  # the key's three owners, and its fallback nodes


def test_only_a_higher_counter_of_a_peer_is_a_sign_of_life():
    gossip = HeartbeatGossip.begin([B], SECOND, 0, is_restart=False)
    beats = [(B, (0, 5)), (B, (0, 5)), (B, (0, 4)), (A, (0, 9)), (B, (1, 1))]
    assert [list(gossip.merge((beat,), SECOND)) for beat in beats] == [[B], [], [], [], [B]]


@pytest.mark.parametrize(("is_restart", "expected_s"), [(False, 19), (True, 37)])
def test_a_restarted_server_first_expects_a_heartbeat_every_two_periods(is_restart, expected_s):
    """Phi passes 8 after 18.4 mean intervals."""
    gossip = HeartbeatGossip.begin([B], SECOND, 0, is_restart=is_restart)
    assert (gossip.silent(8, SECOND - 1), gossip.silent(8, SECOND)) == ([], [B] * is_restart)
    assert next(second for second in range(2, 60) if gossip.silent(8, second * SECOND)) == expected_s


@pytest.mark.parametrize(("pause_ns", "silent"), [(5 * SECOND, [B]), (5 * SECOND + 1, [])])
def test_a_pause_of_up_to_five_periods_excuses_no_silence(pause_ns, silent):
    assert HeartbeatGossip.begin([B], SECOND, 0, is_restart=False).silent(1, pause_ns) == silent


@pytest.mark.parametrize(("up", "down", "share"), [([B], [], 0), ([B], [C], 1 / 2), ([B, D], [C], 1 / 3), ([], [C], 1)])
def test_a_peer_that_is_down_is_tried_the_more_often_the_fewer_are_up(up, down, share):
    choices = Random(0)
    chosen = [peer for _ in range(2000) for peer in partners(up, down, choices)]
    assert chosen.count(C) / 2000 == pytest.approx(share, abs=0.05)
    assert len(chosen) - chosen.count(C) == 2000 * bool(up)


def test_an_exchange_has_three_steps_and_the_first_has_no_counters():
    actor, node = server(detector="gossip", incarnation=2)
    node.fire(actor, "gossip")
    for step in (1, 2, 3):
        tell(actor, B, Beats(step, (), ()))
    beats = ((A, (2, 2)),)
    assert [(sent.step, sent.beats) for _, sent in node.sent(Beats)] == [(1, ()), (2, beats), (3, beats)]


def test_only_its_own_reply_marks_a_peer_as_up():
    actor, node = server(detector="gossip")
    mark(actor, B)
    for message in (Beats(3, ((B, (0, 1)), (C, (0, 1))), (Rumour(B, 1),)), Echo(), Echo(is_reply=True)):
        assert not actor.is_up(B)
        tell(actor, B, message)
    assert actor.is_up(B)
    assert node.sent(Echo) == [(B, Echo()), (B, Echo(is_reply=True))]


def test_a_server_reconnects_every_third_period_to_those_that_are_down():
    actor, node = server(detector="gossip")
    mark(actor, B)
    for period in range(1, 7):
        node.fire(actor, "gossip")
        assert [call[1] for call in node.asked if call[0] == "reconnect"] == [B] * (period // 3)


@pytest.mark.parametrize("detector", ["phi", "gossip"])
def test_a_rumour_counts_for_the_ring_but_not_for_health(detector):
    actor, _ = server(detector=detector)
    rumours = (Rumour(B, 1, health=DEAD, place=LEAVING, since=1),)
    tell(actor, C, Heartbeat(0, rumours) if detector == "phi" else Beats(3, (), rumours))
    assert actor.is_up(B)
    assert all(actor.record_of(B) in actor.rumours_for(C) for _ in range(30))
    assert actor.changers() == [B]


@pytest.mark.parametrize(("detector", "timer"), [("phi", "heartbeat"), ("gossip", "gossip"), ("swim", "probe")])
def test_after_its_own_pause_a_server_doubts_its_ring_and_not_its_peers(detector, timer):
    actor, node = server(detector=detector)
    node.fire(actor, timer)
    node.clock_ns += 60 * SECOND
    node.fire(actor, timer)
    assert actor.away
    assert all(actor.record_of(peer).health == ALIVE for peer in actor.others)


@pytest.mark.parametrize(("incarnation", "is_up"), [(0, False), (1, True), (2, True)])
def test_a_heartbeat_of_an_earlier_incarnation_revives_no_peer(incarnation, is_up):
    actor, _ = server(detector="phi")
    actor.hear((Rumour(B, 1),))
    mark(actor, B)
    tell(actor, B, Heartbeat(incarnation, ()))
    assert actor.is_up(B) == is_up


@pytest.mark.parametrize(("detector", "timer"), [("phi", "heartbeat"), ("gossip", "gossip")])
def test_only_the_peers_without_heartbeats_are_marked_down(detector, timer):
    actor, node = server(detector=detector)
    for period in range(1, 22):
        node.fire(actor, timer)
        assert actor.is_up(B)
        tell(actor, B, Heartbeat(0, ()) if detector == "phi" else Beats(3, ((B, (0, period)),), ()))
    assert list(filter(actor.is_up, actor.others)) == [B]


def test_after_a_restart_only_the_peers_that_echo_stay_up():
    actor, node = server(detector="gossip", incarnation=1, start_delay_ns=1)
    node.fire(actor, "started")
    assert receivers(node, Echo) == list(actor.others)
    tell(actor, B, Echo(is_reply=True))
    for _ in range(2):
        node.fire(actor, "gossip")
    assert list(filter(actor.is_up, actor.others)) == [B]


@pytest.mark.costly
@given(st.lists(st.integers(0, 3 * SECOND), max_size=20), st.floats(0.01, 12), st.integers(1, SECOND))
def test_a_peer_is_silent_exactly_while_phi_is_above_the_threshold(gaps_ns, threshold, offset_ns):
    gossip = HeartbeatGossip.begin([B], SECOND, 0, is_restart=False)
    for count, heard_ns in enumerate(accumulate(gaps_ns), 1):
        assert list(gossip.merge(((B, (0, count)),), heard_ns)) == [B]
    gossip.checked_ns, gossip.lenient_until_ns = sum(gaps_ns), 0
    for now_ns in range(sum(gaps_ns) + offset_ns, sum(gaps_ns) + 60 * SECOND, SECOND):
        assert gossip.silent(threshold, now_ns) == [B] * (gossip.arrivals[B].phi(now_ns) > threshold)
