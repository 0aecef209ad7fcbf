"""Steps that keep their meaning when others are removed.

A file names a message by a count, which changes when an earlier step is removed. A linked step names it by the step
that sent it. Likewise a linked wait ends at a time, so that one wait can stand for all before it.
"""

from collections.abc import Iterable
from typing import NamedTuple, TypeAlias

from msgspec.structs import replace

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.programs.lines import Line
from splitbrain.actors.request import Request
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.order import STEP_NS, Sent
from splitbrain.experiments.tools.search.orders.run import OrderRun

AT_START = -1

Kind: TypeAlias = tuple[NodeId, NodeId, str]
"""The sender, receiver and type of a message."""


class Origin(NamedTuple):
    """Where a message comes from."""

    cause: int  # the number of the step that sent it
    kind: Kind
    place: int  # among that step's messages of this kind


class Linked(NamedTuple):
    """A step. Without `origin` and `until_ns` it is taken as it is written."""

    number: int
    step: OrderStep
    origin: Origin | None = None
    is_duplicate: bool = False  # only such a step may deliver a message again, since not every system must survive that
    until_ns: int | None = None  # of a wait


def numbered(steps: Iterable[OrderStep]) -> list[Linked]:
    """Steps as they are written."""
    return [Linked(number, step) for number, step in enumerate(steps)]


def kind_of(sender: NodeId, receiver: NodeId, message: Message) -> Kind:
    """All requests are of one kind, because their type depends on whether the server has restarted."""
    if isinstance(message, Request):
        return sender, receiver, "Request"
    return sender, receiver, message.body_type if isinstance(message, Line) else type(message).__name__


class Follower:
    """Takes linked steps in one run."""

    def __init__(self, run: OrderRun) -> None:
        self.taken: list[Linked] = []  # the steps that were possible, as this run names and links them
        self._run = run
        self._origins: dict[OrderStep, Origin] = {}  # by delivery
        self._messages: dict[Origin, Sent] = {}
        self._latest: dict[Kind, Sent] = {}

    def follow(self, steps: Iterable[Linked]) -> None:
        """Start the run, and take the steps that are possible. Raises what `OrderRun.take` raises."""
        run = self._run
        run.start()
        self._note(AT_START)
        for old in steps:
            if (new := self._relinked(old)) is not None and run.order.is_possible(new.step):
                self.taken.append(new)
                run.take(new.step)
                self._note(new.number)

    def _relinked(self, linked: Linked) -> Linked | None:
        step = linked.step
        if step.action == "wait":
            start_ns = self._run.loop.now_ns + STEP_NS
            until_ns = linked.until_ns or start_ns + step.time_ns
            step = replace(step, time_ns=until_ns - start_ns)
            return Linked(linked.number, step, until_ns=until_ns) if until_ns >= start_ns else None
        if step.action not in ("deliver", "drop"):
            return linked
        if (sent := self._message_of(linked)) is None:
            return None
        step = replace(sent.delivery, action=step.action)
        return Linked(linked.number, step, self._origins[sent.delivery], not sent.is_pending)

    def _message_of(self, linked: Linked) -> Sent | None:
        """The message of the same origin; if that was not sent, the latest of its kind."""
        if linked.origin is None:
            return self._run.order.find(linked.step)
        sent = self._messages.get(linked.origin) or self._latest.get(linked.origin.kind)
        return sent if sent is not None and (sent.is_pending or linked.is_duplicate) else None

    def _note(self, cause: int) -> None:
        """Note that the new messages come from the step with this number."""
        places: dict[Kind, int] = {}
        for sent in self._run.order.sent[len(self._origins) :]:
            kind = kind_of(sent.delivery.sender, sent.delivery.node, sent.message)
            place = places[kind] = places.get(kind, -1) + 1
            origin = self._origins[sent.delivery] = Origin(cause, kind, place)
            self._messages[origin] = self._latest[kind] = sent
