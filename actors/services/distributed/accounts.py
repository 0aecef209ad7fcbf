"""The accounts at one service: a participant in two-phase commit and in sagas. It also makes local transfers.

**Two-phase commit.** `prepare` locks the accounts of a transaction and votes yes: a promise to commit on request, which
is on disk before the response is sent. From then on only the coordinator can end the transaction, by `commit` or
`abort`; a participant that gets neither queries the outcome. A request that meets a lock is refused instead of waiting,
so there are no deadlocks.

**Saga.** `do` applies a step at once, visibly to all; `undo` compensates it. Each step has a key, and happens once. A
step that was undone before it was done, or was refused, is recorded as undone, so a late duplicate of it is refused.
"""

from typing import Any, ClassVar

from splitbrain.actors.events.distributed import Decided, Promised, TakenBack
from splitbrain.actors.flow import Busy, Failed, Refused
from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.message import Event, Value
from splitbrain.actors.request_formats import FIRST_BALANCE
from splitbrain.actors.services.distributed.transfers import Change, Changes, changes_in, reads_in
from splitbrain.actors.services.rows import Name, RowsService, RowsSettings, answer_row
from splitbrain.actors.settings import MS, DurationNs

BALANCE = "balance/"  # account -> money
PROMISE = "promise/"  # prepared transaction -> (coordinator, changes), until it is decided
ENDED = "ended/"  # process -> the last of its transactions that has ended here, as (serial, incarnation)
STEPS = "steps/"  # process -> (serial, ((step, its state), ...)) of its last saga

DONE, UNDONE = "done", "undone"


class AccountsSettings(RowsSettings, frozen=True):
    """The settings of accounts."""

    ask_after_ns: DurationNs = 500 * MS  # a prepared participant queries the outcome after this time

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.ask_after_ns < MS:
            problems.append(("ask_after_ns", "it must be at least 1ms"))
        return problems


class Accounts(RowsService):
    """Every account begins with 100, and never goes below 0."""

    settings_type = AccountsSettings
    settings: AccountsSettings
    events: ClassVar[tuple[type[Event], ...]] = (*RowsService.events, Promised, Decided, TakenBack)

    @classmethod
    def settle_times(cls, settings: AccountsSettings, duration_ns: int) -> SettleTimes:
        """A prepared participant may have to query the coordinator for the outcome."""
        asking = SettleTimes(after_fault_ns=2 * settings.ask_after_ns)
        return super().settle_times(settings, duration_ns).at_least(asking)

    def start(self) -> None:
        """Lock the accounts of prepared transactions again, and query their outcomes."""
        super().start()
        self.locks: dict[str, str] = {}  # account -> the transaction that holds it
        for name, (coordinator, changes) in self.under(PROMISE):
            self.lock(name, changes)
            self.spawn(self.find_out(name, coordinator))

    # local transactions

    async def on_transfer(self, _: str, value: Any) -> Value:
        """Execute a transfer between accounts that are all here. Returns: their new balances."""
        changes = changes_in(value)

        async def transfer(name: Name) -> Value:
            self.refuse_locked(changes)
            rows = self.changed(changes)
            balances = tuple((account, rows[BALANCE + account]) for account, _ in changes)
            self.write(rows | answer_row(name, balances))  # type: ignore[arg-type]
            return balances  # type: ignore[return-value]

        return await self.once(transfer)

    def on_read(self, _: str, value: Any) -> Value:
        """Read accounts that are here: `value` has their names. Returns: (account, balance) of each."""
        self.refuse_locked(reads_in(value))
        self.confirm()
        return self.seen(reads_in(value))

    def on_look(self, _: str, value: Any) -> Value:
        """Read accounts regardless of locks, so the result may show only a part of a transaction."""
        self.confirm()
        return self.seen(reads_in(value))

    def balance(self, account: str) -> int:
        """The current balance of an account."""
        balance = self.rows.get(BALANCE + account, FIRST_BALANCE)
        assert isinstance(balance, int)
        return balance

    def seen(self, changes: Changes) -> Value:
        """(account, balance) of each account in `changes`."""
        return tuple((account, self.balance(account)) for account, _ in changes)

    def changed(self, changes: Changes) -> dict[str, Value]:
        """The rows after some changes. Raises Refused if an account has too little."""
        rows: dict[str, Any] = {}
        for account, change in changes:
            key = BALANCE + account
            rows[key] = rows.get(key, self.balance(account)) + change
        if any(balance < 0 for balance in rows.values()):
            raise Refused("too little money")
        return rows

    def refuse_locked(self, changes: Changes) -> None:
        """Raise Refused if a transaction holds one of the accounts."""
        if any(account in self.locks for account, _ in changes):
            raise Refused("locked")

    # two-phase commit

    def on_prepare(self, key: str, value: tuple[str, Changes]) -> Value:
        """Prepare the transaction `key`: lock its accounts and vote yes, or refuse. Returns: the balances before it."""
        coordinator, changes = value
        if PROMISE + key in self.rows:
            self.confirm()
            return self.seen(changes)
        process, *when = parts_of(key)
        if tuple(when) <= self.last_ended(process):
            raise Refused("it has ended")  # a late duplicate
        self.refuse_locked(changes)
        self.changed(changes)
        self.vow(key, value)
        self.lock(key, changes)
        self.node.emit(Promised(key))
        self.spawn(self.find_out(key, coordinator))
        return self.seen(changes)

    def vow(self, name: str, promise: tuple[str, Changes]) -> None:
        """Write the prepare record to disk."""
        self.write({PROMISE + name: promise})

    def lock(self, name: str, changes: Changes) -> None:
        """Lock the accounts of a transaction until it ends."""
        self.locks |= dict.fromkeys((account for account, _ in changes), name)

    def on_commit(self, key: str) -> None:
        """Commit a prepared transaction. An unknown one has committed already, since only prepared ones are sent."""
        self.decide(key, committed=True)

    def on_abort(self, key: str) -> None:
        """Abort a transaction, if it is prepared here."""
        self.decide(key, committed=False)

    def decide(self, name: str, *, committed: bool) -> None:
        """Apply the coordinator's decision, and release the locks."""
        promise: Any = self.rows.get(PROMISE + name)
        if promise is None:
            self.confirm()
            return
        _, changes = promise
        process, *when = parts_of(name)
        rows = self.changed(changes) if committed else {}
        self.write(rows | {PROMISE + name: None, f"{ENDED}{process}": max(tuple(when), self.last_ended(process))})
        self.locks = {account: holder for account, holder in self.locks.items() if holder != name}
        self.node.emit(Decided(name, committed))

    def last_ended(self, process: int) -> tuple[int, ...]:
        """The last transaction of a process that has ended here, as (serial, incarnation)."""
        last: Any = self.rows.get(f"{ENDED}{process}", ())
        return last  # type: ignore[no-any-return]

    async def find_out(self, name: str, coordinator: str) -> None:
        """Query the coordinator for the outcome of a prepared transaction, until it is known."""
        wait_ns = self.settings.ask_after_ns  # the call's timeout; it grows, since the trip may be long
        while True:
            await self.sleep(self.settings.ask_after_ns)
            if PROMISE + name not in self.rows:
                return
            try:
                outcome = await self.call(coordinator, "outcome", name, timeout_ns=wait_ns)
            except Failed:
                wait_ns = min(2 * wait_ns, max(self.settings.timeout_ns, wait_ns))
                continue
            if outcome != "open":
                self.decide(name, committed=outcome == "committed")

    # sagas

    def on_do(self, key: str, value: Change) -> None:
        """Apply the step `key` of a saga."""
        state = self.step(key)
        if state == UNDONE:
            raise Refused("undone")
        if state == DONE:
            self.confirm()
            return
        self.wait_for_lock(value)
        try:
            rows = self.changed((value,))
        except Refused:
            self.write(self.step_row(key, UNDONE))
            raise
        self.write(rows | self.step_row(key, DONE))

    def on_undo(self, key: str, value: Change) -> None:
        """Compensate the step `key` of a saga if it was done, and make sure that it is never done later."""
        state = self.step(key)
        if state == UNDONE:
            self.confirm()
            return
        self.wait_for_lock(value)
        account, change = value
        rows = self.changed(((account, -change),)) if state == DONE else {}
        self.write(rows | self.step_row(key, UNDONE))
        if rows:
            self.node.emit(TakenBack(key))

    def wait_for_lock(self, change: Change) -> None:
        """Raise Busy if a transaction holds the account, so that the saga retries later."""
        if change[0] in self.locks:
            raise Busy("locked")

    def step(self, key: str) -> str | None:
        """The state of a step of a saga; None: it is new."""
        process, serial, number = parts_of(key)
        last, steps = self.steps_of(process)
        if serial < last:
            raise Failed("forgotten")  # a late duplicate: that saga is over
        return steps.get(number) if serial == last else None

    def step_row(self, key: str, state: str) -> dict[str, Value]:
        """The row that records a step's state, to recognise duplicates."""
        process, serial, number = parts_of(key)
        last, steps = self.steps_of(process)
        steps = (steps if serial == last else {}) | {number: state}
        return {f"{STEPS}{process}": (serial, tuple(steps.items()))}

    def steps_of(self, process: int) -> tuple[int, dict[int, str]]:
        """The last saga of a process here, and the states of its steps."""
        last: Any = self.rows.get(f"{STEPS}{process}", (0, ()))
        return last[0], dict(last[1])


def parts_of(key: str) -> tuple[int, int, int]:
    """The numbers in the name of a transaction or a step: process, serial, and the incarnation or the step."""
    process, serial, last = key.split(".")
    return int(process), int(serial), int(last)
