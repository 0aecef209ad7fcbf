"""Remarks on planned stops that did not go as planned."""

from collections.abc import Iterator

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.journal import NodeDrained, NodeDraining, NodeReady, NodeStarted, NodeStopped
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.results.overview.formatting import seconds


def drain_remarks(run: Recording) -> Iterator[str]:
    """The servers that were stopped before they had drained, and those that held up a rollout until its end."""
    draining_ns: dict[NodeId, int] = {}
    awaited_ns: dict[NodeId, int | None] = {}  # since each has restarted after its drain; None before that
    usual_ns = SECOND  # a wait up to this, or to twice the slowest start, was only cut short by the end
    for seen in of_kinds(run.events, NodeDraining, NodeDrained, NodeStopped, NodeStarted, NodeReady):
        match seen.event:
            case NodeDraining():
                draining_ns[seen.node], awaited_ns[seen.node] = seen.time_ns, None
            case NodeDrained():
                draining_ns.pop(seen.node, None)
            case NodeStopped() if seen.node in draining_ns:
                took = seconds(seen.time_ns - draining_ns.pop(seen.node))
                yield f"{run.topology.name(seen.node)} was stopped at {seconds(seen.time_ns)}, {took} into its drain"
            case NodeStarted() if seen.node in awaited_ns:
                awaited_ns[seen.node] = seen.time_ns
            case NodeReady() if since_ns := awaited_ns.pop(seen.node, None):
                usual_ns = max(usual_ns, 2 * (seen.time_ns - since_ns))
    for rollout in (fault for fault in run.faults if fault.traits.is_rollout):
        end_ns = run.fault_end_ns(rollout)
        for node in rollout.nodes:
            if (since_ns := awaited_ns.get(node)) and rollout.injected_ns < since_ns < end_ns - usual_ns:
                name, waited = run.topology.name(node), seconds(end_ns - since_ns)
                yield f"{rollout.fault} ended {waited} after {name} restarted, still waiting for it to be ready"
