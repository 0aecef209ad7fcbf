"""What an order may do to a system, besides making messages and timers late."""

from typing import NamedTuple

from splitbrain.actors.message import NodeId


class FaultModel(NamedTuple):
    """The faults that an order may have."""

    crashing: tuple[NodeId, ...] = ()  # the servers that may crash
    most_crashing: int | None = None  # how many different ones in a run; None: all
    duplicates: bool = False  # whether a message between servers may arrive more than once
    repeats_requests: bool = False  # whether a client's request may too
    loses: bool = False  # whether a message between servers may be lost, and not only be late
