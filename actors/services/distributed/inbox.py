"""An idempotent inbox: an event may arrive twice but takes effect once, since its key is stored with its effect."""

from typing import ClassVar

from splitbrain.actors.events.distributed import EventTaken
from splitbrain.actors.message import Event, Value
from splitbrain.actors.services.rows import RowsService, RowsSettings

TAKEN = "taken/"  # the event's key -> its effect
BLANK = "blank/"  # the same for an event without a value, since a row can't hold None


class InboxSettings(RowsSettings, frozen=True):
    """The settings of an inbox."""

    knows_copies: bool = True  # whether it checks an event's key, and ignores duplicates


class Inbox(RowsService):
    """Receives events, such as those of an `outbox`."""

    settings_type = InboxSettings
    settings: InboxSettings
    events: ClassVar[tuple[type[Event], ...]] = (*RowsService.events, EventTaken)

    def start(self) -> None:
        super().start()
        rows = [row for kind in (TAKEN, BLANK) for row, _ in self.under(kind)]
        # The keys of the events that took effect. Without `knows_copies`, a row's name has a unique number as its
        # suffix.
        self.done = {row if self.settings.knows_copies else row.rpartition("/")[0] for row in rows}

    def on_take(self, key: str, value: Value) -> None:
        """Apply an event. Its effect here is that the order is stored."""
        if self.settings.knows_copies and key in self.done:
            self.confirm()
            return
        self.done.add(key)
        row = key if self.settings.knows_copies else f"{key}/{len(self.rows)}"
        self.write({BLANK + row: True} if value is None else {TAKEN + row: value})
        self.node.emit(EventTaken(key))

    def on_knows(self, key: str) -> bool:
        """Whether an event has had its effect."""
        self.confirm()
        return key in self.done

    def on_read(self, _: str) -> Value:
        """The orders of the events that it has taken."""
        self.confirm()
        return tuple(order for _, order in self.under(TAKEN))
