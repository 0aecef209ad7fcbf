"""Tracks calls between services that have no outcome yet. A server's crash ends the calls that it has open."""

from collections.abc import Iterator
from typing import Generic, TypeVar

from splitbrain.actors.history import CallBegan, CallEnded
from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.journal import NodeStopped

T = TypeVar("T")


class OpenCalls(Generic[T]):
    """Pairs the end of each call with a value (the note) stored at its start. Events must come in order of time."""

    def __init__(self) -> None:
        self._noted: dict[int, tuple[NodeId, T]] = {}  # by process, with the server that called

    def begin(self, caller: NodeId, event: CallBegan, note: T) -> None:
        """Record the start of a call."""
        self._noted[event.process] = caller, note

    def ended_by(self, node: NodeId, event: Event) -> Iterator[tuple[T, CallEnded]]:
        """The calls that an event of a node ends: their notes and their outcomes."""
        if isinstance(event, CallEnded):
            if event.process in self._noted:
                yield self._noted.pop(event.process)[1], event
        elif isinstance(event, NodeStopped):  # a crash ends all calls that the node had open
            for process in [process for process, (caller, _) in self._noted.items() if caller == node]:
                yield self._noted.pop(process)[1], CallEnded(process, "info", None, "caller-crashed")

    def note_of(self, process: int) -> T | None:
        """The note of a process's open call; None if it has none."""
        noted = self._noted.get(process)
        return None if noted is None else noted[1]

    def notes(self) -> Iterator[T]:
        """The notes of all open calls, in order of their start."""
        return (note for _, note in self._noted.values())

    def forget(self) -> None:
        """Drop all open calls; their ends are then ignored."""
        self._noted.clear()
