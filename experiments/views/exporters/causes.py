"""The causal graph of a run that was recorded with its messages: handler runs (steps), and the messages between them.

A send is matched to its delivery by (sender, receiver, due time), in the order of sending; see
`splitbrain.cluster.engine.message_recorder`. Anything older than the oldest open operation is dropped, so that a long
run needs little memory.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict, deque
from operator import attrgetter
from typing import NamedTuple, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.actors.request import IncarnationRequest, Request, TimedRequest
from splitbrain.actors.service_caller import FIRST_PROCESS
from splitbrain.cluster.journal import DiskSynced, Entry, Handled, MessageSent, NodeStopped, OperationSeen, ToldItself
from splitbrain.cluster.topology import Topology

StepKey: TypeAlias = tuple[NodeId, int]
FORGET_EVERY = 50_000  # entries
REQUESTS = (Request.__name__, TimedRequest.__name__, IncarnationRequest.__name__)


class Message:
    """A message to one receiver; each duplicate is a separate message."""

    __slots__ = ("asked_ns", "bytes", "due_ns", "handled", "kind", "left_ns", "process", "sender", "source", "target")

    def __init__(
        self, source: NodeId, target: NodeId, *, kind: str, sender: Step | None, asked_ns: int, left_ns: int
    ) -> None:
        self.source = source
        self.target = target
        self.kind = kind
        self.sender = sender  # the step that sent it
        self.asked_ns = min(asked_ns, left_ns) if asked_ns >= 0 else left_ns
        self.left_ns = left_ns
        self.due_ns: int | None = left_ns  # None: its link dropped it
        self.bytes = 0
        self.process = -1
        self.handled: Step | None = None


class Step:
    """One handler run."""

    __slots__ = ("arrived_ns", "cause", "kind", "message", "node", "number", "sent", "served_ns", "time_ns", "took_ns")

    def __init__(self, node: NodeId, time_ns: int, ran: Handled) -> None:
        self.node = node
        self.number = ran.step
        self.kind = ran.kind
        self.cause = ran.cause
        self.arrived_ns = min(ran.arrived_ns, time_ns)
        self.served_ns = min(max(ran.served_ns, self.arrived_ns), time_ns)
        self.time_ns = time_ns  # when the handler ran, after the modelled CPU's time
        self.took_ns = ran.took_ns  # on the real clock
        self.message: Message | None = None  # the message that this step handled
        self.sent: list[Message] = []

    @property
    def end_ns(self) -> int:
        return self.time_ns + self.took_ns


class Sync(NamedTuple):
    """A sync of a node's disk."""

    node: NodeId
    start_ns: int
    end_ns: int


class Causes:
    """Builds the graph of steps and messages. Entries must come in order of time."""

    def __init__(self, topology: Topology) -> None:
        self._topology = topology
        self.steps: dict[StepKey, Step] = {}
        self.requests: dict[int, list[Step]] = defaultdict(list)  # process -> the steps that handled its requests
        self._begun: dict[tuple[int, int], StepKey] = {}  # (time, process) -> the first step that began an operation
        self._ended: dict[tuple[int, int], StepKey] = {}
        self._in_flight: dict[tuple[NodeId, NodeId, int], deque[Message]] = {}
        self._synced: dict[NodeId, list[int]] = defaultdict(list)  # by node, the end times of its disk syncs
        self._entries = 0

    def take(self, entry: Entry) -> Step | Sync | list[Message] | None:
        """Add one entry. Returns its step, sync or messages."""
        time_ns, node, item = entry
        self._entries += 1
        match item:
            case MessageSent():
                return self._sent(time_ns, node, item)
            case ToldItself():
                sender = self.steps.get((node, item.step))
                message = Message(node, node, kind=item.kind, sender=sender, asked_ns=item.asked_ns, left_ns=time_ns)
                self._send(message)
                return [message]
            case Handled():
                return self._handled(time_ns, node, item)
            case DiskSynced():
                self._synced[node].append(time_ns)
                return Sync(node, min(item.began_ns, time_ns), time_ns)
            case OperationSeen():
                seen = self._begun if item.begins else self._ended
                seen.setdefault((time_ns, item.process), (node, item.step))
            case NodeStopped():
                self._synced.pop(node, None)
        return None

    def begin_step(self, process: int, time_ns: int) -> Step | None:
        """The step in which a process invoked an operation at `time_ns`."""
        return self._seen(self._begun, process, time_ns)

    def end_step(self, process: int, time_ns: int) -> Step | None:
        """The step in which an operation of a process ended at `time_ns`."""
        return self._seen(self._ended, process, time_ns)

    def waited_for_disk(self, node: NodeId, from_ns: int, to_ns: int) -> bool:
        """Whether a sync of the node's disk ended after `from_ns` and no later than `to_ns`."""
        ends = self._synced[node]
        return bisect_right(ends, to_ns) > bisect_right(ends, from_ns)

    def requests_since(self, process: int, time_ns: int) -> list[Step]:
        """The steps that handled a request of a process at or after `time_ns`."""
        steps = self.requests.get(process, [])
        return steps[bisect_left(steps, time_ns, key=attrgetter("time_ns")) :]

    def is_time_to_forget(self) -> bool:
        """Whether enough entries have accumulated to make `forget` worthwhile."""
        return self._entries >= FORGET_EVERY

    def forget(self, before_ns: int) -> None:
        """Forget what happened before that time, except for messages that were not handled."""
        self._entries = 0
        for key in [key for key, step in self.steps.items() if step.end_ns < before_ns]:
            step = self.steps.pop(key)
            step.message, step.sent = None, []  # otherwise one step would keep all its predecessors in memory
        for table in (self._begun, self._ended):
            for moment in [moment for moment in table if moment[0] < before_ns]:
                del table[moment]
        for process in list(self.requests):
            self.requests[process] = [step for step in self.requests[process] if step.time_ns >= before_ns]
            if not self.requests[process]:
                del self.requests[process]
        for node, ends in self._synced.items():
            self._synced[node] = ends[bisect_right(ends, before_ns) :]

    def is_request(self, message: Message) -> bool:
        """Whether a message is a request from a client, or from a service that calls another."""
        if message.source in self._topology.clients:
            return True
        return message.process >= FIRST_PROCESS and message.kind in REQUESTS

    def unhandled(self) -> list[Message]:
        """The messages that were not handled so far, in the order of sending."""
        left = [message for waiting in self._in_flight.values() for message in waiting]
        return sorted(left, key=lambda message: (message.left_ns, message.source, message.target))

    def _sent(self, time_ns: int, node: NodeId, item: MessageSent) -> list[Message]:
        messages = []
        sender = self.steps.get((node, item.step))
        for due_ns in item.due_ns or (None,):
            message = Message(node, item.target, kind=item.kind, sender=sender, asked_ns=item.asked_ns, left_ns=time_ns)
            message.due_ns, message.bytes, message.process = due_ns, item.bytes, item.process
            self._send(message)
            messages.append(message)
        return messages

    def _send(self, message: Message) -> None:
        if message.sender is not None:
            message.sender.sent.append(message)
        if message.due_ns is not None:
            key = (message.source, message.target, message.due_ns)
            self._in_flight.setdefault(key, deque()).append(message)

    def _handled(self, time_ns: int, node: NodeId, item: Handled) -> Step:
        step = self.steps[node, item.step] = Step(node, time_ns, item)
        key = (item.source, node, item.due_ns)
        waiting = self._in_flight.get(key)
        if item.source >= 0 and waiting:
            message = next((candidate for candidate in waiting if candidate.kind == item.kind), waiting[0])
            waiting.remove(message)
            if not waiting:
                del self._in_flight[key]
            message.handled, step.message = step, message
            if message.process >= 0 and self.is_request(message):
                self.requests[message.process].append(step)
        return step

    def _seen(self, table: dict[tuple[int, int], StepKey], process: int, time_ns: int) -> Step | None:
        key = table.get((time_ns, process))
        return None if key is None else self.steps.get(key)
