"""What each service lacked at each time of a run, and which of its servers could answer. No client's view enters."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence, Set
from functools import cache
from itertools import pairwise
from typing import NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import InGroup
from splitbrain.actors.events.members import PlaceChanged
from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import settings_from
from splitbrain.actors.state.consistency import Level, majority
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import system_in_plan
from splitbrain.experiments.define.plan.plan import ServicePlan
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.recording import derived_from
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.causes.conditions import Condition, Nodes, conditions
from splitbrain.experiments.results.harms.causes.leaders import LeaderChange, Leaders, changes_of
from splitbrain.experiments.results.store.harms import OutageKind

_GRAVEST_FIRST: tuple[OutageKind, ...] = ("no_server", "no_leader", "too_few_replicas")


class ServiceState(NamedTuple):
    """A service in some time."""

    span: Span
    condition: Condition
    lacks: tuple[OutageKind, ...]  # the gravest first
    answering: Nodes | None  # the servers that can answer, such as the leader; None: the record does not show
    short_keys: Set[tuple[int, Level]] = frozenset()  # if only some keys lack replicas: their partitions and levels
    stalled_leaders: Nodes = frozenset()  # if it lacks a leader only because their disks finish no write


class _Ability(NamedTuple):
    """What a service can do under one condition. The fields are those of `ServiceState`."""

    lacks: Set[OutageKind] = frozenset()
    answering: Nodes | None = None
    short_keys: Set[tuple[int, Level]] = frozenset()


def states_of(plan: Plan, recording: Recording) -> dict[str, list[ServiceState]]:
    """For each service, its states from the start of the run to its end."""
    known = derived_from(recording.events)
    if states_of not in known:
        timeline = dict(conditions(plan, recording))
        changes = defaultdict(list)
        for change in changes_of(recording):
            changes[recording.topology.service_of(change.node)].append(change)
        known[states_of] = {
            part.name: list(_states(plan, recording, part, timeline, changes[part.name])) for part in plan.parts
        }
    states: dict[str, list[ServiceState]] = known[states_of]
    return states


def _states(
    plan: Plan, recording: Recording, part: ServicePlan, timeline: dict[int, Condition], changes: Sequence[LeaderChange]
) -> Iterator[ServiceState]:
    """The states of one service. A new one begins with each condition, each change of a role, and a changed ring."""
    servers = recording.topology.services[part.name]
    # A run that records only roles does not show the members and merges of Raft groups.
    is_hidden = InGroup in recording.unrecorded and InGroup in system_in_plan(plan, part.system).events
    has_roles = not is_hidden and any(isinstance(change.event, RoleChanged) for change in changes)
    leaders = Leaders(recording, part, changes) if has_roles else None
    ability_without_leader = _without_leader(plan, recording, part)
    ring_changed_ns = _first_ring_change_ns(recording, part)
    changes_by_time = defaultdict(list)
    if leaders:
        for change in changes:
            changes_by_time[max(0, change.time_ns)].append(change)

    moments_ns = sorted(at_ns for at_ns in {*timeline, *changes_by_time, ring_changed_ns} if at_ns < recording.end_ns)
    condition = Condition()
    for begin_ns, end_ns in pairwise([*moments_ns, recording.end_ns]):
        condition = timeline.get(begin_ns, condition)
        stalled_leaders: Nodes = frozenset()
        if leaders:
            for change in changes_by_time.get(begin_ns, ()):
                leaders.take(change)
            ability = _Ability(*leaders.under(condition))
            stalled_leaders = leaders.stalled()
        elif is_hidden:
            ability = _Ability()
        else:
            ability = ability_without_leader(condition, begin_ns < ring_changed_ns)
        lacks, answering = _lacks_and_answering(ability, condition, servers)
        yield ServiceState(Span(begin_ns, end_ns), condition, lacks, answering, ability.short_keys, stalled_leaders)


def _first_ring_change_ns(recording: Recording, part: ServicePlan) -> int:
    """When a server first completed a change of its place in a store with quorums; the end of the run if none did.

    While it is only joining or leaving, the keys keep their owners.
    """
    known = recording.known_of.get(part.name)
    if not (known and known.quorums):
        return recording.end_ns
    servers = recording.topology.services[part.name]
    for change in of_kinds(recording.events, PlaceChanged):
        assert isinstance(change.event, PlaceChanged)
        if change.node in servers and change.event.place not in ("joining", "leaving"):
            return change.time_ns
    return recording.end_ns


def _lacks_and_answering(
    ability: _Ability, condition: Condition, servers: Iterable[NodeId]
) -> tuple[tuple[OutageKind, ...], Nodes | None]:
    """What a service lacks and which servers can answer, given that a server takes no clients while it starts."""
    lacks = ability.lacks
    if (condition.down | condition.starting).issuperset(servers):
        lacks = {"no_server", *lacks} - {"too_few_replicas"}
    if lacks:
        return tuple(kind for kind in _GRAVEST_FIRST if kind in lacks), frozenset()
    if ability.answering is None:
        return (), None
    return (), ability.answering - condition.starting


def _without_leader(plan: Plan, recording: Recording, part: ServicePlan) -> Callable[[Condition, bool], _Ability]:
    """For a service without a leader: its ability, given a condition and whether it still has its first ring."""
    servers = recording.topology.services[part.name]
    known = recording.known_of.get(part.name)
    kind = system_in_plan(plan, part.system)
    needed = 0  # servers that must reach each other
    if known and known.has_voters:
        servers = known.deciders
        needed = majority(len(servers))
    elif known:
        needed = max((min(quorum.r, quorum.w) for quorum in known.quorums.values()), default=0)

    @cache
    def ability(condition: Condition, has_first_ring: bool) -> _Ability:
        up = frozenset(servers) - condition.silent
        if not needed:
            return _Ability(answering=up if kind.any_server else None)
        if len(up) == len(servers) and not condition.cuts:
            return _Ability(answering=up)
        from splitbrain.actors.protocols.dynamo.settings import DynamoSettings  # lazy: few services have quorums
        from splitbrain.experiments.results.harms.causes.replicas import Replicas

        has_members = part.system.settings.get("spares", 0) < len(servers)
        if has_first_ring and has_members and issubclass(kind.settings_type, DynamoSettings):
            settings = settings_from(part.system.settings, kind.settings_type)
            replicas = Replicas(plan, recording.topology, part.name, settings)
            short, coordinators = replicas.under(condition)
            if not up or replicas.are_all_keys(short):
                return _Ability({"too_few_replicas"})
            return _Ability({"too_few_replicas"} if short else set(), coordinators, short)
        is_enough = any(len(condition.reached_by(server, servers)) >= needed for server in up)
        return _Ability(set() if is_enough else {"too_few_replicas"})

    return ability
