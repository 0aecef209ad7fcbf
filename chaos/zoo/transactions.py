"""Mutants of the transactional store: isolation, atomicity, durability and replication."""

from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.services.replicated import LeadersNode, Replica
from splitbrain.actors.services.transactions.antidependencies import Member
from splitbrain.actors.services.transactions.records import Commit, Ended, Transaction
from splitbrain.actors.services.transactions.settings import TransactionSettings
from splitbrain.actors.services.transactions.transactions import Transactions
from splitbrain.chaos.zoo.fact import Fact


class ReadLockGivenUp(Transactions):
    """Releases a read lock right after the read: the value changes before the transaction ends (repeatable reads)."""

    async def read(self, transaction: Transaction, key: str, value: Value) -> Value:
        result = await super().read(transaction, key, value)
        if self.locks.items.get(key, {}).get(transaction.number) is False:
            self.locks.release_key(transaction.number, key)
        return result


class SnapshotMoves(Transactions):
    """Reads the latest commit instead of its snapshot (snapshot isolation)."""

    def sees_until(self, transaction: Transaction) -> int:
        return self.values.last


class LastCommitWins(Transactions):
    """Lets a transaction replace what others have replaced since its snapshot: a lost update (snapshot isolation)."""

    def check_unchanged(self, transaction: Transaction, key: str) -> None:
        """Bug: does not check for a write-write conflict."""


class SkewAllowed(Transactions):
    """Zoo 48. Relies on snapshots alone: two transactions each read what the other replaces (serializability)."""

    def is_dangerous(self, transaction: Transaction) -> bool:
        return False


class ReaderForgotten(Transactions):
    """Forgets a transaction's reads when it commits, though concurrent ones still run (serializability)."""

    def end(self, transaction: Transaction, commit: int | None, why: str = "") -> None:
        super().end(transaction, commit, why)
        if transaction.member is not None:
            self.watched.forget_reads(transaction.member)


class RangeNotWatched(Transactions):
    """Zoo 49. Tracks the keys that a range had, but not those that it may get: phantoms (serializability)."""

    def watch_range(self, transaction: Transaction, member: Member, low: str, high: str) -> None:
        for key in self.values.between(low, high):
            if self.seen(transaction, key) is not None:
                self.watch_key(transaction, key)


class RangeNotLocked(Transactions):
    """Zoo 49. Locks the keys that a range has, but not those that it may get: phantoms (serializability)."""

    async def lock_range(self, transaction: Transaction, low: str, high: str) -> None:
        for key in self.values.between(low, high):
            await self.locks.take(transaction.number, key, exclusive=False)


class UncommittedRead(Transactions):
    """Zoo 50. Returns the latest version, be it committed or not, at every level (no dirty reads)."""

    def seen(self, transaction: Transaction, key: str) -> Value:
        writer = self.writer(key)
        return super().seen(transaction, key) if writer is None else writer.writes[key]


class UndoLost(Transactions):
    """Does not roll back the writes of an aborted transaction (atomicity)."""

    def end(self, transaction: Transaction, commit: int | None, why: str = "") -> None:
        if commit is None and transaction.writes and transaction.number in self.open:
            self.values.commit(transaction.writes, self.values.last)
        super().end(transaction, commit, why)


class LoggedLater(Transactions):
    """Writes a commit to the disk together with the next one, and replies before that (durability)."""

    def __init__(self, node: Node, settings: TransactionSettings) -> None:
        super().__init__(node, settings)
        self.unlogged: list[Commit] = []

    def log(self, commit: Commit) -> None:
        self.node.append("commits", self.unlogged)
        self.unlogged = [commit]


class DeadlockUnseen(Transactions):
    """Detects no deadlocks: a transaction in one waits until its client has given up (liveness)."""

    def start(self) -> None:
        super().start()
        self.locks.is_deadlock = lambda owner: False  # type: ignore[method-assign]


class SharedForUpdate(Transactions):
    """Releases the lock of `select for update` at once: two transactions replace the same value (lost updates)."""

    async def claim(self, transaction: Transaction, key: str, value: Value = None) -> Value:
        return await self.read(transaction, key, value)


class _AnswersAtOnce(LeadersNode):
    """A leader's node API that sends replies without waiting for replication."""

    def send(self, to: NodeId, message: Message) -> None:
        self.node.send(to, message)


class _AnswersAtOnceReplica(Replica):
    """The replica of `ToldAtOnce`."""

    node_type = _AnswersAtOnce


class ToldAtOnce(Transactions):
    """With several servers: answers before a majority has the commit, so that it may be lost (durability)."""

    replica_type = _AnswersAtOnceReplica


class _TooSoonReplica(Replica):
    """The replica of `BeginsTooSoon`."""

    def may_begin(self) -> bool:
        return self.raft.role == "leader"


class BeginsTooSoon(Transactions):
    """With several servers: a new leader begins before it knows what was committed last (durability)."""

    replica_type = _TooSoonReplica


class ReadsUnconfirmed(Transactions):
    """With several servers: answers read-only transactions though it may no longer lead (strict serializability)."""

    def log(self, commit: Commit) -> None:
        if commit.writes or commit.answer is not None:
            super().log(commit)


class CommitsForgotten(Transactions):
    """With several servers: a new leader refuses the retry of a commit that has succeeded (exactly once)."""

    def recover(self) -> None:
        super().recover()
        self.committed = Ended()


TRANSACTIONS: dict[str, type[Actor]] = {
    "read-lock-given-up": ReadLockGivenUp,
    "snapshot-moves": SnapshotMoves,
    "last-commit-wins": LastCommitWins,
    "skew-allowed": SkewAllowed,
    "reader-forgotten": ReaderForgotten,
    "range-not-watched": RangeNotWatched,
    "range-not-locked": RangeNotLocked,
    "uncommitted-read": UncommittedRead,
    "undo-lost": UndoLost,
    "logged-later": LoggedLater,
    "deadlock-unseen": DeadlockUnseen,
    "shared-for-update": SharedForUpdate,
    "told-at-once": ToldAtOnce,
    "begins-too-soon": BeginsTooSoon,
    "reads-unconfirmed": ReadsUnconfirmed,
    "commits-forgotten": CommitsForgotten,
}

BERENSON = "Berenson et al., A critique of ANSI SQL isolation levels, 1995"
SSI = "Ports and Grittner, Serializable snapshot isolation in PostgreSQL, 2012"
RAFT = "Ongaro and Ousterhout, In search of an understandable consensus algorithm, 2014"
KNOWN = "general knowledge"

TRANSACTIONS_FACTS: dict[str, Fact] = {
    "read-lock-given-up": Fact("repeatable reads", f"{BERENSON}, §2.3"),
    "snapshot-moves": Fact("snapshot isolation", f"{BERENSON}, §4.2"),
    "last-commit-wins": Fact("snapshot isolation", f"{BERENSON}, §4.2"),
    "skew-allowed": Fact("serializability", f"{SSI}, §2.1", 48),
    "reader-forgotten": Fact("serializability", f"{SSI}, §4"),
    "range-not-watched": Fact("serializability", f"{SSI}, §5.2", 49),
    "range-not-locked": Fact("serializability", f"{BERENSON}, §2.3", 49),
    "uncommitted-read": Fact("no dirty reads", f"{BERENSON}, §2.2", 50),
    "undo-lost": Fact("atomicity", KNOWN),
    "logged-later": Fact("durability", KNOWN),
    "deadlock-unseen": Fact("liveness", KNOWN),
    "shared-for-update": Fact("no lost updates", KNOWN),
    "told-at-once": Fact("durability", f"{RAFT}, §5.3"),
    "begins-too-soon": Fact("durability", f"{RAFT}, §8"),
    # A deposed leader stops replying at its first write, so only read-only clients get its stale replies.
    "reads-unconfirmed": Fact("serializability", f"{RAFT}, §8", hunted=False),
    "commits-forgotten": Fact("atomicity", f"{RAFT}, §8"),
}
