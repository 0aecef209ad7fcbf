"""What the story of a program says differently: it has the names that the program sees, and the drawn settings."""

import re
from collections.abc import Iterator, Sequence

from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.text.plurals import counted


def client_name(topology: Topology, node: NodeId, process: int) -> str:
    """The name under which programs know a process of a client node, as in `lines.client_name`."""
    return f"c{1 + process * len(topology.clients) + node - topology.server_count}"


def program_notes(plan: Plan, topology: Topology, violations: Sequence[Violation]) -> Iterator[str]:
    """Sentences on the run's settings, which a hunt has drawn, and on the clients that the checker names."""
    servers = counted(topology.server_count, "server")
    clients = counted(sum(workload.settings.get("clients", 0) for workload in plan.workloads), "client")
    yield f"This run has {servers} and {clients}. {_delays(plan)}"
    text = " ".join(violation.text for violation in violations if violation.in_reason)
    names = [
        f"c{number}/{process} is {client_name(topology, topology.server_count + int(number) - 1, int(process))}"
        for number, process in dict.fromkeys(re.findall(r"\bby c(\d{1,9})/(\d{1,9})", text))
    ]
    if names:
        yield f"In the checker's message, {', '.join(names)}."


def _delays(plan: Plan) -> str:
    if plan.begins_with_order:
        return "Its interleaving decides when each message arrives; one that is not delivered is late or lost."
    latency = plan.cluster.latency
    return f"Its latency is {latency}." if isinstance(latency, str) else latency.description
