"""What one server holds of a partition, and where two of them agree."""

from contextlib import nullcontext

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.actors.flow import Refused
from splitbrain.actors.services.log.partition import NOBODY, Batch, Partition, Removed
from splitbrain.chaos.zoo.log import LateBatchJoinsPartition, ShowsOpenPartition, ShowsUncommittedPartition


def batch(partition: Partition, epoch: int = 1, records: int = 1, **fields) -> Batch:
    about = {"producer": NOBODY, "life": 0, "serial": 0, "kind": "plain"} | fields
    return Batch(partition.end, epoch, keys=("k",) * records, values=tuple(range(records)), **about)


def partition_of(sizes: list[tuple[int, int]]) -> Partition:
    """A partition with batches of these (epoch, records)."""
    partition = Partition()
    for epoch, records in sizes:
        partition.add(batch(partition, epoch, records))
    return partition


BATCHES = st.lists(st.tuples(st.integers(0, 2), st.integers(1, 3)), max_size=8)
"""(by how much the epoch grows, number of records)"""


def grown(steps: list[tuple[int, int]], first_epoch: int) -> list[tuple[int, int]]:
    epochs, epoch = [], first_epoch
    for more, records in steps:
        epoch += more
        epochs.append((epoch, records))
    return epochs


@pytest.mark.costly
@settings(max_examples=200)
@given(BATCHES, BATCHES, BATCHES)
def test_a_follower_is_cut_back_to_what_it_shares_with_its_leader_and_no_further(shared, own, other) -> None:
    """Two logs part where another leader began: no epoch has two leaders, so what is of one epoch is the same."""
    common = grown(shared, 1)
    last = common[-1][0] if common else 0
    leader = partition_of([*common, *((2 * epoch, records) for epoch, records in grown(own, last + 1))])
    follower = partition_of([*common, *((2 * epoch + 1, records) for epoch, records in grown(other, last + 1))])
    agreed = sum(records for _, records in common)
    for _ in range(20):
        fork = leader.fork(follower.end, follower.last_epoch)
        if fork is None:
            break
        before = follower.end
        follower.cut(follower.follow(fork))
        assert agreed <= follower.end < before
    assert leader.fork(follower.end, follower.last_epoch) is None
    assert follower.batches == leader.batches[: len(follower.batches)]


def test_a_batch_that_comes_again_is_known_and_a_gap_is_refused() -> None:
    partition = Partition()
    assert partition.copy_of(7, 0, 0) is None
    partition.add(batch(partition, records=3, producer=7))
    assert partition.copy_of(7, 0, 0) == 0
    assert partition.copy_of(7, 0, 3) is None
    with pytest.raises(Refused, match="out-of-order"):
        partition.copy_of(7, 0, 5)


@pytest.mark.parametrize(("kind", "is_right"), [(Partition, True), (LateBatchJoinsPartition, False)])
def test_a_transaction_takes_no_batch_once_it_has_ended(kind, is_right) -> None:
    partition = kind()
    partition.add(batch(partition, producer=7, kind="open"))
    partition.add(batch(partition, producer=7, kind="commit"))
    assert partition.copy_of(7, 1, 0) is None
    with nullcontext() if not is_right else pytest.raises(Refused, match="fenced"):
        partition.copy_of(7, 0, 0)


@pytest.mark.parametrize(("kind", "stable"), [(Partition, 1), (ShowsOpenPartition, 2), (ShowsUncommittedPartition, 3)])
def test_readers_see_up_to_the_first_open_transaction_of_what_is_committed(kind, stable) -> None:
    partition = kind()
    for fields in ({}, {"producer": 7, "kind": "open"}, {}):
        partition.add(batch(partition, **fields))
    partition.high = 2
    assert partition.stable == stable


def test_what_was_aborted_is_not_shown() -> None:
    partition = Partition()
    for fields in (
        {"producer": 7, "kind": "open"},
        {"producer": 8, "kind": "open"},
        {"producer": 7, "kind": "abort"},
        {"producer": 8, "kind": "commit"},
    ):
        partition.add(batch(partition, **fields))
    partition.high = partition.end
    assert partition.stable == 4
    assert [partition.shows(one) for one in partition.batches] == [False, True, False, False]


def test_a_replica_that_comes_late_knows_copies_of_what_was_compacted() -> None:
    """What their producer wrote next may be taken back, and then it is not known by that."""
    leader, late = Partition(), Partition()
    for producer, serial in ((7, 0), (8, 0), (7, 1)):
        leader.add(batch(leader, producer=producer, serial=serial))
    leader.remove(Removed(0, 2, 0))
    for one in leader.since(0)[:2]:
        late.add(one)
    assert late.copy_of(7, 0, 0) == 0
