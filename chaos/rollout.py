"""Rollouts: nodes restart one by one with a change, and restart again without it when the step is over."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import DurationNs
from splitbrain.chaos.fault import Injected, Resolve
from splitbrain.chaos.heals import Heals, restart_in_turn
from splitbrain.cluster.control import Control, Heal
from splitbrain.cluster.models.node_impairments import NodeImpairments


def roll_out(
    control: Control,
    resolve: Resolve,
    nodes: tuple[NodeId, ...],
    change: NodeImpairments,
    *,
    down_ns: DurationNs,
    pause_ns: DurationNs,
    detail: str,
) -> Injected:
    """Restart nodes in turn with a change that survives restarts; the heal reverts it in the same way."""
    heals = Heals()
    changed: list[NodeId] = []

    def apply(node: NodeId) -> Heal:
        start = heals.begin(control.crash((node,)))
        heals.begin(control.impair((node,), change))
        changed.append(node)
        return start

    def revert(node: NodeId) -> Heal:
        return control.crash((node,))

    moves = restart_in_turn(control, resolve, nodes, apply, down_ns=down_ns, pause_ns=pause_ns)
    mending = restart_in_turn(control, resolve, changed, revert, down_ns=0, pause_ns=pause_ns)
    return Injected(nodes, f"{control.topology.names(nodes)} {detail}", heals.end, moves=moves, mending=mending)
