"""The rules for real servers that are the same in real and in virtual time."""

from collections.abc import Iterable
from typing import Protocol

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.container import Packet
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.engine.due import TIMER
from splitbrain.cluster.models.node_impairments import NodeImpairments


class SyncCounts(Protocol):
    """How many of a server's syncs `failed_fsync` has failed since it began."""

    failed: int


def disk_failure(syncs: SyncCounts, impairments: NodeImpairments, *, recent_failure: str | None) -> str | None:
    """The injected error that explains a server's exit, if any. Its node then stops, as an emulated one does.

    Args:
        recent_failure: an error that was injected a moment ago, by a fault that may have ended since.
    """
    return "fsync failed" if impairments.fsync_fails and syncs.failed else recent_failure


def reset_peers(resets: Iterable[LinkRule], node: NodeId) -> dict[NodeId, int]:
    """The peers whose connections with a node are reset, each with the number of the fault."""
    return {peer: rule.injection for rule in resets if node in rule.sources for peer in rule.targets}


def is_kernel_work(kind: int, what: object) -> bool:
    """Whether an entry of a loop's heap receives or sends a node's packets, which SIGSTOP does not prevent."""
    return what == "packets" if kind == TIMER else isinstance(what, Packet)
