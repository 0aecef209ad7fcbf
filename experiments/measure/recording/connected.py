"""Splits a run into sets of services that call one another. Separate sets share no data, even if keys are equal."""

from msgspec.structs import replace

from splitbrain.actors.history import CallBegan
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.services import sent_by


def by_connected_services(run: Recording) -> dict[str, Recording]:
    """`connected_parts`, keyed by the comma-separated names of each part's services."""
    return {", ".join(services): part for services, part in connected_parts(run).items()}


def connected_parts(run: Recording) -> dict[tuple[str, ...], Recording]:
    """For each set of connected services, the run with only their clients' operations; {} if there is just one set."""
    topology = run.topology
    targets = tuple(dict.fromkeys(topology.asked))
    if (
        len(targets) < 2
        or not run.known_of
        or not all(description.shows_calls for description in run.known_of.values())
    ):
        return {}
    connected = _connected(run)
    parts = {}
    for services in dict.fromkeys(connected[service] for service in targets):
        if history := sent_by(
            run.history, [member for member in topology.clients if topology.service_of(member) in services]
        ):
            parts[tuple(member for member in targets if member in services)] = replace(run, history=history)
    return parts if len(parts) > 1 else {}


def _connected(run: Recording) -> dict[str, frozenset[str]]:
    """For each service, the services that calls connect it with, transitively and in either direction, and itself.

    A shared coordinator or monitor does not connect its callers.
    """
    connected = {service: frozenset([service]) for service in run.topology.services}
    calls = ((observed.node, observed.event) for observed in of_kinds(run.events, CallBegan))
    for node, called in {(node, call.service) for node, call in calls if isinstance(call, CallBegan)}:
        if run.known_of[called].only_coordinates:
            continue
        joined = connected[run.topology.service_of(node)] | connected[called]
        connected |= dict.fromkeys(joined, joined)
    return connected
