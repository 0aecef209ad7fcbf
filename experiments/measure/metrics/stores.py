"""Splits operations by the store that holds their keys: equal keys of two stores are not the same key."""

from collections import defaultdict
from collections.abc import Iterable, Set

from splitbrain.actors.history import CallBegan, Operation
from splitbrain.actors.message import Event, NodeId
from splitbrain.experiments.measure.metrics.sample import NoValue
from splitbrain.experiments.measure.recording import Recording, of_kinds


def by_store(run: Recording, kind: type[Event], operations: Iterable[Operation]) -> dict[str, list[Operation]]:
    """Group operations by the store that they were sent to, directly or through a service. Others are left out.

    Args:
        kind: the stores are the services that declare this event.

    Raises: NoValue if an operation was sent to a service that calls several stores.
    """
    topology = run.topology
    if topology.focus or len(topology.services) == 1 or not run.known_of:
        return {topology.focus or next(iter(topology.services)): list(operations)}
    stores = {name for name, service in run.known_of.items() if kind in service.system_events}
    store_of: dict[NodeId, str | None] = {}
    by_name = defaultdict(list)
    for operation in operations:
        if operation.node not in store_of:
            store_of[operation.node] = _store_behind(run, topology.service_of(operation.node), stores)
        if (store := store_of[operation.node]) is not None:
            by_name[store].append(operation)
    return dict(by_name)


def _store_behind(run: Recording, service: str, stores: set[str]) -> str | None:
    reached = {service} if service in stores else reached_from(run, service) & stores
    if len(reached) > 1:
        names = " and ".join(sorted(reached))
        raise NoValue(f"{service} calls {names}, so the store of an operation is unknown; use the label service")
    return next(iter(reached), None)


def reached_from(run: Recording, service: str) -> set[str]:
    """A service and those that it calls, directly or through others: by its class's declaration, or in the record."""
    calls = {(caller, callee) for caller, known in run.known_of.items() for callee in known.calls}
    if len(run.topology.services) > 1:
        began = ((observed.node, observed.event) for observed in of_kinds(run.events, CallBegan))
        by_node = {(node, call.service) for node, call in began if isinstance(call, CallBegan)}
        calls |= {(run.topology.service_of(node), callee) for node, callee in by_node}
    reached = {service}
    while more := {callee for caller, callee in calls if caller in reached} - reached:
        reached |= more
    return reached


def clients_of(run: Recording, stores: Set[str]) -> set[NodeId]:
    """The client nodes whose requests reach one of these services, directly or through others."""
    if not stores:
        return set()
    topology = run.topology
    callers = {service for service in topology.services if stores & reached_from(run, service)}
    return {node for node in topology.clients if (topology.focus or topology.service_of(node)) in callers}
