"""Changes the settings of all parts of a plan: its systems, its workloads and its faults."""

from collections.abc import Callable
from functools import partial
from typing import Any, TypeAlias

import msgspec
from msgspec.structs import replace

from splitbrain.actors.annotations import declaring_class
from splitbrain.actors.node import Actor
from splitbrain.actors.routing import CallModel, ClientModel, Routing
from splitbrain.actors.settings import Settings, planned_values, settings_from
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.schedule import BLOCKS, Step
from splitbrain.chaos.user_fault import fault_named
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.define.plan.actors import workload_type
from splitbrain.experiments.define.plan.plan import PartPlan, Plan
from splitbrain.experiments.define.plan.stored import stand_in
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.define.spec.systems import system_named

Change: TypeAlias = Callable[[dict[str, Any], Settings], Any]  # from stored and decoded settings to the new ones


def with_all_settings(plan: Plan) -> Plan:
    """A stored plan that lists every setting, also those that were added since and changed no behaviour."""
    return with_changed_settings(plan, lambda stored, decoded: stored | msgspec.to_builtins(decoded))


def for_rerun(plan: Plan) -> Plan:
    """A stored plan as today's emulator runs it. It keeps its stand-ins, if it has any."""
    return replace(with_changed_settings(plan, _with_routing), revision=REVISION)


def _with_routing(stored: dict[str, Any], decoded: Settings) -> dict[str, Any]:
    """Clients and services without a routing get the default one, since no file can ask for none."""
    if lacks_routing(stored, decoded):
        return stored | {"routing": planned_values(Routing())}
    return stored


def lacks_routing(stored: dict[str, Any], decoded: Settings) -> bool:
    """Whether a workload or a service has no routing, although its class has no field of its own with that name."""
    return stored.get("routing") is None and declaring_class(type(decoded), "routing") in (ClientModel, CallModel)


def with_changed_settings(plan: Plan, change: Change) -> Plan:
    """The plan with `change` applied to each part. This may load the user's classes, unless the plan has stand-ins."""
    return replace(
        plan,
        system=_system(plan, plan.system, change),
        services=tuple(replace(service, system=_system(plan, service.system, change)) for service in plan.services),
        workloads=tuple(_part(part, partial(workload_type, plan, part), change) for part in plan.workloads),
        chaos=_steps(plan, plan.chaos, change),
    )


def _system(plan: Plan, system: PartPlan, change: Change) -> PartPlan:
    def settings_type() -> type[Settings]:
        return (stand_in(plan, system.name, Actor) or system_named(system.name)).settings_type

    return _part(system, settings_type, change)


def _steps(plan: Plan, steps: tuple[Step, ...], change: Change) -> tuple[Step, ...]:
    return tuple(
        _part(step, partial(_fault_type, plan, step.fault), change)
        if step.fault
        else replace(step, **{block: _steps(plan, getattr(step, block), change) for block in BLOCKS})
        for step in steps
    )


def _fault_type(plan: Plan, name: str) -> type[Fault]:
    return stand_in(plan, name, Fault) or fault_named(name)


def _part[Part: PartPlan | Step](part: Part, kind: Callable[[], type[Settings]], change: Change) -> Part:
    try:
        settings = settings_from(part.settings, kind())
    except KeyError, NoSuchClass, msgspec.ValidationError:  # reported when the plan is run
        return part
    return replace(part, settings=change(part.settings, settings))
