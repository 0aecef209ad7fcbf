"""The node API: the calls that an actor may make, and the methods that it must have.

A protocol is a state machine. A fabric (the simulator, or Ray) gives it a `Node` and calls its handlers. The calls that
a handler makes are recorded, and executed once it has returned. Nothing here depends on the fabric.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from inspect import isasyncgenfunction, iscoroutinefunction, isgeneratorfunction
from random import Random
from types import FunctionType
from typing import TYPE_CHECKING, Any, ClassVar, Protocol, TypeAlias

import msgspec

from splitbrain.actors.fault_model import Bound
from splitbrain.actors.guarantees import RETRIED_CALLS, Quorums, SettleTimes
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.request import Redirect, Referral, Request, TimedRequest, WrongIncarnation
from splitbrain.actors.routing import Choice
from splitbrain.actors.settings import Settings, waits_ns

if TYPE_CHECKING:
    from splitbrain.actors.caller import Slot
    from splitbrain.actors.client import Client


class Stored(msgspec.Struct):
    """The contents of a node's disk at start-up: the last saved facts, the logs, and the last snapshot."""

    facts: dict[str, Any] = {}
    logs: dict[str, list[Any]] = {}
    snapshot: Any = None
    rotten: dict[str, int] = {}  # log -> its former length, if it was truncated at a bad checksum in its middle


class Node(Protocol):
    """An actor's interface to the outside world: clocks, randomness, network, timers and disk.

    A sent message or an emitted event leaves the node only once all earlier saves, by any handler, are durable. So a
    peer never receives a promise that is not on disk, if you save first: a message that is sent before a handler's
    first write does not wait for that write. Timers and random draws don't wait for the disk.

    An event leaves before a write only if such an early message follows it, and an `append` of no items is no write.
    Built-in systems hold each message for all writes of its handler. In their subclasses, a message leaves early only
    if one of your functions causes first the send and then the write, and no earlier message of the handler is held.

    These mistakes raise in the line that makes them: a receiver that is no node's id or has no handler for the
    message; a `Reply` with an unknown error, or to a command that no client sent; a message or an event that can't be
    encoded, and on Ray such a saved value; a timer's delay that is no number.
    """

    @property
    def id(self) -> NodeId:
        """This node's id, by which others send to it."""

    @property
    def incarnation(self) -> int:
        """How often this node has started before: 0 at first."""

    @property
    def version(self) -> int:
        """The code version that this node runs, if a fault has set one; 0 if its settings decide."""

    @property
    def memory_left(self) -> float:
        """The fraction of its machine's memory that this node may use: 1, unless a fault has reduced it."""

    @property
    def peers(self) -> Sequence[NodeId]:
        """All servers of this node's service, itself included. For a client node, the servers that it calls."""

    @property
    def services(self) -> Mapping[str, Sequence[NodeId]]:
        """The servers of each service, by its name; shared by all nodes."""

    @property
    def regions(self) -> Sequence[str]:
        """The region of every node, by id, clients included; shared by all nodes."""

    def now_ns(self) -> int:
        """This node's wall clock, in nanoseconds since 1970. It may be wrong, drift and jump."""

    def monotonic_ns(self) -> int:
        """This node's monotonic clock, in nanoseconds from an arbitrary origin. It never jumps."""

    def random(self, name: str) -> Random:
        """A separate random stream for each (seed, node, name, incarnation): the only source of randomness."""

    def send(self, to: NodeId, message: Message) -> None:
        """Send a message, which may get lost. A message to itself arrives once all earlier saves are durable."""

    def send_unsaved(self, to: NodeId, message: Message) -> None:
        """Send without waiting for the disk: for messages that stay true even if this node loses its unsaved state.

        For example, a Raft leader may send log entries this way, but a voter must not send its vote.
        """

    def set_timer(self, name: str, after_ns: int, value: Any = None) -> None:
        """Call the timer's handler once, `after_ns` from now. Replaces a pending timer of the same name and value.

        With 0 or less, the timer fires after the messages that have already arrived, which is useful for batching. A
        crash cancels all timers.

        Subclasses of multi-Raft, of Raft with `like_etcd` and of `ReplicatedService` can't use `value` or `has_timer`.
        There, keep the deadlines in an attribute, and set one timer for the earliest.

        Args:
            value: passed to the handler, unless it is None. There is one timer for each value, which may be anything
                that a message can hold. Interleavings and traces add it to the name, as in `retry(7)`.
        """

    def cancel_timer(self, name: str, value: Any = None) -> None:
        """Cancel the timer of this name and value, if one is set."""

    def has_timer(self, name: str, value: Any = None) -> bool:
        """Whether the timer of this name and value is set, and has not yet fired."""

    def save(self, **facts: Any) -> None:
        """Write named values to disk, to survive a crash. A handler's saves, appends and cuts are one atomic record."""

    def append(self, log: str, items: Sequence[Any]) -> None:
        """Add items to the end of a log on disk."""

    def cut(self, log: str, length: int) -> None:
        """Truncate a log on disk to its first `length` items."""

    def snapshot(self, state: Any, *, log: str, drop: int) -> None:
        """Replace the snapshot on disk, and drop the first `drop` items of a log, which it covers."""

    def load(self) -> Stored:
        """Read the contents of the disk. Call it once, when the actor starts."""

    def fails(self, point: str) -> bool:
        """Whether the named failure point must fail now, because a `buggify` fault is active.

        Source: FoundationDB's "buggify", which makes rare cases common at points that the authors mark in the code.
        """

    def emit(self, event: Event) -> None:
        """Send an event to observers. Costs almost nothing without any."""

    def count(self, name: str, amount: float = 1) -> None:
        """Add to a counter. The metric of this name is the sum over all servers and restarts after the warm-up."""

    def gauge(self, name: str, value: float) -> None:
        """Set a gauge, until the next call or a crash. The run's metric is its largest value after the warm-up."""


Handler = Callable[[Any, NodeId, Any], None]
TimerHandler = Callable[..., None]
# For a class whose subclasses add timers: from `Actor.timers`, mypy infers a table of only that class's methods.
TimerTable = dict[str, Callable[[Any], None] | Callable[[Any, Any], None]]

Growing: TypeAlias = str | tuple[str | int, ...]
"""The name of a value that never decreases: a string, or a tuple of parts."""


class Actor:
    """The base class of protocols: the state machine of one node.

    A subclass fills `handlers` and `timers`, and reads `node.load()` in `start`.

    A message or a timer that isn't in its table is a bug, and raises KeyError.
    List the attributes that hold in-memory state in `volatile`; `state` and `restore` are both derived from it.
    """

    __slots__ = ("node",)  # a subclass without slots has a dict, as usual

    settings_type: ClassVar[type[Settings]] = Settings
    handlers: ClassVar[Mapping[type[Message], Handler]] = {}
    timers: ClassVar[Mapping[str, TimerHandler]] = {}
    events: ClassVar[tuple[type[Event], ...]] = ()
    logs: ClassVar[Mapping[str, Any]] = {}  # the item type of each log on disk
    beyond_model: ClassVar[tuple[str, ...]] = ("bit_rot", "lost_writes", "misdirected_read", "wipe")
    """Faults that this system does not claim to survive. Named mixes omit them unless a file requests them."""
    refills_lost_disk: ClassVar[bool] = False
    """Whether the others refill one server that returns empty. Scenarios then try that, although mixes omit `wipe`."""
    supported_faults: ClassVar[tuple[str, ...] | None] = None
    """The only faults that can be injected into it, by their names in files; None: all. Others are refused."""
    safe_with_any_timing: ClassVar[bool] = False
    """Whether its safety does not depend on time, so that a search may fire any pending timer. False for a lease."""
    is_repeatable: ClassVar[bool] = True  # whether the seed alone determines what it does on the simulator
    retried_calls: ClassVar[tuple[str, ...]] = RETRIED_CALLS
    """Functions of other services that it retries until they answer. Meanwhile a last read can't prove a lost write."""
    client_type: ClassVar[type[Client] | None] = None  # the class of its clients, if not the default `Client`
    leader_names: ClassVar[tuple[str, ...]] = ()  # aliases of `leader` in schedules, such as coordinator
    calls_model: ClassVar[str | None] = None  # the model of its functions, for checkers: see `Workload.model`
    any_server: ClassVar[bool] = False  # whether a client may send each operation to another server
    client_choice: ClassVar[Choice | None] = None
    """What `routing: {choose: auto}` means for it. None: "nearest" with `any_server`, else "session"."""
    only_coordinates: ClassVar[bool] = False  # whether it stores none of the keys of the services that call it
    versions: ClassVar[int] = 1  # the latest version of its code and messages; it can read all earlier ones
    snapshot_type: ClassVar[Any] = None  # the type of a snapshot on disk, if the actor makes any
    volatile: ClassVar[Mapping[str, Any]] = {}  # attribute -> type, in a fixed order

    def __init_subclass__(cls) -> None:
        """Make the handler tables use a subclass's overrides."""

        def latest(handler: Any) -> Any:
            return getattr(cls, getattr(handler, "__name__", ""), handler)

        for table, example in (("handlers", "{Request: on_request}"), ("timers", '{"tick": on_tick}')):
            if not isinstance(getattr(cls, table), Mapping):
                raise TypeError(f"{cls.__name__}.{table} must be a mapping to methods, such as {example}")
        for hook in ("drain_before_stop", "is_ready_after_restart"):
            if iscoroutinefunction(getattr(cls, hook)):  # a coroutine would count as True
                raise TypeError(f"{cls.__name__}.{hook} can't be async; start the work, and return whether it is done")
        cls.handlers = {message: latest(handler) for message, handler in cls.handlers.items()}
        if Request in cls.handlers:
            cls.handlers.setdefault(TimedRequest, cls.handlers[Request])
        if Redirect in cls.handlers:
            cls.handlers.setdefault(WrongIncarnation, cls.handlers[Redirect])
            cls.handlers.setdefault(Referral, cls.handlers[Redirect])
        cls.timers = {name: latest(handler) for name, handler in cls.timers.items()}

    @classmethod
    def deciders(cls, settings: Any, servers: int) -> tuple[NodeId, ...]:
        """The initial voters, a majority of which must be up. By default, all servers."""
        return tuple(range(servers))

    @classmethod
    def _first_spares(cls, settings: Any, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
        """Those of its servers that are no members at the start."""
        return ()

    @classmethod
    def _announced_spares(cls, settings: Any, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
        """Those of its servers that callers avoid until they are announced as members; see `member_news.py`."""
        return ()

    def __init__(self, node: Node, settings: Settings) -> None:
        self.node = node

    @classmethod
    def made_for(cls, node: Node, settings: Any) -> Actor:
        """Create the actor for a node: an instance of this class. Override it to choose a class for each node."""
        return cls(node, settings)

    @classmethod
    def needs_services(cls, settings: Any) -> tuple[str, ...]:
        """The names of the services that it calls, which an experiment file must define."""
        return ()

    @classmethod
    def why_unsupported(cls, fault: str, settings: Any) -> str | None:
        """Why the named fault can't be injected into it; None if it can. By default `supported_faults` decides."""
        if cls.supported_faults is None or fault in cls.supported_faults:
            return None
        return f"it supports {', '.join(cls.supported_faults) or 'no fault'}"

    @classmethod
    def bounds(cls, settings: Any) -> tuple[Bound, ...]:
        """The largest faults that it claims to survive with these settings. Named mixes are capped at them."""
        return ()

    @classmethod
    def most_down(cls, settings: Any) -> int | None:
        """How many servers may be down at once, disks included; None for any number, if the system waits for them."""
        return None

    @classmethod
    def settle_times(cls, settings: Any, duration_ns: int) -> SettleTimes:
        """How long its background work may continue, in a run of `duration_ns`. An earlier read can't prove a loss."""
        return SettleTimes()

    @classmethod
    def longest_wait_ns(cls, settings: Any) -> int:
        """How long it may wait before it responds again, as for a lease. By default, its settings' longest duration."""
        return max(waits_ns(settings), default=0)

    @classmethod
    def quorums_for(cls, settings: Any, workload: Any, regions: Sequence[str]) -> Quorums | None:
        """The quorums of a workload's requests; None if the system has no configurable quorums.

        Args:
            workload: None for the calls of other services.
            regions: the region of each of its servers.
        """
        return None

    def start(self) -> None:
        """Called at every start, also after a crash: read the disk, and set the first timers."""

    def drain_before_stop(self) -> bool:
        """Called every 10 ms during a planned stop: hand over what this node leads, and return whether that is done.

        New requests are refused meanwhile. The node stops once this returns True and its open requests are answered,
        or at the end of the grace period.

        This and `is_ready_after_restart` may send messages, but can't be `async`. A service that must wait for another
        spawns a coroutine at the first call, and returns False until that has finished.
        """
        return True

    def is_ready_after_restart(self) -> bool:
        """Called every 10 ms after a planned restart, until it returns True: only then is the next server stopped."""
        return True

    def _caller_slots(self) -> Sequence[Slot]:
        """The slots of its calls to servers, by which a planned stop finds their open requests."""
        return ()

    def crashed(self) -> None:
        """Called after a crash, to release what the garbage collector would free at an unpredictable time.

        Calls to the node have no effect here.
        """

    def check(self) -> None:
        """Assert the invariants of this node's state. Called after each handler if the run checks invariants.

        In all three `check` methods, a violation is any exception, or the result False, a non-empty string, a
        `Violation` or a `Verdict` that is not valid. So is a container of problems that the method builds or yields,
        even a copy such as `list(self.log)`; for a condition, return `bool(self.log)`. A container that is kept
        elsewhere, as in an attribute, counts as state and passes, so write `assert not self.problems` to report it.

        An invariant may not send or change timers. What it leaves in attributes becomes part of the server's state.
        It may write to the disk, but nothing that the server needs, because Ray runs no invariants.
        """

    def check_with_peers(self, peers: Mapping[NodeId, Any]) -> None:
        """Assert invariants that span servers; run after `check`, on the simulator only.

        Args:
            peers: the running actors of this service, this one included. Read them, but don't change them.
        """

    def check_with_history(self, history: dict[Any, Any]) -> None:
        """Update history variables, and assert invariants about them; on the simulator only.

        It is called for the state after `start` and after each handler, once that state's saves are durable. If that
        takes time, `self` is a copy: read its attributes and `self.node.id`, but not the disk.

        Args:
            history: empty at the start of a run, shared by all its nodes, and kept through crashes. Put only copies of
                the actor's mutable values into it.
        """

    def grows(self) -> Mapping[Growing, int]:
        """Values that never decrease during an incarnation, by name. Checked after each handler, like `check`."""
        return {}

    def changed_parts(self) -> Mapping[str, Actor]:
        """Actors inside this one that handlers may have changed since the last call, by name.

        A run that checks invariants checks only these after each handler, instead of the whole actor.
        """
        return {}

    def state(self) -> dict[str, Any]:
        """The whole volatile state as plain encodable values, in a fixed order."""
        values = {name: getattr(self, name) for name in self.volatile}
        plain: dict[str, Any] = msgspec.to_builtins(values, order="deterministic", str_keys=False)
        return plain

    def restore(self, state: Mapping[str, Any]) -> None:
        """Set the volatile state from a result of `state`."""
        for name, kind in self.volatile.items():
            setattr(self, name, msgspec.convert(state[name], kind, strict=False))


def hook_of(actor: Actor, name: str) -> Callable[[], Any]:
    """The actor's `crashed`, `check`, `grows` or `state` method, which a fabric calls without arguments.

    The author of a service may use these names by accident, so an attribute that hides one is skipped, and so is a
    method that takes arguments.
    """
    return partial(_hook_in(type(actor), name), actor)


def _hook_in(kind: type[Actor], name: str) -> Callable[..., Any]:
    """The function of a class that `hook_of` calls."""
    for base in kind.__mro__:
        function = vars(base).get(name)
        if isinstance(function, FunctionType) and function.__code__.co_argcount - len(function.__defaults__ or ()) == 1:
            return function
    raise AttributeError(name)


def invariant_hooks(kind: type[Actor]) -> dict[str, bool]:
    """The invariant methods that a class overrides -> whether they can run: none is async, and `grows` returns."""
    hooks = {name: _hook_in(kind, name) for name in ("check", "grows")}
    hooks |= {"check_with_peers": kind.check_with_peers, "check_with_history": kind.check_with_history}
    return {
        name: not (
            iscoroutinefunction(hook) or isasyncgenfunction(hook) or (name == "grows" and isgeneratorfunction(hook))
        )
        for name, hook in hooks.items()
        if hook is not getattr(Actor, name)
    }


def has_invariants(kind: type[Actor]) -> bool:
    """Whether a class of actors has any invariants that can be checked."""
    return any(invariant_hooks(kind).values())
