"""Invariants that span servers: `Actor.check_with_peers`."""

import pytest
from support.fabrics.scenario import simulate, small_setup

from splitbrain.actors.node import Actor
from splitbrain.actors.settings import MS, SECOND, Settings
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults.crash import Crash
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.journal import InvariantBroken
from splitbrain.cluster.sim.checked_loop import CheckedLoop
from splitbrain.experiments.measure.recording import of_kinds


class TakesLock(Actor):
    """Takes a lock without asking: the first server after 300 ms, the second after 600."""

    holds = False

    def start(self):
        self.node.set_timer("take", 300 * MS * (self.node.id + 1))

    def on_take(self):
        self.holds = True

    def check_with_peers(self, peers):
        assert sum(peer.holds for peer in peers.values()) <= 1, "one server holds the lock"

    timers = {"take": on_take}


@pytest.mark.parametrize(("down_ms", "broken_at_ms"), [(None, [600]), (100, [800]), (500, [])])
def test_peers_are_the_incarnations_that_run_now(down_ms, broken_at_ms):
    steps = (Step("crash", Crash(nodes=("n1",)), 400 * MS, None, down_ms * MS),) if down_ms else ()
    setup = small_setup([ActorSpec(TakesLock, Settings())] * 2)
    run = simulate(setup, Controller(steps, seed=1, duration_ns=SECOND), loop_kind=CheckedLoop)
    assert [one.time_ns // MS for one in of_kinds(run.recording.events, InvariantBroken)] == broken_at_ms
