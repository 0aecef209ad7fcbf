"""Swizzle-clog: the links of nodes are stopped one after another, and come back in another order.

Source: FoundationDB's simulation, where it finds bugs that no single cut does.
"""

from collections.abc import Iterator
from random import Random
from typing import ClassVar

from splitbrain.actors.settings import MS, DurationNs, Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.chaos.heals import Heals
from splitbrain.cluster.control import Control, LinkRule
from splitbrain.cluster.fault_description import BuiltInWording


class SwizzleClog(Fault, frozen=True):
    """Cut `nodes` off one by one, `time` apart, then reconnect them one by one in another random order; repeat."""

    may_target_clients: ClassVar = True
    effects: ClassVar = ("loss",)
    wording: ClassVar = BuiltInWording(
        begins="the network begins to cut off and reconnect {nodes}, one by one",
        link_mark="lossy",
    )

    nodes: Target
    time_ns: DurationNs = 200 * MS

    def problems(self) -> list[tuple[str, str]]:
        return [] if self.time_ns > 0 else [("time_ns", "the time between two cuts must be above 0")]

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes, heals = resolve(self.nodes), Heals()
        detail = f"{control.topology.names(nodes)} clogged one by one"
        return Injected(nodes, detail, heals.end, moves=self.moves(control, nodes, heals, rng))

    def moves(self, control: Control, nodes: tuple[int, ...], cures: Heals, rng: Random) -> Iterator[int]:
        """Cut the nodes off one by one, then reconnect them one by one, forever."""
        everyone = range(len(control.topology.regions))
        while True:
            reconnect = {}
            for node in rng.sample(nodes, len(nodes)):
                others = tuple(other for other in everyone if other != node)
                outgoing = LinkRule(sources=(node,), targets=others, drop=True)
                incoming = LinkRule(sources=others, targets=(node,), drop=True)
                reconnect[node] = cures.begin(control.lay((outgoing, incoming)))
                yield self.time_ns
            for node in rng.sample(nodes, len(nodes)):
                reconnect[node]()
                yield self.time_ns
