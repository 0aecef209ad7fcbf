"""A recording: the data of a finished run, in the form that checkers read."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import chain
from typing import TYPE_CHECKING, Any, Literal, TypeAlias

import msgspec

from splitbrain.actors.guarantees import RETRIED_CALLS, Quorums, SettleTimes
from splitbrain.actors.history import Abandoned, Invoke, Operation, Return
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.operator import CommandDone
from splitbrain.actors.state.quorum_system import MAJORITIES, QuorumSystem
from splitbrain.cluster.fault_description import Action, TimedAction, Wording
from splitbrain.cluster.journal import (
    Deployed,
    DiskSynced,
    FaultHealed,
    FaultInjected,
    FaultSkipped,
    FaultTouched,
    Handled,
    HostClock,
    Links,
    MessageSent,
    NodeStarted,
    NodeStopped,
    OperationSeen,
    ToldItself,
    Traffic,
    Waited,
)
from splitbrain.cluster.models.link_rule import LinkTrouble
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording.fault_traits import TRAITS_BY_NAME, UNKNOWN, FaultTraits
from splitbrain.experiments.measure.recording.sides import Sides

if TYPE_CHECKING:
    from splitbrain.experiments.measure.recording.service_counts import ServiceCounts


class FaultRecord(msgspec.Struct, frozen=True, kw_only=True):
    """One injection of a fault. Times are ns since the start of the run."""

    number: int
    fault: str
    planned_ns: int
    injected_ns: int
    healed_ns: int | None  # None if it was not healed before the recording ends
    nodes: tuple[NodeId, ...]
    detail: str
    step: str = ""  # the step's name in the schedule, if it has one
    messages: int = 0  # messages that it dropped, delayed, duplicated or corrupted
    declared: FaultTraits | None = None  # as its class declares them; None if the record was made without a plan
    links: tuple[Links, ...] | None = None  # all that it laid rules on; None if that is not known
    split: Sides | None = None  # what `links` separate
    key: str = ""  # the step's key in the plan; "" if it was not recorded
    is_on_disk_calls: bool = False  # whether it acts on writes or syncs, and the run has recorded if it affected any
    troubles: tuple[LinkTrouble, ...] = ()  # as in `FaultHealed`
    injection_took_ns: int = 0  # until `injected_ns`; 0 in the simulator, or if it was not recorded
    heal_took_ns: int = 0  # until `healed_ns`, likewise
    actions: tuple[Action, ...] | None = None  # what its injection did; None if that was not recorded
    disk_actions: tuple[TimedAction, ...] = ()  # as in `FaultHealed`
    wording: Wording | None = None  # of a user's fault or a planned stop; views call `wording_of`, which covers all

    @property
    def traits(self) -> FaultTraits:
        """What its kind of fault can do."""
        return self.declared or TRAITS_BY_NAME.get(self.fault, UNKNOWN)

    @property
    def began_ns(self) -> int:
        """When the controller began to inject it. Unlike `earliest_ns`, it leaves out a wait for the step's turn."""
        return self.injected_ns - self.injection_took_ns

    @property
    def earliest_ns(self) -> int:
        """The earliest time of its effect: real processes feel it before its injection is recorded."""
        return min(self.planned_ns, self.injected_ns)

    @property
    def sides(self) -> Sides | None:
        """The sides of a partition; None for a ring, and for any other fault."""
        return self.split


class Observed(msgspec.Struct, frozen=True, gc=False):
    """An event that a node emitted, or that the fabric recorded about it."""

    time_ns: int
    node: NodeId
    event: Event


class Unsent(msgspec.Struct, frozen=True):
    """An operation of an open loop that was given up before it was sent."""

    node: NodeId  # the client node
    intended_ns: int
    workload: str = ""
    given_up_ns: int = 0  # when its client node gave it up; 0: unknown


class ServiceInfo(msgspec.Struct, frozen=True):
    """The facts about a service that come from the plan, not the journal. `Recording` documents the first two."""

    deciders: tuple[NodeId, ...]
    system_events: tuple[type[Event], ...]
    model: str | None = None  # for linearizability, as the file names it; None: that of its clients' workload
    settle_times: SettleTimes = SettleTimes()
    quorums: dict[str, Quorums] = {}  # by workload; empty if the system has no configurable quorums
    shows_calls: bool = False  # whether the recording has all of its calls to other services
    only_coordinates: bool = False  # whether it stores none of its callers' keys
    has_voters: bool = False  # whether it declares servers of which a quorum is enough to answer
    longest_timeout_ns: int = 0  # see `Actor.longest_wait_ns`
    has_invariants: bool = True  # whether its class states any, or runs inside a replica, which has those of Raft
    unchecked: str = ""  # why some of its invariants are never checked
    keeps_last_write: bool = False  # whether it settles a conflict by dropping all but the last write
    has_cpu: bool = False  # whether its servers' CPUs are modelled
    calls: tuple[str, ...] = ()  # the services that its class declares it calls
    retried_calls: tuple[str, ...] = RETRIED_CALLS  # the functions that it calls until they answer
    tied_servers: tuple[tuple[NodeId, ...], ...] = ()  # groups that a workload's `failover` may keep its clients with
    quorum_system: QuorumSystem = MAJORITIES  # which of its voters can commit, and which can elect


Reaches: TypeAlias = Mapping[NodeId, int]
"""The largest log index that each node knew to be committed. A node that knew of none is left out."""


def furthest(reaches: Reaches | None) -> int | None:
    """The largest of some reaches; None if there are none."""
    return max(reaches.values()) if reaches else None


class FinalRecord(msgspec.Struct, frozen=True):
    """How far the final phase of a run got. Times are ns since the start of the run."""

    healed_ns: int
    wait_from_ns: int | None = None  # when all other operations had ended; None if the run was interrupted earlier
    reads_from_ns: int | None = None
    traffic: Traffic | None = None  # before the wait
    reaches: Reaches | None = None  # before the wait; None: see the recording's events

    @property
    def wait_ns(self) -> int:
        """How long the wait lasted; 0 if it did not end."""
        return 0 if self.wait_from_ns is None or self.reads_from_ns is None else self.reads_from_ns - self.wait_from_ns


MeterKind: TypeAlias = Literal["counter", "gauge"]


class OwnFunctions(msgspec.Struct, frozen=True):
    """The user's own checks and metrics in a run's plan, by name."""

    checks: dict[str, str] = {}  # path/to/file.py:function
    metrics: dict[str, str] = {}
    meters: dict[str, MeterKind] = {}  # those that the code of its systems names
    stored: dict[str, float | str] = {}  # of a run that is not trusted: each metric's value, or why it has none


class Recording(msgspec.Struct, frozen=True, kw_only=True):
    """The history, events and faults of one run, finished or interrupted."""

    topology: Topology
    duration_ns: int  # planned; less if a stop condition began the final phase early
    warm_up_ns: int
    end_ns: int  # the last entry's time: before the planned end if the run was stopped or interrupted
    history: Sequence[Operation]  # in order of invocation; a `LongHistory` if it is too long for memory
    abandoned: list[Unsent] = []  # operations that no client process was free for
    events: Sequence[Observed]  # all but invokes, returns and faults, in order of time
    messages: list[Observed] = []  # `MessageSent`, at the level of recording that keeps them
    faults: list[FaultRecord]  # in order of injection
    skipped: list[FaultSkipped]
    traffic: Traffic  # summed over hosts
    models: dict[str, str] = {}  # workload -> its model for linearizability
    balances: dict[str, tuple[int, ...]] = {}  # workload -> the first balance of each account, if it is a bank
    closed_loops: frozenset[str] = frozenset()  # the workloads without a rate
    late_margins_ns: dict[str, int] = {}  # by workload
    rate_changes_ns: tuple[int, ...] = ()  # when each workload with phases first changes the load
    measured_changes_ns: tuple[int, ...] = ()  # the same after the warm-up, in order and each time once
    idle_spans: dict[str, tuple[tuple[int, int], ...]] = {}  # by workload, its phases with a rate of 0
    clock_bound_ns: int = 0  # how far two hosts' clocks may be apart
    within_ns: dict[str, int] = {}  # checker -> the bound that the file sets instead of the default
    levels: dict[str, Sequence[str]] = {}  # checker -> the isolation levels that the file sets instead of the default
    deciders: tuple[NodeId, ...] | None = None  # the servers that vote at first; None: all servers
    system_events: tuple[type[Event], ...] | None = None  # the kinds that its servers emit and it records; None: any
    unrecorded: frozenset[type[Event]] = frozenset()  # kinds that its nodes may emit, and its level leaves out
    looked: bool = False  # whether the invariants of actors were checked during the run
    copies_may_differ: bool = False  # whether its services could refuse one copy of a request and carry out another
    stored_verdicts: Mapping[str, Any] | None = None  # by checker, if the user's files must not be loaded
    own: OwnFunctions = OwnFunctions()
    known_of: dict[str, ServiceInfo] = {}  # by service, if there are several
    reach: int | None = None  # the largest log index that a node knew to be committed; None: see `events`
    reaches: Reaches | None = None  # the same by node, so that a service's view needs no pass over the journal
    counts: ServiceCounts | None = None  # set in a service's view; None: count from `events`
    whole: Recording | None = None  # in a service's view: the recording of all services
    all_workloads: Sequence[Operation] | None = None  # in a workload's view: the history of all workloads
    final: FinalRecord | None = None  # None: it has no final phase
    reads_may_meet_writes: bool = True  # False if its workloads read no key that one of them may write
    needs_coverage: bool = False  # whether a check that could not have failed is unknown
    has_order: bool = False  # whether an order chose its steps, so that messages may be late or lost without a fault
    is_settled: bool = False  # whether its last reads are final reads, which get no allowance for work under way
    has_users_system: bool = False  # whether a user's class gave its results, which may then have any shape

    @property
    def asked_until_ns(self) -> int:
        """When clients stopped sending: at the planned time, or at the run's end if that was earlier."""
        return min(self.duration_ns, self.end_ns)

    def quorum_system_of(self, service: str) -> QuorumSystem:
        """The quorums of a service's voters; majorities if the recording has no facts about it."""
        known = self.known_of.get(service)
        return MAJORITIES if known is None else known.quorum_system

    @property
    def untrusted_models(self) -> list[str]:
        """The user-defined models that the run names, if they must not be loaded."""
        models = () if self.stored_verdicts is None else self.models.values()
        return sorted({str(model) for model in models if ":" in str(model)})

    def fault_end_ns(self, fault: FaultRecord) -> int:
        """When a fault was healed; the end of the recording if it never was."""
        return self.end_ns if fault.healed_ns is None else fault.healed_ns

    def restarted_by(self, fault: FaultRecord) -> tuple[NodeId, ...] | None:
        """The servers of a rollout whose turn came before its end; None for any other fault."""
        if not fault.traits.is_rollout:
            return None
        stops, end_ns = of_kinds(self.events, NodeStopped), self.fault_end_ns(fault)
        stopped = {stop.node for stop in stops if fault.earliest_ns <= stop.time_ns <= end_ns}
        return tuple(node for node in fault.nodes if node in stopped)

    def delay_end_ns(self, fault: FaultRecord) -> int:
        """When a fault stopped delaying work. A permanent change, such as an upgrade, ends with its last restart."""
        end_ns = self.fault_end_ns(fault)
        if not fault.traits.stays:
            return end_ns
        starts = (start.time_ns for start in of_kinds(self.events, NodeStarted) if start.node in fault.nodes)
        return max([end_ns if end_ns < self.asked_until_ns else fault.injected_ns, *starts])


TRACED: frozenset[type[Event]] = frozenset((ToldItself, Handled, DiskSynced, OperationSeen, Waited, Deployed))
"""Events that only traces use; `experiments.views.exporters.spans` reads them from the journal."""

ELSEWHERE: frozenset[type[Event]] = TRACED | frozenset(
    (
        Invoke,
        Return,
        Abandoned,
        FaultInjected,
        FaultHealed,
        FaultTouched,
        FaultSkipped,
        MessageSent,
        Traffic,
        HostClock,
    )
)
"""Events that `record` puts into other fields than `events`, or leaves out."""


class IndexedEvents:
    """A base class of collections of events that can select kinds faster than by reading all events."""

    def of_kinds(self, kinds: tuple[type[Event], ...]) -> Iterator[Observed]:
        """The events of some kinds, in order."""
        raise NotImplementedError

    @cached_property
    def derived(self) -> dict[object, Any]:
        """Results that several readers of these events share. Each key names the function that computes it."""
        return {}


class HeldEvents(list[Observed], IndexedEvents):
    """Events in memory, with an index by kind."""

    @cached_property
    def _indexes(self) -> dict[type[Event], list[int]]:
        indexes: dict[type[Event], list[int]] = defaultdict(list)
        for index, observed in enumerate(self):
            indexes[type(observed.event)].append(index)
        return dict(indexes)

    def of_kinds(self, kinds: tuple[type[Event], ...]) -> Iterator[Observed]:
        indexes = chain.from_iterable(self._indexes.get(kind, ()) for kind in dict.fromkeys(kinds))
        return map(self.__getitem__, sorted(indexes))


def reports_commands(recording: Recording) -> bool:
    """Whether the system reports the end of a command; otherwise commands are not judged."""
    emitted = recording.system_events
    return emitted is None or CommandDone in emitted


def of_kinds(events: Iterable[Observed], *kinds: type[Event]) -> Iterator[Observed]:
    """The events of some kinds, in order; for a recording's events this is cheap for rare kinds."""
    if isinstance(events, IndexedEvents):
        return events.of_kinds(kinds)
    return (observed for observed in events if isinstance(observed.event, kinds))


def derived_from(events: Iterable[Observed]) -> dict[object, Any]:
    """The cache of what follows from a recording's events; for other events, a new one."""
    return events.derived if isinstance(events, IndexedEvents) else {}
