"""A director between a fabric and the chaos controller, which can also describe the cluster's state at any moment.

It passes on only the events that the controller watches, so that a run is the same with it and without. Its snapshots
are reported with the run's progress; see `splitbrain.cluster.director.Director`.
"""

from collections.abc import Callable, Collection, Mapping
from typing import TYPE_CHECKING, Literal

import msgspec

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.history import OF_OPERATIONS
from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.control import Control, LinkRule
from splitbrain.cluster.director import Crashes, Director
from splitbrain.cluster.journal import FaultHealed, FaultInjected, NodePaused, NodeResumed, NodeStarted, NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording.long_history import ENDLESS_NS

if TYPE_CHECKING:
    from splitbrain.experiments.results.meters.meters import Metric

State = Literal["up", "down", "paused"]
LinkState = Literal["cut", "lossy", "slow", "troubled"]
WATCHED: tuple[type[Event], ...] = (
    RoleChanged,
    NodeStarted,
    NodeStopped,
    NodePaused,
    NodeResumed,
    FaultInjected,
    FaultHealed,
)
SERVERS_SHOWN = 64  # servers that a snapshot lists individually
LINKS_SHOWN = 16  # servers whose links to each other a snapshot lists


class NodeView(msgspec.Struct, frozen=True):
    """The state of a server."""

    name: str
    region: str
    state: State
    role: str  # "" where a system has none
    term: int
    faults: tuple[str, ...]  # names of the active faults that hit it


class FaultView(msgspec.Struct, frozen=True):
    """An active fault."""

    words: str
    injected_ns: int


class ClusterSnapshot(msgspec.Struct, frozen=True):
    """The state of the cluster at one moment. Times are ns since the start."""

    nodes: tuple[NodeView, ...]  # the first SERVERS_SHOWN servers
    states: dict[str, int]  # state -> how many of all servers
    links: dict[tuple[str, str], LinkState]  # of the first LINKS_SHOWN servers, those under a fault
    faults: tuple[FaultView, ...]
    metrics: tuple[Metric, ...] = ()  # if `about` was given


class WatchedDirector(Director):
    """Passes every call on to another director, and follows the events."""

    def __init__(
        self,
        director: Director,
        topology: Topology,
        about: Mapping[str, str] | None = None,
        workloads: Collection[str] = (),
        *,
        duration_ns: int = ENDLESS_NS,
    ) -> None:
        """`about`: the labels of the run's metrics, None: no metrics; `workloads`: their names."""
        self._director = director
        self._topology = topology
        self._meters = None
        if about is not None:
            from splitbrain.experiments.results.meters.meters import (
                PrometheusCollector,  # lazy: few runs export metrics
            )

            self._meters = PrometheusCollector(topology, dict(about), workloads, until_ns=duration_ns)
        self._wanted = None if director.watches is None else frozenset(director.watches)
        self._control: Control | None = None
        self._up: dict[NodeId, bool] = {}
        self._paused: set[NodeId] = set()
        self._roles: dict[NodeId, RoleChanged] = {}
        self._faults: dict[int, tuple[int, FaultInjected]] = {}

    @property
    def extra_drain_ns(self) -> int:
        return self._director.extra_drain_ns

    @property
    def calm_since_ns(self) -> int:
        return self._director.calm_since_ns

    @property
    def watches(self) -> tuple[type[Event], ...] | None:
        if self._wanted is None:
            return None
        mine = WATCHED if self._meters is None else (*WATCHED, *self._meters.watches)
        return tuple(dict.fromkeys((*self._wanted, *mine)))

    @property
    def acts_on(self) -> tuple[type[Event], ...] | None:
        """Only the events that the wrapped director watches."""
        return None if self._wanted is None else tuple(self._wanted)

    @property
    def over(self) -> bool:
        return self._director.over

    @property
    def stops_nodes(self) -> bool:
        return self._director.stops_nodes

    def crashes(self, topology: Topology) -> tuple[Crashes, ...]:
        return self._director.crashes(topology)

    def begin(self, control: Control, record: Callable[[Event], None]) -> None:
        self._control = control
        self._director.begin(control, record)

    def due_ns(self) -> int | None:
        return self._director.due_ns()

    def advance(self, now_ns: int) -> None:
        self._director.advance(now_ns)

    def end_schedule(self) -> None:
        self._director.end_schedule()

    def finish(self, now_ns: int) -> None:
        self._director.finish(now_ns)

    def observe(self, node: NodeId, event: Event, time_ns: int) -> None:
        """Follow an event, and pass it on if the director watches its kind."""
        match event:
            case _ if type(event) in OF_OPERATIONS:  # most events
                pass
            case RoleChanged():
                self._roles[node] = event
            case NodeStarted():
                self._up[node] = True
                self._paused.discard(node)
            case NodeStopped():
                self._up[node] = False
                self._roles.pop(node, None)
            case NodePaused():
                self._paused.add(node)
            case NodeResumed():
                self._paused.discard(node)
            case FaultInjected():
                self._faults[event.number] = (time_ns, event)
            case FaultHealed():
                self._faults.pop(event.number, None)
        if self._meters is not None:
            self._meters.observe(node, event, time_ns)
        if self._wanted is None or type(event) in self._wanted:
            self._director.observe(node, event, time_ns)

    def tell(self, now_ns: int) -> ClusterSnapshot:
        """The state of the cluster now."""
        from splitbrain.experiments.measure.recording.fault_details import shown_detail  # lazy: only for live views

        servers = self._topology.servers
        states: dict[str, int] = {}
        for node in servers:
            state = self._state(node)
            states[state] = states.get(state, 0) + 1
        return ClusterSnapshot(
            nodes=tuple(self._view(node) for node in servers[:SERVERS_SHOWN]),
            states=states,
            links=self._links(),
            faults=tuple(
                FaultView(f"{event.fault} {shown_detail(event)}".strip(), injected_ns)
                for injected_ns, event in list(self._faults.values())
            ),
            metrics=() if self._meters is None else tuple(self._meters.metrics(now_ns)),
        )

    def _view(self, node: NodeId) -> NodeView:
        role = self._roles.get(node)
        hit = tuple(event.fault for _, event in list(self._faults.values()) if node in event.nodes)
        return NodeView(
            name=self._topology.name(node),
            region=self._topology.regions[node],
            state=self._state(node),
            role=role.role if role is not None else "",
            term=role.term if role is not None else 0,
            faults=hit,
        )

    def _state(self, node: NodeId) -> State:
        if not self._up.get(node, False):
            return "down"
        return "paused" if node in self._paused else "up"

    def _links(self) -> dict[tuple[str, str], LinkState]:
        """The directed links between servers that a rule affects, each with the state of its worst rule."""
        if self._control is None:
            return {}
        shown = set(self._topology.servers[:LINKS_SHOWN])
        states: dict[tuple[str, str], LinkState] = {}
        order = ("cut", "lossy", "slow", "troubled")
        for rule in self._control.rules():
            state, name = link_state(rule), self._topology.name
            for source in shown.intersection(rule.sources):
                for target in shown.intersection(rule.targets) - {source}:
                    link = (name(source), name(target))
                    if link not in states or order.index(state) < order.index(states[link]):
                        states[link] = state
        return states


def link_state(rule: LinkRule) -> LinkState:
    """The effect of a rule on a link, in a word."""
    if rule.drop or rule.loss >= 1:
        return "cut"
    if rule.loss or rule.burst_loss or rule.flap_ns or rule.corrupt:
        return "lossy"
    return "slow" if rule.delay_ns or rule.drawn_delay or rule.jitter_ns or rule.bytes_s else "troubled"
