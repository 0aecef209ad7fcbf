"""An inbox: events may come twice, and have their effect once. The effect and the key of its event are one record."""

from typing import ClassVar

from splitbrain.actors.events.distributed import EventTaken
from splitbrain.actors.message import Event, Value
from splitbrain.actors.services.rows import RowsService, RowsSettings

TAKEN = "taken/"  # the event's key -> its effect


class InboxSettings(RowsSettings, frozen=True):
    """The settings of an inbox."""

    knows_copies: bool = True  # whether it checks an event's key, and ignores copies


class Inbox(RowsService):
    """Takes events, such as those of an `outbox`."""

    settings_type = InboxSettings
    settings: InboxSettings
    events: ClassVar[tuple[type[Event], ...]] = (*RowsService.events, EventTaken)

    def start(self) -> None:
        """See `Actor.start`."""
        super().start()
        self.done = {key.partition("/")[0] for key, _ in self.under(TAKEN)}  # keys of events that had their effect

    def on_take(self, key: str, value: Value) -> None:
        """Apply an event. Its effect here is that the order is stored."""
        if self.settings.knows_copies and key in self.done:
            self.confirm()
            return
        self.done.add(key)
        self.write({TAKEN + (key if self.settings.knows_copies else f"{key}/{len(self.rows)}"): value})
        self.node.emit(EventTaken(key))

    def on_knows(self, key: str) -> bool:
        """Whether an event has had its effect."""
        self.confirm()
        return key in self.done

    def on_read(self, _: str) -> Value:
        """The orders of the events that it has taken."""
        self.confirm()
        return tuple(order for _, order in self.under(TAKEN))
