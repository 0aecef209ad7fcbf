"""Services that call one another may share data. Others are separate systems, even if their keys are alike."""

from msgspec.structs import replace

from splitbrain.actors.history import CallBegan
from splitbrain.experiments.recording import Recording, of_kinds
from splitbrain.experiments.recording.services import asked_by


def by_connected_services(run: Recording) -> dict[str, Recording]:
    """`connected_parts`, each under the names of its services in one text."""
    return {", ".join(services): part for services, part in connected_parts(run).items()}


def connected_parts(run: Recording) -> dict[tuple[str, ...], Recording]:
    """Connected services -> the run with their clients' operations alone; {} if all these are connected."""
    topology = run.topology
    asked = tuple(dict.fromkeys(topology.asked))
    if len(asked) < 2 or not run.known_of or not all(known.shows_calls for known in run.known_of.values()):
        return {}
    connected = _connected(run)
    parts = {}
    for services in dict.fromkeys(connected[service] for service in asked):
        if history := asked_by(run.history, [one for one in topology.clients if topology.service_of(one) in services]):
            parts[tuple(one for one in asked if one in services)] = replace(run, history=history)
    return parts if len(parts) > 1 else {}


def _connected(run: Recording) -> dict[str, frozenset[str]]:
    """Service -> those that calls connect it with, in any direction and through others; itself among them.

    A shared keeper or monitor connects nothing.
    """
    connected = {service: frozenset([service]) for service in run.topology.services}
    calls = ((one.node, one.event) for one in of_kinds(run.events, CallBegan))
    for node, called in {(node, call.service) for node, call in calls if isinstance(call, CallBegan)}:
        if run.known_of[called].only_coordinates:
            continue
        joined = connected[run.topology.service_of(node)] | connected[called]
        connected |= dict.fromkeys(joined, joined)
    return connected
