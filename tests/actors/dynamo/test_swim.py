"""SWIM and phi-accrual: who is dead is known by all within a bound, who lives is not expelled for good."""

from typing import Any

import pytest
from support.fabrics.fake_node import FakeNode, tell
from support.fabrics.scenario import Run, Script, simulate, small_setup

from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.message import Event
from splitbrain.actors.protocols.dynamo.membership_gossip import ALIVE, DEAD, SUSPECT, Rumour
from splitbrain.actors.protocols.dynamo.swim import Ack, Ping, PingRequest, Swim, SwimSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.state.phi import Arrivals
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults.crash import Crash
from splitbrain.chaos.faults.loss import Loss
from splitbrain.chaos.faults.partition import Partition
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.measure.checkers.internal.membership import detections, membership
from splitbrain.experiments.measure.recording import Observed

PERIOD_NS = 200 * MS
FAST = SwimSettings(probe_every_ns=PERIOD_NS, probe_timeout_ns=60 * MS)


def alone(servers: int = 5) -> tuple[Any, FakeNode]:
    node = FakeNode(0, servers=servers)
    actor = Swim(node, FAST)
    actor.start()
    node.forget()
    return actor, node


def run_swim(servers: int, steps: tuple[Step, ...] = (), *, duration_ns: int = 20 * SECOND, seed: int = 1) -> Run:
    setup = small_setup([ActorSpec(Swim, FAST)] * servers, seed=seed, duration_ns=duration_ns)
    return simulate(setup, Controller(steps, seed=seed, duration_ns=duration_ns))


# one node


def test_a_probe_that_nobody_answers_is_asked_for_by_others_and_then_suspected() -> None:
    actor, node = alone()
    node.fire(actor, "probe")
    ((target, _),) = node.sent(Ping)
    node.fire(actor, "probe_timeout")
    helpers = [to for to, request in node.sent(PingRequest) if request.target == target]
    assert len(helpers) == FAST.indirect
    assert target not in helpers
    node.fire(actor, "probe")
    assert actor.record_of(target).health == SUSPECT


@pytest.mark.parametrize("direct", [True, False])
def test_an_answer_by_either_way_clears_the_probe(direct: bool) -> None:
    actor, node = alone()
    node.fire(actor, "probe")
    target, ping = node.sent(Ping)[0]
    tell(actor, target if direct else (target % 4) + 1, Ack(ping.number, ()))
    node.fire(actor, "probe")
    assert actor.record_of(target).health == ALIVE


def test_a_helper_pings_under_a_number_of_its_own_and_passes_the_answer_on() -> None:
    actor, node = alone()
    tell(actor, 2, PingRequest(17, 3, ()))
    ((to, ping),) = node.sent(Ping)
    assert to == 3
    tell(actor, 3, Ack(ping.number, ()))
    assert [(to, ack.number) for to, ack in node.sent(Ack)] == [(2, 17)]


def test_a_node_denies_its_own_death_in_a_later_incarnation() -> None:
    actor, _ = alone()
    tell(actor, 1, Ping(1, (Rumour(0, 4, DEAD),)))
    assert (actor.record_of(0).incarnation, actor.record_of(0).health) == (5, ALIVE)


def test_a_denial_that_did_not_arrive_is_said_again() -> None:
    """Or two nodes that take each other for dead would do so for ever, once the rumours are spent."""
    actor, node = alone()
    tell(actor, 1, Ping(1, (Rumour(0, 4, DEAD),)))
    actor.spread.clear()
    node.forget()
    tell(actor, 1, Ping(2, (Rumour(0, 4, DEAD),)))
    assert any(rumour.node == 0 and rumour.incarnation == 5 for rumour in node.sent(Ack)[0][1].rumours)


@pytest.mark.parametrize(
    ("first", "second", "kept"),
    [
        (Rumour(3, 1, SUSPECT), Rumour(3, 1, ALIVE), Rumour(3, 1, SUSPECT)),
        (Rumour(3, 1, SUSPECT), Rumour(3, 2, ALIVE), Rumour(3, 2, ALIVE)),
        (Rumour(3, 1, SUSPECT), Rumour(3, 1, DEAD), Rumour(3, 1, DEAD)),
        (Rumour(3, 2, ALIVE), Rumour(3, 1, DEAD), Rumour(3, 2, ALIVE)),
    ],
)
def test_of_two_rumours_the_later_incarnation_counts_then_the_worse_health(first, second, kept) -> None:
    """SWIM §4.2."""
    actor, _ = alone()
    actor.hear((first,))
    actor.hear((second,))
    assert actor.record_of(3) == kept


def test_an_answer_to_a_probe_of_an_earlier_life_does_not_clear_this_ones() -> None:
    """After a restart all counters begin anew, and old answers are still on their way."""
    before, node = alone()
    node.fire(before, "probe")
    old = node.sent(Ping)[0][1]
    node = FakeNode(0, servers=5)
    node.incarnation = 1
    actor = Swim(node, FAST)
    actor.start()
    node.fire(actor, "probe")
    target = actor.target
    tell(actor, 1, Ack(old.number, ()))
    assert actor.target == target


def test_who_stood_still_gives_a_suspect_the_time_that_it_had_left() -> None:
    """Its denial may wait in the mail."""
    actor, node = alone()
    node.fire(actor, "probe")
    tell(actor, 1, Ping(1, (Rumour(3, 0, SUSPECT),)))
    node.clock_ns += 100 * PERIOD_NS
    node.fire(actor, "probe")
    assert actor.record_of(3).health == SUSPECT
    for _ in range(FAST.suspicion_periods * (5).bit_length()):
        node.fire(actor, "probe")
    assert actor.record_of(3).health == DEAD


# many nodes


def test_nobody_is_ever_suspected_where_nothing_fails() -> None:
    assert not any(
        isinstance(seen.event, HealthChanged) for seen in run_swim(20, duration_ns=5 * SECOND).recording.events
    )


def test_a_dead_node_is_known_to_all_within_swims_bound() -> None:
    """First detection e/(e-1) periods on average, then the suspicion time, then log n periods of gossip (§4)."""
    steps = (Step("crash", Crash(nodes=("random",)), 2 * SECOND, None, None),)
    run = run_swim(20, steps)
    waited = detections(run.recording.events).deaths_ns
    suspicion_ns = FAST.suspicion_periods * (20).bit_length() * PERIOD_NS
    assert len(waited) == 19
    assert suspicion_ns <= max(waited) <= suspicion_ns + 12 * PERIOD_NS


def test_of_a_crash_the_first_doubt_counts_and_of_a_running_server_every_belief_in_its_death() -> None:
    told: list[tuple[int, int, Event]] = [
        (100, 1, NodeStopped()),
        (130, 0, HealthChanged(1, "suspect", 0)),
        (140, 2, HealthChanged(1, "suspect", 0)),
        (150, 0, HealthChanged(1, "dead", 0)),
        (160, 2, HealthChanged(3, "suspect", 0)),
        (170, 2, HealthChanged(3, "dead", 0)),
    ]
    found = detections([Observed(*line) for line in told])
    assert (found.doubts_ns, found.deaths_ns, found.false_deaths) == ([30], [50], 1)


def test_a_cluster_that_was_cut_in_two_comes_together_again() -> None:
    steps = (Step("partition", Partition(halves="random"), 2 * SECOND, None, 10 * SECOND),)
    run = run_swim(10, steps, duration_ns=24 * SECOND)
    assert any(isinstance(seen.event, HealthChanged) and seen.event.health == "dead" for seen in run.recording.events)
    recording = run.recording
    verdict = membership(recording.events, recording.faults, end_ns=recording.end_ns, topology=recording.topology)
    assert verdict.valid is True, verdict.reason


def test_under_loss_the_living_are_not_expelled_for_good() -> None:
    steps = (Step("loss", Loss(nodes=("all",), share=0.2), 0, None, 12 * SECOND),)
    recording = run_swim(10, steps, duration_ns=22 * SECOND).recording
    verdict = membership(recording.events, recording.faults, end_ns=recording.end_ns, topology=recording.topology)
    assert verdict.valid is not False, verdict.reason


@pytest.mark.costly
def test_the_cost_of_a_node_does_not_grow_with_the_cluster() -> None:
    def messages_a_node(servers: int) -> float:
        return run_swim(servers, duration_ns=5 * SECOND).loop.sent / servers

    assert messages_a_node(10) > 0
    assert messages_a_node(60) < 1.2 * messages_a_node(10)


@pytest.mark.slow
def test_a_thousand_nodes_know_of_a_death() -> None:
    steps = (Step("crash", Crash(nodes=("n500",)), 2 * SECOND, None, None),)
    run = run_swim(1000, steps, duration_ns=20 * SECOND)
    waited = detections(run.recording.events).deaths_ns
    assert len(waited) == 999
    assert max(waited) <= (FAST.suspicion_periods * (1000).bit_length() + 30) * PERIOD_NS


def test_a_script_may_direct_it_too() -> None:
    """Two levers by hand in place of a schedule: a crash that heals leaves no scar."""
    setup = small_setup([ActorSpec(Swim, FAST)] * 5, duration_ns=20 * SECOND)
    heals: list[Any] = []
    script = Script(
        [(SECOND, lambda control: heals.append(control.crash((2,)))), (6 * SECOND, lambda _: heals.pop()())]
    )
    run = simulate(setup, script)
    assert all(run.actor(node).record_of(2).health == ALIVE for node in range(5))


# phi


def test_phi_grows_with_silence_in_units_of_the_usual_interval() -> None:
    """By the exponential distribution: silence of t intervals has chance exp(-t), so phi = t log10 e."""
    arrivals = Arrivals(0, [100])
    for beat in range(1, 60):
        arrivals.heard(beat * 100)
    assert arrivals.phi(59 * 100) == 0
    assert arrivals.phi(59 * 100 + 1000) == pytest.approx(10 * 0.4343, rel=1e-3)


def test_a_silence_that_is_too_long_to_be_an_interval_is_an_outage() -> None:
    """So that the next one is noticed as soon."""
    arrivals = Arrivals(0, [100], longest_ns=200)
    for beat_ns in (100, 10_000, 10_150):
        arrivals.heard(beat_ns)
    assert (arrivals.intervals, arrivals.last_ns) == ([100, 100, 150], 10_150)
