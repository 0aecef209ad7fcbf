"""A transactional store on one server or on several: interactive transactions at six isolation levels.

A transaction begins, reads and writes step by step, and commits or aborts; `actors/services/transactions/client.py` has
the client's side. At every level its writes are locked until its end, and buffered until it commits; so an abort has
nothing to undo, and the log holds commits only. A commit is one record of the log, which is on disk before the commit
is acknowledged.

| level | its reads see | what they lock |
|---|---|---|
| `read-uncommitted` | the latest write, committed or not | nothing |
| `read-committed` | the latest commit | nothing |
| `repeatable-read` | the latest commit | the keys that they read; in a range, only existing keys |
| `snapshot` | what was committed at its first step; it can't write what others have replaced since | nothing |
| `serializable` | the same, and dangerous structures abort (SSI) | nothing |
| `two-phase-locking` | the latest commit | their keys and ranges, including absent keys |

Other services call it with a key and a value. `begin` takes a level (or "") as its key, and returns the transaction's
number. `step`, `commit` and `abort` take that number, as a string; the value of `step` is (n, f, key, value), with n
counting from 1. `txn` takes a level and a whole transaction, ((f, key, value), ...). `read`, `write` and `append` take
a key of the store.

On several servers, the writes of a commit are one Raft entry, and no response is sent before a majority has all
earlier entries. If the leader fails during a commit, the outcome is unknown; a client that retries gets it from the
next one.

Sources: Berenson et al., "A critique of ANSI SQL isolation levels", SIGMOD 1995; for SSI see `antidependencies.py`.
"""

from typing import Any, ClassVar

from splitbrain.actors.events.transactions import TriedAgain
from splitbrain.actors.flow import Failed, Refused
from splitbrain.actors.message import Event, Value
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.request import Command
from splitbrain.actors.services.replicated import ReplicatedService
from splitbrain.actors.services.transactions.client import TransactionClient
from splitbrain.actors.services.transactions.group import Commits
from splitbrain.actors.services.transactions.levels import LEVELS
from splitbrain.actors.services.transactions.lifecycle import Lifecycle
from splitbrain.actors.services.transactions.records import Answer, Checkpoint, Commit, remember
from splitbrain.actors.services.transactions.settings import TransactionSettings
from splitbrain.actors.services.transactions.steps import is_tuple_of
from splitbrain.actors.state.snapshot import Snapshot

LONGEST_NUMBER = 20  # digits
READS = ("r", "lock", "add", "range")
ONLY_READS = ("r", "lock", "range")


class Transactions(Lifecycle):
    """The store: a single server that holds all keys, or the leader of a Raft group."""

    settings_type = TransactionSettings
    settings: TransactionSettings
    logs: ClassVar = {"commits": Commit, **Raft.logs}
    snapshot_type: ClassVar = Checkpoint | Snapshot
    at_most_once = ("begin", "step", "commit", "txn", "read", "write", "append")  # so refusals stay definite
    any_order = ("abort",)  # a client that gives up does not wait for it
    records_type = Commits
    client_type = TransactionClient
    events: ClassVar[tuple[type[Event], ...]] = (*ReplicatedService.events, TriedAgain)  # its clients emit the last

    def on_begin(self, key: str) -> int:
        """Begin a transaction at the level `key`, or at that of the settings. Returns: its number."""
        level = key or self.settings.level
        if level not in LEVELS:
            raise Refused(f"no level {level}")
        return self.begin(level).number

    async def on_step(self, key: str, value: Any) -> Value:
        """Execute one step of a transaction: `key` is its number, `value` is (number of the step, f, key, value)."""
        if not is_tuple_of(4, value) or not isinstance(value[0], int):
            raise Refused("no step")
        number, *step = value
        transaction = self.open.get(number_of(key))
        if transaction is None or number < transaction.step:
            raise Refused("no such transaction")
        if number > transaction.step:
            self.refuse_open_step(transaction)
            transaction.step = number
            transaction.answer = self.spawn(self.carry_out(transaction, *step))
        assert transaction.answer is not None, "steps are numbered from 1 on"
        result: Value = await transaction.answer  # a duplicate waits for the same answer
        return result

    def on_commit(self, key: str) -> None:
        """Commit a transaction."""
        number = number_of(key)
        transaction = self.open.get(number)
        if transaction is not None:
            self.commit(transaction)
        elif number not in self.committed.latest:
            if number <= self.committed.forgotten or number > self.begun:
                raise Failed("unknown")  # forgotten by now, or begun by a later leader
            raise Refused("no such transaction")

    def on_abort(self, key: str) -> None:
        """Abort a transaction, if it is open."""
        if (transaction := self.open.get(number_of(key))) is not None:
            self.end(transaction, None, "aborted")

    async def on_txn(self, key: str, value: Any) -> Value:
        """Run the steps in `value` as a one-shot transaction at the level `key`. Returns them with what they read."""
        if not isinstance(value, tuple) or not all(is_tuple_of(3, step) for step in value):
            raise Refused("no steps")
        return await self.once(key, value)

    async def on_read(self, key: str) -> Value:
        """The value of a key, in a transaction of its own."""
        return _only(await self.once("", (("r", key, None),)))

    async def on_write(self, key: str, value: Value) -> None:
        """Write a key, in a transaction of its own."""
        await self.once("", (("w", key, value),))

    async def on_append(self, key: str, value: Value) -> None:
        """Append to a list, in a transaction of its own."""
        await self.once("", (("append", key, value),))

    async def once(self, level: str, steps: Any) -> Value:
        """Run the current request as a one-shot transaction, once for all its duplicates. Returns: its steps."""
        process, serial = self.request.command.process, self.request.command.serial
        last, promise = self.asked.get(process, (0, None))
        if serial < last:
            raise Failed("forgotten")  # an old duplicate: its caller has sent a later request since
        if promise is None or serial > last:
            promise = self.spawn(self.whole(process, serial, level, steps))
            remember(self.asked, process, (serial, promise))
        done: Value = await promise
        return done

    async def whole(self, process: int, serial: int, level: str, steps: Any) -> Any:
        """Run a one-shot transaction. If any step may write, its answer goes to disk even if nothing was written."""
        is_durable = any(f not in ONLY_READS for f, _, _ in steps)
        try:
            transaction, results = self.open[self.on_begin(level)], []
            for f, key, value in steps:
                result = await self.carry_out(transaction, f, key, value)
                results.append((f, key, result if f in READS else value))
            done: Any = tuple(results)
            self.commit(transaction, Answer(process, serial, done) if is_durable else None)
        except Refused as why:
            if is_durable:
                self.log(Commit(0, (), Answer(process, serial, refused=why.error)))
            raise
        return done

    def _has_open_sessions(self) -> bool:
        return bool(self.open)

    def _continues_session(self, command: Command) -> bool:
        return command.function in ("step", "commit", "abort")

    def state(self) -> dict[str, Any]:
        """The committed values, the open transactions and the number of commits."""
        versions = self.values
        in_progress = {
            transaction.number: {"step": transaction.step, "writes": transaction.writes}
            for transaction in self.open.values()
        }
        values = {key: versions.at(key, versions.last) for key in versions.keys}
        return {"values": values, "open": in_progress, "commits": versions.last}


def number_of(key: str) -> int:
    """Parse the transaction number in a request's key. Raises Refused if it is none."""
    if not key.isdecimal() or len(key) > LONGEST_NUMBER:
        raise Refused("no such transaction")
    return int(key)


def _only(done: Any) -> Value:
    """What the only step of a transaction has read."""
    value: Value = done[0][2]
    return value
