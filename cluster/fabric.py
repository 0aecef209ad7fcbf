"""The interface of a fabric, which runs nodes: its input and its result. `fabric_table.py` lists the fabrics."""

from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, nullcontext
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol

import msgspec

from splitbrain.actors.client import ClientSettings
from splitbrain.actors.node import Actor
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.actors.real.container import ContainerActor
from splitbrain.actors.routing import routing_of
from splitbrain.actors.settings import Settings
from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.cluster.failures import FabricError as FabricError
from splitbrain.cluster.failures import NodeFailed as NodeFailed
from splitbrain.cluster.models.capacity import MachineModel
from splitbrain.cluster.models.cpu import CpuModel
from splitbrain.cluster.models.distributions import Distribution
from splitbrain.cluster.models.latency import Profile
from splitbrain.cluster.models.nic import NicModel
from splitbrain.cluster.order_steps import Handover, OrderStep
from splitbrain.cluster.settings import TCP_TIMEOUT_NS, HostLoss, Transport
from splitbrain.cluster.steering import Turn
from splitbrain.cluster.system_kinds import EMULATED, SystemKind, system_kind
from splitbrain.cluster.topology import Topology

if TYPE_CHECKING:
    from splitbrain.cluster.processes.sent_paths import UserFiles

TOO_LATE_NS = 50_000_000  # for a handler, at the 99th percentile: a third of Raft's smallest election timeout
LONGEST_SLEEP_NS = 5_000_000  # of a host in real time, so that a stop goes unseen for this long at most


class ActorSpec(msgspec.Struct, frozen=True):
    """The actor of one node: an importable class and its settings."""

    kind: type[Actor]
    settings: Settings


class DiskModel(msgspec.Struct, frozen=True, kw_only=True):
    """How every disk behaves without faults."""

    fsync_ns: int | Distribution  # from the start of a sync until its records are durable
    throughput_bytes_s: int | None = None  # a sync also takes the time to write its bytes; None: no limit
    real: bool = True  # on the Ray fabric: call fdatasync as well


class Setup(msgspec.Struct, frozen=True, kw_only=True):
    """One run, as a fabric needs it."""

    name: str  # of the run, for process and actor names
    seed: int
    topology: Topology
    latency: str | Profile  # a profile, or its name
    inside_region_rtt_ns: int | None
    disk: DiskModel
    cpu: CpuModel | None = None  # of each server; None: handling takes no time
    cpus: dict[str, CpuModel] = {}  # of each server of these services, in place of `cpu`
    nic: NicModel | None = None  # of each server; None: sending takes no time
    transport: Transport = "datagram"
    tcp_timeout_ns: int = TCP_TIMEOUT_NS
    machine: MachineModel | None = None  # on the simulator: cores that all hosts share, in place of `cpu`
    actors: tuple[ActorSpec, ...]  # one per node, by id
    duration_ns: int  # the workload's end, when the controller heals everything
    drain_ns: int  # how long the run may go on after that: for open operations, and a final phase
    warm_up_ns: int = 0  # the time at the start that is not measured
    density: int = 1
    fits_density: bool = False  # on a Ray cluster: its cores decide the density of the hosts' processes
    host_loss: HostLoss = "fail"  # on Ray: what to do when a host is lost without a fault
    record: str = "events"  # a level of `splitbrain.cluster.journal.KEPT`
    script: tuple[Turn, ...] | None = None  # on Ray: the order of steps that hosts follow; None: any order
    order: tuple[OrderStep, ...] | None = None  # on the simulator: the steps that make up the workload
    handover: Handover | None = None  # None: the order begins with the run
    checked: bool = False  # check the actor's invariants after each handler; not on unsteered hosts
    keeps_states: bool = False  # record each server's `FinalState`
    faults: tuple[str, ...] = ()  # the names of the faults in the schedule; containers need hooks for some
    tcp_segments: bool = True
    tcp_reconnect_every_ns: int = 0
    any_timer: bool = False  # in an order: any pending timer may fire, and none must
    private_state: tuple[str, ...] = ()  # on the simulator: state in classes and modules that each server has a copy of
    strict_sends: bool = True  # check a user's handlers, and what they pass to their node
    checks_linearizable: bool = False  # whether the values of replies must be hashable
    log_patterns: tuple[str, ...] = ()  # regular expressions; a real server emits `Logged` for each line that matches
    early_sends: bool = True  # a send of a user's server does not wait for its handler's later writes

    @property
    def has_containers(self) -> bool:
        """Whether the nodes are real servers and their clients. A run never mixes these with emulated nodes."""
        return issubclass(self.actors[0].kind, ContainerActor)

    @property
    def has_programs(self) -> bool:
        """Whether the servers are programs. A run never mixes these with other servers."""
        return bool(self.actors) and issubclass(self.actors[0].kind, ProcessActor)

    @property
    def has_clients_without_routing(self) -> bool:
        """Whether some workload has no `Routing`, as when its class has a field of its own with that name."""
        pools = (spec.settings for spec in self.actors if isinstance(spec.settings, ClientSettings))
        return any(routing_of(pool.workload) is None for pool in pools)

    @property
    def system_kind(self) -> SystemKind:
        """The kind of the servers."""
        if not self.actors:
            return EMULATED
        return system_kind(self.actors[0].kind, getattr(self.actors[0].settings, "clock", None))

    @property
    def has_real_time_programs(self) -> bool:
        """Whether the servers are programs that run on the machine's clock."""
        return self.has_programs and not self.system_kind.can("step")

    @property
    def begins_with_order(self) -> bool:
        """Whether an order decides all steps from the start."""
        return self.order is not None and self.handover is None

    @property
    def models_tcp(self) -> bool:
        """Whether messages go through the model of TCP. Real servers have their kernel's."""
        return self.transport == "tcp" and not self.has_containers


class Progress(msgspec.Struct, frozen=True):
    """The progress of a run, for display."""

    now_ns: int
    duration_ns: int
    answered: int  # operations that have succeeded so far
    failed: int
    leader: str | None
    faults: tuple[str, ...]  # descriptions of the active faults
    p50_ns: int | None = None  # latency of the successful operations so far, to within 1.6%
    p99_ns: int | None = None
    recent_p50_ns: int | None = None  # the same since the previous report
    recent_p99_ns: int | None = None
    told: Any = None  # what `Director.tell` returned
    boot: str = ""  # what the run is waiting for, before time 0
    warnings: tuple[str, ...] = ()  # all that the hosts on Ray have sent so far
    leaders: dict[str, str | None] = {}  # by service, for each that has had one
    is_over: bool = False  # the run is being analysed; the other values are those of its last report
    overtime_ns: int = 0  # on Ray, how long it has gone on beyond its duration, as in its final phase

    @classmethod
    def before_start(cls, duration_ns: int, boot: str) -> Progress:
        """The progress of a run that waits for `boot`."""
        return cls(0, duration_ns, answered=0, failed=0, leader=None, faults=(), boot=boot)


def with_director_data(progress: Progress, director: Director) -> Progress:
    """A copy of `progress` with the director's extra data in `told`."""
    return msgspec.structs.replace(progress, told=director.tell(progress.now_ns))


class SharedState(msgspec.Struct, frozen=True):
    """State in a user's class or module, which belongs to no server."""

    name: str  # such as Store.values
    line: str = ""  # that defines it, with its file
    words: tuple[str, ...] = ()  # with which any code can refer to it, such as Store and values
    is_random: bool = False  # whether it is a random generator

    def __str__(self) -> str:
        return f"{self.name} ({self.line})" if self.line else self.name


class FabricResult(msgspec.Struct, frozen=True, kw_only=True):
    """A fabric's summary of a run; everything else is in the journals."""

    digest: str | None
    messages: int
    wall_s: float
    virtual_s: float | None
    interrupted: bool = False
    notes: tuple[str, ...] = ()
    too_small: bool = False  # the machine could not keep up, so the run's latencies include much lag
    start_s: float | None = None  # until all nodes ran, on Ray
    memory_mb: float | None = None  # of the hosts' processes at the end, on Ray
    machines: dict[str, tuple[str, ...]] = {}  # on a Ray cluster: the names of the nodes, by their machine's address
    shared: tuple[SharedState, ...] = ()  # on the simulator: what the run has changed, or has made private


def unwatched(*_: object) -> None:
    """A `watch` that ignores the progress, so that no fabric has to count events for it."""


class Fabric(Protocol):
    """Run all nodes to the end and journal what happens under `folder / "journal"`.

    Raises FabricError. An interrupt (KeyboardInterrupt) ends the run early with `interrupted` set.
    """

    def __call__(
        self, setup: Setup, director: Director, folder: Path, watch: Callable[[Progress], None], **options: Any
    ) -> FabricResult: ...


MAP_TASKS = "splitbrain.cluster.ray_fabric.tasks:map_tasks"
RUNS_THAT_FIT = "splitbrain.cluster.ray_fabric.memory:runs_that_fit"
RESERVE = "splitbrain.cluster.ray_fabric.reservation:reserve"
WAITING_FOR_MACHINES = "waiting for machines that are in use or don't respond; see `ray status`"


def load_fabric(name: str) -> Fabric:
    """The fabric of this name, imported now. Raises KeyError."""
    fabric: Fabric = _imported(FABRIC_TABLE[name].run)
    return fabric


def fabric_session(name: str, address: str | None) -> AbstractContextManager[None]:
    """Resources that several runs of a fabric can share, such as a Ray cluster. Raises FabricError if unavailable."""
    if (shared := FABRIC_TABLE[name].session) is None:
        return nullcontext()
    session: AbstractContextManager[None] = _imported(shared)(address)
    return session


def map_function(
    function: Callable[..., Any],
    items: Iterable[Any],
    *,
    address: str | None,
    files: UserFiles | None = None,
    deadline_s: float | None = None,
) -> Iterator[tuple[int, Any]]:
    """Apply a function to items over Ray's workers; see `splitbrain.cluster.ray_fabric.tasks.map_tasks`."""
    tasks: Iterator[tuple[int, Any]] = _imported(MAP_TASKS)(
        function, items, address=address, files=files, deadline_s=deadline_s
    )
    return tasks


def reserve_machines(topology: Topology, *, side_by_side: bool) -> AbstractContextManager[list[str]] | None:
    """Reserve machines of the Ray cluster for a run; see `splitbrain.cluster.ray_fabric.reservation.reserve`."""
    reservation: AbstractContextManager[list[str]] | None = _imported(RESERVE)(topology, side_by_side=side_by_side)
    return reservation


def runs_in_memory(hosts: int, nodes: int) -> int:
    """How many runs of this size fit on this machine's Ray; see `ray_fabric/memory.py`."""
    runs: int = _imported(RUNS_THAT_FIT)(hosts, nodes)
    return runs


def _imported(path: str) -> Any:
    module, _, name = path.partition(":")
    return getattr(import_module(module), name)
