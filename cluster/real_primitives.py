"""Refuses the primitives of a user's fault that would have no effect on a real server.

Which primitives a fault calls is known only when it does, so `validate` can't find these.
"""

from splitbrain.actors.load import Load
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.real.container import RunShell
from splitbrain.actors.real.faults import CLOCK_FAULTS, FSYNC_FAULTS
from splitbrain.cluster.drains import CheckReady, Drain
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.models.disk import Damage
from splitbrain.cluster.models.node_impairments import HEALTHY, NodeImpairments
from splitbrain.cluster.models.power_cut import PowerCut

FAULT_OF = {
    "fsync_extra_ns": "slow_fsync",
    "fsync_fails": "failed_fsync",
    "fsync_lies": "lost_writes",
    "tears_write": "torn_write",
    "no_writes": "read_only",
    "no_appends": "disk_full",
    "clock_offset_ns": "clock_jump",
    "clock_ppm": "clock_drift",
    "clock_stands": "clock_freeze",
    "cpu_extra_ns": "slow_cpu",
    "inbox": "bounded_inbox",
    "points": "buggify",
    "version": "upgrade",
    "settings": "configure",
    "memory_taken": "less_memory",
}
"""A field of `NodeImpairments` -> the built-in fault that sets it."""


class UnsupportedPrimitive(Exception):
    """A fault has called a primitive that doesn't reach real servers."""


def check_impairments(setup: Setup, node: NodeId, impairments: NodeImpairments) -> None:
    """Raises UnsupportedPrimitive."""
    for field, fault in FAULT_OF.items():
        if getattr(impairments, field) != getattr(HEALTHY, field):
            _require(setup, node, fault, primitive=field)


def check_damage(damage: Damage) -> None:
    """Raises UnsupportedPrimitive."""
    if damage in ("rotten", "misdirected"):
        raise UnsupportedPrimitive(f"a real server has no emulated log that could be {damage}; use bit_rot with files")


def check_message(setup: Setup, node: NodeId, message: Message) -> None:
    """Raises UnsupportedPrimitive."""
    if isinstance(message, PowerCut):
        _require(setup, node, "power_loss", primitive="lose_power")
    if isinstance(message, Load) and message.reconnect:
        _require(setup, node, "reconnect", primitive="reconnect")
    if isinstance(message, Load) and message.retry_after_ns:
        _require(setup, node, "retry_storm", primitive="retry_after_ns")
    handlers = setup.actors[node].kind.handlers
    if not isinstance(message, RunShell | PowerCut | Drain | CheckReady) and type(message) not in handlers:
        name = setup.topology.name(node)
        raise UnsupportedPrimitive(f"{name} is real, and handles no {type(message).__name__}; use the fault `command`")


def _require(setup: Setup, node: NodeId, fault: str, *, primitive: str) -> None:
    server = setup.actors[setup.topology.peers(node)[0]]
    reason = server.kind.why_unsupported(fault, server.settings)
    in_real_time = () if setup.system_kind.can("step") else (FSYNC_FAULTS, CLOCK_FAULTS)
    for hooked in (*in_real_time, ("power_loss",)):
        if reason is None and fault in hooked and set(hooked).isdisjoint(setup.faults):
            reason = f'it needs a hook from the start; write `acts_like = ("{fault}",)` in the class of the fault'
    if reason is not None:
        raise UnsupportedPrimitive(f"{primitive} doesn't reach {setup.topology.name(node)}: {reason}")
