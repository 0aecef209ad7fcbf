"""What each service lacked at each time of a run, and which of its servers could answer. No client's view enters.

That is its `Ability`, which follows from its leaders if its servers emit roles, and else from its quorums.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from functools import cache
from itertools import chain, pairwise
from typing import NamedTuple, TypeAlias

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import InGroup
from splitbrain.actors.events.members import PlaceChanged
from splitbrain.actors.message import NodeId
from splitbrain.actors.state.consistency import Level
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import system_in_plan
from splitbrain.experiments.define.plan.plan import ServicePlan
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.recording import derived_from
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.causes.conditions import Ability, Condition, Nodes, conditions
from splitbrain.experiments.results.harms.causes.leaders import LeaderChange, Leaders, changes_of
from splitbrain.experiments.results.store.harms import OutageKind

_Period: TypeAlias = tuple[Span, Condition]  # a time in which nothing changes for a service

_GRAVEST_FIRST: tuple[OutageKind, ...] = ("no_server", "no_leader", "too_few_replicas")


class ServiceState(NamedTuple):
    """A service in some time."""

    span: Span
    condition: Condition
    lacks: tuple[OutageKind, ...]  # the gravest first
    answering: Nodes | None  # the servers that can answer, such as the leader; None: the record does not show
    short_keys: Set[tuple[int, Level]] = frozenset()  # if only some keys lack replicas: their partitions and levels
    stalled_leaders: Nodes = frozenset()  # if it lacks a leader only because their disks finish no write


def states_of(plan: Plan, recording: Recording) -> dict[str, list[ServiceState]]:
    """For each service, its states from the start of the run to its end. They are found once for each recording."""
    results = derived_from(recording.events)  # a cache that lives as long as the events
    if "service states" not in results:
        conditions_by_ns = conditions(plan, recording)
        changes = defaultdict(list)
        for change in changes_of(recording):
            changes[recording.topology.service_of(change.node)].append(change)
        results["service states"] = {
            part.name: _states(plan, recording, part, conditions_by_ns, changes[part.name]) for part in plan.parts
        }
    states: dict[str, list[ServiceState]] = results["service states"]
    return states


def is_ever_impaired(plan: Plan, recording: Recording) -> bool:
    """Whether any node was ever down, stalled, cut off or starting."""
    all_states = chain.from_iterable(states_of(plan, recording).values())
    return any(state.condition != Condition() for state in all_states)


def _states(
    plan: Plan,
    recording: Recording,
    part: ServicePlan,
    conditions_by_ns: Mapping[int, Condition],
    changes: Sequence[LeaderChange],
) -> list[ServiceState]:
    """The states of one service. A new one begins with each condition, each change of a role, and a changed ring."""
    ring_changed_ns = _first_ring_change_ns(recording, part)
    if _are_groups_unrecorded(plan, recording, part):
        periods = _periods(conditions_by_ns, [ring_changed_ns], recording.end_ns)
        abilities = [Ability()] * len(periods)  # it is only known to lack something while no server is up
    elif any(isinstance(change.event, RoleChanged) for change in changes):
        leader_changes_ns = [max(0, change.time_ns) for change in changes]
        periods = _periods(conditions_by_ns, [ring_changed_ns, *leader_changes_ns], recording.end_ns)
        abilities = list(_abilities_by_leaders(Leaders(recording, part, changes), changes, periods))
    else:
        periods = _periods(conditions_by_ns, [ring_changed_ns], recording.end_ns)
        abilities = _abilities_by_quorums(plan, recording, part, periods, ring_changed_ns=ring_changed_ns)
    servers = recording.topology.services[part.name]
    return [_state(period, ability, servers) for period, ability in zip(periods, abilities, strict=True)]


def _are_groups_unrecorded(plan: Plan, recording: Recording, part: ServicePlan) -> bool:
    """Whether a service has several Raft groups, and its run recorded their roles, but not their members and merges."""
    return InGroup in recording.unrecorded and InGroup in system_in_plan(plan, part.system).events


def _periods(conditions_by_ns: Mapping[int, Condition], changes_ns: Iterable[int], end_ns: int) -> list[_Period]:
    """Divides a run at the beginning of each condition, and at some further times."""
    begins_ns = sorted(at_ns for at_ns in {*conditions_by_ns, *changes_ns} if at_ns < end_ns)
    periods = []
    condition = Condition()
    for span in map(Span._make, pairwise([*begins_ns, end_ns])):
        condition = conditions_by_ns.get(span.begin_ns, condition)
        periods.append((span, condition))
    return periods


def _abilities_by_leaders(
    leaders: Leaders, changes: Iterable[LeaderChange], periods: Iterable[_Period]
) -> Iterator[Ability]:
    """The ability in each period, after the changes with which it begins."""
    changes_by_ns = defaultdict(list)
    for change in changes:
        changes_by_ns[max(0, change.time_ns)].append(change)
    for span, condition in periods:
        for change in changes_by_ns[span.begin_ns]:
            leaders.take(change)
        yield leaders.under(condition)


def _abilities_by_quorums(
    plan: Plan, recording: Recording, part: ServicePlan, periods: Iterable[_Period], *, ring_changed_ns: int
) -> list[Ability]:
    from splitbrain.experiments.results.harms.causes.quorums import Quorums  # lazy: most services have a leader

    under = cache(Quorums(plan, recording, part).under)  # a flapping link repeats its conditions
    return [under(condition, has_first_ring=span.begin_ns < ring_changed_ns) for span, condition in periods]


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


def _state(period: _Period, ability: Ability, servers: Iterable[NodeId]) -> ServiceState:
    """A service's state, given that a server takes no clients while it starts."""
    span, condition = period
    lacks, answering = ability.lacks, ability.answering
    if (condition.down | condition.starting).issuperset(servers):
        # "No server" implies too few replicas. "No leader" stays, so that it is one outage until the next election.
        lacks = {"no_server", *lacks} - {"too_few_replicas"}
    if lacks:  # no server counts as answering then, even if only some keys lack replicas
        answering = frozenset()
    elif answering is not None:
        answering -= condition.starting
    gravest_first = tuple(kind for kind in _GRAVEST_FIRST if kind in lacks)
    return ServiceState(span, condition, gravest_first, answering, ability.short_keys, ability.stalled_leaders)
