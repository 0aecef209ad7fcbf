"""The base class of faults: settings from a file, and an `inject` method that returns the call that heals."""

from collections.abc import Iterator
from random import Random
from typing import ClassVar, Literal, Protocol, TypeAlias

import msgspec

from splitbrain.actors.message import Message
from splitbrain.actors.node import Actor
from splitbrain.actors.settings import Settings
from splitbrain.cluster.control import Control, Heal
from splitbrain.cluster.fault_description import Wording
from splitbrain.cluster.journal import SkipCause

Effect: TypeAlias = Literal["delay", "loss", "duplicate", "restart"]


class NotInjected(Exception):
    """Raised if a fault can't be injected at this moment; the controller records the reason and continues."""


class NobodyToHit(NotInjected):
    """A target matches no node at this moment, such as `leader` during an election."""


class TooManyDown(NotInjected):
    """The fault would take more servers down at once than the schedule allows."""


def skip_cause(reason: NotInjected) -> SkipCause:
    """The kind of a reason, for the journal."""
    return "limit" if isinstance(reason, TooManyDown) else "target" if isinstance(reason, NobodyToHit) else "other"


class WrongFault(TypeError):
    """The `inject` method of a user-defined fault returned something other than `Injected`."""

    def __str__(self) -> str:
        return f"{self.args[0]}: inject returns no splitbrain.faults.Injected"


class Injected(msgspec.Struct, frozen=True):
    """An active fault: the nodes that it affects, a description, and the function that heals it.

    A multi-step fault also has `moves`: an iterator that performs one action on each `next`, and yields the time in ns
    to wait before the following one. Once the fault is healed, the iterator is not advanced any more.
    """

    nodes: tuple[int, ...]
    detail: str
    heal: Heal
    moves: Iterator[int] | None = None
    mending: Iterator[int] | None = None  # like `moves`, but runs after the heal, until the run ends


class Resolve(Protocol):
    """Resolves a fault's targets to nodes, from what the controller has observed so far."""

    def __call__(self, words: tuple[str, ...], /) -> tuple[int, ...]:
        """The ids of the nodes that a `Target` selects now. Raises NotInjected if there are none, or too many."""

    def may_fall(self, nodes: tuple[int, ...], /) -> bool:
        """Whether these nodes may go down now, in addition to those that are down; for faults that go node by node."""


class Fault(Settings, frozen=True):
    """One kind of fault. A subclass adds its settings as fields, and implements `inject`.

    A built-in fault has the same name in experiment files as its module.
    """

    effects: ClassVar[tuple[Effect, ...] | None] = None
    """What it does to its targets, for hunts: any of "delay", "loss" and "duplicate" of messages, and "restart".

    The interleavings that a hunt tries may then do the same. With None, "delay" follows from `delays_work` and
    "duplicate" from `repeats_messages`, and a hunt draws only the fault's times, not its targets and strength.
    """
    wording: ClassVar[Wording] = Wording()
    """Its title, its sentences and its marks in pictures. A subclass of a built-in fault does not inherit them."""
    takes_down: ClassVar[bool] = False  # whether its nodes send no responses while it lasts
    stops: ClassVar[bool] = False  # whether it stops and restarts nodes; Ray then keeps spare processes ready
    is_momentary: ClassVar[bool] = False  # whether it is over as soon as it is injected
    ends_with_its_moves: ClassVar[bool] = False  # whether it is over once `Injected.moves` is exhausted
    stays: ClassVar[bool] = False  # whether its effect stays if the schedule names no end
    cuts: ClassVar[bool] = True  # whether it cuts off messages, operations or nodes
    may_target_clients: ClassVar[bool] = False  # whether its targets may name client nodes
    asks: ClassVar[tuple[type[Message], ...]] = ()  # the messages that it sends; the system must handle them
    waits_for_starts: ClassVar[bool] = False  # whether it waits for servers that are starting, as with `takes_down`
    acts_like: ClassVar[tuple[str, ...]] = ()
    """The built-in faults whose primitives it calls. On real servers it gets their sync and clock hooks.

    A fault in FAULTS is also refused by each system that refuses one of them.
    """
    _outlasts_orders: ClassVar[bool] = False  # whether its effect goes on once an order chooses each step

    # For checkers and metrics. The defaults are lenient about late and lost requests. A subclass of a built-in fault
    # does not inherit that fault's values: it starts from these defaults.
    delays_work: ClassVar[bool] = True  # whether work may be late while it lasts, so that a read then proves no loss
    loses_requests: ClassVar[bool] = True  # whether a request or its reply may never arrive
    repeats_messages: ClassVar[bool] = False  # whether a message may arrive twice
    loses_saved_data: ClassVar[bool] = False  # whether its nodes may lose what they had synced to disk

    # Checkers and metrics read these only from the faults listed in FAULTS; hunts read them from any fault.
    is_on_links: ClassVar[bool] = False  # whether it impairs only links, so that its nodes may still answer
    is_intermittent: ClassVar[bool] = False  # whether some messages of its nodes get lost, and others arrive
    is_plain_outage: ClassVar[bool] = False  # whether its nodes, and no others, are silent exactly until the heal
    only_stops: ClassVar[bool] = False  # whether it does nothing to a node that is down already
    splits_network: ClassVar[bool] = False  # whether its nodes are one side of a partition
    mutes_nodes: ClassVar[bool] = False  # whether its nodes run and receive, but nothing that they send arrives
    keeps_restarting: ClassVar[bool] = False  # whether the nodes that it stops never stay down
    only_adds_servers: ClassVar[bool] = False  # whether it does no more than let servers join
    drifts_clocks: ClassVar[bool] = False  # whether it does no more than change the rate of clocks
    stretches_work: ClassVar[bool] = False  # whether it changes the working times that its nodes measure

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        """Start the fault now. Raises NotInjected if that is impossible, for example because it has no target."""
        raise NotImplementedError

    def moves_ns(self, hit: int) -> int:
        """How long `Injected.moves` takes on `hit` servers, if `ends_with_its_moves`; for the timeline of a plan."""
        return 0

    def process_exits(self, lasts_ns: int) -> int:
        """How often it ends the process of each of its nodes on Ray, if it `stops` them and lasts this long."""
        return 1

    def lacks(self, system: type[Actor]) -> str | None:
        """Why a system doesn't support this fault, as a phrase that follows the system's name; None if it does."""
        return None if set(self.asks) <= set(system.handlers) else "does not handle this fault's messages"


Outage: TypeAlias = Literal["stop", "restart", "pause", "cut"]
"""How a fault makes nodes unavailable. After a stop they are down until the heal; a restart ends by itself."""

STOPS: tuple[Outage, ...] = ("stop", "restart")


def outage_of(kind: type[Fault]) -> Outage | None:
    """Whether a fault stops, restarts, pauses or cuts off its nodes, by what it declares.

    Returns: None if it does none of these, or does so in turns.
    """
    effects = kind.effects if isinstance(kind.effects, tuple | list) else ()  # it may be a setting of that name
    if kind.is_momentary or kind.keeps_restarting or (kind.ends_with_its_moves and not kind.takes_down):
        return None
    if "restart" in effects or (kind.stops and kind.is_plain_outage):
        return "restart" if kind.ends_with_its_moves else "stop"
    if kind.splits_network:
        return "cut"
    if kind.takes_down and not kind.stops and "delay" in effects:
        return "pause"
    is_built_in = kind.__module__.startswith("splitbrain.chaos.")  # those declare `splits_network`; a user's need not
    return "cut" if "loss" in effects and not (is_built_in or kind.is_on_links or kind.is_intermittent) else None
