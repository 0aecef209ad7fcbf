"""Applies the rule of `chaos.roles` to a file, and warns of the roles that it leaves ambiguous."""

from collections.abc import Iterator

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.settings import file_key, targets_in
from splitbrain.chaos.conditions import ON_LEADER
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.roles import ServiceRoles, meant_by_role
from splitbrain.chaos.targets import is_bare_role
from splitbrain.experiments.define.spec.condition_checks import conditions_in
from splitbrain.experiments.define.spec.fitted import every_step, schedule_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import ChosenSystem, chosen, fault_of_step, placed, systems_of
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.define.spec.real_checks import has_roles, is_real


def reports_roles(system: ChosenSystem) -> bool:
    """Whether a run can tell the leader of a system, real or emulated."""
    return has_roles(system) if is_real(system) else RoleChanged in system.kind.events


def service_roles(file: ExperimentFile) -> tuple[ServiceRoles, ...]:
    """The services of a valid file; none if it has only one, whose roles need no `of`."""
    if len(file.services or ()) < 2:
        return ()
    regions, systems = placed(file), systems_of(file)
    return tuple(ServiceRoles(name, len(regions[name]), reports_roles(system)) for name, system in systems.items())


def roles_of(file: ExperimentFile) -> str:
    """The service among whose servers a role without `of` is resolved; "" for all servers."""
    match meant_by_role(service_roles(file)):
        case [only] if only.can_fail_over:
            return only.name
    return ""


def ambiguous_roles(file: ExperimentFile) -> Iterator[Finding]:
    """A warning for each target, condition or mix whose role may be that of several services."""
    names = [service.name for service in service_roles(file) if service.has_roles]
    if len(names) < 2 or roles_of(file):
        return
    mixes, warned = () if isinstance(file.chaos, list) else file.chaos.mixes, set()
    why = f"is ambiguous, since {' and '.join(names)} each have a leader"
    for path, text in _bare_roles(file):
        choices = " or ".join(f"`{text} of {service.name}`" for service in meant_by_role(service_roles(file)))
        if (mix := path[1]) not in mixes:
            yield path, f"{text!r} {why}; write {choices}"
        elif mix not in warned:
            warned.add(mix)
            remedy = f"replace the mix by steps with {choices}"
            yield ("chaos", "mixes", mixes.index(mix)), f"{text!r} in the mix {mix} {why}; {remedy}"


def _bare_roles(file: ExperimentFile) -> Iterator[tuple[Path, str]]:
    """The roles without `of` in the file's steps, and in those of its mixes."""
    schedule = schedule_of(file)
    for path, step in every_step(schedule):
        for name in chosen(step, FAULTS):
            for field, word in dict.fromkeys(targets_in(fault_of_step(step))):
                if is_bare_role(word.removeprefix("not ")) and word not in (file.services or ()):
                    yield (*path, name, file_key(field)), word
    yield from ((path, text) for path, text in conditions_in(schedule) if text in ON_LEADER)
