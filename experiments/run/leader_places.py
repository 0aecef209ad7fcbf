"""A fault on the leader gives the same run as that fault on the server, or the region, that leads at the time."""

from contextlib import suppress

from msgspec.structs import replace

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import RoleInGroup
from splitbrain.actors.message import NodeId
from splitbrain.chaos.cluster_view import ClusterView
from splitbrain.chaos.schedule import Step
from splitbrain.cluster.journal import FaultInjected, NodeStopped
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import event_types, topology_of
from splitbrain.experiments.results.store import StoredRun, StoreError, tables
from splitbrain.experiments.results.store.verified import verify_record

TARGET_SETTINGS = {
    **dict.fromkeys(("clock_jump", "crash", "delay", "kill", "pause", "power_loss", "slow_fsync"), "nodes"),
    **dict.fromkeys(("region_cut", "region_outage"), "region"),
    "partition": "isolate",
}
"""Faults that resolve their target only when they are injected -> the setting with that target."""


def with_leader_named(plan: Plan) -> dict[NodeId, Plan]:
    """For each server that may lead, the plan that names it, or its region, in place of the leader.

    Empty unless the plan has one fault, which hits the leader once at a fixed time.
    """
    if (service := _service_of_leader(plan)) is None:
        return {}
    (step,), topology = plan.chaos, topology_of(plan)
    setting = TARGET_SETTINGS[step.name]
    is_regional = setting == "region"
    plans = {}
    for server in topology.services[service] if service else topology.servers:
        name = topology.regions[server] if is_regional else topology.name(server)
        plans[server] = replace(plan, chaos=(replace(step, settings={**step.settings, setting: [name]}),))
    return plans


def leader_at_fault(plan: Plan, run: StoredRun) -> NodeId | None:
    """The server that a plan's fault hits, from a run of `with_leader_named`; None if that run does not show it."""
    view, kinds = ClusterView(topology_of(plan)), (RoleChanged, RoleInGroup, NodeStopped, FaultInjected)
    at_ns = plan.chaos[0].at_ns or 0
    with suppress(StoreError):
        verify_record(run)
        for time_ns, node, event in tables.read_events(run.path, event_types(plan), only=kinds):
            if time_ns < at_ns:
                view.observe(node, event, time_ns)
            elif time_ns > at_ns or isinstance(event, RoleChanged | RoleInGroup):
                break  # the fault came late, or a role changed at the same moment
            elif isinstance(event, FaultInjected):
                return view.of(_service_of_leader(plan) or plan.roles_of or "").leader
    return None


def _service_of_leader(plan: Plan) -> str | None:
    """The service whose leader a plan's only fault hits, or "" if it names none; None for any other schedule."""
    if len(plan.chaos) != 1 or plan.order is not None or plan.crash_points:
        return None
    (step,) = plan.chaos
    once = Step(step.fault, step.settings, at_ns=step.at_ns, for_ns=step.for_ns, label=step.label, key=step.key)
    if step != once or step.fault not in TARGET_SETTINGS or not isinstance(step.settings, dict):
        return None
    targets: dict[tuple[str, ...], str] = {(f"leader of {part.name}",): part.name for part in plan.services}
    return (targets | {("leader",): ""}).get(tuple(step.settings.get(TARGET_SETTINGS[step.name]) or ()))
