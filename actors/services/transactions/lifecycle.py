"""The life cycle of transactions, from begin to commit or abort, and their records on disk."""

from typing import Any

from splitbrain.actors.flow import Promise, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.services.transactions.levels import LEVELS
from splitbrain.actors.services.transactions.records import Answer, Checkpoint, Commit, Ended, Transaction, remember
from splitbrain.actors.services.transactions.settings import TransactionSettings
from splitbrain.actors.services.transactions.steps import STEPS, Steps, is_step

TRANSACTIONS_PER_INCARNATION = 1 << 32  # how many transactions one incarnation may begin


class Lifecycle(Steps):
    """The part of the store that begins and ends transactions."""

    settings: TransactionSettings

    def start(self) -> None:
        """Recover the commits from the checkpoint and the log. Uncommitted transactions leave no trace."""
        super().start()
        self.snapshots: dict[int, int] = {}  # open transaction -> the last commit that it sees, oldest first
        self.committed = Ended()
        self.begun = self.node.incarnation * TRANSACTIONS_PER_INCARNATION
        self.watches = False
        self.asked: dict[int, tuple[int, Promise]] = {}  # process -> its last one-shot transaction: (serial, answer)
        self.recover()

    def recover(self) -> None:
        """Load the checkpoint and replay the log."""
        stored = self.node.load()
        if stored.snapshot is not None:
            checkpoint: Checkpoint = stored.snapshot
            self.values.commit(checkpoint.values, 0)
            self.committed = Ended(dict.fromkeys(checkpoint.committed), checkpoint.forgotten)
            for answer in checkpoint.answers:
                self.note_answer(answer)
        log = stored.logs.get("commits", [])
        self.logged = len(log)
        for commit in log:
            if commit.answer is not None:
                self.note_answer(commit.answer)
            if commit.answer is None or not commit.answer.refused:
                self.install(commit)

    def note_answer(self, answer: Answer) -> None:
        """Remember an answer, for duplicates of its request."""
        promise = self.promise()
        promise.end(answer.value, Refused(answer.refused) if answer.refused else None)
        remember(self.asked, answer.process, (answer.serial, promise))

    def begin(self, level: str) -> Transaction:
        """Begin a transaction, which is aborted if it stays idle for too long."""
        if self.logged >= self.settings.checkpoint_every:
            self.make_checkpoint()  # safe now: every request in the log has been answered
        self.begun += 1
        transaction = Transaction(self.begun, LEVELS[level], self.node.monotonic_ns() + self.settings.idle_ns)
        self.open[self.begun] = transaction
        if not self.watches:
            self.watches = True
            self.spawn(self.watch())
        return transaction

    async def watch(self) -> None:
        """Abort idle transactions, as long as any are open."""
        while self.open:
            await self.sleep(self.settings.idle_ns // 2)
            now_ns = self.node.monotonic_ns()
            for transaction in [candidate for candidate in self.open.values() if candidate.until_ns <= now_ns]:
                self.end(transaction, None, "idle")
        self.watches = False

    async def carry_out(self, transaction: Transaction, f: str, key: Any, value: Any) -> Value:
        """Execute one step. A refusal aborts the transaction."""
        transaction.until_ns = max(transaction.until_ns, self.request.until_ns)
        if transaction.snapshot is None:
            self.take_snapshot(transaction)
        try:
            if not is_step(f, key, value):
                raise Refused(f"no step {f}")
            result: Value = await STEPS[f](self, transaction, key, value)
        except Refused as why:
            self.end(transaction, None, why.error)
            raise
        transaction.until_ns = self.node.monotonic_ns() + self.settings.idle_ns
        return result

    def take_snapshot(self, transaction: Transaction) -> None:
        """Fix a transaction's snapshot at the latest commit."""
        transaction.snapshot = self.snapshots[transaction.number] = self.values.last
        if transaction.rules.tracked:
            transaction.member = self.watched.begin(transaction.number)

    def commit(self, transaction: Transaction, answer: Answer | None = None) -> None:
        """Commit a transaction, or abort it and raise Refused.

        Args:
            answer: for a one-shot transaction, the answer to store with the commit.
        """
        self.refuse_open_step(transaction)
        if self.is_dangerous(transaction):
            self.end(transaction, None, "not serializable")
            raise Refused("not serializable")
        commit = Commit(transaction.number, tuple(transaction.writes.items()), answer)
        if commit.writes or answer is not None or self.is_shared:
            self.log(commit)  # with several servers read-only ones too: else a deposed leader might answer
        self.end(transaction, self.install(commit))

    def refuse_open_step(self, transaction: Transaction) -> None:
        """Abort a transaction whose last step is still running; else a late duplicate might still commit it."""
        if transaction.answer is not None and not transaction.answer.done:
            self.end(transaction, None, "a step is open")
            raise Refused("a step is open")

    def log(self, commit: Commit) -> None:
        """Write a commit to the disk. Later messages leave only once it is there."""
        self.logged += 1
        self.node.append("commits", [commit])

    def install(self, commit: Commit) -> int:
        """Make a commit's writes visible. Returns: the number of the commit, 0 if it wrote nothing."""
        self.committed.add(commit.transaction)
        if not commit.writes:
            return 0
        needed = next(iter(self.snapshots.values()), self.values.last)
        return self.values.commit(commit.writes, needed)

    def end(self, transaction: Transaction, commit: int | None, why: str = "") -> None:
        """Close a committed or aborted transaction, and release its locks.

        Args:
            commit: the number of its commit, 0 if it wrote nothing; None: it was aborted.
            why: the reason for an abort, as the error of a step that may still wait for a lock.
        """
        if self.open.pop(transaction.number, None) is None:
            return
        self.snapshots.pop(transaction.number, None)
        if transaction.member is not None:
            self.watched.end(transaction.member, commit)
        self.locks.withdraw(transaction.number, why)
        self.locks.release(transaction.number)

    def make_checkpoint(self) -> None:
        """Replace the log by a checkpoint of the committed state."""
        versions = self.values
        values = tuple((key, versions.at(key, versions.last)) for key in versions.keys)
        answers = tuple(
            Answer(process, serial, promise.value, promise.why.error if isinstance(promise.why, Refused) else "")
            for process, (serial, promise) in self.asked.items()
            if promise.done
        )
        checkpoint = Checkpoint(values, tuple(self.committed.latest), self.committed.forgotten, answers)
        self.node.snapshot(checkpoint, log="commits", drop=self.logged)
        self.logged = 0
