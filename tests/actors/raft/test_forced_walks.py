"""Random walks of a cluster that loses servers for good, and goes on by an operator's word with the others."""

from random import Random

import msgspec
import pytest
from support.raft.cluster import RaftCluster
from support.raft.walk import FLAVOURS, Choose, Walk

from splitbrain.actors.protocols.raft.messages import ForceQuorum, Reconfigure, TransferLeadership
from splitbrain.cluster.journal import NodeStarted
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.internal.raft_safety import raft_safety
from splitbrain.experiments.measure.recording import Observed

SERVERS = 6  # the last one begins outside
STEPS = 150


class Loss(Walk):
    """A walk on which some servers are lost."""

    def __init__(self, seed: int) -> None:
        settings = msgspec.structs.replace(FLAVOURS[seed % len(FLAVOURS)], voters=5, witnesses=0)
        self.cluster = RaftCluster(SERVERS, settings=settings)
        self.crashes = 0
        self.left = list(range(SERVERS))

    def start(self, node: int) -> None:
        self.cluster.events.append((node, NodeStarted(1, "sim")))
        self.cluster.start(node)

    def start_all(self) -> None:
        """All that are left run, and their disks are fast."""
        for node in self.left:
            if node not in self.cluster.actors:
                self.start(node)
            self.cluster.nodes[node].slow = False
            self.cluster.nodes[node].sync()

    def crash(self, choose: Choose) -> None:
        down = [node for node in self.left if node not in self.cluster.actors]
        node = self.alive(choose)
        if down and choose(3):
            self.start(down[choose(len(down))])
        elif node is not None and len(self.cluster.actors) > 1:
            self.cluster.crash(node, keep=choose(len(self.cluster.nodes[node].unsynced) + 1))

    def operate(self, choose: Choose) -> None:
        node = (self.cluster.leaders or [self.alive(choose)])[0]
        if choose(3):
            voters = tuple(one for one in self.left if choose(4)) or tuple(self.left)
            self.cluster.ask(node, Reconfigure(voters, joint=not choose(3)))
        else:
            self.cluster.ask(node, TransferLeadership(self.left[choose(len(self.left))]))

    def lose(self, nodes: list[int]) -> None:
        """These are gone for good; an operator tells the others to go on."""
        self.start_all()
        for node in nodes:
            self.left.remove(node)
            self.cluster.crash(node)
        self.cluster.invariants.forced = True
        for node in self.left:
            self.cluster.ask(node, ForceQuorum(tuple(self.left)))

    def calm_down(self) -> None:
        self.start_all()
        for _ in range(150):
            if self.has_converged():
                return
            self.next_timer()
            self.cluster.settle()
        raise AssertionError("faults stopped, and 150 time-outs later nothing is agreed")


@pytest.mark.costly
@pytest.mark.parametrize("seeds", [range(first, first + 20) for first in range(0, 120, 20)], ids=str)
@pytest.mark.sampled(every=3)
def test_those_that_are_left_agree_and_keep_their_promises(seeds):
    for seed in seeds:
        rng, walk = Random(seed), Loss(seed)
        for _ in range(STEPS):
            walk.step(rng.randrange)
        walk.lose(rng.sample(range(SERVERS), 2 + rng.randrange(2)))
        for _ in range(STEPS):
            walk.step(rng.randrange)
        walk.calm_down()
        leader = max((one for one in walk.cluster.actors.values() if one.role == "leader"), key=lambda one: one.term)
        states = [walk.cluster.actors[member].machine.items() for member in leader.configuration.members]
        assert all(state == leader.machine.items() for state in states), f"seed {seed}"
        events = [Observed(at, node, event) for at, (node, event) in enumerate(walk.cluster.events)]
        verdict = raft_safety(events, Topology(("us",) * SERVERS, SERVERS))
        assert verdict.valid is not False, f"seed {seed}: {verdict.reason}"
