"""The layout of a run: which host runs each node, and where each host runs in the Ray cluster.

A host has one server or `density` of them, all of one region; clients are on hosts without servers.
A region's hosts go to the Ray nodes that offer the resource `region_<name>`. If none does, they go to any Ray node
with room, and the run's notes report it.

Real servers are processes anyway, and one relay is much faster than many. So each Ray node has one host for them.
"""

from collections import Counter, defaultdict
from collections.abc import Mapping
from typing import Any, NamedTuple
from zlib import crc32

import ray
from ray.util.scheduling_strategies import NodeAffinitySchedulingStrategy

from splitbrain.actors.message import NodeId
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.live.socket import LOOPBACK
from splitbrain.cluster.models.hosts import pack_hosts

SHARED_HOST = "all"
RESOURCE_SHARE = 0.001  # amount requested of a region's resource, which only selects the Ray node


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


def survey(setup: Setup) -> Layout:
    """Find the layout for a setup in the Ray cluster that this process belongs to."""
    machines = [node for node in ray.nodes() if node["Alive"]]
    alone = len({node["NodeManagerAddress"] for node in machines}) == 1
    if setup.has_containers and len(machines) > 1:
        return spread(setup, {node["NodeID"]: node["Resources"] for node in machines}, alone=alone)
    offered = {name for node in machines for name in node["Resources"] if name.startswith("region_")}
    return lay_out(setup, offered, ray_nodes=len(machines), alone=alone)


def lay_out(setup: Setup, offered: set[str], *, ray_nodes: int, alone: bool) -> Layout:
    """Compute the layout from the cluster's resources.

    Args:
        offered: the region resources of its nodes.
        alone: whether all Ray nodes are on one machine; then sockets listen on the loopback only.
    """
    regions = setup.topology.regions
    if setup.has_containers:
        return Layout({SHARED_HOST: HostPlacement(tuple(range(len(regions))), {})}, LOOPBACK)
    places = {}
    for name, nodes in pack_hosts(setup.topology, setup.density, by_region=bool(offered)).items():
        resource = f"region_{regions[nodes[0]]}"
        places[name] = HostPlacement(nodes, {resource: RESOURCE_SHARE} if resource in offered else {})
    missing = [region for region in dict.fromkeys(regions) if f"region_{region}" not in offered]
    notes: tuple[str, ...] = ()
    if ray_nodes > 1 and missing:
        where = f"no Ray node offers {', '.join(f'region_{region}' for region in missing)}"
        notes = (f"{where}: those regions' nodes were packed wherever there was room",)
    return Layout(places, LOOPBACK if alone else None, notes)


def spread(setup: Setup, machines: Mapping[str, Mapping[str, float]], *, alone: bool) -> Layout:
    """Spread real servers and their clients evenly over the Ray nodes that offer their regions, or else over all.

    Args:
        machines: the resources of each Ray node, by its id.
    """
    order = sorted(machines, key=lambda machine: crc32(f"{machine}{setup.name}".encode()))  # differs between runs
    workers = [machine for machine in order if machines[machine].get("CPU")] or order
    nodes: dict[str, list[NodeId]] = defaultdict(list)
    load, missing = Counter[str](), dict[str, None]()
    for node, region in enumerate(setup.topology.regions):
        if not (offering := [machine for machine in order if f"region_{region}" in machines[machine]]):
            missing[f"region_{region}"] = None
        machine = min(offering or workers, key=load.__getitem__)
        nodes[machine].append(node)
        load[machine] += 1
    places = {setup.topology.name(ids[0]): HostPlacement(tuple(ids), {}, machine) for machine, ids in nodes.items()}
    note = f"no Ray node offers {', '.join(missing)}: those regions' nodes were spread over all machines"
    return Layout(places, LOOPBACK if alone else None, (note,) if missing else ())


def options_of(place: HostPlacement) -> dict[str, Any]:
    """The options of a host's Ray actor."""
    if place.ray_node is not None:
        return {"scheduling_strategy": NodeAffinitySchedulingStrategy(place.ray_node, soft=False)}
    return {"resources": place.resources} if place.resources else {}
