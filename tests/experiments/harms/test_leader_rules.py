"""What a service lacks, by who leads its groups and whom they reach. It has three servers."""

from types import SimpleNamespace

import pytest
from support.histories.timelines import recording

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import InGroup, RangeChanged, RoleInGroup
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.define.plan import PartPlan
from splitbrain.experiments.define.plan.plan import ServicePlan
from splitbrain.experiments.results.harms.causes.conditions import Condition
from splitbrain.experiments.results.harms.causes.leaders import Leaders, changes_of

LEADS, FOLLOWS = RoleChanged("leader", 1), RoleChanged("follower", 1)
MULTI_RAFT = {"n": SimpleNamespace(system_events=(InGroup,))}


def after(events, system="multi-raft", known_of=MULTI_RAFT, **settings):
    """The leaders after some pairs of a server and its event, with a look at them after each."""
    run = recording(events=[(at_ms, *event) for at_ms, event in enumerate(events)], known_of=known_of)
    changes = list(changes_of(run))
    leaders = Leaders(run, ServicePlan(name="n", system=PartPlan(name=system, settings=settings), servers=3), changes)
    for change in changes:
        leaders.take(change)
        leaders.under(Condition())
    return leaders


def elected(group, leader):
    return [(server, RoleInGroup(group, LEADS if server == leader else FOLLOWS)) for server in range(3)]


@pytest.mark.parametrize(
    ("system", "settings", "needed"),
    [
        ("broker", {"min_in_sync": 2}, 2),
        ("log-shipping", {"confirm": "all"}, 3),
        ("log-shipping", {"confirm": "majority"}, 2),
        ("log-shipping", {"confirm": "none"}, 1),
        ("other", {}, 1),
    ],
)
def test_a_leader_must_reach_as_many_replicas_as_confirm_a_write(system, settings, needed):
    leaders = after([(0, LEADS)], system, {}, **settings)
    for running in (1, 2, 3):
        lacks = leaders.under(Condition(down=frozenset(range(running, 3)))).lacks
        assert lacks == ({"too_few_replicas"} if running < needed else set())


def test_a_group_counts_from_its_first_leader_on():
    electing = elected(2, leader=None)
    assert after(electing).under(Condition())[:2] == ({"no_leader"}, set())
    assert after([*elected(1, 0), *electing]).under(Condition())[:2] == (set(), {0})


def test_a_stop_takes_the_leader_of_all_groups_that_the_server_led():
    events = [*elected(1, 0), *elected(2, 0), *elected(3, 1), (0, NodeStopped())]
    assert after(events).under(Condition())[:2] == ({"no_leader"}, {1})


@pytest.mark.parametrize(("end", "version", "answering"), [(20, 2, {0}), (19, 2, {0, 1}), (20, 1, {0, 1})])
def test_a_group_is_merged_into_one_with_a_newer_range_that_has_all_its_keys(end, version, answering):
    ranges = [(1, InGroup(2, RangeChanged(10, 20, 1))), (0, InGroup(1, RangeChanged(0, end, version)))]
    assert after([*elected(1, 0), *elected(2, 1), *ranges]).under(Condition()).answering == answering


def test_stalled_leaders_are_named_only_if_no_group_lacks_a_leader_for_another_reason():
    events, stalled = [*elected(1, 0), *elected(2, 1)], Condition(stalled=frozenset({0}))
    assert after(events).under(stalled).stalled_leaders == {0}
    assert after([*events, (1, NodeStopped())]).under(stalled).stalled_leaders == set()
