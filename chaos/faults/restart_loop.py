"""Restart loop: nodes crash soon after each start, again and again, as with a poisoned input."""

from collections.abc import Iterator
from random import Random
from typing import ClassVar

from splitbrain.actors.settings import MS, DurationNs, Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.chaos.heals import Heals, until_may_go_down, until_up
from splitbrain.chaos.words import time_words
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class RestartLoop(Fault, frozen=True):
    """Crash `nodes`, restart them after `down`, let them run for `up`, and so on while it lasts."""

    effects: ClassVar = ("restart",)
    stops: ClassVar = True
    takes_down: ClassVar = True
    keeps_restarting: ClassVar = True
    wording: ClassVar = BuiltInWording(begins="{nodes} begin{s} to crash and restart repeatedly ({rest})")

    nodes: Target
    up_ns: DurationNs = 500 * MS
    down_ns: DurationNs = 200 * MS

    def problems(self) -> list[tuple[str, str]]:
        return [] if self.up_ns + self.down_ns > 0 else [("up_ns", "up and down can't both be 0")]

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes, heals = resolve(self.nodes), Heals()
        detail = f"{control.topology.names(nodes)} {time_words(self.down_ns)} down, {time_words(self.up_ns)} up"
        return Injected(nodes, detail, heals.end, moves=self.moves(control, resolve, nodes, heals))

    def moves(self, control: Control, resolve: Resolve, nodes: tuple[int, ...], cures: Heals) -> Iterator[int]:
        """Crash and restart in turn. A crash waits while it would exceed the step's limit on servers that are down."""
        while True:
            yield from until_may_go_down(resolve, nodes)
            start = cures.begin(control.crash(nodes))
            yield self.down_ns
            start()
            yield from until_up(control, nodes)
            yield self.up_ns

    def process_exits(self, lasts_ns: int) -> int:
        return lasts_ns // (self.up_ns + self.down_ns) + 1
