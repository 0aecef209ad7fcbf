"""Checks that a system's replicas fit the placement of its servers."""

from collections.abc import Iterator
from inspect import getattr_static

from splitbrain.actors.zones import zones_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import placed, placed_in_regions, systems_of
from splitbrain.experiments.define.spec.problem import Finding
from splitbrain.experiments.text.near_words import did_you_mean


def check_replicas(file: ExperimentFile) -> Iterator[Finding]:
    """Each region under Dynamo's `n` must have a server for each of its replicas. Spares count, as they may join."""
    for system, regions in zip(systems_of(file).values(), placed_in_regions(file).values(), strict=True):
        settings = system.settings
        zones = dict(zip(zones_of(regions), regions, strict=True))
        if zones.keys() != set(regions) and hasattr(system.kind, "_rack_of") and getattr(settings, "racks", 1) > 1:
            yield (*system.path, "racks"), "each zone is a rack already; leave this out"
        if not regions or not getattr(settings, "by_region", None):
            continue
        from splitbrain.actors.protocols.dynamo.settings import DynamoSettings  # lazy: most files have no Dynamo

        if not isinstance(settings, DynamoSettings):
            continue
        for region, replicas in settings.by_region.items():
            path, servers = (*system.path, "n", region), regions.count(region)
            if not servers and region in zones:
                yield path, f"{region} is a zone; give the replicas of {zones[region]}, which are spread over its zones"
            elif not servers:
                yield path, f"the store has no server in {region!r}; {did_you_mean(region, sorted(set(regions)))}"
            elif replicas > servers:
                yield (
                    path,
                    f"{replicas} replicas need as many servers, and {region} has {servers}: lower it, or add some",
                )


def check_replicated_services(file: ExperimentFile) -> Iterator[Finding]:
    """A `ReplicatedService` with several servers needs a `records_type`, unless it makes its replicas itself."""
    for system, regions in zip(systems_of(file).values(), placed(file).values(), strict=True):
        kind = system.kind
        if len(regions) < 2 or not hasattr(kind, "replica_type") or hasattr(kind, "records_type"):
            continue
        from splitbrain.actors.services.replicated import ReplicatedService  # lazy: it loads Raft

        if all(getattr_static(kind, name) is vars(ReplicatedService)[name] for name in ("made_for", "replica_type")):
            remedy = "give it one server, or subclass `Service` and keep its data in a service such as `raft`"
            yield system.path[:-1], f"{kind.__name__} has no `records_type`, so it can't be replicated; {remedy}"
