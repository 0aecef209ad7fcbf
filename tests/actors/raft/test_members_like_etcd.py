"""Under `like: etcd`, members join, leave and restart as etcd's do. tests/servers has the same cases on real etcd."""

import pytest
from support.raft.etcd_cases import (
    CHANGES,
    MODEL,
    assert_change_ends_as_listed,
    assert_failed_transfer_drops_writes_for_a_second,
    reads_failed_by_new_leaders,
    recorded,
    step,
)

from splitbrain.actors.events.logs import MembersChanged
from splitbrain.experiments.measure.recording import of_kinds

pytestmark = pytest.mark.costly


def model(**settings):
    return {"raft": MODEL["raft"] | settings}


def members_under(system, chaos, store):
    """The voters and learners of each configuration, with servers numbered from 0."""
    changes = of_kinds(recorded(system, chaos, store).events, MembersChanged)
    by_index = {one.event.index: one.event.configuration for one in changes}
    return [(configuration.voters, configuration.learners) for configuration in by_index.values()]


@pytest.mark.parametrize("case", CHANGES)
def test_a_change_ends_as_in_etcd(tmp_path, case):
    assert_change_ends_as_listed(MODEL, case, tmp_path)


@pytest.mark.parametrize(("join_as", "first"), [("voter", []), ("learner", [((0, 1, 2), (3,))])])
@pytest.mark.parametrize("system", [{"voters": 3}, MODEL["raft"]])
def test_a_server_joins_as_the_setting_says(tmp_path, system, join_as, first):
    members = members_under({"raft": system | {"join_as": join_as}}, [step(8, "add_node", "n4")], tmp_path)
    assert members == [*first, ((0, 1, 2, 3), ())]


def test_a_leader_that_is_replaced_leaves_before_its_successor_joins(tmp_path):
    chaos = [{"at": "8s", "replace_node": {"nodes": "n1", "by": "n4"}}]
    assert members_under(MODEL, chaos, tmp_path) == [((1, 2), ()), ((1, 2, 3), ())]


def test_the_next_leader_carries_out_a_change_that_was_refused(tmp_path):
    chaos = [step(6, "kill", "n3", **{"for": "1s"}), step(8, "add_node", "n4"), {"at": "9s", "transfer": {"to": "n2"}}]
    assert members_under(MODEL, chaos, tmp_path) == [((0, 1, 2, 3), ())]


def test_a_refused_change_does_not_undo_a_later_one(tmp_path):
    chaos = [step(6, "kill", "n3", **{"for": "1s"}), step(8, "add_node", "n4"), step(9, "remove_node", "n4")]
    assert members_under(MODEL, chaos, tmp_path) == []


def test_reads_wait_for_the_first_leader_of_a_restarted_server(tmp_path):
    assert reads_failed_by_new_leaders(MODEL, tmp_path) == 0
    assert reads_failed_by_new_leaders(model(hold_until_ready=False), tmp_path) > 0


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_transfer_to_a_dead_server_drops_writes_for_a_second(tmp_path, seed):
    assert_failed_transfer_drops_writes_for_a_second(MODEL, tmp_path, seed)
