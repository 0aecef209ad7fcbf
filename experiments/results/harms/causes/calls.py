"""The services on which a workload depends."""

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metrics.stores import reached_from
from splitbrain.experiments.measure.recording import Recording


def shown_name(recording: Recording, service: str) -> str:
    """A cause or an outage names its service only if the run has several."""
    return service if len(recording.topology.services) > 1 else ""


def called_services(plan: Plan, workload: str) -> set[str]:
    """The services to which a workload's clients send their requests; by default, the plan's first."""
    return {planned.service or plan.parts[0].name for planned in plan.workloads if planned.called == workload}


def needed_services(plan: Plan, recording: Recording, workload: str) -> set[str]:
    """The services that a workload calls, and those that they call, directly or not."""
    return {needed for service in called_services(plan, workload) for needed in reached_from(recording, service)}
