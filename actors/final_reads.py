"""The clients' part of a run's final phase: the controller's messages, the reads that are left, and their events.

`chaos/final_phase.py` describes the steps of the phase.
"""

from collections.abc import Iterable, Sequence
from typing import Generic, TypeVar

import msgspec

from splitbrain.actors.message import Event, Message, NodeId, Value
from splitbrain.actors.workload import Call

Item = TypeVar("Item")


class StopOperations(Message, frozen=True):
    """Makes a client pool stop starting operations of its workload."""


class StartFinalReads(Message, frozen=True):
    """Makes a client pool send each of its workload's final calls to each of `servers`."""

    servers: tuple[NodeId, ...]


class OperationsEnded(Event, frozen=True):
    """A client pool has no open operation after `StopOperations`. Pools that don't emit it get their whole time-out."""


class FinalReadSent(Event, frozen=True):
    """The only operation of this client process is a final read, which it sends to `server`."""

    process: int
    server: NodeId


class FinalReadsLeft(Event, frozen=True):
    """How many final reads a client pool has to make. Emitted before the first, and with 0 once all have succeeded."""

    reads: int


class FinalRead(msgspec.Struct, frozen=True):
    """One final call for one server."""

    function: str
    key: str
    value: Value
    server: NodeId


class RetryQueue(msgspec.Struct, Generic[Item]):
    """Work that the processes of one pool take in turn, and repeat until it succeeds."""

    queued: list[Item]  # the next one is last
    open: dict[int, Item] = {}  # by process

    @property
    def left(self) -> int:
        """How many are queued or open."""
        return len(self.queued) + len(self.open)

    def start(self, process: int) -> Item:
        """Give the next queued item to a process."""
        self.open[process] = self.queued.pop()
        return self.open[process]

    def end(self, process: int, *, is_done: bool) -> None:
        """End a process's item. Unless it is done, it goes to the back of the queue, so that it delays no other."""
        item = self.open.pop(process)
        if not is_done:
            self.queued.insert(0, item)


class FinalReads(RetryQueue[FinalRead]):
    """The final reads of one pool that have not succeeded yet."""

    @classmethod
    def of(cls, calls: Iterable[Call], servers: Sequence[NodeId]) -> FinalReads:
        """Queue every call for every server."""
        return cls([FinalRead(*call, server) for call in calls for server in servers][::-1])
