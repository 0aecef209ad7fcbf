"""Finds the user-defined classes that a plan names, and describes them for the readers of its run."""

from collections.abc import Callable
from typing import Any

import msgspec

from splitbrain.actors.node import Actor
from splitbrain.actors.settings import settings_from
from splitbrain.actors.state.quorum_system import MAJORITIES
from splitbrain.actors.workload import Workload
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.schedule import every_step
from splitbrain.experiments.define.plan.actors import facts_of, quorum_system_of, system_path
from splitbrain.experiments.define.plan.fault_traits import gives_commands, user_traits_of
from splitbrain.experiments.define.plan.plan import Plan
from splitbrain.experiments.define.plan.programs import has_programs
from splitbrain.experiments.define.plan.quorum_tables import are_complete, tables_of
from splitbrain.experiments.define.plan.real_servers import has_real_servers
from splitbrain.experiments.define.plan.stored import UserClasses


def user_class_paths(plan: Plan) -> dict[str, type]:
    """Maps the `path/to/file.py:ClassName` of each system, mutant, workload or fault to its required base class."""
    named: list[tuple[str, type]] = [(part.name, Workload) for part in plan.workloads]
    for system in (plan.system, *(part.system for part in plan.parts)):
        named += [(system.name, Actor), (system_path(system), Actor)]
    named += [(step.fault or "", Fault) for step in every_step(plan.chaos)]
    return {name: base for name, base in named if ":" in name}


def has_user_code(plan: Plan) -> bool:
    """Whether a plan runs a class, a function or a program of the user's, or real servers."""
    if user_class_paths(plan) or plan.own_functions or has_programs(plan) or has_real_servers(plan):
        return True
    return b".py" in msgspec.json.encode((plan.parts, plan.workloads, plan.check_options))  # such as a checker's model


def described(plan: Plan, class_at: Callable[[str, Any], Any]) -> UserClasses:
    """Describe a plan's user-defined classes, so that its run can be read without loading them.

    Args:
        class_at: returns the class, or a stand-in, for a `file.py:ClassName` and its base class.

    Raises: what `class_at` and the classes' methods raise; msgspec.ValidationError if settings don't fit their class.
    """
    from splitbrain.experiments.define.plan.declarations import Declarations  # imported late: few plans need it
    from splitbrain.experiments.measure.workloads import WORKLOADS

    classes = {path: class_at(path, base) for path, base in user_class_paths(plan).items()}
    workloads = [
        settings_from(part.settings, classes.get(part.name) or WORKLOADS[part.name]) for part in plan.workloads
    ]
    declarations = Declarations()
    names = {path: declarations.defined(kind) for path, kind in classes.items()}
    services, quorum_tables, is_exact = {}, {}, True
    for part in plan.parts:
        if (kind := classes.get(system_path(part.system))) is None:
            continue
        services[part.name] = facts = facts_of(plan, part, kind, workloads)
        if (quorums := quorum_system_of(plan, part, kind)) is not MAJORITIES:
            may_change = tuple(range(part.servers)) if gives_commands(plan) else ()
            quorum_tables[part.name] = tables_of(quorums, facts.deciders, may_change)
            is_exact &= are_complete(quorum_tables[part.name], may_change)
    faults = {path: user_traits_of(kind) for path, kind in classes.items() if issubclass(kind, Fault)}
    return UserClasses(
        declarations=tuple(declarations.lines),
        names=names,
        services=services,
        quorum_tables=quorum_tables,
        faults=faults,
        is_exact=is_exact,
    )
