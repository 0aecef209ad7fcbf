"""The base class of faults: settings from a file, and an injection that returns its cure."""

from collections.abc import Iterator
from random import Random
from typing import ClassVar, Protocol

import msgspec

from splitbrain.actors.message import Message
from splitbrain.actors.node import Actor
from splitbrain.actors.settings import Settings
from splitbrain.cluster.control import Control, Heal


class NotInjected(Exception):
    """A fault can't be injected at this moment; the controller records the reason and goes on."""


class NobodyToHit(NotInjected):
    """A target word has no node at this moment, such as `leader` during an election."""


class TooManyDown(NotInjected):
    """The fault would take more servers down at once than the schedule allows."""


class WrongFault(TypeError):
    """`inject` of a user's own fault class returned something else than `Injected`."""

    def __str__(self) -> str:
        return f"{self.args[0]}: inject returns no splitbrain.faults.Injected"


class Injected(msgspec.Struct, frozen=True):
    """A fault in force: the nodes that it hit, a description, and the call that ends it.

    A fault in several steps has `moves`: an iterator that makes a step and returns the time in ns to wait for the next.
    Healing ends the moves wherever they are.
    """

    nodes: tuple[int, ...]
    detail: str
    heal: Heal
    moves: Iterator[int] | None = None
    mending: Iterator[int] | None = None  # moves that go on after the heal, while the run does


class Resolve(Protocol):
    """Resolves a fault's targets, by what the controller has observed so far."""

    def __call__(self, words: tuple[str, ...], /) -> tuple[int, ...]:
        """Target words -> node ids. Raises NotInjected."""

    def may_fall(self, nodes: tuple[int, ...], /) -> bool:
        """Whether these may go down now, besides those that are down: for faults that take nodes down one by one."""


class Fault(Settings, frozen=True):
    """One kind of fault. A subclass adds its fields and `inject`; its file's name is its name in FAULTS."""

    takes_down: ClassVar[bool] = False  # whether its nodes send no answers while it lasts
    stops: ClassVar[bool] = False  # whether it stops nodes, which start anew: on Ray a process is kept ready for them
    is_momentary: ClassVar[bool] = False  # whether it is over as soon as it is injected
    ends_with_its_moves: ClassVar[bool] = False  # whether it is over after its last move
    stays: ClassVar[bool] = False  # whether its effect stays if the schedule names no end
    cuts: ClassVar[bool] = True  # whether it cuts off messages, operations or nodes
    asks: ClassVar[tuple[type[Message], ...]] = ()  # its messages to servers; the system must have handlers for them

    # For checkers and metrics. The defaults excuse most; a subclass of a built-in fault starts from them again.
    delays_work: ClassVar[bool] = True  # whether work may be late while it lasts, so that a read then proves no loss
    loses_requests: ClassVar[bool] = True  # whether a request or its reply may never arrive
    repeats_messages: ClassVar[bool] = False  # whether a message may arrive twice
    loses_saved_data: ClassVar[bool] = False  # whether its nodes may lose what they had synced to disk

    # As above, but read only from the rows of FAULTS.
    is_on_links: ClassVar[bool] = False  # whether it impairs only links, so that its nodes may still answer
    is_intermittent: ClassVar[bool] = False  # whether some messages of its nodes get lost, and others arrive
    is_plain_outage: ClassVar[bool] = False  # whether its nodes, and no others, are silent exactly until the heal
    splits_network: ClassVar[bool] = False  # whether its nodes are one side of a partition
    mutes_nodes: ClassVar[bool] = False  # whether its nodes run and receive, but nothing that they send arrives
    keeps_restarting: ClassVar[bool] = False  # whether the nodes that it stops never stay down
    only_adds_servers: ClassVar[bool] = False  # whether it does no more than let servers join
    drifts_clocks: ClassVar[bool] = False  # whether it does no more than change the rate of clocks
    stretches_work: ClassVar[bool] = False  # whether it changes the working times that its nodes measure

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        """Start the fault now. Raises NotInjected, such as if it has no target now."""
        raise NotImplementedError

    def moves_ns(self, hit: int) -> int:
        """How long all its moves take on `hit` servers, if it ends with them; for the timeline of a plan."""
        return 0

    def lacks(self, system: type[Actor]) -> str | None:
        """Why this fault can't hit a system, as the end of a sentence after the system's name; None if it can."""
        return None if set(self.asks) <= set(system.handlers) else "obeys no such request"
