"""Follows the faults of a run, and what each node is, by the numbers of steps."""

import msgspec

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.message import Event, NodeId
from splitbrain.chaos.fault_groups import PLAIN_CRASHES
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.journal import FaultHealed, FaultInjected, NodePaused, NodeResumed, NodeStarted, NodeStopped
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord
from splitbrain.experiments.measure.recording.recorder import fault_record
from splitbrain.experiments.text.node_ranges import short_lists
from splitbrain.experiments.tools.search.counterexample.fault_words import beginning, ending

OF_ORDERS = {
    "drop": "{name} from {sender} to {node} is dropped",
    "cut": "the link between {node} and {sender} is cut",
    "heal": "the link between {node} and {sender} is healed",
    "stall": "the disk of {node} stalls",
    "wait": "{time_ms:g} ms pass",
}
"""The actions of an order that run no handler -> the sentence of their step."""
HANDOVER = "from here on, a fixed interleaving chooses each event"


class Span(msgspec.Struct):
    """The steps during which a fault of the schedule is in force."""

    text: str
    first: int
    last: int | None = None


class FaultLog:
    """Takes the events of one run."""

    def __init__(self, topology: Topology) -> None:
        self.spans: dict[int, Span] = {}  # by injection
        self.statuses: list[tuple[int, NodeId, str]] = []  # from this step on, the node is down, paused, or has a role
        self._topology = topology
        self._records: dict[int, FaultRecord] = {}
        self._roles: dict[NodeId, str] = {}

    def sentence_of(self, event: FaultInjected | FaultHealed, now_ns: int, step: int) -> str:
        """Note an event that follows a step. Returns "" if it needs no step of its own."""
        if isinstance(event, FaultInjected):
            record = self._records[event.number] = fault_record(event, now_ns, self._topology)
            sentence = "" if record.fault in PLAIN_CRASHES else beginning(record, self._topology)
            self.spans[event.number] = Span(f"{event.fault} {short_lists(event.detail)}", step + bool(sentence))
            return sentence
        record, span = self._records[event.number], self.spans[event.number]
        span.last = span.last or step
        is_silent = record.fault in PLAIN_CRASHES or record.injected_ns == now_ns
        return "" if is_silent else ending(record, self._topology)

    def end_spans(self, step: int) -> None:
        """End the spans of the faults that an order replaces."""
        for injection, span in self.spans.items():
            kind = FAULTS.get(self._records[injection].fault)
            if kind is None or not kind._outlasts_orders:
                span.last = span.last or step

    def note_status(self, node: NodeId, event: Event, step: int) -> None:
        """Note what an event of a step says about its node. Starts, pauses and their ends precede their steps."""
        match event:
            case RoleChanged(role, term):
                self._roles[node] = f"{role}, term {term}"
                self.statuses.append((step, node, self._roles[node]))
            case NodeStopped():
                self._roles.pop(node, None)
                self.statuses.append((step, node, "down"))
            case NodePaused():
                self.statuses.append((step + 1, node, "paused"))
            case NodeStarted() | NodeResumed():
                self.statuses.append((step + 1, node, self._roles.get(node, "")))


def order_sentence(step: OrderStep, topology: Topology) -> str:
    """The sentence for a step of an order; "" if a handler, a crash or a start shows it."""
    node, sender = (topology.name(node) if node >= 0 else "" for node in (step.node, step.sender))
    return OF_ORDERS.get(step.action, "").format(name=step.name, node=node, sender=sender, time_ms=step.time_ns / 1e6)
