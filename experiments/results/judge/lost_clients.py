"""The clients that a run lost with their host. Such a run can fail, but not pass, since its users sent too little.

A pause or a quiet phase leaves a client running. Only the end of its process stops it, and nothing replaces it then.
"""

from collections.abc import Sequence

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.results.store.summary import LostClient


def lost_clients(run: Recording) -> tuple[LostClient, ...]:
    """The client nodes that were lost while they still had requests or final reads to send, the earliest first."""
    topology = run.topology
    stopped_ns: dict[NodeId, int] = {}
    for observed in of_kinds(run.events, NodeStopped, NodeStarted):
        if isinstance(observed.event, NodeStarted):
            stopped_ns.pop(observed.node, None)
        elif isinstance(observed.event, NodeStopped) and observed.event.killed_process:
            stopped_ns.setdefault(observed.node, observed.time_ns)
    return tuple(
        LostClient(node=topology.name(node), region=topology.regions[node], time_ns=time_ns)
        for node, time_ns in stopped_ns.items()
        if node in topology.clients and (time_ns < run.duration_ns or run.final is not None)
    )


def lost_clients_verdict(lost: Sequence[LostClient], topology: Topology) -> Verdict:
    """The unknown verdict that keeps such a run from being ok, even if it has no expectation."""
    clients = len(topology.clients)
    who = "all clients" if len(lost) == clients else f"{len(lost)} of {clients} client nodes"
    reason = f"a lost worker process took {who} with it at {min(client.time_ns for client in lost) / SECOND:.1f} s"
    return Verdict(valid="unknown", checked=0, reason=reason)
