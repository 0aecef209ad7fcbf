"""A store of rows on a disk with a limited write rate; the engine decides how many rows a second that allows."""

from typing import ClassVar, Literal

from splitbrain.actors.events.storage import RowsWritten
from splitbrain.actors.flow import Refused
from splitbrain.actors.message import Value
from splitbrain.actors.services.overload.service import ProtectedService, ProtectedSettings
from splitbrain.actors.services.storage.pages import ROW_BYTES, Pages
from splitbrain.actors.services.storage.runs import LOG, Runs

ENGINES: dict[str, type[Pages | Runs]] = {"pages": Pages, "log-structured": Runs}


class StoreSettings(ProtectedSettings, frozen=True):
    """The settings of a row store."""

    engine: Literal["pages", "log-structured"] = "pages"  # the layout of rows on the disk


class RowStore(ProtectedService):
    """One server. With several, the callers choose the server of each row."""

    settings_type = StoreSettings
    settings: StoreSettings
    logs: ClassVar = {LOG: str}
    events: ClassVar = (*ProtectedService.events, RowsWritten)

    def start(self) -> None:
        stored = self.node.load()
        self.engine = ENGINES[self.settings.engine](self.node, stored.facts, stored.logs.get(LOG, []))

    def on_write(self, _: str, rows: tuple[int, ...]) -> None:
        """Store rows. The answer leaves once they are on disk. Writing a row twice stores it once."""
        if not isinstance(rows, tuple) or not all(isinstance(row, int) for row in rows):
            raise Refused("no rows")
        self.node.emit(RowsWritten(ROW_BYTES * len(rows), self.engine.write(rows)))

    def on_take(self, _: str, row: int) -> None:
        """Store a row that comes from a queue."""
        self.on_write("", (row,))

    def on_read(self, _: str) -> Value:
        """All rows."""
        return tuple(sorted(self.engine.rows()))
