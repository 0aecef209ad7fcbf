"""Finds conditions in a schedule that can never become true, because no system emits their events."""

from collections.abc import Collection, Iterator

from splitbrain.actors.client import client_of
from splitbrain.actors.message import Event
from splitbrain.actors.real.container import ContainerActor
from splitbrain.chaos import conditions
from splitbrain.cluster.journal import FABRIC_EVENTS
from splitbrain.experiments.define.spec.fitted import Schedule, every_step
from splitbrain.experiments.define.spec.parts import ChosenSystem
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.text.near_words import did_you_mean


def never_true(
    schedule: Schedule, systems: tuple[ChosenSystem, ...], services: Collection[str] = ()
) -> Iterator[Finding]:
    """Check that each condition's event is emitted by one of these systems, their clients or the fabric."""
    events: list[type[Event]] = [*FABRIC_EVENTS]
    for system in systems:
        events += (*system.kind.events, *client_of(system.kind).events)
    names = " and ".join(dict.fromkeys(short_name(system.name) for system in systems))
    by_name = {kind.__name__: kind for kind in events}
    for path, text in conditions_in(schedule):
        try:
            subject = conditions.subject_of(text)
        except conditions.MalformedCondition:  # reported by other checks
            continue
        if conditions.is_about_logs(text):
            yield from ((path, message) for message in never_logged(text, systems, services))
        elif subject is not None:
            yield from ((path, message) for message in _never_emitted(*subject, by_name, names))


def never_logged(text: str, systems: tuple[ChosenSystem, ...], services: Collection[str]) -> Iterator[str]:
    """Why a well-formed condition `node logs` can't become true."""
    if not any(issubclass(system.kind, ContainerActor) for system in systems):
        yield "only real servers have log lines; name an event or a value of this system instead"
    elif (service := conditions.split_service(text)[1]) is not None and service not in services:
        yield f"there is no service {service!r}; {did_you_mean(service, services) if services else 'leave it out'}"


def _never_emitted(event: str, field: str, by_name: dict[str, type[Event]], system: str) -> Iterator[str]:
    if event not in by_name:
        yield f"this waits for {event!r}, which {system} never reports; {did_you_mean(event, by_name)}"
    elif field and field not in by_name[event].__struct_fields__:
        yield f"{event} has no {field!r}; {did_you_mean(field, by_name[event].__struct_fields__)}"


def conditions_in(schedule: Schedule) -> Iterator[tuple[Path, str]]:
    """All conditions of a schedule, with their paths in the file."""
    if schedule.steady is not None:
        yield ("chaos", "steady_state"), schedule.steady.condition
    for index, text in enumerate(schedule.stop_when):
        yield ("chaos", "stop_when", index), text
    for path, step in every_step(schedule):
        if step.when is not None:
            yield (*path, "when"), step.when
        if isinstance(step.until, str):
            yield (*path, "until"), step.until
