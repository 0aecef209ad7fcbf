"""A model of a server's network card: it sends one message after another, at its bandwidth.

Only the sending side is modelled: the receiver's card adds no delay.
"""

import msgspec

from splitbrain.actors.message import Message, NodeId
from splitbrain.cluster.models.cpu import size_bytes


class NicModel(msgspec.Struct, frozen=True, kw_only=True):
    """The bandwidth of a card."""

    bandwidth_bits_s: int

    def transfer_ns(self, size: int) -> int:
        """The time to send this many bytes."""
        return size * 8 * 1_000_000_000 // self.bandwidth_bits_s


class Nics:
    """The cards of a loop's nodes; tracks when each has sent its backlog."""

    def __init__(self, model: NicModel) -> None:
        self._model = model
        self._free_ns: dict[NodeId, int] = {}

    def leaves_ns(self, node: NodeId, message: Message, now_ns: int) -> int:
        """The time when a message that a node sends now has left its card."""
        begins_ns = max(now_ns, self._free_ns.get(node, 0))
        self._free_ns[node] = left_ns = begins_ns + self._model.transfer_ns(size_bytes(message))
        return left_ns
