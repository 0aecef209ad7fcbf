"""The changes that a server has, each numbered in the sequence of the server that made it (its origin).

A server accepts the changes of each origin in order and without a gap. So its count for each origin (a summary vector)
shows exactly which changes it lacks, and any server can relay the changes of any other.
"""

from collections.abc import Iterable, Iterator, Mapping

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.replicated_types import State
from splitbrain.actors.versions.vector import Vector


class Change(Message, frozen=True):
    """The n-th change that was made at a server."""

    origin: NodeId
    number: int
    key: str
    what: State  # to be joined to the key's value: a delta, or the whole state
    made: Stamp
    command: tuple[int, int]  # (process, serial) of the request that caused it


class Changes:
    """The changes of all origins."""

    def __init__(self) -> None:
        self.made: dict[NodeId, list[tuple[int, Change]]] = {}  # origin -> (arrival time in ns, change)

    def known(self, origin: NodeId) -> int:
        """How many changes of an origin are here."""
        return len(self.made.get(origin, ()))

    @property
    def vector(self) -> Vector:
        """The summary vector: the number of changes of each origin."""
        return tuple((origin, len(self.made[origin])) for origin in sorted(self.made))

    def take(self, change: Change, now_ns: int) -> bool:
        """Store a change if it is the next one of its origin. Returns whether it was."""
        if change.number != self.known(change.origin) + 1:
            return False
        self.made.setdefault(change.origin, []).append((now_ns, change))
        return True

    def covers(self, vector: Iterable[tuple[NodeId, int]]) -> bool:
        """Whether all changes that this vector counts are here."""
        return all(self.known(origin) >= count for origin, count in vector)

    def beyond(self, vector: Mapping[NodeId, int], came_by_ns: int) -> Iterator[Change]:
        """The changes that a server with this vector lacks, among those that arrived here by `came_by_ns`."""
        for origin in sorted(self.made):
            for came_ns, change in self.made[origin][vector.get(origin, 0) :]:
                if came_ns > came_by_ns:
                    break
                yield change
