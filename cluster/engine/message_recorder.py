"""Records which handler sent each message, and how long the message waited, for `record: messages`.

A handler's calls are noted when it makes them, and written when the message leaves. The two ends of a message are
matched by sender, receiver and due time, in the order of sending: nothing is added to the message. The recorder has a
journal of its own, so that it changes neither the run nor its digest.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from typing import Any

import msgspec

from splitbrain.actors.history import OF_OPERATIONS, CallBegan, CallEnded, Invoke
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.meters import Meters
from splitbrain.actors.node import Node
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.engine.due import HELD_NS, Due, timer_key
from splitbrain.cluster.journal import (
    Deployed,
    DiskSynced,
    Handled,
    Journal,
    MessageSent,
    OperationSeen,
    ToldItself,
    Waited,
)
from splitbrain.cluster.models.codec import size_bytes

ENDS = (*OF_OPERATIONS, CallBegan, CallEnded)
"""The events at the start and the end of an operation, or of a service's call."""
STEPS_PER_PROCESS = 1 << 40  # step numbers per host process; a restarted process counts from the next multiple


class Arrival(msgspec.Struct, frozen=True, gc=False):
    """A message that has arrived at a node and waits for its handler."""

    sender: NodeId
    message: Message
    due_ns: int
    arrived_ns: int


class PendingSend(msgspec.Struct, frozen=True, gc=False):
    """A message that a handler has sent, and that may wait for the disk."""

    target: NodeId
    message: Message
    step: int
    asked_ns: int


class Deferred(msgspec.Struct, gc=False):
    """An entry that waits until TCP knows when this or an earlier message arrives: journals are sorted by time."""

    time_ns: int
    node: NodeId
    event: Event
    is_open: bool = False
    message: Message | None = None  # of a `MessageSent`


class MessageRecorder:
    """Records the handler runs and messages of one loop's nodes. Times are ns since the start of the run."""

    def __init__(self, journal: Journal, *, origin_ns: int = 0, life: int = 0) -> None:
        self._journal = journal
        self._origin_ns = origin_ns
        self._last_step = life * STEPS_PER_PROCESS
        self._clock: Callable[[], int] | None = None
        self._steps: dict[NodeId, Handled] = {}  # the last handler run of each node
        self._waiting: dict[NodeId, list[Arrival]] = defaultdict(list)
        self._requeued: dict[NodeId, int] = {}  # arrivals that a resume has put back into the loop's heap
        self._unsent: dict[NodeId, list[PendingSend]] = defaultdict(list)
        self._ends: dict[NodeId, list[OperationSeen]] = defaultdict(list)  # emitted, but not yet released
        self._set_by: dict[tuple[NodeId, str], int] = {}  # timer -> the step that set it last
        self._served_ns: dict[NodeId, int] = {}  # when the node's CPU started on its current message
        self._syncing_ns: dict[NodeId, int] = {}
        self._deferred: deque[Deferred] = deque()
        self._defers_next = False

    def close(self) -> None:
        """Flush and close the journal."""
        self.write_deferred()
        self._journal.close()

    def write_deferred(self) -> None:
        """Write the entries that wait, at the end of a run. Messages that TCP still holds never arrive."""
        while self._deferred:
            self.resolved(self._deferred[0], None)

    def defer_all(self) -> None:
        """Write nothing before `write_deferred`, so that `moved` can change any message."""
        self._defers_next = True

    def flush(self) -> None:
        """Write the pending entries, which a killed process would lose."""
        self._journal.flush()

    def muted(self) -> AbstractContextManager[None]:
        """A context in which nothing is recorded."""
        return self._journal.muted()

    def measure_by(self, clock: Callable[[], int]) -> None:
        """Measure the duration of handlers with this clock."""
        self._clock = clock

    # arrivals

    def arrived(self, node: NodeId, arrival: Arrival) -> None:
        """Note a message that arrives, unless it had arrived before and a resume has put it back into the heap."""
        if self._requeued.get(node):
            for earlier in self._waiting[node]:
                if earlier.message is arrival.message and earlier.sender == arrival.sender:
                    self._requeued[node] -= 1
                    return
        self._waiting[node].append(arrival)

    def turned_away(self, node: NodeId) -> None:
        """Forget the last arrival: the mailbox was full."""
        self._waiting[node].pop()

    def resumed(self, node: NodeId, again: int) -> None:
        """Note that `again` messages, which waited during a pause, will arrive a second time."""
        self._requeued[node] = again

    def serves(self, node: NodeId, now_ns: int) -> None:
        """Note that the node's modelled CPU begins with a message."""
        self._served_ns[node] = now_ns

    # handlers

    def starts(self, node: DrivenNode, now_ns: int) -> Node:
        """Note a node's start. Returns the wrapper that its actor gets in place of the node."""
        self.forget(node.id)
        self._begin(node.id, Handled(self._number(), -1, "start", now_ns, now_ns, now_ns, -1), now_ns)
        impaired = node.impairments
        if impaired.version or impaired.settings:
            self._write(now_ns, node.id, Deployed(impaired.version, impaired.settings))
        return RecordingNode(node, self)

    def handles(self, node: NodeId, sender: NodeId, message: Message, *, now_ns: int) -> None:
        """Record a handler run for a message."""
        due_ns = arrived_ns = now_ns
        waiting = self._waiting[node]
        for index, arrival in enumerate(waiting):  # nearly always the first: they are handled in order
            if arrival.message is message and arrival.sender == sender:
                due_ns, arrived_ns = arrival.due_ns, arrival.arrived_ns
                del waiting[index]
                break
        served_ns = self._served_ns.pop(node, now_ns)
        kind = type(message).__name__
        self._begin(node, Handled(self._number(), sender, kind, due_ns, arrived_ns, served_ns, -1), now_ns)

    def fires(self, node: NodeId, timer: str, *, now_ns: int) -> None:
        """Record a handler run for a timer."""
        cause = self._set_by.pop((node, timer), -1)
        self._begin(node, Handled(self._number(), -1, f"timer {timer}", now_ns, now_ns, now_ns, cause), now_ns)

    def ended(self, node: NodeId, now_ns: int) -> None:
        """Record how long the last handler took."""
        if self._clock is not None:
            step = self._steps[node]
            took_ns = max(0, self._clock() - now_ns)
            self._write(now_ns, node, msgspec.structs.replace(step, took_ns=took_ns))

    def _begin(self, node: NodeId, step: Handled, now_ns: int) -> None:
        self._steps[node] = step
        if self._clock is None:
            self._write(now_ns, node, step)

    def _number(self) -> int:
        self._last_step += 1
        return self._last_step

    # calls of handlers

    def asks(self, node: DrivenNode, target: NodeId, message: Message) -> None:
        """Note that a handler sends a message."""
        self._unsent[node.id].append(PendingSend(target, message, self._steps[node.id].step, node.world.now_ns))

    def sets(self, node: NodeId, timer: str) -> None:
        """Note that a handler sets a timer."""
        self._set_by[node, timer] = self._steps[node].step

    def emits(self, node: DrivenNode, event: Event) -> None:
        """Note that a handler emits the start or the end of an operation."""
        if isinstance(event, ENDS):
            begins = isinstance(event, Invoke | CallBegan)
            seen = OperationSeen(event.process, self._steps[node.id].step, begins)
            self._ends[node.id].append(seen)

    def emitted(self, node: NodeId, event: Event, *, now_ns: int) -> None:
        """Record an operation's start or end when its event leaves the node, at the same time as in the history."""
        if isinstance(event, ENDS) and self._ends[node]:
            self._write(now_ns, node, self._ends[node].pop(0))

    def sent(self, source: NodeId, target: NodeId, message: Message, *, dues_ns: Sequence[int], now_ns: int) -> None:
        """Record a message when it leaves its node, with its arrival times."""
        pending = self._take(source, target, message, now_ns)
        kind, size = type(message).__name__, size_bytes(message)
        event = MessageSent(target, kind, size, tuple(dues_ns), pending.step, pending.asked_ns, _process(message))
        self._write(now_ns, source, event)
        if self._deferred:
            self._deferred[-1].message = message

    def buffered(self, source: NodeId, target: NodeId, message: Message, *, now_ns: int) -> Deferred:
        """Record a message that a TCP connection or an order holds. Returns its entry, for `resolved` or `arrives`."""
        self._defers_next = True
        self.sent(source, target, message, dues_ns=(), now_ns=now_ns)
        return self._deferred[-1]

    def arrives(self, entry: Deferred, due_ns: int) -> None:
        """Add an arrival time to a buffered message that may arrive again. Its entry waits until the run ends."""
        assert isinstance(entry.event, MessageSent)
        entry.event = msgspec.structs.replace(entry.event, due_ns=(*entry.event.due_ns, due_ns))

    def moved(self, due: Due, time_ns: int) -> None:
        """Change the arrival time of a deferred message. From `HELD_NS` on, it does not arrive."""
        old_ns, _, _, target, source, message = due
        found = None
        for entry in reversed(self._deferred):
            event = entry.event
            if (
                isinstance(event, MessageSent)
                and (entry.node, event.target) == (source, target)
                and old_ns in event.due_ns
            ):
                found = entry, event
                if entry.message is message:  # none is, if its link has corrupted it
                    break
        if found is not None:
            entry, event = found
            dues_ns = list(event.due_ns)
            dues_ns[dues_ns.index(old_ns)] = time_ns
            entry.event = msgspec.structs.replace(event, due_ns=tuple(dues_ns))

    def resolved(self, entry: Deferred, due_ns: int | None) -> None:
        """Add the arrival time to a buffered message, None if it never arrives, and write the entries that waited."""
        entry.is_open = False
        if due_ns is not None:
            entry.event = msgspec.structs.replace(entry.event, due_ns=(due_ns,))
        while self._deferred and not self._deferred[0].is_open:
            first = self._deferred.popleft()
            if isinstance(first.event, MessageSent) and max(first.event.due_ns, default=0) >= HELD_NS:
                arrivals_ns = tuple(time_ns for time_ns in first.event.due_ns if time_ns < HELD_NS)
                first.event = msgspec.structs.replace(first.event, due_ns=arrivals_ns)
            self._journal.write(first.time_ns + self._origin_ns, first.node, first.event)

    def sent_itself(self, node: NodeId, message: Message, *, now_ns: int) -> None:
        """Record a node's message to itself, once the saves before it are durable."""
        pending = self._take(node, node, message, now_ns)
        self._write(now_ns, node, ToldItself(type(message).__name__, pending.step, pending.asked_ns))

    def _take(self, source: NodeId, target: NodeId, message: Message, now_ns: int) -> PendingSend:
        pending = self._unsent[source]
        for index, send in enumerate(pending):  # nearly always the first: messages leave in order
            if send.message is message and send.target == target:
                return pending.pop(index)
        return PendingSend(target, message, -1, now_ns)

    def waited(self, node: DrivenNode, event: Waited) -> None:
        """Record that a request has waited inside its service."""
        self._write(node.world.now_ns, node.id, event)

    # syncs and stops

    def sync_begins(self, node: NodeId, now_ns: int) -> None:
        """Note the start of a sync of the node's disk."""
        self._syncing_ns[node] = now_ns

    def sync_ended(self, node: NodeId, now_ns: int) -> None:
        """Record the end of the sync."""
        self._write(now_ns, node, DiskSynced(self._syncing_ns.pop(node, now_ns)))

    def forget(self, node: NodeId) -> None:
        """Drop the notes on a node that has stopped."""
        of_nodes = (
            self._steps,
            self._waiting,
            self._requeued,
            self._unsent,
            self._ends,
            self._served_ns,
            self._syncing_ns,
        )
        for table in of_nodes:
            table.pop(node, None)
        for key in [key for key in self._set_by if key[0] == node]:
            del self._set_by[key]

    def _write(self, time_ns: int, node: NodeId, event: Event) -> None:
        if self._deferred or self._defers_next:
            self._deferred.append(Deferred(time_ns, node, event, is_open=self._defers_next))
            self._defers_next = False
        else:
            self._journal.write(time_ns + self._origin_ns, node, event)


class RecordingNode(Meters):
    """Wraps the node API to report each send, timer and event to the recorder."""

    def __init__(self, node: DrivenNode, recorder: MessageRecorder) -> None:
        self._node = node
        self._recorder = recorder
        self.id, self.peers, self.regions = node.id, node.peers, node.regions
        self.now_ns, self.monotonic_ns, self.random = node.now_ns, node.monotonic_ns, node.random
        self.save, self.append, self.cut, self.snapshot = node.save, node.append, node.cut, node.snapshot
        self.fails = node.fails

    def __getattr__(self, name: str) -> Any:
        return getattr(self._node, name)

    def send(self, to: NodeId, message: Message) -> None:
        self._recorder.asks(self._node, to, message)
        self._node.send(to, message)

    def send_unsaved(self, to: NodeId, message: Message) -> None:
        self._recorder.asks(self._node, to, message)
        self._node.send_unsaved(to, message)

    def set_timer(self, name: str, after_ns: int, value: Any = None) -> None:
        self._recorder.sets(self.id, timer_key(name, value))
        self._node.set_timer(name, after_ns, value)

    def emit(self, event: Event) -> None:
        self._recorder.emits(self._node, event)
        self._node.emit(event)

    def waited(self, process: int, serial: int, what: str, where: str, since_ns: int) -> None:
        """Record that a request has stopped waiting; called by `splitbrain.actors.watched_flows`."""
        self._recorder.waited(self._node, Waited(process, serial, what, where, self.monotonic_ns() - since_ns))


def _process(message: Message) -> int:
    """The client process that a message names; -1 if it names none."""
    carrier = getattr(message, "command", message)
    process: int = getattr(carrier, "process", -1)
    return process
