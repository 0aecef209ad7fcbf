"""Steering: the simulator's order of steps, as a script for hosts on real sockets.

A node is a state machine. Its inputs are messages, timers and ends of syncs, its clock, and random streams, which
follow from the seed. A host that gives its nodes the same inputs in the same order, at the simulator's times, repeats
the run. It only waits until each input has actually arrived: a message through its socket, a sync from its disk.
"""

from hashlib import blake2b
from typing import Any

import msgspec

from splitbrain.actors.message import Message, NodeId
from splitbrain.cluster.director import Director

PRIMITIVE, EMIT = "lever", "tell"
_ENCODE = msgspec.msgpack.Encoder(order="deterministic").encode


class Turn(msgspec.Struct, frozen=True):
    """A node's next input, or a fault's next action on it."""

    time_ns: int
    kind: str  # one of `splitbrain.cluster.engine.turns.KINDS`, a fault primitive, or an event of the controller (EMIT)
    node: NodeId  # -1: all
    sender: int = -1  # a message's sender; for a timer, the time that it was set for
    name: str = ""  # the name of the message's type, the timer or the fault primitive
    what: Any = None  # identifies a sync or a service; or a fault primitive's argument
    content: bytes = b""  # a message's fingerprint


def fingerprint(message: Message) -> bytes:
    """A hash of a message's content."""
    return blake2b(_ENCODE(message), digest_size=8).digest()


class Idle(Director):
    """A director that does nothing: the script has the faults' actions."""

    watches = ()
