"""The base class of faults on single nodes: they impair the nodes while they last."""

from random import Random
from typing import ClassVar

from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.cluster.control import Control, Heal
from splitbrain.cluster.models.node_impairments import NodeImpairments


class NodeFault(Fault, kw_only=True, frozen=True):
    """Impairs `nodes`. If it `stops` them, its heal also restarts them."""

    _outlasts_orders: ClassVar = True

    nodes: Target

    def impairments(self) -> NodeImpairments:
        """How each of the nodes is impaired."""
        raise NotImplementedError

    def detail(self) -> str:
        """A description of the fault, without its nodes."""
        raise NotImplementedError

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes = resolve(self.nodes)
        lift = control.impair(nodes, self.impairments())
        detail = f"{control.topology.names(nodes)} {self.detail()}"
        return Injected(nodes, detail, self._heal(lift, control, nodes))

    def _heal(self, lift: Heal, control: Control, nodes: tuple[int, ...]) -> Heal:
        return _then_revive(lift, control, nodes) if self.stops else lift


def then_restart_exited(lift: Heal, control: Control, nodes: tuple[int, ...]) -> Heal:
    """A heal that lifts the impairment of a disk, and restarts the real servers that have exited because of it."""

    def heal() -> None:
        lift()
        control.shell.restart_after_disk_error(nodes)

    return heal


def _then_revive(lift: Heal, control: Control, nodes: tuple[int, ...]) -> Heal:
    """A heal that crashes the nodes, lifts the impairment and restarts them, so that nothing is written in between."""

    def heal() -> None:
        start = control.crash(nodes)
        lift()
        start()

    return heal
