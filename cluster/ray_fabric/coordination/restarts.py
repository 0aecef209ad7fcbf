"""A node is down until it runs again: the end of a fault is recorded when the nodes that it restarts have started."""

from collections import defaultdict
from collections.abc import Callable, Iterable
from typing import NamedTuple, Protocol

from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.journal import NOBODY, FaultHealed
from splitbrain.cluster.topology import Topology

# A restart is slow if it adds more than both of these to the planned downtime.
SLOW_NS = 300 * MS
SLOW_SHARE = 0.25


class Publish(Protocol):
    """Records an event at `at_ns` since the start of the run, or now."""

    def __call__(self, node: NodeId, event: Event, at_ns: int | None = None) -> None: ...


class SlowRestart(NamedTuple):
    """A restart that took much longer than planned."""

    late_ns: int
    planned_ns: int  # the downtime
    node: NodeId


class Restarts:
    """Tracks restarts from the request to the node's start, and holds back `FaultHealed` meanwhile."""

    def __init__(self, topology: Topology, publish: Publish, clock: Callable[[], int]) -> None:
        self._topology = topology
        self._publish = publish
        self._clock = clock
        self._stopped_ns: dict[NodeId, int] = {}
        self._requested_ns: dict[NodeId, int] = {}
        self._awaited: dict[int, set[NodeId]] = defaultdict(set)  # fault's number -> its nodes that don't run yet
        self._ends_ns: dict[int, int] = {}  # fault that is held back -> its earliest end
        self._held: dict[int, FaultHealed] = {}
        self._slow: list[SlowRestart] = []

    def stopped(self, nodes: Iterable[NodeId]) -> None:
        """A fault has stopped these nodes."""
        self._stopped_ns |= dict.fromkeys(nodes, self._clock())

    def requested(self, nodes: tuple[NodeId, ...], fault: int) -> None:
        """The fault with this number restarts these nodes."""
        self._requested_ns |= dict.fromkeys(nodes, self._clock())
        for node in nodes:
            self._awaited[fault].add(node)

    def awaited(self, fault: int) -> frozenset[NodeId]:
        """The nodes that this fault has restarted, and that don't run yet."""
        return frozenset(self._awaited.get(fault, ()))

    def publish(self, node: NodeId, event: Event, at_ns: int | None = None) -> None:
        """Record an event, unless it ends a fault whose nodes don't run yet. If they never do, it has no end."""
        if isinstance(event, FaultHealed) and event.number in self._awaited:
            self._ends_ns[event.number] = self._clock()
            self._held[event.number] = event
        else:
            self._publish(node, event, at_ns)

    def started(self, node: NodeId, time_ns: int) -> None:
        """A node runs since `time_ns`. Records the end of the faults that waited only for it."""
        if (requested_ns := self._requested_ns.pop(node, None)) is None:
            return
        if (stopped_ns := self._stopped_ns.pop(node, None)) is not None:
            late_ns, planned_ns = time_ns - requested_ns, max(0, requested_ns - stopped_ns)
            if late_ns > max(SLOW_NS, SLOW_SHARE * planned_ns):
                self._slow.append(SlowRestart(late_ns, planned_ns, node))
        for fault in [fault for fault, nodes in self._awaited.items() if node in nodes]:
            self._awaited[fault].remove(node)
            if fault in self._ends_ns:
                self._ends_ns[fault] = max(self._ends_ns[fault], time_ns)
            if not self._awaited[fault]:
                del self._awaited[fault]
                if fault in self._ends_ns:
                    self._publish(NOBODY, self._held.pop(fault), self._ends_ns.pop(fault))

    def notes(self) -> tuple[str, ...]:
        """One note on all slow restarts, if there were any."""
        if not self._slow:
            return ()
        late_ns, planned_ns, node = max(self._slow)
        which = "a restart was slow" if len(self._slow) == 1 else f"{len(self._slow)} restarts were slow"
        downtime = f"{(planned_ns + late_ns) / SECOND:.1f} s instead of {planned_ns / SECOND:.1f} s"
        return (f"{which}: {self._topology.name(node)} was down for {downtime}; a fault lasts until its nodes run",)
