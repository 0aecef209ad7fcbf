"""A server's periodic work does not grow with the cluster or with an outage, and skips nothing that is due."""

from functools import partial

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from support.dynamo.alone import mark, receivers, server, version
from support.growth import lines_run

from splitbrain.actors.protocols.dynamo.membership_gossip import JOINING, LEAVING, LEFT, NORMAL, Rumour
from splitbrain.actors.protocols.dynamo.messages import Poll
from splitbrain.actors.settings import SECOND


def lines_of_timer(actor, timer):
    return lines_run(partial(actor.node.fire, actor, timer)).total()


def test_a_poll_round_runs_as_many_lines_in_a_larger_cluster():
    small, large = (lines_of_timer(server(servers=servers)[0], "poll_round") for servers in (40, 120))
    assert small == large


@pytest.mark.costly
@given(st.lists(st.none() | st.integers(0, 3), min_size=12, max_size=12), st.sets(st.integers(0, 11)))
def test_a_round_polls_the_healthy_servers_with_the_oldest_requests(times_ns, down):
    actor, node = server(servers=12)
    mark(actor, *down - {node.id})
    for peer, time_ns in reversed(list(enumerate(times_ns))):
        if time_ns is not None:
            actor.ranking.note_request(peer, time_ns)
    node.fire(actor, "poll_round")
    ranks = sorted((times_ns[peer] is not None, times_ns[peer], peer) for peer in set(actor.others) - down)
    assert receivers(node, Poll) == [peer for *_, peer in ranks[:6]]


def test_a_handoff_period_runs_as_many_lines_late_in_an_outage():
    actor, _ = server(n=5)
    owner = actor.others[0]
    mark(actor, owner)
    lines = []
    for period in range(20):
        actor.keep_hint(owner, f"k{period}", version())
        lines.append(lines_of_timer(actor, "handoff"))
    assert (len(actor.hints[owner]), lines[-1]) == (20, lines[1])


PEERS = st.integers(0, 3)
STEPS = st.one_of(
    st.tuples(st.just("hint"), PEERS, st.sampled_from("abc"), st.integers(0, 3)),
    st.tuples(st.just("move"), PEERS, st.sampled_from([JOINING, NORMAL, LEAVING, LEFT])),
    st.tuples(st.sampled_from(["away", "back", "wait", "save", "restore"])),
)
HINTS = [("hint", peer, "a", 0) for peer in range(4)]


@pytest.mark.costly
@given(st.lists(STEPS, max_size=20))
@example([*HINTS, ("wait",), ("away",), ("move", 0, LEFT), ("move", 1, LEFT), ("move", 2, LEFT), ("back",)])
@example([*HINTS, ("save",), *[("wait",)] * 4, ("restore",)])
def test_a_handoff_period_leaves_no_stray_or_expired_hint_whatever_the_ring_does(steps):
    actor, node = server(4, hint_lifetime_ns=3 * SECOND)
    saved = actor.state()
    for number, step in enumerate(steps, 1):
        match step:
            case "hint", peer, key, age_s:
                actor.keep_hint(actor.others[peer], key, version(number), age_ns=age_s * SECOND)
            case "move", peer, place:
                actor.hear((Rumour(actor.others[peer], number, place=place, since=number),))
            case ("wait",):
                node.clock_ns += SECOND
            case ("save",):
                saved = actor.state()
            case ("restore",):
                actor.restore(saved)
            case (presence,):
                actor.away = presence == "away"
        actor.on_handoff_due()
        for owner, hints in actor.hints.items():
            assert not any(actor.is_stray(owner, key) for key in hints)
            assert all(hint.since_ns >= actor.oldest_hint_ns() for hint in hints.values())
