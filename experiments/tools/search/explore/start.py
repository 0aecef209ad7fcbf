"""Where a search begins: all nodes have started, and have taken the steps of a prefix at the simulator's times."""

from collections import Counter
from typing import NamedTuple

from splitbrain.actors.client import StartOperation
from splitbrain.actors.message import NodeId
from splitbrain.actors.workload import Call
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.explore.lone_node import Input
from splitbrain.experiments.tools.search.explore.prefix import Prefix
from splitbrain.experiments.tools.search.explore.transitions import UNBORN, Transition, Transitions


class Sent(NamedTuple):
    """A message that was sent before the search."""

    given: int  # the receiver's input
    sent_ns: int


class Start:
    """The nodes and the messages after a prefix. A message is known by the step that delivers it."""

    def __init__(self, transitions: Transitions, nodes: int, prefix: Prefix) -> None:
        """Raises BadRequest if the nodes don't do what they did on the simulator."""
        self.locals = [UNBORN] * nodes
        self.taken: list[tuple[NodeId, Transition]] = []
        self.counts = Counter[tuple[NodeId, NodeId, str]]()  # of messages, by receiver, sender and type
        self.arrived: dict[tuple[NodeId, int], OrderStep] = {}  # by receiver and input
        self.fails = len(prefix.times_ns) < len(prefix.steps)
        self._transitions = transitions
        self._sent: dict[OrderStep, Sent] = {}
        self._stalled: set[NodeId] = set()
        for node in range(nodes):
            self._take(node, Input("start"), 0)
        for step, now_ns in zip(prefix.steps, prefix.times_ns, strict=False):
            if not self.fails and (given := self._input_of(step)) is not None:
                self._take(step.sender if step.action == "request" else step.node, given, now_ns)
        self.flying = {
            step: sent for step, sent in self._sent.items() if step not in prefix.gone and 0 <= step.node < nodes
        }  # in the order of sending

    def _input_of(self, step: OrderStep) -> Input | None:
        """None if no node runs. A crash takes effect with the next start."""
        stalls = step.node in self._stalled
        match step.action:
            case "deliver":
                if step not in self._sent:
                    remedy = "keep all state in the actor, and take the time and random numbers from `self.node`"
                    raise BadRequest(
                        f"--after: a {step.name} was not sent when the interleaving was repeated; {remedy}"
                    )
                given = self._sent[step].given
                self.arrived[step.node, given] = step
                return self._transitions.inputs[given]._replace(stalls=stalls)
            case "timer":
                return Input("timer", what=step.name, stalls=stalls)
            case "request":
                call = Call(step.name, step.key, step.value) if step.name else None
                return Input("deliver", what=StartOperation(step.node, call))
            case "start":
                self._stalled.discard(step.node)
                return Input("restart", what=0)
            case "stall":
                self._stalled.add(step.node)
            case "sync":
                self._stalled.discard(step.node)
                if self._transitions.locals[self.locals[step.node]].unsynced:
                    return Input("sync")
        return None

    def _take(self, node: NodeId, given: Input, now_ns: int) -> None:
        transitions = self._transitions
        transition = transitions.of(node, self.locals[node], transitions.input_number(given), now_ns)[0]
        self.taken.append((node, transition))
        self.locals[node] = transition.local
        self.fails |= transition.fails
        for receiver, message in transition.sent:
            self._sent[next_delivery(self.counts, receiver, transitions.inputs[message])] = Sent(message, now_ns)


def next_delivery(counts: Counter[tuple[NodeId, NodeId, str]], receiver: NodeId, given: Input) -> OrderStep:
    """Count a new message as an order does, by link and type. Returns the step that delivers it."""
    kind = receiver, given.sender, type(given.what).__name__
    counts[kind] += 1
    return OrderStep("deliver", *kind, counts[kind])
