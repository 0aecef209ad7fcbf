"""Real etcd gives the outcomes to which tests/actors/raft/test_members_like_etcd.py holds its model."""

import pytest
from support.raft.etcd_cases import (
    CHANGES,
    REAL,
    assert_change_ends_as_listed,
    assert_failed_transfer_drops_writes_for_a_second,
    reads_failed_by_new_leaders,
)
from support.requirements import skip_without
from support.search import sized

pytestmark = [pytest.mark.slow, skip_without("virtual-servers", "etcd")]


@pytest.mark.parametrize("case", CHANGES)
def test_a_change_ends_as_in_the_model(tmp_path, case):
    assert_change_ends_as_listed(REAL, case, tmp_path)


def test_reads_wait_for_the_first_leader_of_a_restarted_server(tmp_path):
    assert reads_failed_by_new_leaders(REAL, tmp_path) == 0


@pytest.mark.parametrize("seed", sized([1], search=[1, 2, 3]))
def test_a_transfer_to_a_dead_server_drops_writes_for_a_second(tmp_path, seed):
    assert_failed_transfer_drops_writes_for_a_second(REAL, tmp_path, seed)
