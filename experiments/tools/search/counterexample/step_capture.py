"""Reruns a plan to get its steps with their contents, which no recording keeps."""

import sys
from collections import defaultdict
from collections.abc import Callable, Sequence
from copy import copy
from typing import Any

from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.actors.unchanging import is_user_defined
from splitbrain.cluster.engine.drive import DetachedWorld, DrivenNode
from splitbrain.cluster.engine.message_recorder import Deferred, RecordingNode
from splitbrain.cluster.guard.user_line import user_line
from splitbrain.cluster.journal import DiskFailed, InvariantBroken, NodeStopped
from splitbrain.cluster.models.disk import unshared
from splitbrain.cluster.sim.observer import MessageObserver, Observer
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.in_memory import MOST_BULKS, InMemoryRun
from splitbrain.experiments.tools.search.counterexample.assertion import Assertion, assertion_of
from splitbrain.experiments.tools.search.counterexample.state_changes import Attributes, StateWatch, differences
from splitbrain.experiments.tools.search.counterexample.steps import Execution, Sent, Step


def execution_of(plan: Plan, violations: Sequence[Violation] = (), *, with_states: bool = True) -> Execution:
    """Simulate a plan and return its steps. Raises FabricError if its programs can't be started.

    Args:
        violations: if one is a failed assertion, its values are kept.
        with_states: whether to copy the servers' attributes after each step, which takes most of the time.
    """
    setup = runner.setup_of(plan, name="steps")
    watched, invariant = setup.topology.servers if with_states else (), _AssertionCapture(violations)
    capture = StepCapture(watched, lambda: setup.order is not None and run.loop.order is None)
    run: InMemoryRun = InMemoryRun(plan, [capture, invariant], setup=setup, most_bulks=MOST_BULKS)
    run.loop.cuts_off_suspects = True  # the steps up to a livelock would not fit into memory
    run.run()
    for server in setup.topology.servers:
        capture.watch(server)  # its start may have raised
    hints = [spec.kind.volatile for spec in setup.actors]
    failure, assertion = run.failure_text(), invariant.assertion
    if any(violation.text == failure for violation in violations):
        assertion = assertion_of(run.failure)
    return Execution(
        capture.steps, run.recording(), hints, failure, setup.order is not None, assertion, setup.any_timer
    )


class _AssertionCapture(Observer):
    """Keeps the values of the first broken invariant that a verdict's reason describes."""

    def __init__(self, violations: Sequence[Violation]) -> None:
        self.assertion: Assertion | None = None
        self._wanted = {violation.property for violation in violations if violation.in_reason}
        self._callers_error = sys.exception()

    def published(self, node: NodeId, event: Event, now_ns: int) -> None:
        if isinstance(event, InvariantBroken) and event.invariant in self._wanted:
            self._wanted.clear()
            if sys.exception() is not self._callers_error:  # the checker publishes while it handles the error
                self.assertion = assertion_of(sys.exception())


class StepCapture(MessageObserver):
    """An observer that keeps each step with its input and all its effects."""

    def __init__(self, servers: Sequence[NodeId], has_order_ended: Callable[[], bool]) -> None:
        super().__init__()
        self.steps: list[Step] = []
        self._handling: dict[NodeId, Step] = {}  # each node's last start, message or timer
        self._servers, self._has_order_ended = servers, has_order_ended
        self._last: dict[NodeId, int] = {}
        self._started: dict[NodeId, int] = {}  # each node's last start
        self._nodes: dict[NodeId, DrivenNode] = {}
        self._watches: dict[NodeId, StateWatch] = {}
        self._crashed_with: dict[NodeId, Attributes] = {}
        self._setters: dict[tuple[NodeId, str], int] = {}
        self._disk_failures: dict[NodeId, list[Event]] = defaultdict(list)
        self._sends: dict[tuple[int, NodeId, NodeId], Sent] = {}  # see `_key`

    def _add(self, node: NodeId, kind: Any, now_ns: int) -> Step:
        step = Step(len(self.steps), now_ns, node, kind, self._last.get(node), self._has_order_ended())
        self.steps.append(step)
        self._last[node] = step.index
        return step

    def _add_handler(self, node: NodeId, kind: str, now_ns: int) -> Step:
        step = self._handling[node] = self._add(node, kind, now_ns)
        step.clock_ns = self._nodes[node].monotonic_ns()
        return step

    def watch(self, node: NodeId) -> None:
        """Begin to watch a server, and note the state that its start has left."""
        actor = getattr(self._nodes.get(node), "actor", None)  # a constructor may have raised
        if node in self._watches or node not in self._servers or actor is None or isinstance(actor, ProcessActor):
            return
        watch = self._watches[node] = StateWatch(actor)
        start = self.steps[self._started[node]]
        start.state = watch.state
        start.forgotten = differences(self._crashed_with.get(node, watch.state), watch.state)

    # steps

    def starts(self, node: DrivenNode, now_ns: int) -> Node:
        super().starts(node, now_ns)
        self._nodes[node.id] = node
        if (watch := self._watches.pop(node.id, None)) is not None:
            self._crashed_with[node.id] = watch.state
        step, stored = self._add_handler(node.id, "start", now_ns), node.disk.load()
        self._started[node.id] = step.index
        step.found += [("save", stored.facts)] if stored.facts else []
        step.found += [("append", log, tuple(items)) for log, items in stored.logs.items() if items]
        step.found += [] if stored.snapshot is None else [("snapshot", stored.snapshot)]
        return _WriteReportingNode(node, self)

    def started(self, node: NodeId, now_ns: int) -> None:
        self.watch(node)

    def handles(self, node: NodeId, sender: NodeId, message: Message, *, now_ns: int) -> None:
        super().handles(node, sender, message, now_ns=now_ns)
        handled, step = self._steps[node], self._add_handler(node, "message", now_ns)
        step.received = self.send_of(message, sender, node)
        step.received.deliveries.append(step.index)
        step.trigger, step.arrived_ns = step.received.step, handled.arrived_ns

    def fires(self, node: NodeId, timer: str, *, now_ns: int) -> None:
        super().fires(node, timer, now_ns=now_ns)
        step = self._add_handler(node, "timer", now_ns)
        step.timer, step.trigger = timer, self._setters.pop((node, timer), None)

    def ended(self, node: NodeId, now_ns: int) -> None:
        if (watch := self._watches.get(node)) is not None:
            step = self._handling[node]
            step.changes, step.state = watch.changes(), watch.state

    def sync_ended(self, node: NodeId, now_ns: int) -> None:
        self._add(node, "sync", now_ns)

    def published(self, node: NodeId, event: Event, now_ns: int) -> None:
        """Note an event of the journal: the engine's own events don't pass through `emits`."""
        if isinstance(event, InvariantBroken):
            self._handling[node].events.append(event)
        elif isinstance(event, DiskFailed):
            self._disk_failures[node].append(event)
        elif isinstance(event, NodeStopped):
            step = self._add(node, "crash", now_ns)
            step.lost, step.events = self._nodes[node].disk.unsynced(), self._disk_failures.pop(node, [])

    def _running(self, node: DrivenNode) -> Step | None:
        """The step that gets a node's effects; None after its end, when only its `finally` blocks run."""
        return None if isinstance(node.world, DetachedWorld) else self._handling[node.id]

    # effects

    def unique(self, message: Message, sender: NodeId, receiver: NodeId) -> Message:
        """The message, or a copy if the same object was sent on this link before: see `_key`."""
        return copy(message) if _key(message, sender, receiver) in self._sends else message

    def asks(self, node: DrivenNode, target: NodeId, message: Message) -> None:
        if (step := self._running(node)) is not None:
            step.sent.append(Sent(message, node.id, target, step.index))
            self._sends[_key(message, node.id, target)] = step.sent[-1]

    def sets(self, node: NodeId, timer: str) -> None:
        if (step := self._running(self._nodes[node])) is not None:
            self._setters[node, timer] = step.index

    def emits(self, node: DrivenNode, event: Event) -> None:
        if (step := self._running(node)) is not None:
            step.events.append(event)

    def writes(self, node: DrivenNode, *instruction: Any) -> None:
        """Note a write to the disk."""
        if (step := self._running(node)) is not None:
            if step.early and not step.writes:
                step.write_line = user_line(sys._getframe())
            step.writes.append(instruction)

    def note_early(self, node: DrivenNode) -> None:
        """Note the line of the last send, if its step has written nothing yet."""
        if (step := self._running(node)) is not None and not step.writes:
            step.sent[-1].line = user_line(sys._getframe())
            step.early.append(step.sent[-1])

    # the network

    def send_of(self, message: Message, sender: NodeId, receiver: NodeId) -> Sent:
        """The `Sent` of a message; a new one if no captured step has sent it."""
        return self._sends.get(_key(message, sender, receiver)) or Sent(message, sender, receiver)

    def sent(self, source: NodeId, target: NodeId, message: Message, *, dues_ns: Sequence[int], now_ns: int) -> None:
        self._leave(message, source, target, now_ns).is_dropped = not dues_ns

    def sent_itself(self, node: NodeId, message: Message, *, now_ns: int) -> None:
        self._leave(message, node, node, now_ns)

    def buffered(self, source: NodeId, target: NodeId, message: Message, *, now_ns: int) -> Deferred:
        self._leave(message, source, target, now_ns)
        return Deferred(now_ns, source, Event())

    def arrives(self, entry: Deferred, due_ns: int) -> None:
        """The step that handles a message has its arrival."""

    def resolved(self, entry: Deferred, due_ns: int | None) -> None:
        """As in `arrives`."""

    def _leave(self, message: Message, source: NodeId, target: NodeId, now_ns: int) -> Sent:
        send = self.send_of(message, source, target)
        send.left_ns = now_ns
        return send

    def _write(self, time_ns: int, node: NodeId, event: Event) -> None:
        """The steps replace the journal of messages."""


def _key(message: Message, sender: NodeId, receiver: NodeId) -> tuple[int, NodeId, NodeId]:
    """The simulator passes a message by reference, and its `Sent` keeps it alive, so its identity finds it."""
    return id(message), sender, receiver


class _WriteReportingNode(RecordingNode):
    """Also reports the writes to the disk."""

    def __init__(self, node: DrivenNode, capture: StepCapture) -> None:
        super().__init__(node, capture)
        self._capture = capture
        del self.save, self.append, self.cut, self.snapshot  # the base class binds the node's own

    def send(self, to: NodeId, message: Message) -> None:
        super().send(to, self._capture.unique(message, self.id, to))
        if is_user_defined(type(getattr(self._node, "actor", None))):  # a constructor may send
            self._capture.note_early(self._node)

    def send_unsaved(self, to: NodeId, message: Message) -> None:
        super().send_unsaved(to, self._capture.unique(message, self.id, to))

    def save(self, **facts: Any) -> None:
        self._capture.writes(self._node, "save", unshared(facts))
        self._node.save(**facts)

    def append(self, log: str, items: Sequence[Any]) -> None:
        self._capture.writes(self._node, "append", log, tuple(items))
        self._node.append(log, items)

    def append_unsynced(self, log: str, items: Sequence[Any]) -> None:
        self._capture.writes(self._node, "append", log, tuple(items))
        self._node.append_unsynced(log, items)

    def cut(self, log: str, length: int) -> None:
        self._capture.writes(self._node, "cut", log, length)
        self._node.cut(log, length)

    def snapshot(self, state: Any, *, log: str, drop: int) -> None:
        self._capture.writes(self._node, "snapshot", unshared(state), log, drop)
        self._node.snapshot(state, log=log, drop=drop)
