"""The base class of directors, which inject faults: a fabric calls them while the nodes run."""

from collections.abc import Callable
from typing import Any, NamedTuple

from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.control import Control
from splitbrain.cluster.topology import Topology


class Crashes(NamedTuple):
    """A forecast: up to `size` of these servers crash, and that happens up to `times` times."""

    servers: frozenset[NodeId]
    size: int
    times: int
    with_hosts: bool = False  # whether the other nodes of their hosts crash too


class Director:
    """Injects faults while the nodes run, as the chaos controller does. This one injects none.

    A fabric calls `begin` once, `advance` when `due_ns` has come, `observe` for each event that nodes emit, and
    `finish` at the end, on an error and on an interrupt. Times are ns since the start.
    """

    @property
    def over(self) -> bool:
        """Whether the run must end now."""
        return False

    @property
    def watches(self) -> tuple[type[Event], ...] | None:
        """The events that `observe` needs; None: all, which slows a busy run on Ray down."""
        return None

    @property
    def acts_on(self) -> tuple[type[Event], ...] | None:
        """The events after which `due_ns` may change; None: all of them."""
        return self.watches

    @property
    def extra_drain_ns(self) -> int:
        """How much longer than its setup's `drain_ns` the run may go on. It is read when the workloads end."""
        return 0

    @property
    def calm_since_ns(self) -> int:
        """When a fault last ended, or a step last started a server. Until then a server may lack what it needs.

        A rollout counts only by its starts, since it may last only because it waits for a server that is stuck.
        """
        return 0

    @property
    def stops_nodes(self) -> bool:
        """Whether it may stop and restart nodes."""
        return False

    def crashes(self, topology: Topology) -> tuple[Crashes, ...]:
        """The crashes that it may cause; the Ray fabric keeps a spare process ready for each host that they kill."""
        return (Crashes(frozenset(topology.servers), 1, 1, with_hosts=True),) if self.stops_nodes else ()

    def begin(self, control: Control, record: Callable[[Event], None]) -> None:
        """Called before the run with the fault primitives, and the function that records an event in the journal."""

    def due_ns(self) -> int | None:
        """When to call `advance` next; None: never."""
        return None

    def advance(self, now_ns: int) -> None:
        """Perform all actions that are due."""

    def observe(self, node: NodeId, event: Event, time_ns: int) -> None:
        """Called for an event that a node emitted."""

    def end_schedule(self) -> None:
        """Inject and heal nothing more until `finish`."""

    def finish(self, now_ns: int) -> None:
        """Heal all faults, and inject no more."""

    def tell(self, now_ns: int) -> Any:
        """Extra data for the run's progress, returned in `Progress.told`. Must have no side effects."""
        return None
