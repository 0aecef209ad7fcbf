"""A key-value database on one machine, whose queries share the CPU cores."""

from typing import ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.services.cores import Cores, problems_of
from splitbrain.actors.services.overload.service import ProtectedService, ProtectedSettings
from splitbrain.actors.settings import MS, DurationNs


class DatabaseSettings(ProtectedSettings, frozen=True):
    """The settings of a database. `workers` are its connections; without it, any number of queries run at once."""

    query_ns: DurationNs = 100 * MS  # CPU time of a read: a page's joins and sums, not a single-row lookup
    write_ns: DurationNs = 1 * MS  # CPU time of a write: one row
    cores: int = 16  # queries that it works on at once

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + problems_of(self.cores)


class Database(ProtectedService):
    """Executes every query, even if its caller no longer waits for the answer."""

    settings_type = DatabaseSettings
    settings: DatabaseSettings
    logs: ClassVar = {"rows": tuple[str, Value]}

    def start(self) -> None:
        self.values: dict[str, Value] = dict(self.node.load().logs.get("rows", []))
        self.cores = Cores(self, self.settings.cores)

    async def on_read(self, key: str) -> Value:
        """The value of a key, None if it was never written."""
        await self.cores.work(self.settings.query_ns)
        return self.values.get(key)

    async def on_write(self, key: str, value: Value) -> None:
        """Store a value. The reply leaves once it is on disk."""
        await self.cores.work(self.settings.write_ns)
        self.values[key] = value
        self.node.append("rows", [(key, value)])
