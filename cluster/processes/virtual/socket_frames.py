"""The frames about sockets that a node's stepper and its network exchange. `stepper/sockets/frames.h` has the same."""

import struct
from functools import lru_cache
from typing import NamedTuple

from splitbrain.actors.message import NodeId

KINDS = range(32, 64)

# In both directions:
OPEN = 32  # a new connection
DATA = 33
FIN = 34  # no more data follows
RESET = 35  # to the stepper with an errno as a NUMBER
CREDIT = 36  # a NUMBER of bytes have been read by the program, or acknowledged by the peer
DATAGRAM = 37  # an IP packet with UDP or ICMP
# To the stepper:
CONNECTED = 38
# From the stepper:
CLOSE = 39  # like FIN, and nothing more is read
OPTIONS = 40
LISTEN = 41  # the key is a port, and a NUMBER says whether it accepts connections
ROOM = 42  # the key is a port, and a NUMBER says how many more connections its accept queue holds

NUMBER = struct.Struct("i")
OPTION_VALUES = struct.Struct("7i")
CREDIT_BYTES = 16 << 10  # smaller amounts are saved up, so that most acknowledgements need no step


class Options(NamedTuple):
    """The socket options that TCP heeds."""

    keeps_alive: int = 0
    keep_idle_s: int = 7200
    keep_interval_s: int = 75
    keep_count: int = 9
    user_timeout_ms: int = 0
    syn_retries: int = 6
    receive_bytes: int = 64 << 10


class Flow(NamedTuple):
    """A connection as one of its nodes sees it."""

    peer: NodeId
    peer_port: int
    port: int

    @classmethod
    @lru_cache(maxsize=4096)  # each frame needs its flow
    def from_key(cls, key: int) -> Flow:
        return cls((key >> 32) - 1, key >> 16 & 0xFFFF, key & 0xFFFF)

    def key(self) -> int:
        """The key of its frames: the host part of the peer's address, and the two ports."""
        return (self.peer + 1) << 32 | self.peer_port << 16 | self.port
