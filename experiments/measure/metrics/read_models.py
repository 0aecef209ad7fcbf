"""Tracks each copy of a run's read models: its lag behind the event store, its work, and its rebuild times."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from dataclasses import dataclass, field

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.event_stores import EventsKept, EventsShown, ModelReplaced
from splitbrain.actors.history import CallBegan
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStarted
from splitbrain.experiments.measure.metrics.once_per_run import once_per_run
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.services import services_of_nodes


@dataclass
class Appends:
    """The appends to one event store: the position after each, and its time."""

    positions: list[int] = field(default_factory=list)
    times_ns: list[int] = field(default_factory=list)
    leader: NodeId | None = None  # None if the store has a single server
    shown: int = 0  # the highest position that a copy has served, which is therefore committed

    def add(self, position: int, time_ns: int, *, is_new_leader: bool) -> None:
        """Record an append. A new leader may lack uncommitted appends, and then reuses their positions."""
        if is_new_leader:
            kept = bisect_left(self.positions, max(position, self.shown + 1))
            del self.positions[kept:], self.times_ns[kept:]
        if position > (self.positions[-1] if self.positions else 0):  # otherwise the store has only recorded a refusal
            self.positions.append(position)
            self.times_ns.append(time_ns)

    def between(self, after: int, until: int, since_ns: int) -> list[int]:
        """The times, from `since_ns` on, of the appends between two positions."""
        times_ns = self.times_ns[bisect_right(self.positions, after) : bisect_right(self.positions, until)]
        return [time_ns for time_ns in times_ns if time_ns >= since_ns]


@dataclass
class Copy:
    """One read model on one server."""

    building_since_ns: int | None = None  # None once it serves reads
    is_replaced: bool = False
    position: int = 0
    shown: int = 0  # the highest position that it has served
    worked_ns: int = 0  # time spent on `events`, after the warm-up
    events: int = 0


class ReadModels:
    """The lags, work and rebuilds of all read models, computed in one pass over a run's events."""

    def __init__(self, run: Recording) -> None:
        self.warm_up_ns, self.end_ns = run.warm_up_ns, run.end_ns
        self.service_of = services_of_nodes(run.topology)
        self.servers = run.topology.services
        self.stores: dict[str, Appends] = defaultdict(Appends)
        self.follows: dict[str, set[str]] = defaultdict(set)  # service -> the stores that it follows
        self.copies: dict[NodeId, dict[str, Copy]] = defaultdict(dict)
        self.lags_ns: list[int] = []
        self.rebuilds_ns: list[int] = []
        self._restarts: dict[NodeId, tuple[int, bool]] = {}  # when each node last started, and whether it had a model
        self._writers: dict[str, NodeId] = {}
        for observed in of_kinds(
            run.events, CallBegan, EventsKept, EventsShown, ModelReplaced, NodeStarted, RoleChanged
        ):
            node, time_ns = observed.node, observed.time_ns
            match observed.event:
                case CallBegan(function="follow", service=store):
                    self.follows[self.service_of[node]].add(store)
                case RoleChanged(role="leader"):
                    self.stores[self.service_of[node]].leader = node
                case NodeStarted():
                    self._restarts[node] = time_ns, bool(self.copies.get(node))
                case EventsKept(position):
                    self._append(node, position, time_ns)
                case EventsShown() as shown:
                    self._work(node, shown, time_ns)
                case ModelReplaced() as replaced:
                    self._replace(node, replaced, time_ns)

    def _append(self, node: NodeId, position: int, time_ns: int) -> None:
        service = self.service_of[node]
        if self.stores[service].leader in (None, node):
            self.stores[service].add(position, time_ns, is_new_leader=self._writers.get(service, node) != node)
            self._writers[service] = node

    def _work(self, node: NodeId, event: EventsShown, time_ns: int) -> None:
        if event.model not in self.copies[node]:  # a model added next to older ones is built from the first event
            started_ns, had_model = self._restarts.get(node, (0, False))
            self.copies[node][event.model] = Copy(started_ns if had_model else None)
        copy = self.copies[node][event.model]
        if copy.building_since_ns is None:
            copy.is_replaced = False
            if (
                time_ns >= self.warm_up_ns and copy.shown <= copy.position < event.position
            ):  # a position behind `shown` means a lost disk
                copy.worked_ns += event.worked_ns
                copy.events += event.position - copy.position
            self._show(node, copy, event.position, time_ns)
        copy.position = event.position

    def _replace(self, node: NodeId, event: ModelReplaced, time_ns: int) -> None:
        copies = self.copies[node]
        new = copies.setdefault(event.model, Copy())
        since_ns = time_ns if new.building_since_ns is None else new.building_since_ns
        self.rebuilds_ns.append(max(event.took_ns, time_ns - since_ns))  # `took_ns` counts from the last crash
        new.shown = max(copy.shown for copy in copies.values())
        for copy in copies.values():
            copy.is_replaced, copy.building_since_ns = copy is not new, None
        self._show(node, new, event.position, time_ns)

    def _show(self, node: NodeId, copy: Copy, position: int, time_ns: int) -> None:
        for name in self.follows[self.service_of[node]]:
            store = self.stores[name]
            self.lags_ns += [
                time_ns - appended_ns for appended_ns in store.between(copy.shown, position, self.warm_up_ns)
            ]
            store.shown = max(store.shown, position)
        copy.shown = max(copy.shown, position)

    def open_lags_ns(self) -> list[int]:
        """For each append and each serving copy that has not shown it: the time until the end of the run."""
        lags_ns: list[int] = []
        readers = dict.fromkeys(self.service_of[node] for node in self.copies)
        for node in (node for service in readers for node in self.servers[service]):
            copies = self.copies.get(node) or {"": Copy()}
            serving = (copy for copy in copies.values() if not copy.is_replaced and copy.building_since_ns is None)
            for copy in serving:
                for name in self.follows[self.service_of[node]]:
                    lags_ns += [
                        self.end_ns - at_ns for at_ns in self.stores[name].between(copy.shown, 1 << 62, self.warm_up_ns)
                    ]
        return lags_ns


@once_per_run
def read_models(run: Recording) -> ReadModels:
    """The read models of a run, at its end."""
    return ReadModels(run)
