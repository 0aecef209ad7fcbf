"""Repair: an operator has servers compare all their keys with the other replicas, as with `nodetool repair --full`."""

from random import Random
from typing import ClassVar

from splitbrain.actors.node import Actor
from splitbrain.actors.operator import StartRepair
from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Injected, NobodyToHit, Resolve
from splitbrain.chaos.operator_step import OperatorStep
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class Repair(OperatorStep, kw_only=True, frozen=True):
    """Make each running server of `nodes` bring all replicas of its keys up to date, regardless of `anti_entropy`.

    The repair goes on in the background, and uses the processors, links and disks that `cluster` describes. It fails
    if a replica is dead, the ring changes or the server stops. To make the next step wait for the repair of one server,
    add `until: each CommandDone`.
    """

    asks: ClassVar = (StartRepair,)
    _goes_to_targets: ClassVar = True
    wording: ClassVar = BuiltInWording(
        title="repair at {nodes}",
        begins="the operator starts a repair on {nodes}",
        title_has_detail=True,
    )

    nodes: Target  # the servers that each run a repair, all at once

    def lacks(self, system: type[Actor]) -> str | None:
        return None if StartRepair in system.handlers else "can't run a repair"

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        """Each server gets a command of its own, so that each repair has an outcome."""
        named = resolve(self.nodes)
        running = tuple(server for server in named if not control.is_down(server))
        if not running:
            raise NobodyToHit(f"{control.topology.names(named)}: a server that is down can't run a repair")
        for server in running:
            control.deliver((server,), control.numbered(StartRepair()))
        return Injected(running, control.topology.names(running), lambda: None)
