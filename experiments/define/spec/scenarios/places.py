"""The distinct places of a design at which a fault can be injected.

Servers are alike if they have the same service, region and role, and one of them stands for all. Who leads depends on
the seed, so the leader is a place of its own, which the run resolves.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from itertools import combinations, product
from typing import NamedTuple

from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import placed, regions_of, systems_of, topology_of, workloads_of
from splitbrain.experiments.define.spec.scenarios.roles import BUSIEST, Alike, Layout, is_built_in, layouts_of
from splitbrain.experiments.measure.workloads.transfers import Transfers

LEADS, LARGEST = 2, 1  # the priorities of a place with a leader, and of a busiest server or a largest region


class Place(NamedTuple):
    """A place, with its targets as a schedule writes them."""

    name: str
    target: str
    peer: str | None = None  # the other end of a link, or the second of two servers
    priority: int = 0  # under `max_places`, the higher are tried first


class Places(NamedTuple):
    """A value of the key `places`."""

    of: Callable[[ExperimentFile], Iterator[Place]]
    why_none: str = ""  # empty if a design without such a place misses nothing


def _cluster(_: ExperimentFile) -> Iterator[Place]:
    yield Place("", "all")


def _services(file: ExperimentFile) -> Iterator[Place]:
    return (Place(layout.service, layout.target("all")) for layout in layouts_of(file))


def _dependencies(file: ExperimentFile) -> Iterator[Place]:
    """The services that another may call. One with a single server is already a place of `servers`."""
    called, regions = {callee for caller, callee in _calls(file) if caller != callee}, placed(file)
    return (place for place in _services(file) if place.name in called and len(regions[place.name]) > 1)


def _leader(layout: Layout) -> Place:
    return Place(layout.name("leader"), layout.target("leader"), priority=LEADS)


def _server(layout: Layout, alike: Alike) -> Place:
    return Place(layout.name(alike.name), alike.one, priority=LARGEST * (alike.name == BUSIEST))


def _servers(file: ExperimentFile) -> Iterator[Place]:
    for layout in layouts_of(file):
        if layout.elects:
            yield _leader(layout)
        yield from (_server(layout, alike) for alike in layout.groups if not alike.is_leader)


def _replicated(file: ExperimentFile) -> Iterator[Place]:
    """In each service with several servers its leader, or else each distinct server. The peer is the whole service."""
    for layout, regions in zip(layouts_of(file), placed(file).values(), strict=True):
        servers = (_server(layout, alike) for alike in layout.groups)
        if len(regions) > 1:
            for place in [_leader(layout)] if layout.elects else servers:
                yield place._replace(peer=layout.target("all"))


def _pairs(file: ExperimentFile) -> Iterator[Place]:
    """Two servers of each service. The first two share a region if it has two, and are voters if any two are."""
    topology = topology_of(file)
    assert topology is not None
    for layout, (service, system) in zip(layouts_of(file), systems_of(file).items(), strict=True):
        names = list(map(topology.name, topology.services[service]))
        if layout.elects and len(system.kind.deciders(system.settings, len(names))) == len(names):
            yield Place(layout.name("leader+follower"), layout.target("leader"), layout.target("follower"), LEADS)
        elif len(names) > 1:
            yield Place(layout.name("+".join(names[:2])), names[0], names[1])


def _regions(file: ExperimentFile) -> Iterator[Place]:
    if any(part.regions for part in (file.cluster, *(file.services or {}).values())):
        layouts, servers, zones_by_place = list(layouts_of(file)), Counter(regions_of(file)), _zones_by_place(file)
        sizes = {place: sum(servers[zone] for zone in zones) for place, zones in zones_by_place.items()}
        for place, size in sizes.items():
            leads = any(layout.elects and layout.leader_regions <= zones_by_place[place] for layout in layouts)
            yield Place(place, place, priority=LEADS if leads else LARGEST * (size == max(sizes.values())))
        yield from (_leader(layout) for layout in layouts if len(layout.leader_regions) > 1)


def _zones_by_place(file: ExperimentFile) -> dict[str, set[str]]:
    """The servers' zones and regions as written, and each region with several zones unless it is the whole cluster."""
    topology = topology_of(file)
    assert topology is not None
    places = {place: {place} for place in topology.regions}
    for region in dict.fromkeys(topology.zones.values()):
        servers = topology.servers_in(region)
        zones = {topology.regions[server] for server in servers}
        if len(zones) > 1 and len(servers) < topology.server_count:
            places[region] = zones
    return places


def _links(file: ExperimentFile) -> Iterator[Place]:
    for layout in layouts_of(file):
        yield from (link._replace(name=layout.name(link.name)) for link in _links_within(layout))
    calls = set(_calls(file))
    for one, other in combinations(systems_of(file), 2):
        if (one, other) in calls or (other, one) in calls:
            yield Place(f"{one}/{other}", f"all of {one}", f"all of {other}")
    regions = placed(file)
    for layout, callee in product(layouts_of(file), regions):  # one server loses a service that its peers still reach
        if layout.service != callee and (layout.service, callee) in calls and len(regions[layout.service]) > 1:
            caller = _leader(layout) if layout.elects else Place(layout.name("one"), layout.groups[0].one)
            yield Place(f"{caller.name}/{callee}", caller.target, f"all of {callee}", caller.priority)


def _links_within(layout: Layout) -> Iterator[Place]:
    """All servers of two regions share one link. Inside a region, each pair has its own."""
    if layout.elects and not any(alike.is_leader for alike in layout.groups):
        near = (alike for alike in layout.groups if alike.never_leads and alike.region in layout.leader_regions)
        for name, target in (
            {alike.name: alike.one for alike in near} or {"follower": layout.target("follower")}
        ).items():
            yield Place(f"leader/{name}", layout.target("leader"), target, LEADS)
    for ends in combinations(dict.fromkeys(alike.region for alike in layout.groups), 2):
        leads = any(layout.leader_regions == {end} for end in ends)
        yield Place("/".join(ends), layout.target(ends[0]), layout.target(ends[1]), LEADS * leads)
    for one, other in combinations(layout.groups, 2):
        if one.region == other.region:
            yield Place(f"{one.name}/{other.name}", one.one, other.one, LEADS * (one.is_leader or other.is_leader))
    for alike in layout.groups:
        if alike.pair:
            yield Place("/".join((alike.name, alike.name) if alike.name else alike.pair), alike.pair[0], alike.pair[1])


def _calls(file: ExperimentFile) -> Iterator[tuple[str, str]]:
    """The pairs of a service and one that it may call."""
    systems = systems_of(file)
    for service, system in systems.items():
        yield from product([service], system.kind.needs_services(system.settings) if is_built_in(system) else systems)
    for workload in workloads_of(file):
        if isinstance(workload.settings, Transfers):  # a coordinator learns its participants from each request
            yield from product([workload.service or next(iter(systems))], workload.settings.places)


PLACES: Mapping[str, Places] = {
    "cluster": Places(_cluster),
    "services": Places(_services),
    "dependencies": Places(_dependencies),
    "servers": Places(_servers),
    "replicated": Places(_replicated, "no service has two servers"),
    "pairs": Places(_pairs, "no service has two servers"),
    "links": Places(_links, "no two servers have a link"),
    "regions": Places(_regions, "the file names no regions"),
}
