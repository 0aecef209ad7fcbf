"""Checks that the services, functions, servers and regions named in a system's settings exist."""

from collections.abc import Collection, Iterator, Mapping

from splitbrain.actors.client import client_of
from splitbrain.actors.service import Service
from splitbrain.actors.state import key_value
from splitbrain.experiments.define.spec.leader_checks import check_leaders
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import ChosenSystem, systems_of
from splitbrain.experiments.define.spec.problem import Finding
from splitbrain.experiments.define.spec.real_checks import is_real, real_functions
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.text.near_words import did_you_mean

KEY_VALUE_STORES = ("bully", "multi-raft", "raft")  # by name, since a subclass may have another state machine


def check_names(file: ExperimentFile) -> Iterator[Finding]:
    """Find all names in settings that don't exist in this file."""
    systems = systems_of(file)
    for system in systems.values():
        yield from _services(system, systems)
        yield from _functions(system, systems)
    yield from check_leaders(file)


def functions_of(system: ChosenSystem) -> Collection[str] | None:
    """The functions that a system offers; None if they are not known before a run."""
    if issubclass(system.kind, Service):
        return system.kind.functions
    if is_real(system):
        return real_functions(system)
    if system.name in KEY_VALUE_STORES and ":" not in (getattr(system.settings, "mutant", None) or ""):
        return tuple(key_value.FUNCTIONS)
    return client_of(system.kind).functions or None


def _services(system: ChosenSystem, systems: Mapping[str, ChosenSystem]) -> Iterator[Finding]:
    """Check that the services that a system calls exist."""
    for name in system.kind.needs_services(system.settings):
        if name not in systems:
            message = f"{short_name(system.name)} calls a service {name!r}, and there is none; write services: ..."
            yield system.path[:-1], message


def _functions(system: ChosenSystem, systems: Mapping[str, ChosenSystem]) -> Iterator[Finding]:
    """Check the functions under `important` (which the service offers) and `hedged` (which it calls)."""
    if not issubclass(system.kind, Service):
        return
    from splitbrain.actors.services.overload.service import ProtectedSettings  # lazy: most files have no services

    if isinstance(system.settings, ProtectedSettings):
        yield from _known(system, "important", system.kind.functions)
        functions = [functions_of(other) for other in systems.values()]
        if None not in functions:
            yield from _known(system, "hedged", [name for offered in functions for name in offered or ()])


def _known(system: ChosenSystem, setting: str, functions: Collection[str]) -> Iterator[Finding]:
    for index, name in enumerate(getattr(system.settings, setting)):
        if name not in functions:
            yield (*system.path, setting, index), f"there is no function {name!r}; {did_you_mean(name, functions)}"
