"""Servers that accept writes for a store, and forward them singly, in batches, write-behind or through a queue."""

from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any, Literal

from splitbrain.actors.flow import Promise
from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.services.overload.service import ProtectedService, ProtectedSettings
from splitbrain.actors.services.until_answered import until_answered
from splitbrain.actors.settings import MS, DurationNs
from splitbrain.actors.settling import SettlingClient

PAUSE_NS = 50 * MS  # before unacknowledged rows are written again


class IntakeSettings(ProtectedSettings, frozen=True):
    """The settings of intake servers."""

    way: Literal["one-by-one", "batches", "behind", "queue"] = "one-by-one"  # how rows reach the store
    every_ns: DurationNs = 50 * MS  # with `batches` or `behind`, how long rows are collected

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + ([("every_ns", "it must be above 0")] if self.every_ns <= 0 else [])


class Intake(ProtectedService):
    """One intake server. A row's number determines which of the store's servers holds it."""

    settings_type = IntakeSettings
    settings: IntakeSettings
    client_type = SettlingClient

    @classmethod
    def needs_services(cls, settings: IntakeSettings) -> tuple[str, ...]:
        return ("store", "queue") if settings.way == "queue" else ("store",)

    def start(self) -> None:
        self.begin_batch()

    def begin_batch(self) -> None:
        """Start a new batch. Call it outside any request, whose deadline would otherwise apply to all rows."""
        self.gathered: list[int] = []
        self.came = self.promise()  # resolved by the batch's first row
        self.written: Promise = self.spawn(self.write_batch())

    async def on_send(self, _: str, row: int) -> None:
        """Accept a row, and forward it as the setting `way` selects."""
        await WAYS[self.settings.way](self, row)

    async def on_read(self, _: str) -> Value:
        """All rows that the store has."""
        calls = [self.call("store", "read", to=server) for server in self.node.services["store"]]
        parts: list[Any] = [await answer for answer in calls]
        return tuple(sorted({row for rows in parts for row in rows}))  # a queue may bring a row to two servers

    def home(self, row: int) -> NodeId:
        """The server that holds a row. Ten consecutive rows go to the same server, so that they can share a page."""
        servers = self.node.services["store"]
        return servers[row // 10 % len(servers)]

    def gather(self, row: int) -> Promise:
        """Add a row to the next batch. Returns a promise that ends when the batch is on disk."""
        self.gathered.append(row)
        self.came.end()
        return self.written

    async def write_batch(self) -> None:
        """Wait for a first row, collect more for `every`, then write each server's rows in one call."""
        await self.came
        await self.sleep(self.settings.every_ns)
        rows = self.gathered
        self.begin_batch()
        parts: dict[NodeId, list[int]] = {}
        for row in rows:
            parts.setdefault(self.home(row), []).append(row)
        for written in [self.spawn(self.write(server, part)) for server, part in parts.items()]:
            await written

    async def write(self, server: NodeId, rows: list[int]) -> None:
        """Write the rows of one server. With `behind` it retries until answered, since no client will."""
        send = partial(self.call, "store", "write", "", tuple(rows), to=server)
        await (until_answered(self, send, PAUSE_NS) if self.settings.way == "behind" else send())


async def one_by_one(intake: Intake, row: int) -> None:
    """Write each row by itself."""
    await intake.call("store", "write", "", (row,), to=intake.home(row))


async def in_batches(intake: Intake, row: int) -> None:
    """Write rows of about the same time together: they share pages, and the callers wait a little longer."""
    await intake.gather(row)


async def behind(intake: Intake, row: int) -> None:
    """Write-behind: like batches, but acknowledged at once. A crash loses the rows that are still in memory."""
    intake.gather(row)


async def by_queue(intake: Intake, row: int) -> None:
    """Put the row into a queue, from which the store receives it at its own pace."""
    await intake.call("queue", "send", "", row)


WAYS: dict[str, Callable[[Intake, int], Coroutine[Any, Any, None]]] = {
    "one-by-one": one_by_one,
    "batches": in_batches,
    "behind": behind,
    "queue": by_queue,
}
