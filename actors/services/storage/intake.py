"""Servers that take writes for a store, and pass them on one by one, in batches, behind or by a queue."""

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
    every_ns: DurationNs = 50 * MS  # of `batches` and `behind`: how long rows are gathered

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + ([("every_ns", "it must be above 0")] if self.every_ns <= 0 else [])


class Intake(ProtectedService):
    """One intake server. Each row has its home among the store's servers, by its number."""

    settings_type = IntakeSettings
    settings: IntakeSettings
    client_type = SettlingClient

    @classmethod
    def needs_services(cls, settings: IntakeSettings) -> tuple[str, ...]:
        return ("store", "queue") if settings.way == "queue" else ("store",)

    def start(self) -> None:
        self.begin_batch()

    def begin_batch(self) -> None:
        """Start a new batch. It must work for no request, whose deadline would else apply to all rows."""
        self.gathered: list[int] = []
        self.came = self.promise()  # the first of them
        self.written: Promise = self.spawn(self.write_batch())

    async def on_send(self, _: str, row: int) -> None:
        """Take a row."""
        await WAYS[self.settings.way](self, row)

    async def on_read(self, _: str) -> Value:
        """All rows that the store has."""
        asked = [self.call("store", "read", to=server) for server in self.node.services["store"]]
        found: list[Any] = [await answer for answer in asked]
        return tuple(sorted({row for rows in found for row in rows}))  # a queue may bring a row to two servers

    def home(self, row: int) -> NodeId:
        """The server of the store that has a row. Neighbours stay together for a while, since they share a page."""
        servers = self.node.services["store"]
        return servers[row // 10 % len(servers)]

    def gather(self, row: int) -> Promise:
        """Add a row to the next batch. Returns a promise that ends when the batch is on disk."""
        self.gathered.append(row)
        self.came.end()
        return self.written

    async def write_batch(self) -> None:
        """Write what has been gathered a while after the first row, each server's rows together."""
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
        ask = partial(self.call, "store", "write", "", tuple(rows), to=server)
        await (until_answered(self, ask, PAUSE_NS) if self.settings.way == "behind" else ask())


async def one_by_one(intake: Intake, row: int) -> None:
    """Write each row by itself."""
    await intake.call("store", "write", "", (row,), to=intake.home(row))


async def in_batches(intake: Intake, row: int) -> None:
    """Write rows of about the same time together: they share pages, and the callers wait a little longer."""
    await intake.gather(row)


async def behind(intake: Intake, row: int) -> None:
    """Like batches, but acknowledged at once. Rows that are still in memory at a crash are lost."""
    intake.gather(row)


async def by_queue(intake: Intake, row: int) -> None:
    """A queue keeps the row, and the store gets it when it has time."""
    await intake.call("queue", "send", "", row)


WAYS: dict[str, Callable[[Intake, int], Coroutine[Any, Any, None]]] = {
    "one-by-one": one_by_one,
    "batches": in_batches,
    "behind": behind,
    "queue": by_queue,
}
