"""Whether each group of a service's servers has a leader that can work.

A *group* is a set of replicas that elects its own leader, such as a Raft group that keeps one range of keys. Most
services with a leader are a single group, whose number is `ALL`.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import InGroup, RangeChanged, RoleInGroup
from splitbrain.actors.events.logs import MembersChanged
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.consistency import majority
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.define.plan.plan import ServicePlan
from splitbrain.experiments.measure.metrics.leaderless import Roles, first_members
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.leadership import ALL
from splitbrain.experiments.results.harms.causes.conditions import Ability, Condition, Nodes
from splitbrain.experiments.results.store.harms import OutageKind

_LEADER_EVENTS = (RoleChanged, MembersChanged, RangeChanged, NodeStopped)


class LeaderChange(NamedTuple):
    """An event that bears on who leads a group. A stop concerns all groups."""

    time_ns: int
    node: NodeId
    group: int
    event: Event


def changes_of(recording: Recording) -> Iterator[LeaderChange]:
    """The changes of all services, in order of time."""
    for observed in of_kinds(recording.events, *_LEADER_EVENTS, InGroup, RoleInGroup):
        group, event = ALL, observed.event
        if isinstance(event, InGroup):
            group, event = event.group, event.event
        if isinstance(event, _LEADER_EVENTS):
            yield LeaderChange(observed.time_ns, observed.node, group, event)


class Leaders:
    """Follows the changes of one service. A group counts from its first leader on, until it is merged into another."""

    def __init__(self, recording: Recording, part: ServicePlan, changes: Sequence[LeaderChange]) -> None:
        self._needed_replicas = _needed_replicas(part)
        self._replicas: dict[int, set[NodeId]] = defaultdict(set)
        members: dict[int, Configuration] = {}
        for _, node, group, event in changes:
            if isinstance(event, RoleChanged):
                self._replicas[group].add(node)
            elif isinstance(event, MembersChanged):
                members.setdefault(group, event.before)
        servers = recording.topology.services[part.name]
        known = recording.known_of.get(part.name)
        is_multi_raft = known is not None and InGroup in known.system_events
        self._roles: dict[int, Roles] = {}
        for group, replicas in self._replicas.items():
            if is_multi_raft:
                self._roles[group] = Roles(sorted(replicas), members.get(group, Configuration(tuple(replicas))))
            else:
                quorums = recording.quorum_system_of(part.name)
                self._roles[group] = Roles(servers, first_members(recording, part.name), quorums)
        if known is None or RoleInGroup not in known.system_events:
            self._replicas[ALL].update(servers)  # a standby may never emit a role
        self._ranges: dict[int, RangeChanged] = {}
        self._leaders: dict[int, set[NodeId]] = {}  # of each group that has ever had one
        self._groups_led: Counter[NodeId] = Counter()  # how many groups each server leads
        self._lacks: dict[int, OutageKind] = {}
        self._changed: set[int] = set()  # the groups that have had a change since the last call of `under`
        self._condition = Condition()

    def take(self, change: LeaderChange) -> None:
        """Applies the next change. Its effect on the leaders is found at the next call of `under`."""
        _, node, group, event = change
        if isinstance(event, RangeChanged):
            self._take_range(group, event)
        concerned = self._roles.keys() if isinstance(event, NodeStopped) else self._roles.keys() & {group}
        for changed in concerned:
            self._roles[changed].take(node, event)
            self._changed.add(changed)

    def _take_range(self, group: int, keys: RangeChanged) -> None:
        """Notes a group's new range of keys, and forgets the groups that were merged into it."""
        self._ranges[group] = keys
        for other, other_keys in self._ranges.items():
            is_inside = keys.first < other_keys.first <= other_keys.end <= keys.end
            if is_inside and other_keys.version < keys.version:
                self._groups_led.subtract(self._leaders.get(other, ()))
                for by_group in (self._roles, self._leaders, self._lacks):
                    by_group.pop(other, None)

    def under(self, condition: Condition) -> Ability:
        """What any group lacks under a condition, after the changes so far. The leaders of all groups answer."""
        # A new condition may affect any group. Under the same one, only the changed groups need another look.
        outdated = self._changed & self._roles.keys() if condition == self._condition else self._roles
        for group in outdated:
            self._update(group, condition)
        self._changed = set()
        self._condition = condition
        all_leaders = frozenset(node for node, groups in self._groups_led.items() if groups > 0)
        if not self._leaders:  # no group has had a leader yet
            return Ability(lacks={"no_leader"}, answering=all_leaders)
        return Ability(set(self._lacks.values()), all_leaders, stalled_leaders=self._stalled_leaders(condition))

    def _update(self, group: int, condition: Condition) -> None:
        """Finds a group's leaders and what it lacks."""
        leaders = self._roles[group].leaders(condition.silent, condition.are_apart)
        if not leaders and group not in self._leaders:
            return  # it has yet to elect its first
        self._groups_led.subtract(self._leaders.get(group, ()))
        self._groups_led.update(leaders)
        self._leaders[group] = leaders
        self._lacks.pop(group, None)
        reached_counts = [len(condition.reached_by(leader, self._replicas[group])) for leader in leaders]
        if not leaders:
            self._lacks[group] = "no_leader"
        elif max(reached_counts) < self._needed_replicas:
            self._lacks[group] = "too_few_replicas"

    def _stalled_leaders(self, condition: Condition) -> Nodes:
        """The leaders that only their stalled disks keep from working; none if a group lacks one for another reason."""
        if not condition.stalled:
            return frozenset()
        stalled: set[NodeId] = set()
        for group, lack in self._lacks.items():
            if lack == "no_leader":
                of_group = self._roles[group].leaders(condition.down, condition.are_apart) & condition.stalled
                if not of_group:
                    return frozenset()
                stalled |= of_group
        return frozenset(stalled)


def _needed_replicas(part: ServicePlan) -> int:
    """How many replicas a leader must reach for a commit, itself included.

    It is 1 for a system with voters, such as Raft, since `Roles` counts no leader that lacks a commit quorum.
    """
    settings = part.system.settings
    if part.system.name == "broker":
        return int(settings["min_in_sync"])
    if part.system.name == "log-shipping":
        return {"all": part.servers, "majority": majority(part.servers)}.get(settings["confirm"], 1)
    return 1
