"""A model of a server's CPU: each core takes a fixed time per message and per byte, first come, first served.

Meanwhile new messages wait in the node's mailbox, and so do timers (which cost nothing themselves). So a leader, a hot
shard or a database saturates as queueing theory predicts. Client nodes have no limit: each represents many machines.
"""

from typing import Any

import msgspec

from splitbrain.actors.request import IncarnationRequest, Request, TimedRequest

REQUESTS = frozenset((Request, TimedRequest, IncarnationRequest))

_encode = msgspec.msgpack.Encoder().encode


class CpuModel(msgspec.Struct, frozen=True, kw_only=True):
    """The cost of handling a message."""

    message_ns: int
    byte_ns: int = 0  # of the message's encoded size
    request_ns: int = 0  # added for a request from a client or another service, but not for a reply
    cores: int = 1  # how many messages are served at once

    def service_ns(self, message: Any) -> int:
        """The time that a core needs for a message."""
        cost_ns = self.message_ns + (self.byte_ns * len(_encode(message)) if self.byte_ns else 0)
        return cost_ns + self.request_ns if self.request_ns and type(message) in REQUESTS else cost_ns


def size_bytes(value: Any) -> int:
    """The size of a message or a record on the wire or on disk."""
    return len(_encode(value))
