"""`follower` is a member of its cluster: no spare, and no server that has left."""

import pytest
from support.fabrics.stage import Stage, crash, step

from splitbrain.actors.events.logs import MembersChanged
from splitbrain.actors.events.members import PlaceChanged
from splitbrain.actors.operator import ChangeMembers, CommandDone
from splitbrain.actors.state.configuration import Configuration
from splitbrain.cluster.journal import FaultInjected
from splitbrain.experiments.define.plan.actors import first_spares
from splitbrain.experiments.run.trial import plan_of


def followers(*events, spares=(3, 4), word="follower", command=None):
    """The servers that a word hits with any seed, among five of which the first leads."""
    hit = set()
    for seed in range(40):
        stage = Stage(step(crash(word), at=1), seed=seed, first_voters=(0, 1, 2), first_spares=spares).elect(0)
        if command is not None:
            stage.levers.numbered(command)
        for node, event in events:
            stage.see(node, event)
        for _, injected in stage.until(2).told(FaultInjected):
            hit.update(injected.nodes)
    return hit


def test_a_spare_is_no_follower():
    assert followers() == followers(word="follower in us") == {1, 2}


def test_a_leader_with_only_spares_has_no_follower():
    assert followers(spares=(1, 2, 3, 4)) == set()


def test_the_latest_configuration_has_the_members_and_learners_are_among_them():
    before, after = Configuration(voters=(0, 1, 2)), Configuration(voters=(0, 1), learners=(4,))
    changed = MembersChanged(index=5, term=1, configuration=after, before=before)
    assert followers((0, changed)) == {1, 4}


def test_without_configurations_a_completed_command_changes_the_members():
    replacement = ChangeMembers(coming=(3,), leaving=(1,))
    assert followers(command=replacement) == {1, 2}
    assert followers((0, CommandDone(0)), command=replacement) == {2, 3}


def test_the_servers_of_a_ring_join_and_leave_by_themselves():
    places = (3, PlaceChanged("normal")), (4, PlaceChanged("joining")), (1, PlaceChanged("left"))
    assert followers(*places) == {2, 3}


@pytest.mark.parametrize(
    ("system", "spares"),
    [
        ({"raft": {"voters": 3, "learners": 1, "announce_members": False}}, (4,)),
        ({"dynamo": {"spares": 2}}, (3, 4)),
        ("raft", ()),
    ],
)
def test_the_plan_has_the_first_spares(system, spares):
    file = {"name": "x", "cluster": {"nodes": 5}, "system": system, "workload": "register", "duration": "1s"}
    assert first_spares(plan_of(file)) == spares
