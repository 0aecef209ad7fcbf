"""Old records go, and the last one of each key stays, on a leader and on followers that come late."""

import random

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.idle import Idle
from splitbrain.actors.node import Stored
from splitbrain.actors.request_formats import Policy, size_of
from splitbrain.actors.services.log.broker import Broker
from splitbrain.actors.services.log.partition import NOBODY, Batch, Partition, Removed
from splitbrain.actors.services.log.removal import Cleaner
from splitbrain.actors.services.log.replication import FEWEST, Disk, Saved, apply_saved
from splitbrain.chaos.zoo.log import CompactsForAbortedPartition, RevivesDeletedPartition

SEEDS = st.integers(0, 10**9)


def write(leader: Partition, rng: random.Random, now_ns: int, epoch: int) -> None:
    """A batch of some keys; every fourth record deletes its key. Some belong to transactions.

    An earlier leader's mark may be lost. The next one writes it again, for the keeper has decided.
    """
    if leader.open:
        leader.add(mark(leader, leader.written[8].life, now_ns, epoch))
        return
    keys = tuple(rng.choice("abcdef") for _ in range(rng.randint(1, 3)))
    values = tuple(None if rng.random() < 0.25 else rng.randrange(10**9) for _ in keys)
    producer = rng.choice((NOBODY, 7, 8))
    known = leader.written.get(producer)
    life, serial = (known.life, known.next) if known else (0, 0)
    kind = "open" if producer == 8 else "plain"
    leader.add(Batch(leader.end, epoch, producer, life, serial, kind, keys, values, now_ns))
    if kind == "open":
        leader.add(mark(leader, life, now_ns, epoch))


def mark(leader: Partition, life: int, now_ns: int, epoch: int) -> Batch:
    return Batch(leader.end, epoch, 8, life, 0, ("commit", "abort")[life % 2], (None,), (None,), now_ns)


def fetch(leader: Partition, follower: Partition, most: int) -> None:
    """What a leader answers, carried out by a follower: see `Broker.take_fetch` and `Broker.take_fetched`."""
    news = []
    known = {"buried": follower.removed.buried, "settled": follower.settled}
    if leader.has_removed(follower.end, follower.last_epoch, **known):
        news.append(Saved(0, None, origin=leader.origin))
        batches = leader.since(leader.origin.first, most)
    elif fork := leader.fork(follower.end, follower.last_epoch):
        news.append(Saved(0, None, follower.follow(fork)))
        batches = ()
    else:
        batches = leader.behind(follower.end, most)
    news += [Saved(0, batch) for batch in batches]
    if follower.lacks(leader.removed):
        news.append(Saved(0, None, removed=leader.removed))
    for saved in news:
        apply_saved(saved, follower)


def records(partition: Partition) -> dict[int, tuple]:
    """What readers see: offset -> (key, value)."""
    return {
        offset: (key, value)
        for batch in partition.batches
        if partition.shows(batch)
        for offset, (key, value) in enumerate(zip(batch.keys, batch.values, strict=True), batch.first)
        if key is not None
    }


def state(seen: dict[int, tuple]) -> dict[str, int]:
    """What a reader of all records holds in the end: the last value of each key that is not deleted."""
    held = {key: value for _, (key, value) in sorted(seen.items())}
    return {key: value for key, value in held.items() if value is not None}


@pytest.mark.costly
@settings(max_examples=150)
@given(SEEDS)
def test_replicas_hold_the_last_value_of_each_key_however_late_they_fetch(seed: int) -> None:
    """The whole log beside them is the oracle. No offset ever has another record."""
    rng = random.Random(seed)
    leader, whole, followers = Partition(), Partition(), [Partition(), Partition()]
    cleaner = Cleaner(Policy(compact=True, tombstones_ns=rng.choice((0, 20, 100))), leader)
    for now_ns in range(60):
        before = leader.end
        write(leader, rng, now_ns, epoch=1 + now_ns // 25)
        for batch in leader.since(before):
            whole.add(batch)
        leader.high = leader.end
        if rng.random() < 0.3:
            leader.remove(cleaner.due(now_ns, now_ns))
        if rng.random() < 0.3:
            fetch(leader, rng.choice(followers), rng.randint(1, 20))
    truth = records(whole)
    for follower in followers:
        while follower.end < leader.end:
            fetch(leader, follower, 5)
    for replica in (leader, *followers):
        seen = records(replica)
        assert seen.items() <= truth.items()
        assert state(seen) == state(truth)
        assert replica.written == whole.written
        assert not replica.open


class Replica:
    """A partition, and beside it one that removes nothing."""

    def __init__(self) -> None:
        self.log, self.whole = Partition(), Partition()

    def follow(self, leader: Replica, most: int) -> bool:
        """Ask once. Returns whether it has nothing now that the leader has not."""
        fetch(leader.log, self.log, most)
        agrees = leader.log.fork(self.log.end, self.log.last_epoch) is None
        kept = leader.whole.batches if agrees else self.whole.batches
        self.whole = Partition()
        for batch in kept:
            if batch.end <= self.log.end:
                self.whole.add(batch)
        return agrees

    def check(self) -> None:
        if not self.whole.open:
            assert state(records(self.log)) == state(records(self.whole))
            assert self.log.written == self.whole.written


@pytest.mark.costly
@settings(max_examples=150)
@given(SEEDS)
def test_a_compacted_log_outlives_its_leaders(seed: int) -> None:
    """The next one is in sync, and may lack what was not committed. The third replica is always late."""
    rng, replicas, epoch = random.Random(seed), [Replica(), Replica(), Replica()], 1
    leader, other, late = replicas
    policy = Policy(compact=True, tombstones_ns=rng.choice((0, 5, 30)))
    cleaner, followed = Cleaner(policy, leader.log), 0
    for now_ns in range(100):
        step = rng.choice(("write", "write", "write", "follow", "follow", "lag", "clean", "change"))
        if step == "write":
            before = leader.log.end
            write(leader.log, rng, now_ns, epoch)
            for batch in leader.log.since(before):
                leader.whole.add(batch)
        elif step == "follow" and other.follow(leader, rng.randint(1, 6)):
            followed = other.log.end
        elif step == "lag":
            late.follow(leader, rng.randint(1, 6))
        elif step == "clean":
            leader.log.remove(cleaner.due(now_ns, now_ns))
        elif step == "change" and other.log.end >= leader.log.high:
            leader, other, epoch, followed = other, leader, epoch + 1, 0
            cleaner = Cleaner(policy, leader.log)
        leader.log.high = max(leader.log.high, followed)
        leader.check()
    for replica in (other, late):
        while not replica.follow(leader, 5) or replica.log.end < leader.log.end:
            pass
        replica.check()


@pytest.mark.costly
@settings(max_examples=100)
@given(SEEDS)
def test_what_is_young_or_has_little_behind_it_stays(seed: int) -> None:
    rng = random.Random(seed)
    leader, follower = Partition(), Partition()
    policy = Policy(retention_ns=rng.choice((None, 10, 30)), retention_size=rng.choice((None, 50, 200)))
    cleaner = Cleaner(policy, leader)
    written = []
    for now_ns in range(50):
        before = leader.end
        write(leader, rng, now_ns, epoch=1 + now_ns // 20)
        written += [(batch, now_ns) for batch in leader.since(before)]
        leader.high = leader.end
        leader.remove(cleaner.due(now_ns, now_ns))
        if rng.random() < 0.1:
            fetch(leader, follower, 10)
        behind = 0
        for batch, at_ns in reversed(written):
            is_old = policy.retention_ns is not None and now_ns - at_ns >= policy.retention_ns
            is_large = policy.retention_size is not None and behind >= policy.retention_size
            assert batch.first >= leader.origin.first or is_old or is_large
            behind += size_of(batch.keys, batch.values) if batch.kind in ("plain", "open") else 0
    while follower.end < leader.end:
        fetch(leader, follower, 10)
    assert follower.written == leader.written
    assert records(follower).items() >= records(leader).items()
    if policy.retention_ns == 10:
        assert leader.origin.first > 0


@pytest.mark.parametrize(("kind", "is_right"), [(Partition, True), (RevivesDeletedPartition, False)])
def test_a_follower_that_missed_a_deletion_begins_anew(kind, is_right) -> None:
    """Else it would show a value again that was deleted long ago."""
    leader, follower = kind(), Partition()
    for place, (key, value) in enumerate((("a", 1), ("a", None), ("b", 2), ("c", 3))):
        leader.add(Batch(place, 1, NOBODY, 0, 0, "plain", (key,), (value,)))
        if place == 0:
            fetch(leader, follower, 5)
    leader.high = leader.end
    leader.remove(Removed(0, 3, 3))
    assert state(records(leader)) == {"b": 2, "c": 3}
    fetch(leader, follower, 5)
    assert (state(records(follower)) == {"b": 2, "c": 3}) is is_right


@pytest.mark.parametrize(("kind", "left"), [(Partition, {"a": 1}), (CompactsForAbortedPartition, {"a": 2})])
def test_what_was_aborted_takes_no_records_place(kind, left) -> None:
    partition = kind()
    partition.add(Batch(0, 1, NOBODY, 0, 0, "plain", ("a",), (1,)))
    partition.add(Batch(1, 1, 7, 0, 0, "open", ("a",), (2,)))
    partition.add(Batch(2, 1, 7, 0, 0, "abort", (None,), (None,)))
    partition.remove(Removed(0, 3, 0))
    assert state(records(partition)) == left


@given(st.lists(st.tuples(st.integers(1, 50), st.sampled_from("abc")), max_size=30), st.integers(20, 60))
def test_what_is_used_is_never_idle(uses: list[tuple[int, str]], after_ns: int) -> None:
    idle, table, used_ns, now_ns = Idle(after_ns), {}, {}, 0
    for number, (pause_ns, key) in enumerate(uses):
        now_ns += pause_ns
        for one in idle.found(table, now_ns):
            assert now_ns - used_ns[one] >= after_ns
            del table[one]
        table[key], used_ns[key] = number, now_ns
    idle.found(table, now_ns + 2 * after_ns)
    assert {*idle.found(table, now_ns + 4 * after_ns)} == {*table}


@pytest.mark.costly
@settings(max_examples=10)
@given(SEEDS)
def test_a_disk_holds_no_more_than_is_left_and_brings_it_back(seed: int) -> None:
    rng = random.Random(seed)
    partition, stored = Partition(), Stored()
    node = FakeNode(servers=1, clients=0, disk=stored)
    disk = Disk(node, {0: partition})
    cleaner = Cleaner(Policy(compact=True, tombstones_ns=20, retention_ns=rng.choice((None, 900))), partition)
    for now_ns in range(FEWEST + 200):
        before = partition.end
        write(partition, rng, now_ns, epoch=1)
        partition.high = partition.end
        disk.append(Saved(0, batch) for batch in partition.since(before))
        if now_ns % 50 == 0:
            due = cleaner.due(now_ns, now_ns)
            partition.remove(due)
            disk.append([Saved(0, None, removed=due)])
            disk.shrink()
    for what, *given_ in node.stored():
        if what == "append":
            stored.logs.setdefault(given_[0], []).extend(given_[1])
        elif what == "snapshot":
            stored.snapshot, log, drop = given_
            del stored.logs[log][:drop]
    assert stored.snapshot is not None
    assert len(stored.logs["log"]) < FEWEST
    stored.snapshot = msgspec.msgpack.decode(msgspec.msgpack.encode(stored.snapshot), type=Broker.snapshot_type)
    again = Partition()
    Disk(FakeNode(servers=1, clients=0, disk=stored), {0: again})
    assert (records(again), again.written, again.end) == (records(partition), partition.written, partition.end)
