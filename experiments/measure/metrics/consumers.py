"""Consumer groups of a run: their lag behind the logs, the records that they skip, and changes of their members."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.streams import Evicted, GroupsRestored, HighWatermark, Lagged, Missed, Rebalanced
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.metrics.once_per_run import once_per_run
from splitbrain.experiments.measure.recording import Observed, Recording, of_kinds
from splitbrain.experiments.measure.recording.services import services_of_nodes


@dataclass
class Reader:
    """The position of one consumer group in one partition."""

    generation: int = 0  # the generation in which the current owner was assigned the partition
    offset: int = -1  # all records before it are processed; -1 if not known yet
    furthest: int = 0  # all records before it were processed or skipped by some member
    lag: int = 0
    lag_max: int = 0  # after the warm-up
    missed: int = 0
    nodes: set[NodeId] = field(default_factory=set)  # the nodes of the members that have owned the partition


@dataclass
class Partition:
    """One partition of a log, with the groups that read it."""

    epoch: int = 0
    high: int = 0
    readers: dict[str, Reader] = field(default_factory=dict)

    def take(self, event: HighWatermark) -> None:
        """Update the high watermark. It decreases only if a new leader lacks committed records."""
        if event.epoch >= self.epoch:
            self.epoch, self.high = event.epoch, min(max(self.high, event.high), event.end)

    def update_lags(self, *, is_measured: bool) -> None:
        """Recompute each group's lag. The previous lag lasted until now, so it also counts towards the maximum."""
        for reader in self.readers.values():
            before, reader.lag = reader.lag, max(0, self.high - reader.offset) if reader.offset >= 0 else 0
            reader.lag_max = max(reader.lag_max, before, reader.lag) if is_measured else reader.lag


class Progress(NamedTuple):
    """The positions that the consumer groups of a run reached."""

    readers: dict[tuple[str, str, int], Reader]  # by log, group and partition
    without_offsets: list[Observed]  # `Lagged` and `Missed` events that have no offset
    partitions: dict[tuple[str, int], Partition]  # by log and number


@once_per_run
def progress(run: Recording) -> Progress:
    """Follow each group's position and each partition's high watermark through the run."""
    service_of = services_of_nodes(run.topology)
    partitions: dict[tuple[str, int], Partition] = {}
    result = Progress({}, [], partitions)
    for observed in of_kinds(run.events, HighWatermark, Lagged, Missed):
        event = observed.event
        assert isinstance(event, HighWatermark | Lagged | Missed)
        if not isinstance(event, HighWatermark) and event.offset < 0:
            result.without_offsets.append(observed)
            continue
        log = service_of[observed.node] if isinstance(event, HighWatermark) else event.log
        partition = partitions.get((log, event.partition)) or partitions.setdefault((log, event.partition), Partition())
        if isinstance(event, HighWatermark):
            partition.take(event)
        else:
            if event.group not in partition.readers:
                partition.readers[event.group] = result.readers[log, event.group, event.partition] = Reader()
            _advance(partition.readers[event.group], observed.node, event)
        partition.update_lags(is_measured=observed.time_ns >= run.warm_up_ns)
    return result


def _advance(reader: Reader, node: NodeId, event: Lagged | Missed) -> None:
    reader.nodes.add(node)
    if isinstance(event, Lagged):
        reader.furthest = max(reader.furthest, event.offset)
        if event.generation >= reader.generation:  # an evicted member may still be processing
            reader.generation, reader.offset = event.generation, event.offset
    elif event.records:  # a member that starts from the last commit skips some offsets a second time
        reader.missed += max(0, min(event.records, event.offset - reader.furthest))
        reader.furthest = max(reader.furthest, event.offset)
    else:  # the log was truncated, so its offsets are reused
        reader.furthest = min(reader.furthest, event.offset)


class Change(NamedTuple):
    """A member joined or left a group."""

    time_ns: int
    keeper: str
    group: str
    generation: int
    evicted: str  # the member, if the group coordinator (`keeper`) evicted it


class Membership(NamedTuple):
    """The changes of a run's groups that took effect."""

    changes: list[Change]
    evictions: dict[tuple[str, str], int]  # (group, member) -> when; the member and the keeper may both report it
    is_certain: bool  # False if a coordinator changed its leader and the run lacks what the new one restored


@once_per_run
def membership(run: Recording) -> Membership:
    """Collect the membership changes that took effect.

    The leader of a group coordinator emits a change before it is committed, so changes that the next leader lacks are
    left out.
    """
    service_of = services_of_nodes(run.topology)
    events = list(of_kinds(run.events, Rebalanced, Evicted, GroupsRestored))
    changes: list[Change] = []
    evictions: list[tuple[int, str, str]] = []
    leaders: dict[str, NodeId] = {}
    evicted: dict[NodeId, str] = {}  # the coordinator emits `Evicted` just before its `Rebalanced`
    for observed in events:
        event, service = observed.event, service_of[observed.node]
        if isinstance(event, GroupsRestored):
            leaders[service], kept = observed.node, dict(event.generations)
            changes = [
                change
                for change in changes
                if change.keeper != service or change.generation <= kept.get(change.group, 0)
            ]
        elif isinstance(event, Evicted) and event.why == "silent":
            evicted[observed.node] = event.member
        elif isinstance(event, Evicted):
            evictions.append((observed.time_ns, event.group, event.member))
        elif isinstance(event, Rebalanced):
            member = evicted.pop(observed.node, "")
            if leaders.get(service, observed.node) == observed.node:
                changes.append(Change(observed.time_ns, service, event.group, event.generation, member))
    evictions += [(change.time_ns, change.group, change.evicted) for change in changes if change.evicted]
    first_ns = {(group, member): time_ns for time_ns, group, member in sorted(evictions, reverse=True)}
    unrestored = {change.keeper for change in changes} - leaders.keys()
    return Membership(changes, first_ns, is_certain=not _changed_leader(run, unrestored))


def _changed_leader(run: Recording, services: Iterable[str]) -> bool:
    servers = run.topology.services
    replicated = {node: name for name in services if len(servers[name]) > 1 for node in servers[name]}
    roles = of_kinds(run.events, RoleChanged) if replicated else ()
    elected = (
        observed.node
        for observed in roles
        if isinstance(observed.event, RoleChanged) and observed.event.role == "leader"
    )
    return any(count > 1 for count in Counter(replicated[node] for node in elected if node in replicated).values())
