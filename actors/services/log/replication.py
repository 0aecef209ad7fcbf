"""Messages between brokers, and the records on their disks."""

from collections.abc import Iterable, Mapping

from splitbrain.actors.message import Message
from splitbrain.actors.node import Node
from splitbrain.actors.services.log.partition import Batch, Fork, Origin, Partition, Removed

FEWEST = 1_000  # items on a disk, before it is worth while to write anew what is left of them


class Fetch(Message, frozen=True):
    """A follower has everything before `end`, where a batch of the epoch `last` ends, and asks for more."""

    partition: int
    epoch: int
    end: int
    last: int
    buried: int  # for this and `settled` see `Partition.has_removed`
    high: int
    settled: int


class Fetched(Message, frozen=True):
    """The leader's answer to a `Fetch` of a log that was so."""

    partition: int
    epoch: int
    end: int
    last: int
    buried: int
    high: int
    batches: tuple[Batch, ...] = ()
    fork: Fork | None = None  # the follower's log is not the leader's from there on
    origin: Origin | None = None  # the follower must begin anew: the leader has removed what it lacks
    removed: Removed = Removed()


def asked_by(fetch: Fetch) -> tuple[int, int, int, int, int]:
    """What an answer to it begins with."""
    return fetch.partition, fetch.epoch, fetch.end, fetch.last, fetch.buried


class Saved(Message, frozen=True):
    """An item on the disk: a batch, or the offset from which on a partition was cut."""

    partition: int
    batch: Batch | None
    cut: int = 0
    origin: Origin | None = None  # with which it began anew
    removed: Removed | None = None


class Kept(Message, frozen=True):
    """A partition as a whole, in place of all items before."""

    partition: int
    origin: Origin
    removed: Removed
    batches: tuple[Batch, ...]


class Disk:
    """The partitions of one broker on its disk."""

    def __init__(self, node: Node, partitions: Mapping[int, Partition]) -> None:
        self.node = node
        self.partitions = partitions
        stored = node.load()
        for one in stored.snapshot or ():
            partition = partitions[one.partition]
            partition.begin_anew(one.origin)
            for batch in one.batches:
                partition.add(batch)
            partition.removed = one.removed
        items = stored.logs.get("log", [])
        for saved in items:
            carry_out(saved, partitions[saved.partition])
        self.items = len(items)

    def append(self, items: Iterable[Saved]) -> None:
        """Write what has happened to partitions."""
        new = list(items)
        self.items += len(new)
        self.node.append("log", new)

    def shrink(self) -> None:
        """Write all partitions anew, if most of what is there was removed since."""
        if self.items < FEWEST or self.items < 2 * sum(len(one.batches) for one in self.partitions.values()):
            return
        kept = tuple(
            Kept(number, one.origin, one.removed, tuple(one.batches)) for number, one in self.partitions.items()
        )
        self.node.snapshot(kept, log="log", drop=self.items)
        self.items = 0


def carry_out(saved: Saved, partition: Partition) -> None:
    """Do to a partition what an item on the disk says."""
    if saved.batch is not None:
        partition.add(saved.batch)
    elif saved.origin is not None:
        partition.begin_anew(saved.origin)
    elif saved.removed is not None:
        partition.remove(saved.removed)
    else:
        partition.cut(saved.cut)
