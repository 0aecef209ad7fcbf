"""Finds the classes of the user's own in a plan, and describes them for those who read its run."""

from collections.abc import Callable
from typing import Any

from splitbrain.actors.node import Actor
from splitbrain.actors.settings import settings_from
from splitbrain.actors.workload import Workload
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.schedule import every_step
from splitbrain.experiments.plan.actors import facts_of, place_of_system
from splitbrain.experiments.plan.fault_traits import user_traits_of
from splitbrain.experiments.plan.plan import Plan
from splitbrain.experiments.plan.stored import OwnClasses


def own_places(plan: Plan) -> dict[str, type]:
    """Each `path/to/file.py:ClassName` of a system, mutant, workload or fault -> the base class that it must have."""
    named: list[tuple[str, type]] = [(part.name, Workload) for part in plan.workloads]
    for system in (plan.system, *(part.system for part in plan.parts)):
        named += [(system.name, Actor), (place_of_system(system), Actor)]
    named += [(step.fault or "", Fault) for step in every_step(plan.chaos)]
    return {name: base for name, base in named if ":" in name}


def described(plan: Plan, class_at: Callable[[str, Any], Any]) -> OwnClasses:
    """What readers need of a plan's classes.

    Args:
        class_at: gives the class, or a stand-in, for a place and its base class.

    Raises: what `class_at` and the classes' methods raise; msgspec.ValidationError if settings don't fit their class.
    """
    from splitbrain.experiments.plan.declarations import Declarations  # here: few plans have such classes
    from splitbrain.experiments.workloads import WORKLOADS

    classes = {place: class_at(place, base) for place, base in own_places(plan).items()}
    workloads = [
        settings_from(part.settings, classes.get(part.name) or WORKLOADS[part.name]) for part in plan.workloads
    ]
    declarations = Declarations()
    names = {place: declarations.defined(kind) for place, kind in classes.items()}
    kinds = ((part, classes.get(place_of_system(part.system))) for part in plan.parts)
    services = {part.name: facts_of(plan, part, kind, workloads) for part, kind in kinds if kind is not None}
    faults = {place: user_traits_of(kind) for place, kind in classes.items() if issubclass(kind, Fault)}
    return OwnClasses(declarations=tuple(declarations.lines), names=names, services=services, faults=faults)
