"""The layout of a run: which host runs each node, and which machine of the Ray cluster runs each host.

A host has one server or several, all of one region; clients are on hosts without servers. A region's hosts are spread
evenly over the Ray nodes that offer the resource `region_<name>`. If none does, they are spread over all that have
cores; Ray itself would pack them onto one machine. The run has a note about that.

Real servers are processes anyway, and one relay is much faster than many. So each Ray node has one host for them.
"""

import os
from collections import Counter, defaultdict
from collections.abc import Collection, Mapping
from math import ceil
from typing import Any, NamedTuple, TypeAlias
from zlib import crc32

import ray
from ray.util.scheduling_strategies import NodeAffinitySchedulingStrategy

from splitbrain.actors.message import NodeId
from splitbrain.cluster.fabric import FabricError, Setup
from splitbrain.cluster.models.hosts import pack_hosts, region_resources
from splitbrain.cluster.models.latency import UNNAMED_REGION
from splitbrain.cluster.ray_fabric.socket import LOOPBACK
from splitbrain.cluster.ray_fabric.startup.reaper import MARK

SHARED_HOST = "all"
RESOURCE_SHARE = 0.001  # amount requested of a region's resource, so that an autoscaler sees the machine in use
MOST_HOSTS = 256  # by default, unless there are more machines: connections grow with the square of the hosts

Resources: TypeAlias = Mapping[str, Mapping[str, float]]
"""The resources of each Ray node, by its id."""


class HostPlacement(NamedTuple):
    """One host: its nodes, and the resources that it requests of Ray."""

    nodes: tuple[NodeId, ...]
    resources: dict[str, float]
    ray_node: str | None = None  # the one that must run it; None: any with those resources


class Layout(NamedTuple):
    """The placement of a run's hosts."""

    places: dict[str, HostPlacement]  # by host
    ip: str | None  # the address that all sockets bind to; None: each machine's address
    notes: tuple[str, ...] = ()
    machines: dict[str, tuple[str, ...]] = {}  # by address: its nodes' names; empty on a private Ray
    warnings: tuple[str, ...] = ()  # for the user, before the run begins


def survey(setup: Setup, machines: Collection[str] | None = None) -> Layout:
    """Find the layout for a setup in the Ray cluster that this process belongs to.

    Args:
        machines: the ids of the Ray nodes that the run may use; None: all.

    Raises: FabricError if one of them is lost.
    """
    if MARK in os.environ:  # as in every process of a private Ray
        return private_layout(setup)
    alive = {node["NodeID"]: node for node in ray.nodes() if node["Alive"]}
    if not alive.keys() >= set(machines or ()):
        raise FabricError("a machine of the run has left the cluster; look at `ray status`, and run again")
    usable = {
        ray_node: node["Resources"] for ray_node, node in alive.items() if machines is None or ray_node in machines
    }
    addresses = {ray_node: node["NodeManagerAddress"] for ray_node, node in alive.items()}
    layout = spread(setup, usable, alone=len(set(addresses.values())) == 1)
    names = _machine_names(addresses)
    return layout._replace(
        machines=_nodes_by_machine(setup, layout, names), warnings=_without_cores(layout, usable, names)
    )


def private_layout(setup: Setup) -> Layout:
    """The layout on a private Ray, which has no machines to choose from or to name."""
    if setup.has_containers:
        return Layout({SHARED_HOST: HostPlacement(tuple(range(len(setup.topology.regions))), {})}, LOOPBACK)
    return Layout(packed_hosts(setup, set()), LOOPBACK)


def packed_hosts(setup: Setup, offered: set[str], density: Mapping[str, int] | None = None) -> dict[str, HostPlacement]:
    """Pack the nodes into hosts, each of which requests its region's resource if that is offered.

    Args:
        offered: the region resources of the cluster's nodes.
        density: by region, in place of the setup's.
    """
    places, resources = {}, region_resources(setup.topology, offered)
    for name, nodes in pack_hosts(setup.topology, density or setup.density, by_region=bool(offered)).items():
        resource = resources[setup.topology.regions[nodes[0]]]
        places[name] = HostPlacement(nodes, {resource: RESOURCE_SHARE} if resource in offered else {})
    return places


def spread(setup: Setup, machines: Resources, *, alone: bool) -> Layout:
    """Spread the nodes evenly over the Ray nodes that offer their regions, or else over all that have cores."""
    pools, offered = _pools(setup, machines), _offered(machines)
    if setup.has_containers:
        places = _one_host_per_machine(setup, pools)
    else:
        density = _density_per_core(setup, pools, machines) if setup.fits_density else None
        hosts = packed_hosts(setup, offered, density)
        chosen = _assign(setup, [host.nodes for host in hosts.values()], pools)
        places = {name: host._replace(ray_node=chosen[host.nodes]) for name, host in hosts.items()}
    return Layout(places, LOOPBACK if alone else None, notes_on_regions(setup, offered))


def options_of(place: HostPlacement) -> dict[str, Any]:
    """The options of a host's Ray actor."""
    options: dict[str, Any] = {"resources": place.resources} if place.resources else {}
    if place.ray_node is not None:
        options["scheduling_strategy"] = NodeAffinitySchedulingStrategy(place.ray_node, soft=False)
    return options


def _offered(machines: Resources) -> set[str]:
    return {name for resources in machines.values() for name in resources if name.startswith("region_")}


def notes_on_regions(setup: Setup, offered: set[str]) -> tuple[str, ...]:
    """A note on the regions that no machine offers. A file that names no region needs none."""
    wanted = dict.fromkeys(region_resources(setup.topology, offered).values())
    missing = ", ".join(resource for resource in wanted if resource not in offered)
    if not missing or set(setup.topology.regions) == {UNNAMED_REGION}:
        return ()
    return (f"no Ray node offers {missing}: those regions' nodes were placed regardless of region",)


def _pools(setup: Setup, machines: Resources) -> dict[str, tuple[str, ...]]:
    """The Ray nodes on which each region's nodes may run."""
    order = sorted(machines, key=lambda machine: crc32(f"{machine}{setup.name}".encode()))  # differs between runs
    workers = tuple(machine for machine in order if machines[machine].get("CPU")) or tuple(order)
    return {
        region: tuple(machine for machine in order if resource in machines[machine]) or workers
        for region, resource in region_resources(setup.topology, _offered(machines)).items()
    }


def _assign(
    setup: Setup, groups: list[tuple[NodeId, ...]], pools: Mapping[str, tuple[str, ...]]
) -> dict[tuple[NodeId, ...], str]:
    """Give each group of nodes the machine of its region that has the fewest nodes so far."""
    chosen, of_region, of_all = {}, Counter[tuple[str, str]](), Counter[str]()
    for nodes in groups:
        region = setup.topology.regions[nodes[0]]
        _, _, _, machine = min(
            (of_region[region, machine], of_all[machine], index, machine) for index, machine in enumerate(pools[region])
        )
        chosen[nodes] = machine
        of_region[region, machine] += len(nodes)
        of_all[machine] += len(nodes)
    return chosen


def _one_host_per_machine(setup: Setup, pools: Mapping[str, tuple[str, ...]]) -> dict[str, HostPlacement]:
    nodes: dict[str, list[NodeId]] = defaultdict(list)
    for (node,), machine in _assign(setup, [(node,) for node in range(len(setup.actors))], pools).items():
        nodes[machine].append(node)
    return {setup.topology.name(ids[0]): HostPlacement(tuple(ids), {}, machine) for machine, ids in nodes.items()}


def _density_per_core(setup: Setup, pools: Mapping[str, tuple[str, ...]], machines: Resources) -> dict[str, int]:
    """By region: the density that gives each core of its machines one host, since a host uses one core at most.

    Regions with the same machines share the cores. Few servers are packed less densely, to leave no machine idle.
    """
    servers = Counter(setup.topology.regions[node] for node in setup.topology.servers)
    most_per_machine = max(1, MOST_HOSTS // len({machine for pool in pools.values() for machine in pool}))
    density = {}
    for region, count in servers.items():
        pool = pools[region]
        cores = sum(min(max(1, int(machines[machine].get("CPU", 1))), most_per_machine) for machine in pool)
        even = ceil(sum(servers[other] for other in servers if pools[other] == pool) / cores)
        density[region] = even if ceil(count / even) >= len(pool) else max(1, count // len(pool))
    return density


def _machine_names(addresses: Mapping[str, str]) -> dict[str, str]:
    """The name of each Ray node: its address. Ray nodes that share an address differ by the start of their ids."""
    sharing = Counter(addresses.values())
    return {
        ray_node: address if sharing[address] == 1 else f"{address}/{ray_node[:6]}"
        for ray_node, address in addresses.items()
    }


def _nodes_by_machine(setup: Setup, layout: Layout, names: Mapping[str, str]) -> dict[str, tuple[str, ...]]:
    """The names of the nodes on each machine."""
    nodes = defaultdict[str, list[NodeId]](list)
    for place in layout.places.values():
        nodes[names[place.ray_node or ""]] += place.nodes
    return {machine: tuple(map(setup.topology.name, sorted(ids))) for machine, ids in nodes.items()}


def _without_cores(layout: Layout, machines: Resources, names: Mapping[str, str]) -> tuple[str, ...]:
    """A warning if nodes are placed on Ray nodes without cores, such as a head whose workers have not joined yet."""
    used = {place.ray_node for place in layout.places.values()}
    coreless = sorted(names[machine] for machine in machines if machine in used and not machines[machine].get("CPU"))
    if not coreless:
        return ()
    return (
        f"warning: nodes will run on {', '.join(coreless)}, where Ray has no cores; "
        "if workers are still to join, wait until `ray status` lists them",
    )
