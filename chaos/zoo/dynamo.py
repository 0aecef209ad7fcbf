"""Mutants of the Dynamo-style store: quorums, versions, tombstones, hints and repair."""

from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.messages import Put, Record
from splitbrain.actors.protocols.dynamo.read import Reading
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.protocols.dynamo.targets import Target
from splitbrain.actors.protocols.dynamo.write import Writing
from splitbrain.actors.state.consistency import Level, Requirements
from splitbrain.actors.versions import MECHANISMS, Clock
from splitbrain.actors.versions.vector import NOTHING_SEEN, Context
from splitbrain.chaos.zoo.fact import Fact


class OverlapWithoutOne(Dynamo):
    """Uses quorums with R + W = N instead of R + W > N: they need not overlap (stale reads; shows with an even N)."""

    def write_needs(self, partition: int, level: Level | str | None) -> Requirements:
        """Bug: half of the replicas are enough for a write."""
        return halved(super().write_needs(partition, level))

    def read_needs(self, owners: tuple[NodeId, ...], level: Level | str | None) -> Requirements:
        """Bug: half of the replicas are enough for a read."""
        return halved(super().read_needs(owners, level))


def halved(needs: Requirements) -> Requirements:
    """Lower each requirement to half of its nodes, rounded up: no majority if their number is even."""
    return tuple((nodes, min(count, (len(nodes) + 1) // 2)) for nodes, count in needs)


class VectorByServer(Dynamo):
    """Uses one version counter for each server, without dots (a sibling is lost without a trace)."""

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.mechanism = MECHANISMS["vv-server"]


class ContextDropped(Dynamo):
    """Ignores the client's causal context: every write is a sibling (sibling explosion)."""

    def context_for(self, context: Context) -> Context:
        return NOTHING_SEEN


class ReplyCoversUnseen(Dynamo):
    """Gives a writer a context that covers all siblings (its next write replaces values that it never saw)."""

    def context_after(self, clock: Clock, seen: Context) -> Context:
        return clock.join()


class CollectedTooEarly(Dynamo):
    """Collects a tombstone that a replica has not received (the deleted value comes back)."""

    def is_confirmed(self, fellows: tuple[NodeId, ...], holders: tuple[NodeId, ...]) -> bool:
        """Bug: needs no confirmation from the other replicas."""
        return True


class HintCounts(Dynamo):
    """Counts a hint as a copy in a strict quorum (an acknowledged write is missed by reads)."""

    def enough(self, needs: Requirements, targets: list[Target]) -> bool:
        """Bug: never refuses a write for lack of replicas, since a hint can always be stored."""
        return True

    def hint_kept(self, op: Writing, owner: NodeId) -> None:
        op.acked.append(owner)


class RepairsWithOlder(Dynamo):
    """Read repair overwrites with the oldest copy (acknowledged writes are lost to reads)."""

    def repair_clock(self, op: Reading) -> Clock | None:
        """Bug: picks the copy with the fewest events."""
        clocks = [clock for clock in op.data.values() if clock is not None]
        return min(clocks, key=lambda clock: sum(n for _, n in clock.join().vector), default=None)

    def behind_of(self, op: Reading) -> list[NodeId]:
        """Bug: also counts replicas with newer data as outdated."""
        clock = self.repair_clock(op)
        return [owner for owner in op.data if op.data[owner] != clock]

    def take_repair(self, key: str, clock: Clock) -> None:
        """Bug: overwrites the record instead of merging."""
        self.keep(key, Record(clock, self.store[key].epoch if key in self.store else 0))


class WallClockDecides(Dynamo):
    """Lets the last writer win by skewed wall clocks (concurrent and later writes are lost)."""

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.mechanism = MECHANISMS["lww"]


class CountersReused(Dynamo):
    """Keeps its old actor id after losing its disk (new writes count as known, and are dropped silently)."""

    def new_epoch(self) -> int:
        """Bug: the epoch never changes."""
        return 1


class TreeMissesDeletes(Dynamo):
    """Does not update the Merkle tree on a delete (replicas diverge, and anti-entropy sees nothing)."""

    def index_change(self, key: str, mark: int) -> None:
        tree: Any = self.tree(self.partition(key))
        if mark and key in self.deleted_ns and key in set(tree):
            return
        super().index_change(key, mark)


class OperationsNumberedAnew(Dynamo):
    """Numbers its operations from 1 again after a restart (late answers count for other keys' reads and writes)."""

    def first_op(self) -> int:
        return 0


class ForgetsPuts(Dynamo):
    """Forgets at a restart which puts it has accepted (a late copy is a second event, which no delete covers)."""

    def save_taken(self, client: NodeId, put: Put, passed_to: NodeId | None) -> None:
        """Bug: saves nothing."""


DYNAMO: dict[str, type[Actor]] = {
    "overlap-without-one": OverlapWithoutOne,
    "vector-by-server": VectorByServer,
    "context-dropped": ContextDropped,
    "reply-covers-unseen": ReplyCoversUnseen,
    "collected-too-early": CollectedTooEarly,
    "hint-counts": HintCounts,
    "repairs-with-older": RepairsWithOlder,
    "wall-clock-decides": WallClockDecides,
    "counters-reused": CountersReused,
    "tree-misses-deletes": TreeMissesDeletes,
    "operations-numbered-anew": OperationsNumberedAnew,
    "forgets-puts": ForgetsPuts,
}

DYNAMO_PAPER = "DeCandia and others, Dynamo, SOSP 2007"
DOTTED = "Preguiça and others, Dotted version vectors, 2010"
BIRRELL = "Birrell and Nelson, Implementing remote procedure calls, 1984, §3.2"
JEPSEN = "Kingsbury, Jepsen's analyses of Dynamo-style stores, 2013-"

DYNAMO_FACTS: dict[str, Fact] = {
    "overlap-without-one": Fact("reads see acknowledged writes", f"{DYNAMO_PAPER}, §4.5", 30),
    "vector-by-server": Fact("acknowledged writes are kept", DOTTED, 31),
    "context-dropped": Fact("no false siblings", DOTTED, 32),
    "reply-covers-unseen": Fact("acknowledged writes are kept", DOTTED, 33),
    "collected-too-early": Fact("deletes are final", f"{JEPSEN} and the tombstone grace of Cassandra", 34),
    "hint-counts": Fact("reads see acknowledged writes", f"{DYNAMO_PAPER}, §4.6", 35),
    "repairs-with-older": Fact("acknowledged writes are kept", "general knowledge", 36),
    "wall-clock-decides": Fact("acknowledged writes are kept", JEPSEN, 37),
    "counters-reused": Fact("acknowledged writes are kept", "actor epochs of Riak, 2.1", 38),
    "tree-misses-deletes": Fact("replicas converge", f"{DYNAMO_PAPER}, §4.7", 42),
    "operations-numbered-anew": Fact("reads show what was written", "a bug fixed in splitbrain"),
    "forgets-puts": Fact("deletes are final", BIRRELL),
}
