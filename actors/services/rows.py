"""The base of services that keep rows on disk and execute each request at most once.

A record changes any number of rows atomically, such as an effect with its idempotency key, or an order with its event.
On several servers a record is an entry of their Raft group.
"""

from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from typing import Any, ClassVar, NamedTuple, TypeAlias

import msgspec

from splitbrain.actors.flow import Failed, Promise, Refused, Steps
from splitbrain.actors.idle import Idle
from splitbrain.actors.message import Value
from splitbrain.actors.node import Stored
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.services.replicated import Records, ReplicatedService, ReplicatedSettings
from splitbrain.actors.services.until_answered import until_answered
from splitbrain.actors.settings import MS, SECOND, DurationNs, MutantName
from splitbrain.actors.settling import SettlingClient
from splitbrain.actors.state.snapshot import Item, KeptValue, Snapshot

Record: TypeAlias = tuple[tuple[str, Value], ...]
"""The new values of some rows; None deletes one."""

ANSWER = "answer/"  # process -> (serial, reason if refused, value): the result of its last request
CHECKPOINT_EVERY = 10_000  # records in the log before a checkpoint replaces them
LONGEST_PAUSE_NS = 1_000 * MS


class Checkpoint(msgspec.Struct, frozen=True):
    """A snapshot of all rows, which replaces the records before it."""

    rows: Record


def change(rows: dict[str, Value], record: Iterable[tuple[str, Value]]) -> None:
    """Apply a record to `rows`, in place."""
    for key, value in record:
        if value is None:
            rows.pop(key, None)
        else:
            rows[key] = value


class Rows(Records):
    """The rows as the replicated state machine of a Raft group."""

    kinds: ClassVar = {"rows": Record}

    rows: dict[str, Value] = {}

    def add(self, record: Record) -> None:
        change(self.rows, record)

    def stored(self) -> Stored:
        return Stored(snapshot=Checkpoint(tuple(sorted(self.rows.items()))))

    def peek(self, key: str) -> Value:
        return self.rows.get(key)

    def items(self) -> tuple[Item, ...]:
        return tuple(KeptValue(key, self.rows[key]) for key in sorted(self.rows))

    def load(self, items: Iterable[Item]) -> None:
        self.rows = {item.key: item.value for item in items if isinstance(item, KeptValue)}


class RowsSettings(ReplicatedSettings, frozen=True):
    """The settings of every service that keeps rows."""

    client_expiry_ns: DurationNs = 600 * SECOND  # a client process that is idle for this long is forgotten
    mutant: MutantName | None = None

    _not_waits = ("client_expiry_ns",)

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        return problems + ([("client_expiry_ns", "it must be at least 1ms")] if self.client_expiry_ns < MS else [])


class Name(NamedTuple):
    """Identifies a request. A process sends one request at a time, so its later requests have larger serials."""

    process: int
    serial: int


class RowsService(ReplicatedService):
    """A service that keeps rows."""

    settings_type = RowsSettings
    settings: RowsSettings
    logs: ClassVar = {"rows": Record, **Raft.logs}
    snapshot_type: ClassVar = Checkpoint | Snapshot
    records_type = Rows
    client_type = SettlingClient

    def start(self) -> None:
        """Rebuild the rows, and each client's last answer, from the checkpoint and the log."""
        stored = self.node.load()
        log = stored.logs.get("rows", [])
        self.rows: dict[str, Value] = dict(stored.snapshot.rows) if stored.snapshot is not None else {}
        for record in log:
            change(self.rows, record)
        self.logged = len(log)
        self.asked: dict[int, tuple[int, Promise]] = {}  # process -> (its last serial, result of `carry_out`)
        self.idle = Idle[int, tuple[int, Promise]](self.settings.client_expiry_ns)
        for process, (serial, *result) in self.under(ANSWER):
            answer = self.promise()
            answer.end(result)
            self.asked[int(process)] = serial, answer

    def under(self, kind: str) -> list[tuple[str, Any]]:
        """The rows whose keys have this prefix, with the prefix removed."""
        return [(key.removeprefix(kind), value) for key, value in self.rows.items() if key.startswith(kind)]

    def write(self, rows: Mapping[str, Value]) -> None:
        """Change some rows atomically. Later messages leave only once the change is on disk."""
        record = tuple(rows.items())
        change(self.rows, record)
        if self.logged >= CHECKPOINT_EVERY:
            self.node.snapshot(Checkpoint(tuple(self.rows.items())), log="rows", drop=self.logged)
            self.logged = 0
        self.node.append("rows", [record])
        self.logged += 1

    def confirm(self) -> None:
        """Hold later messages until it is certain that this server still leads. For answers that write nothing."""
        if self.is_shared:
            self.write({})

    # requests

    async def once(self, work: Callable[[Name], Steps]) -> Value:
        """Execute the current request once. Its duplicates get the same answer, even if that is a refusal.

        The requests of one process run in turn, because only its last one is remembered, here and by participants.

        Args:
            work: must write the row `answer_row` in the same record as its changes.
        """
        name = Name(self.request.command.process, self.request.command.serial)
        last, answer = self.asked.get(name.process, (0, None))
        if name.serial < last:
            raise Failed("forgotten")  # an old duplicate: its caller has sent a later request since
        if answer is None or name.serial > last:
            if answer is None or answer.done:
                answer = self.spawn(self.carry_out(name, work(name)))
            else:
                answer = self.spawn(self._after(answer, name, work))
            self.asked[name.process] = name.serial, answer
            self.forget_idle()
        else:
            self.confirm()
        refused, value = await answer
        if refused:
            raise Refused(refused)
        return value  # type: ignore[no-any-return]

    async def _after(self, previous: Promise, name: Name, work: Callable[[Name], Steps]) -> tuple[str, Value]:
        """Run `carry_out` for a request once the previous request of its process has ended."""
        with suppress(Failed):
            await previous
        return await self.carry_out(name, work(name))

    def forget_idle(self) -> None:
        """Forget processes that are idle for `client_expiry`. A later duplicate of their last request counts as new."""
        expired = self.idle.found(self.asked, self.node.monotonic_ns())
        idle = [process for process in expired if self.asked[process][1].done]
        for process in idle:
            del self.asked[process]
        if idle:
            self.write(dict.fromkeys(f"{ANSWER}{process}" for process in idle))

    async def carry_out(self, name: Name, work: Steps) -> tuple[str, Value]:
        """Run the work. A refusal is recorded too, or else a late duplicate might be executed.

        Returns: (the reason if refused, else "", the answer).
        """
        try:
            return "", await work
        except Refused as why:
            if why.told is not None:  # a call was refused, but the work may have had effects before
                raise
            self.write(answer_row(name, refused=why.error))
            return why.error, None

    async def insist(self, service: str, function: str, key: str, value: Value = None) -> Value:
        """Call another service until it answers. Raises Refused if it refuses."""
        answer: Value = await until_answered(
            self,
            lambda: self.call(service, function, key, value),
            self.settings.retry_pause_ns,
            longest_pause_ns=LONGEST_PAUSE_NS,
        )
        return answer


def answer_row(name: Name, value: Value = None, refused: str = "") -> dict[str, Value]:
    """The row that stores a request's result, so that its duplicates get the same answer, even after a crash."""
    return {f"{ANSWER}{name.process}": (name.serial, refused, value)}  # type: ignore[dict-item]
