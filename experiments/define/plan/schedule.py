"""Converts the `chaos` section of a file into the steps that a plan holds and the controller runs."""

from collections.abc import Iterable
from functools import partial
from typing import Any

from splitbrain.actors.settings import planned_values
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.user_class import place_of
from splitbrain.experiments.define.plan import Steady, Step
from splitbrain.experiments.define.plan.partition_clients import topology_of_file, with_partition_clients
from splitbrain.experiments.define.spec.fields import values_of_keys
from splitbrain.experiments.define.spec.fitted import has_endless_fault, schedule_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import chosen, during_of, fault_of_step
from splitbrain.experiments.define.spec.schedule import STEP_OTHERWISE, TimeRange, earliest_ns, jitter_of, servers_of
from splitbrain.experiments.define.spec.service_roles import roles_of


def planned(file: ExperimentFile, servers: int, fabric: str = SIMULATOR) -> dict[str, Any]:
    """The plan's fields that hold the chaos of a file."""
    schedule = schedule_of(file, fabric)
    roles = {"roles_of": service} if (service := roles_of(file)) else {}
    steps = []
    for path, step in schedule.steps:
        key = ".".join(map(str, path[1:]))
        heal_ns = step.random.heal if step.random else None
        steps.append(plan_of(step, key=key, servers=servers, max_affected=file.max_affected, heal_ns=heal_ns))
    return {
        "chaos": tuple(with_partition_clients(step, partial(topology_of_file, file)) for step in steps),
        "steady_state": schedule.steady and Steady(schedule.steady.condition, schedule.steady.timeout),
        "stop_when": tuple(schedule.stop_when),
        "left_out": tuple(dict.fromkeys(schedule.left_out)),
        "clipped": tuple(schedule.clipped),
        **roles,
    }


def plan_of(
    step: Any, *, key: str, servers: int, max_affected: int | str | None = None, heal_ns: int | None = None
) -> Step:
    """Plan one step of a file. Its key is its position there, so omitting another step changes none of its draws.

    `max_affected` is the file's, for the faults without their own. `heal_ns` is that of the outermost block, for
    the faults without an end. A block passes its `allow_empty` on to its steps.
    """

    def child(index: int, inner: Any) -> Step:
        if step.allow_empty:
            inner = inner.model_copy(update={"allow_empty": True})
        inherited_ns = heal_ns if heal_ns is not None and has_endless_fault(inner) else None
        return plan_of(inner, key=f"{key}.{index}", servers=servers, max_affected=max_affected, heal_ns=inherited_ns)

    def children(steps: Iterable[Any] | None) -> tuple[Step, ...]:
        return tuple(child(index, inner) for index, inner in enumerate(steps or ()))

    names, settings = chosen(step, FAULTS), {}
    fault = names[0] if names else None
    if names or step.fault:
        meant = fault_of_step(step)
        fault, settings = place_of(type(meant)) or fault, planned_values(meant)
    length = step.for_ or step.wait
    return Step(
        fault=fault,
        settings=settings,
        label=step.name or "",
        key=step.name or key,
        at_ns=step.at and earliest_ns(step.at),
        for_ns=step.for_ and int(step.for_),
        wait_ns=step.wait and int(step.wait),
        shortest_ns=length.least_ns if isinstance(length, TimeRange) else None,
        jitter_ns=step.at - earliest_ns(step.at) if step.at else jitter_of(step) or 0,
        between_ns=step.random and step.random.between,
        heal_ns=step.random.heal if step.random else heal_ns,
        after=step.after,
        until_ns=step.until if isinstance(step.until, int) else None,
        until=step.until if isinstance(step.until, str) else None,
        max_affected=servers_of(step.max_affected or max_affected, servers) if fault else None,
        sequence=children(step.sequence),
        together=children(step.together),
        one_of=children(step.one_of),
        during=during_of(step),
        **values_of_keys(step, Step, STEP_OTHERWISE),
    )
