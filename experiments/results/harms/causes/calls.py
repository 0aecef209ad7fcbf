"""The services on which a workload depends."""

from splitbrain.actors.history import CallBegan
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording, of_kinds


def shown_name(recording: Recording, service: str) -> str:
    """A cause or an outage names its service only if the run has several."""
    return service if len(recording.topology.services) > 1 else ""


def called_services(plan: Plan, workload: str) -> set[str]:
    """The services to which a workload's clients send their requests; by default, the plan's first."""
    return {planned.service or plan.parts[0].name for planned in plan.workloads if planned.called == workload}


def needed_services(plan: Plan, recording: Recording, workload: str) -> set[str]:
    """The services that a workload calls, and those that they call, directly or not."""
    needed = called_services(plan, workload)
    calls = _calls_between_services(plan, recording)
    while True:
        callees = {callee for caller, callee in calls if caller in needed}
        if callees <= needed:
            return needed
        needed |= callees


def _calls_between_services(plan: Plan, recording: Recording) -> set[tuple[str, str]]:
    """Pairs of a caller and a callee: those that the systems declare, and those that the record shows."""
    calls = {(caller, callee) for caller, known in recording.known_of.items() for callee in known.calls}
    if len(plan.parts) > 1:
        events = of_kinds(recording.events, CallBegan)
        by_node = {(seen.node, seen.event.service) for seen in events if isinstance(seen.event, CallBegan)}
        calls |= {(recording.topology.service_of(node), callee) for node, callee in by_node}
    return calls


def overwriting_workloads(plan: Plan, recording: Recording) -> list[str]:
    """The workloads of the model `siblings` whose store settles a conflict by keeping only the last write."""
    stores = {name for name, service in recording.known_of.items() if service.keeps_last_write}
    return [
        name
        for name, model in recording.models.items()
        if model == "siblings" and stores & needed_services(plan, recording, name)
    ]
