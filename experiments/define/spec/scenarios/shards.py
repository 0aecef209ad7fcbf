"""How much of the load each server of a sharded system holds when a run begins."""

from collections import Counter
from collections.abc import Callable, Sequence
from functools import lru_cache
from random import Random
from typing import Any, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.actors.state.ring import hash_of, partition_of, ring_of
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import Workload
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import ChosenSystem, NamedWorkload, systems_of, workloads_of
from splitbrain.experiments.measure.workloads import WORKLOADS

DRAWS = 2_000  # of each workload's calls; a server's share is then known to about 1%

_Holders: TypeAlias = Callable[[str], Sequence[NodeId]]
"""A key -> the servers that answer for it: its leader if it has one, and else all its replicas."""


def loads_of(file: ExperimentFile, system: ChosenSystem, topology: Topology) -> list[float]:
    """For each server of the topology's service, the weight of the keys that it answers for. All 0 if not known."""
    loads = dict.fromkeys(topology.servers, 0.0)
    if len(loads) > 1 and (sharding := _SHARDINGS.get(_built_in_base(system))):
        holders = sharding(system.settings, topology.servers, topology.whole_regions)
        for key, weight in _keys(file, topology.focus).items():
            for server in holders(key):
                loads[server] += weight
    return list(loads.values())


def _built_in_base(system: ChosenSystem) -> str:
    """The name of the built-in system that it is, or of a sharded one that a user's class extends."""
    if system.name in SYSTEMS:
        return system.name
    return next((name for name in _SHARDINGS if issubclass(system.kind, SYSTEMS[name])), "")


@lru_cache(maxsize=16)  # each row of the scenarios asks again
def _keys(file: ExperimentFile, service: str) -> dict[str, float]:
    """Key -> its weight. A service without clients is taken to get the keys of all. A user's workload is not run."""
    first, every = next(iter(systems_of(file))), workloads_of(file)
    workloads = [one for one in every if (one.service or first) == service] or every
    weights: dict[str, float] = {}
    for workload in (one for one in workloads if _draws_keys(one)):
        settings, rng = workload.settings, Random(0)
        keyspaces = {one.effective_keyspace for one in every if (one.service or first) == (workload.service or first)}
        prefix = f"{workload.effective_keyspace}/" * (len(keyspaces) > 1)
        rate = settings.rate_at(file.duration or 0)[0] if settings.is_open else settings.clients
        rate = rate or max(phase.rate for phase in settings.phases)  # the run may end in a phase with a rate of 0
        for key, count in Counter(settings.call(rng, unique, {}).key for unique in range(1, DRAWS + 1)).items():
            weights[prefix + key] = weights.get(prefix + key, 0) + rate * count
    return weights


def _draws_keys(workload: NamedWorkload) -> bool:
    """Whether it is built in, and chooses single calls. One that runs transactions does not."""
    return workload.name in WORKLOADS and not workload.kind.is_manual and workload.kind.call is not Workload.call


# Each imports its system late, since a file has few of them.


def _ring(settings: Any, servers: Sequence[NodeId], regions: Sequence[str]) -> _Holders:
    from splitbrain.actors.protocols.dynamo.ring import first_members

    ring = ring_of(first_members(settings, servers, regions), settings._resolved_for(servers).layout())
    return lambda key: ring.owners(partition_of(key, ring.layout))


def _ranges(settings: Any, servers: Sequence[NodeId], regions: Sequence[str]) -> _Holders:
    from splitbrain.actors.protocols.multi_raft.ranges import Directory, first_ranges, key_hash

    directory = Directory(
        first_ranges(
            settings.groups, settings.replicas, servers, regions, spread=settings.spread, scatter=settings.scatter
        )
    )
    return lambda key: directory.find(key_hash(key)).members[:1]


def _partitions(settings: Any, servers: Sequence[NodeId], regions: Sequence[str]) -> _Holders:
    from splitbrain.actors.services.log.placement import placement

    replicas = placement(settings, servers, regions)
    return lambda key: replicas[hash_of(key) % settings.partitions][:1]


def _counters(_settings: Any, servers: Sequence[NodeId], _regions: Sequence[str]) -> _Holders:
    """The last server is a spare."""
    return lambda key: [servers[hash_of(key) % (len(servers) - 1)]]


_SHARDINGS = {"dynamo": _ring, "multi-raft": _ranges, "broker": _partitions, "shard": _counters}
