"""Whether the keys of a Dynamo-style store have the replicas that their consistency levels need.

A *partition* is a part of the ring here, not a fault: all its keys have the same replicas, its *owners*. A *level* is a
consistency level, such as `quorum`. A *coordinator* is the server that takes a request and asks the owners.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.dynamo.ring import first_members
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.state.consistency import Level, met, requirements
from splitbrain.actors.state.ring import ring_of
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.harms.causes.conditions import Condition, Nodes

_READS = {"read", "get", "scan"}
_WRITES = {"write", "put", "delete"}


class Replicas:
    """The ring with which a store started, and the consistency levels that its workloads ask for."""

    def __init__(self, plan: Plan, topology: Topology, service: str, settings: DynamoSettings) -> None:
        self._servers = topology.services[service]
        self._regions = topology.whole_regions
        self._settings = settings
        self._ring = ring_of(first_members(settings, self._servers, self._regions), settings.layout())
        workloads = [workload for workload in plan.workloads if (workload.service or plan.parts[0].name) == service]
        # A store that no workload calls directly is asked at its default levels.
        callers_settings = [workload.settings for workload in workloads] or [{}]
        # The level `any` needs no replica, since a hint is enough.
        self._levels = {level for caller in callers_settings for level in _levels(caller, settings)} - {"any"}

    def under(self, condition: Condition) -> tuple[set[tuple[int, Level]], Nodes]:
        """The partitions and levels that no running coordinator can serve, and the coordinators that serve all."""
        unserved: set[tuple[int, Level]] | None = None  # by any coordinator so far; None before the first
        serving: list[NodeId] = []
        for coordinators in self._alike_coordinators(condition):
            reached = condition.reached_by(coordinators[0], self._servers)
            region = self._regions[coordinators[0]]
            missing = self._unserved_by(self._partitions_of_unreached(reached), reached, region)
            first_missing = next(missing, None)
            if first_missing is None:
                unserved = set()
                serving += coordinators
            elif unserved is None:
                unserved = {first_missing, *missing}
            else:
                # Only the partitions that are still unserved need a look, which saves time on a large ring.
                partitions = {partition for partition, _ in unserved}
                unserved.intersection_update(self._unserved_by(partitions, reached, region))
        return unserved or set(), frozenset(serving)

    def _alike_coordinators(self, condition: Condition) -> Iterable[list[NodeId]]:
        """The running servers, in groups that serve the same: they share a region and their side of every cut."""
        groups: dict[tuple[object, ...], list[NodeId]] = {}
        for server in frozenset(self._servers) - condition.silent:
            key: tuple[object, ...]
            if any(server in side and server in other_side for side, other_side in condition.cuts):
                key = (server,)  # it is cut off even from the servers on its sides
            else:
                is_on_sides = [server in side for cut in condition.cuts for side in cut]
                key = (self._regions[server], *is_on_sides)
            groups.setdefault(key, []).append(server)
        return groups.values()

    def are_all_keys(self, unserved: set[tuple[int, Level]]) -> bool:
        """Whether every partition is unserved at some level."""
        return len({partition for partition, _ in unserved}) == self._ring.layout.partitions

    def _partitions_of_unreached(self, reached: Nodes) -> Iterator[int]:
        """The partitions of each server that is not reached."""
        for server in self._servers:
            if server not in reached:
                yield from self._ring.owned_by(server)

    def _unserved_by(self, partitions: Iterable[int], reached: Nodes, region: str) -> Iterator[tuple[int, Level]]:
        """Those of the partitions, with their levels, that a coordinator in this region can't serve."""
        states = {server: (self._regions[server], server in reached) for server in self._servers}
        unmet: dict[tuple[object, ...], list[Level]] = {}  # by the owners' states, which many partitions share
        for partition in partitions:
            owners = self._ring.owners(partition)
            if reached.issuperset(owners):
                continue
            owner_states = tuple(map(states.get, owners))
            if owner_states not in unmet:
                unmet[owner_states] = self._unmet_levels(owners, reached, region)
            levels = unmet[owner_states]
            if levels and self._settings.quorum == "sloppy":
                levels = self._unmet_levels(owners, frozenset(self._covered_owners(partition, reached)), region)
            for level in levels:
                yield partition, level

    def _unmet_levels(self, owners: tuple[NodeId, ...], answered: Nodes, region: str) -> list[Level]:
        """The levels that the answers of these servers don't meet, for a coordinator in this region."""
        return [
            level for level in self._levels if not met(requirements(level, owners, self._regions, region), answered)
        ]

    def _covered_owners(self, partition: int, reached: Nodes) -> Iterator[NodeId]:
        """The owners that answer, or for which a fallback node of a sloppy quorum does."""
        regions = self._regions
        free = [node for node in self._ring.stand_ins(partition) if node in reached]
        for owner in self._ring.owners(partition):
            if owner in reached:
                yield owner
                continue
            fitting = [node for node in free if not self._settings.by_region or regions[node] == regions[owner]]
            if fitting:
                free.remove(fitting[0])
                yield owner


def _levels(workload: Mapping[str, Any], settings: DynamoSettings) -> Iterator[Level]:
    """The read level and the write level of a workload, as far as its mix has such functions."""
    mix = workload.get("mix")
    functions = {name for name, share in mix.items() if share} if isinstance(mix, dict) else _READS | _WRITES
    if functions - _WRITES:
        yield workload.get("r") or settings.r
    if functions - _READS:
        yield workload.get("w") or settings.w
