"""Slow fsync: each sync of a disk takes longer; messages that need it wait."""

from random import Random
from typing import ClassVar

from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.chaos.words import random_time_words
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.distributions import RandomDurationNs


class SlowFsync(Fault, frozen=True):
    """Make every fsync of `nodes` take `time` longer."""

    effects: ClassVar = ()
    cuts: ClassVar = False
    loses_requests: ClassVar = False
    wording: ClassVar = BuiltInWording(begins="fsync on {nodes} becomes slow ({rest})")

    nodes: Target
    time_ns: RandomDurationNs

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes = resolve(self.nodes)
        heal = control.slow_fsync(nodes, self.time_ns)
        return Injected(nodes, f"{control.topology.names(nodes)} +{random_time_words(self.time_ns)}", heal)
