"""The steps of transactions: what each sees, and what it locks, by the level of its transaction."""

from collections.abc import Callable, Coroutine, Iterable
from typing import Any, TypeAlias

from splitbrain.actors.flow import Promise, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.services.replicated import ReplicatedService
from splitbrain.actors.services.transactions.antidependencies import Antidependencies, Member
from splitbrain.actors.services.transactions.locks import Locks
from splitbrain.actors.services.transactions.micro_operations import is_tuple_of as is_tuple_of
from splitbrain.actors.services.transactions.records import Transaction
from splitbrain.actors.services.transactions.settings import TransactionSettings
from splitbrain.actors.services.transactions.versions import Versions


class Steps(ReplicatedService):
    """The part of the store that reads and writes for transactions."""

    settings: TransactionSettings

    def start(self) -> None:
        self.values = Versions()
        self.locks = Locks(self.promise, self._engine.without_worker)
        self.watched = Antidependencies()
        self.open: dict[int, Transaction] = {}

    def seen(self, transaction: Transaction, key: str) -> Value:
        """A key's value as a transaction sees it."""
        if key in transaction.writes:
            return transaction.writes[key]
        if transaction.rules.sees == "written" and (writer := self.writer(key)) is not None:
            return writer.writes[key]
        return self.values.at(key, self.sees_until(transaction))

    def sees_until(self, transaction: Transaction) -> int:
        """The last commit that a transaction sees."""
        if transaction.rules.sees == "snapshot":
            assert transaction.snapshot is not None
            return transaction.snapshot
        return self.values.last

    def writer(self, key: str) -> Transaction | None:
        """The open transaction that has written a key."""
        writer = self.open.get(self.locks.writers.get(key, 0))
        return writer if writer is not None and key in writer.writes else None

    async def read(self, transaction: Transaction, key: str, _: Value) -> Value:
        """`r`: the value of a key."""
        if transaction.rules.locks_items:
            await self.locks.take(transaction.number, key, exclusive=False)
        self.watch_key(transaction, key)
        return self.seen(transaction, key)

    def watch_key(self, transaction: Transaction, key: str) -> None:
        """For SSI, record a read of a key, and the concurrent transactions that have replaced it."""
        if transaction.member is not None and key not in transaction.writes:
            self.watched.read(transaction.member, key, *self.replacing(transaction, key))
        self.refuse_dangerous(transaction)

    def is_dangerous(self, transaction: Transaction) -> bool:
        """Whether SSI has doomed the transaction, because its commit might break serializability."""
        return transaction.member is not None and self.watched.is_dangerous(transaction.member)

    def refuse_dangerous(self, transaction: Transaction) -> None:
        """Raise Refused if SSI has doomed a transaction."""
        if self.is_dangerous(transaction):
            raise Refused("not serializable")

    def replacing(self, transaction: Transaction, key: str) -> tuple[Iterable[int], Member | None]:
        """The commits, and the open transaction, that have replaced the version of a key that a transaction sees."""
        writer = self.writer(key)
        return self.values.since(key, self.sees_until(transaction)), None if writer is None else writer.member

    async def read_range(self, transaction: Transaction, between: tuple[str, str], _: Value) -> Value:
        """`range`: the keys from one up to but not including another, each with its value."""
        low, high = between
        if transaction.rules.locks_ranges:
            await self.lock_range(transaction, low, high)
        keys = self.values.between(low, high)
        if transaction.rules.locks_items and not transaction.rules.locks_ranges:
            keys = [key for key in keys if self.seen(transaction, key) is not None]
            for key in keys:
                await self.locks.take(transaction.number, key, exclusive=False)
        written = transaction.writes
        if transaction.rules.sees == "written":
            written = {key: None for key in self.locks.writers if self.writer(key) is not None}
        keys = sorted({*keys, *(key for key in written if low <= key < high)})
        if transaction.member is not None:
            self.watch_range(transaction, transaction.member, low, high)
            self.refuse_dangerous(transaction)
        seen = ((key, self.seen(transaction, key)) for key in keys)
        return tuple((key, value) for key, value in seen if value is not None)  # type: ignore[misc]

    async def lock_range(self, transaction: Transaction, low: str, high: str) -> None:
        """Lock a range against writes until a transaction ends."""
        await self.locks.take_range(transaction.number, low, high)

    def watch_range(self, transaction: Transaction, member: Member, low: str, high: str) -> None:
        """For SSI, record a read of a range, and the concurrent transactions that have changed it."""
        self.watched.read_range(member, low, high)
        for key in (*self.values.between(low, high), *(key for key in self.locks.writers if low <= key < high)):
            self.watched.replaced(member, *self.replacing(transaction, key))

    async def read_for_update(self, transaction: Transaction, key: str, _: Value) -> Value:
        """`lock`: `select for update`. Whether it locks a key without a value is a setting."""
        if not self.settings.locks_missing and self.seen(transaction, key) is None:
            return await self.read(transaction, key, None)
        return await self.claim(transaction, key)

    async def claim(self, transaction: Transaction, key: str, _: Value = None) -> Value:
        """Read a key, and lock it exclusively until the end."""
        self.watch_key(transaction, key)
        await self.own(transaction, key)
        return self.seen(transaction, key)

    async def own(self, transaction: Transaction, key: str) -> None:
        """Lock a key exclusively until a transaction ends."""
        await self.locks.take(transaction.number, key, exclusive=True)
        self.check_unchanged(transaction, key)

    def check_unchanged(self, transaction: Transaction, key: str) -> None:
        """Enforce first-committer-wins: raise Refused if the key was overwritten after the transaction's snapshot."""
        if self.values.newest(key) > self.sees_until(transaction):
            raise Refused("conflict")

    async def write(self, transaction: Transaction, key: str, value: Value) -> Value:
        """`w`: replace the value of a key; None deletes it."""
        if transaction.member is not None and self.seen(transaction, key) is not None:
            self.watch_key(transaction, key)  # an `update` reads its row before it waits for the lock
        await self.own(transaction, key)
        self.keep(transaction, key, value)
        return None

    async def append(self, transaction: Transaction, key: str, value: Value) -> Value:
        """`append`: add an item to the list at a key."""
        items = await self.claim(transaction, key)
        if items is not None and not isinstance(items, tuple):
            raise Refused("no list")
        self.keep(transaction, key, (*(items or ()), value))  # type: ignore[arg-type]
        return None

    async def add(self, transaction: Transaction, key: str, value: tuple[int, int]) -> Value:
        """`add`: add to a number, unless that takes it beyond a limit. Returns: what it was, and what it is now.

        As in `update ... where`, it neither locks nor waits if the committed value that it sees fails the condition.
        Levels whose reads lock, or see uncommitted values, always lock first.
        """
        if not transaction.rules.locks_items and transaction.rules.sees != "written":
            before, after = added(await self.read(transaction, key, None), *value)
            if after is None:
                return before, before
        before, after = added(await self.claim(transaction, key), *value)
        if after is None:
            return before, before
        self.keep(transaction, key, after)
        return before, after

    def keep(self, transaction: Transaction, key: str, value: Value) -> None:
        """Buffer a write to a key that the transaction has locked."""
        transaction.writes[key] = value
        if transaction.member is not None:
            self.watched.write(transaction.member, key)
            self.refuse_dangerous(transaction)


def added(found: Value, more: int, limit: int) -> tuple[float, float | None]:
    """A key's number, and its sum with `more`; None if that is beyond the limit. Raises Refused if it is no number."""
    number = found or 0
    if not isinstance(number, int | float):
        raise Refused("no number")
    total = number + more
    is_beyond = total > limit if more > 0 else total < limit
    return number, None if is_beyond else total


def is_step(f: Any, key: Any, value: Any) -> bool:
    """Whether a step is known, and has a key and a value of its kind."""
    if f == "range":
        return is_tuple_of(2, key) and all(isinstance(end, str) for end in key)
    if f == "add" and not (is_tuple_of(2, value) and all(isinstance(number, int | float) for number in value)):
        return False
    return f in STEPS and isinstance(key, str)


def is_plain_read(step: Any) -> bool:
    """Whether a step of a one-shot transaction is a read that takes no exclusive lock."""
    return is_tuple_of(3, step) and step[0] in ("r", "range") and is_step(*step)


Step: TypeAlias = Callable[[Steps, Transaction, Any, Any], Coroutine[Promise, None, Value]]

STEPS: dict[str, Step] = {
    "r": lambda store, *given: store.read(*given),
    "w": lambda store, *given: store.write(*given),
    "append": lambda store, *given: store.append(*given),
    "range": lambda store, *given: store.read_range(*given),
    "lock": lambda store, *given: store.read_for_update(*given),
    "add": lambda store, *given: store.add(*given),
}
