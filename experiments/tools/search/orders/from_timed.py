"""Writes down what a timed run did as the steps of an order.

The order has the same deliveries, timers and restarts at the same times. Partitions and pauses need no steps: their
messages arrive late or never. It differs in three ways, so the caller must check that it still fails:

- A disk syncs at once, and stalls only before the writes that a crash loses or, at the second try, that were slow.
- The clients of an order may choose other servers. So a request goes straight to the server that took it.
- Clocks are right, disks and messages are not damaged, and there is no operator.
"""

from collections import Counter
from collections.abc import Container, Iterator

from splitbrain.actors.client import Client
from splitbrain.actors.history import Invoke
from splitbrain.actors.message import NodeId
from splitbrain.actors.request import Redirect, Request
from splitbrain.actors.router import ClientProbe
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.tools.search.counterexample.operation_steps import request_of
from splitbrain.experiments.tools.search.counterexample.steps import Execution, Sent, Step
from splitbrain.experiments.tools.search.orders.fault_model import FaultModel, is_on
from splitbrain.experiments.tools.search.orders.linked import AT_START, Kind, Linked, Origin, kind_of
from splitbrain.experiments.tools.search.orders.run import Subject

SHORTEST_WAIT_NS = 100_000
SLOW_SYNC_NS = 3_000_000


def transcripts(execution: Execution, subject: Subject, model: FaultModel) -> Iterator[list[Linked]]:
    """Some ways to write a timed run for a subject with the same nodes, up to that subject's final phase."""
    steps = execution.steps
    if subject.plan.final is not None:
        steps = [step for step in steps if step.time_ns < execution.recording.duration_ns]
    for has_slow_disks in (False, True):
        transcript = _Transcript(steps, subject, model, has_slow_disks=has_slow_disks)
        for step in steps:
            transcript.take(step)
        yield [linked for linked in transcript.linked if linked.step.action != "wait"]
        yield transcript.linked


class _Transcript:
    def __init__(self, steps: list[Step], subject: Subject, model: FaultModel, *, has_slow_disks: bool) -> None:
        self.linked: list[Linked] = []
        self._subject, self._model = subject, model
        self._origins: dict[Sent, Origin] = {}
        self._places = Counter[tuple[int, Kind]]()
        self._lost = {_root_of(steps[index], steps) for index in _first_lost_writes(steps)}
        self._slow = {_root_of(step, steps) for step in _slow_writes(steps) if has_slow_disks}
        self._held: dict[NodeId, list[Sent]] = {}  # by slow disk: the messages that wait for its sync
        self._now_ns = 0
        self._redirected = set(_redirected(steps, subject.topology.clients))
        self._accepted: dict[tuple[int, int] | None, Sent] = {}  # by process and serial: the first that arrives
        for send in (step.received for step in steps):
            if send is not None and send not in self._redirected and send.sender in subject.topology.clients:
                self._accepted.setdefault(_request_in(send), send)

    def take(self, step: Step) -> None:
        """Add the steps that stand for one of the timed run."""
        if step.kind == "sync" or step.index in self._lost:
            self._sync(step.node)
        if step.kind == "sync" or step.received in self._redirected:
            return
        if step.time_ns >= self._now_ns + SHORTEST_WAIT_NS:
            self._now_ns = step.time_ns
            self.linked.append(Linked(len(self.linked), OrderStep("wait"), until_ns=step.time_ns // 1000 * 1000))
        is_unsynced = step.index in self._lost or step.index in self._slow
        if is_unsynced and step.node not in self._model.keeping_writes:
            self._add(OrderStep("stall", step.node))
            if step.index not in self._lost:
                self._held.setdefault(step.node, [])
        cause = self._add_input(step)
        if step.node in self._subject.topology.clients:
            self._add_requests(step)
        for send in step.sent:
            if step.node in self._held and send.left_ns != step.time_ns:
                self._held[step.node].append(send)
            else:
                self._link(send, cause)

    def _sync(self, node: NodeId) -> None:
        if node in self._held:
            cause = self._add(OrderStep("sync", node))
            for send in self._held.pop(node):
                self._link(send, cause)

    def _add_input(self, step: Step) -> int:
        """Add what has reached a node. Returns the number of the step in which its handler will run."""
        if step.kind == "timer":
            return self._add(OrderStep("timer", step.node, name=step.timer))
        if step.kind == "crash":
            return self._add(OrderStep("crash", step.node))
        if step.kind == "start" and step.previous is not None and step.node in self._model.crashing:
            return self._add(OrderStep("start", step.node))
        if (send := step.received) is None or (origin := self._origins.get(send)) is None:
            return AT_START
        if send.sender == step.node:
            return origin.cause
        is_duplicate = send.deliveries[0] != step.index
        return self._add(OrderStep("deliver", step.node, send.sender), origin, is_duplicate=is_duplicate)

    def _add_requests(self, step: Step) -> None:
        client = self._subject.setup.actors[step.node]
        invokes = [event for event in step.events if isinstance(event, Invoke)]
        sends = [send for send in step.sent if not isinstance(send.message, ClientProbe)]
        for invoke, send in zip(invokes, sends[-len(invokes) :], strict=False):
            if (name := _request_in(send)) is not None:
                send = self._accepted.get(name, send)
            request = OrderStep("request", send.receiver, step.node)
            if invoke.function != "txn" and _sends_calls_unchanged(client.kind):
                key = invoke.key.removeprefix(getattr(client.settings, "prefix", ""))
                request = OrderStep("request", send.receiver, step.node, invoke.function, key=key, value=invoke.value)
            self._link(send, self._add(request))

    def _add(self, step: OrderStep, origin: Origin | None = None, *, is_duplicate: bool = False) -> int:
        self.linked.append(Linked(len(self.linked), step, origin, is_duplicate))
        return len(self.linked) - 1

    def _link(self, send: Sent, cause: int) -> None:
        if send not in self._origins:
            kind = kind_of(send.sender, send.receiver, send.message)
            self._origins[send] = Origin(cause, kind, self._places[cause, kind])
            self._places[cause, kind] += 1
            drop = OrderStep("drop", send.receiver, send.sender)
            if self._subject.plan.final is not None and not send.deliveries and is_on(self._model.loses, drop):
                self._add(drop, self._origins[send])  # or else it would arrive in the final phase


def _request_in(send: Sent) -> tuple[int, int] | None:
    return request_of(send.message.command) if isinstance(send.message, Request) else None


def _redirected(steps: list[Step], clients: Container[NodeId]) -> Iterator[Sent]:
    """The clients' requests that a server has only redirected, and those answers."""
    for step in steps:
        is_redirect = [type(send.message) for send in step.sent] == [Redirect]
        if is_redirect and step.received is not None and step.received.sender in clients:
            yield from (step.received, *step.sent)


def _slow_writes(steps: list[Step]) -> Iterator[Step]:
    """The steps that write, and after which the node's next sync ends late."""
    synced_ns: dict[NodeId, int] = {}
    for step in reversed(steps):
        if step.kind in ("sync", "crash"):
            synced_ns[step.node] = step.time_ns if step.kind == "sync" else 0
        elif step.writes and synced_ns.get(step.node, 0) > step.time_ns + SLOW_SYNC_NS:
            yield step


def _root_of(step: Step, steps: list[Step]) -> int:
    """The index of the step in which an order runs this one: there a node's messages to itself arrive at once."""
    while step.received is not None and step.received.sender == step.node and step.trigger is not None:
        step = steps[step.trigger]
    return step.index


def _sends_calls_unchanged(client: type) -> bool:
    """Whether a step may name a client's operation. Other clients must draw their own."""
    return all(getattr(client, name, None) is getattr(Client, name) for name in ("begin", "next_call", "value_for"))


def _first_lost_writes(steps: list[Step]) -> Iterator[int]:
    """For each crash that loses writes, the index of the step that made the first. A step writes one record."""
    writing: dict[int, list[int]] = {}
    for step in steps:
        if step.writes:
            writing.setdefault(step.node, []).append(step.index)
        if step.lost:
            yield from writing.pop(step.node, [])[-len(step.lost) :][:1]
