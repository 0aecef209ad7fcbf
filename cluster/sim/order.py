"""Runs the nodes of a simulator in a given order of steps.

Messages wait until a step delivers them, any number of times, and timers until a step fires them. Disks sync at once,
unless a step has stalled them. A node's messages to itself arrive at once. A cut link loses its messages. Over TCP a
message arrives once and in order, waits while its link is cut, and is lost only if its receiver restarts.

Every order is a run that delays and pauses could also cause, with right clocks, so a right lease holds in it:

- Each step takes `STEP_NS`. A timer never fires early: it moves the clock to its deadline, and all else is late.
- A node takes its timers in the order of their deadlines, and before any message that another node sent after the
  deadline, as after a pause. A step first fires the timers that this rule requires.

`Setup.any_timer` lifts the second rule, for systems whose safety does not depend on time.

A step that is not possible, such as the delivery of a message that was never sent, is skipped and takes no time. So any
part of an order is an order, which shrinking relies on.
"""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

import msgspec

from splitbrain.actors.client import Client, StartOperation
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.programs.lines import Line
from splitbrain.actors.workload import Call
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.engine.due import DELIVER, ORDER, SYNCED, TIMER
from splitbrain.cluster.engine.message_recorder import Deferred
from splitbrain.cluster.journal import NOBODY
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.call_names import PREFIXES, CallNames

if TYPE_CHECKING:
    from splitbrain.cluster.sim.loop import SimLoop

STEP_NS = 1_000
SHOWN = 5  # skipped steps that a note lists


class Sent(msgspec.Struct, gc=False):
    """A message that has left its node."""

    delivery: OrderStep  # the step that delivers it
    message: Message
    sent_ns: int
    is_pending: bool = True  # no step has delivered or dropped it
    is_lost: bool = False  # with its link or its connection, so that no step can deliver it
    entry: Deferred | None = None  # of the recorder, which needs the times of its arrivals


class Order:
    """Holds a loop's messages, timers and syncs, and turns each step into entries of its heap."""

    def __init__(self, loop: SimLoop, steps: Sequence[OrderStep]) -> None:
        self.sent: list[Sent] = []  # in the order of sending
        self.cuts: set[tuple[NodeId, NodeId]] = set()  # (sender, receiver)
        self.taken: list[OrderStep] = []  # by `advance`, with the timers that had to fire first
        self.skipped: list[int] = []  # the indexes of the steps that were not possible
        self.calls = CallNames(self.sent)
        self._loop, self._began_ns = loop, loop.now_ns
        self._steps = list(steps)
        self._next = 0  # the index of the next step
        self._by_kind: dict[tuple[NodeId, NodeId, str], list[Sent]] = {}  # by sender, receiver and type
        self._syncs: dict[NodeId, tuple[int, int]] = {}  # the (incarnation, mark) of each stalled sync

    # the loop's side

    def hold(self, source: NodeId, target: NodeId, message: Message) -> None:
        """Keep a message that a node has sent to another."""
        loop = self._loop
        sent = self.adopt(source, target, message, sent_ns=loop.now_ns)
        if loop.recorder is not None:
            sent.entry = loop.recorder.buffered(source, target, message, now_ns=sent.sent_ns)
        if self.cuts and (source, target) in self.cuts and loop.tcp is None:
            self._lose(sent)

    def adopt(self, source: NodeId, target: NodeId, message: Message, *, sent_ns: int) -> Sent:
        """Keep a message that is under way. Raises ValueError if `target` is no node, which fails a timed run too."""
        name = message.body_type if type(message) is Line else type(message).__name__
        alike = self._by_kind.get((source, target, name))
        if alike is None:
            if target not in range(len(self._loop.setup.actors)):
                raise ValueError(f"{name} was sent to {target!r}, which is no node; use an id, as in `node.peers`")
            alike = self._by_kind[source, target, name] = []
        sent = Sent(OrderStep("deliver", target, source, name, len(alike) + 1), message, sent_ns)
        alike.append(sent)
        self.sent.append(sent)
        return sent

    def adopt_sync(self, node: DrivenNode, mark: tuple[int, int]) -> None:
        """Stall a sync that is under way."""
        node.sync_at_once(False)
        self._syncs[node.id] = mark

    def hold_sync(self, node: DrivenNode) -> None:
        """Begin a sync, which ends at once unless the disk is stalled."""
        mark = node.incarnation, self._loop.begin_sync(node)
        if node.at_once:
            self._loop.push(self._loop.now_ns, SYNCED, node.id, node.id, mark)
        else:
            self._syncs[node.id] = mark

    def schedule(self, after_ns: int = STEP_NS) -> None:
        """Plan the next step, after all that the last one has caused."""
        self._loop.push(self._loop.now_ns + after_ns, ORDER, NOBODY, NOBODY, None)

    def add(self, step: OrderStep) -> None:
        """Add a last step."""
        self._steps.append(step)

    @property
    def has_steps_left(self) -> bool:
        return self._next < len(self._steps)

    @property
    def followed(self) -> int:
        """How many of the given steps were taken."""
        return self._next - len(self.skipped)

    def advance(self) -> bool:
        """Take the next step, or fire a timer that must come before it. Returns whether the order has ended.

        It leaves the clock to the loop, which may have to stop before a deadline or the end of a wait.
        """
        loop, steps = self._loop, self._steps
        while self._next < len(steps) and not self.is_possible(steps[self._next]):
            self.skipped.append(self._next)
            self._next += 1
        if self._next == len(steps):
            return True
        timer = self.timer_before(steps[self._next])
        step = timer or steps[self._next]
        if step.action == "timer" and (left_ns := loop.nodes[step.node].timer_deadlines[step.name] - loop.now_ns) > 0:
            self.schedule(left_ns)
            return False
        self._next += timer is None
        self.taken.append(step)
        if step.action != "wait":
            self.take(step)
        self.schedule(step.time_ns + STEP_NS)
        return False

    def notes(self) -> Iterator[str]:
        """What a user must know of the order, such as skipped steps, at the end of the workload."""
        if self._loop.setup.handover is not None:
            yield (
                f"an order took over at {self._began_ns / 1e9:.3f} s: from then on its steps decided requests, links, "
                "pauses and restarts, even where a fault is listed as lasting longer"
            )
        total, skipped = len(self._steps), self.skipped
        if skipped:
            numbers = ", ".join(str(index + 1) for index in skipped[:SHOWN]) + (", ..." if skipped[SHOWN:] else "")
            which = f"was not possible and was skipped: step {numbers}"
            if len(skipped) > 1:
                which = f"were not possible and were skipped: steps {numbers}"
            yield f"{len(skipped):,} of the order's {total:,} steps {which}"
        setup = self._loop.setup
        if self._next < total and setup.begins_with_order and self._loop.now_ns >= setup.duration_ns:
            yield f"`duration` ended the order before step {self._next + 1} of {total}; make it longer"

    def pending(self) -> list[Sent]:
        """The messages that no step has delivered or dropped, in the order of sending."""
        return [sent for sent in self.sent if sent.is_pending]

    def end(self) -> None:
        """Let the run go on by itself: servers restart, syncs end, timers fire, and pending messages arrive."""
        loop = self._loop
        loop.order = None
        for node in loop.nodes.values():
            self._sync(node)
            node.forget_wake_ups()
        timers = [(due_ns, node.id, name) for node in loop.nodes.values() for name, due_ns in node.deadlines().items()]
        for due_ns, node_id, name in sorted(timers):  # before the messages, which are later still
            loop.push_timer(loop.nodes[node_id].wake_at(name, max(due_ns, loop.now_ns)), node_id, name)
        for sent in self.pending():
            self._deliver(sent)
        for node_id in loop.setup.topology.servers:
            if node_id not in loop.nodes:
                loop.start(node_id)

    # steps

    def find(self, step: OrderStep) -> Sent | None:
        """The message that a step delivers or drops; None if it has not been sent."""
        alike = self._by_kind.get((step.sender, step.node, step.name), ())
        if not alike and step.name.startswith(PREFIXES):
            return self.calls.find(step)
        return alike[step.nth - 1] if 0 < step.nth <= len(alike) else None

    def by_function(self, step: OrderStep) -> OrderStep:
        """A step as a file should have it: if its message is a call or an answer, it names the function."""
        if step.action not in ("deliver", "drop") or (sent := self.find(step)) is None:
            return step
        return msgspec.structs.replace(self.calls.delivery(sent), action=step.action)

    def is_possible(self, step: OrderStep) -> bool:
        """Whether a step can be taken now."""
        node = self._loop.nodes.get(step.node)
        match step.action:
            case "deliver":
                return node is not None and (sent := self.find(step)) is not None and self._can_arrive(sent)
            case "drop":
                return self._loop.tcp is None and self.find(step) is not None
            case "timer":
                return node is not None and step.name in node.timer_deadlines
            case "request":
                client = self._loop.nodes[step.sender].actor
                return isinstance(client, Client) and bool(client.slots_for(step.node))
            case "crash":
                return node is not None
            case "start":
                return node is None
            case "stall":
                return node is not None and node.at_once
            case "sync":
                return node is not None and not node.at_once
        return True

    def _can_arrive(self, sent: Sent) -> bool:
        if self._loop.tcp is None:
            return not sent.is_lost
        link = sent.delivery.sender, sent.delivery.node
        return link not in self.cuts and next(self._pending_on({link}), None) is sent

    def _pending_on(self, links: set[tuple[NodeId, NodeId]]) -> Iterator[Sent]:
        return (sent for sent in self.sent if sent.is_pending and (sent.delivery.sender, sent.delivery.node) in links)

    def timer_before(self, step: OrderStep) -> OrderStep | None:
        """The timer that must fire before a possible step, if there is one."""
        if self._loop.setup.any_timer:
            return None
        nodes = self._loop.nodes
        if step.action == "deliver":
            sent = self.find(step)
            assert sent is not None
            return overdue_timer(nodes[step.node], sent.sent_ns)
        if step.action == "timer":
            return overdue_timer(nodes[step.node], nodes[step.node].timer_deadlines[step.name] - 1)
        return overdue_timer(nodes[step.sender], self._loop.now_ns) if step.action == "request" else None

    def take(self, step: OrderStep) -> None:
        """Take a possible step that no timer must precede. The loop then handles the entries that are due."""
        loop = self._loop
        match step.action:
            case "deliver" | "drop":
                sent = self.find(step)
                assert sent is not None
                if step.action == "deliver":
                    self._deliver(sent)
                else:
                    loop.dropped += sent.is_pending
                sent.is_pending = False
            case "timer":
                self._fire(loop.nodes[step.node], step.name)
            case "request":
                call = Call(step.name, step.key, step.value) if step.name else None
                loop.hand(step.sender, StartOperation(step.node, call))
            case "crash":
                self._syncs.pop(step.node, None)
                loop.nodes[step.node].disk.keep_only_durable()
                loop.crash(step.node)
            case "start":
                self._start(step.node)
            case "cut":
                self._cut({(step.node, step.sender), (step.sender, step.node)})
            case "heal":
                self.cuts -= {(step.node, step.sender), (step.sender, step.node)}
            case "stall":
                loop.nodes[step.node].sync_at_once(False)
            case "sync":
                self._sync(loop.nodes[step.node])
            case "wait":
                loop.now_ns += step.time_ns

    def _start(self, node: NodeId) -> None:
        if self._loop.tcp is not None:
            for sent in self.pending():
                if sent.delivery.node == node:
                    self._lose(sent)
        self._loop.start(node)

    def _cut(self, links: set[tuple[NodeId, NodeId]]) -> None:
        self.cuts |= links
        if self._loop.tcp is not None:
            return
        for sent in self._pending_on(links):
            self._lose(sent)

    def _lose(self, sent: Sent) -> None:
        sent.is_pending, sent.is_lost = False, True
        self._loop.dropped += 1

    def _deliver(self, sent: Sent) -> None:
        loop = self._loop
        if loop.recorder is not None and sent.entry is not None:
            loop.recorder.arrives(sent.entry, loop.now_ns)
        loop.push(loop.now_ns, DELIVER, sent.delivery.node, sent.delivery.sender, sent.message)

    def _fire(self, node: DrivenNode, name: str) -> None:
        loop = self._loop
        loop.now_ns = max(loop.now_ns, node.timer_deadlines[name])
        loop.push(loop.now_ns, TIMER, node.id, node.wake_at(name, loop.now_ns), name)

    def _sync(self, node: DrivenNode) -> None:
        node.sync_at_once(True)
        if (mark := self._syncs.pop(node.id, None)) is not None:
            self._loop.push(self._loop.now_ns, SYNCED, node.id, node.id, mark)


def overdue_timer(node: DrivenNode, time_ns: int) -> OrderStep | None:
    """The step that fires a node's first timer, if that was due at `time_ns` or before."""
    deadlines = node.timer_deadlines
    for due_ns in deadlines.values():
        if due_ns <= time_ns:
            return OrderStep("timer", node.id, name=min(deadlines, key=deadlines.__getitem__))
    return None
