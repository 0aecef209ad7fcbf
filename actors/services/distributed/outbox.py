"""An outbox: an order and its event are written as one record, and a relay publishes the event later.

| `publish` | |
|---|---|
| `polling` | an event is a row of its own. Every `poll` the relay publishes those that are there, and deletes them |
| `log` | the relay reads the log of orders as it grows, and stores the position up to which it has published them |
| `after` | no outbox: the order is written, then its event is published. A crash between them loses the event |
| `before` | no outbox: the event is published, then the order is written. A crash between leaves it without an order |

Both relays publish first, then mark the events as published. After a crash in between, an event is published again; so
each has a key, by which the receiving `inbox` recognises a duplicate.
"""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar, Literal, TypeAlias

from splitbrain.actors.events.distributed import OrderKept
from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.message import Event, Value
from splitbrain.actors.services.rows import Name, RowsService, RowsSettings, answer_row
from splitbrain.actors.settings import MS, DurationNs

News: TypeAlias = tuple[str, Value]
"""An event: (its key, the order)."""

ORDER = "order/"  # number -> event
UNPUBLISHED = "event/"  # number -> event, until the polling relay has published it
PUBLISHED = "published"  # the number up to which the log relay has published


class OutboxSettings(RowsSettings, frozen=True):
    """The settings of an outbox."""

    to: str = "inbox"  # the service that gets the events
    publish: Literal["polling", "log", "after", "before"] = "polling"  # how events get to their receiver
    poll_ns: DurationNs = 100 * MS  # how often the polling relay polls

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + ([("poll_ns", "it must be at least 1ms")] if self.poll_ns < MS else [])


class Outbox(RowsService):
    """Takes orders, and publishes an event for each to another service."""

    settings_type = OutboxSettings
    settings: OutboxSettings
    events: ClassVar[tuple[type[Event], ...]] = (*RowsService.events, OrderKept)

    @classmethod
    def needs_services(cls, settings: OutboxSettings) -> tuple[str, ...]:
        return (settings.to,)

    @classmethod
    def settle_times(cls, settings: OutboxSettings, duration_ns: int) -> SettleTimes:
        """An event may have to wait for the next poll."""
        polls_ns = 2 * settings.poll_ns if settings.publish == "polling" else 0
        return super().settle_times(settings, duration_ns).at_least(SettleTimes(polls_ns, polls_ns))

    def start(self) -> None:
        """Resume the relay from its stored state."""
        super().start()
        self.orders = len(self.under(ORDER))  # they are numbered from 1 on
        self.unpublished: dict[str, News] = dict(self.under(UNPUBLISHED))
        self.news = self.promise()  # resolved by the next order
        if self.settings.publish == "polling":
            self.spawn(self.poll())
        elif self.settings.publish == "log":
            self.spawn(self.follow())

    async def on_add(self, _: str, value: Value) -> None:
        """Take an order."""
        await self.once(lambda name: self.add(name, value))

    async def on_read(self, _: str) -> Value:
        """All orders, and the events that have had their effect."""
        arrived: Value = await self.call(self.settings.to, "read")
        self.confirm()
        return tuple(order for _, (_, order) in self.under(ORDER)), arrived  # type: ignore[return-value]

    async def add(self, name: Name, order: Value) -> None:
        """Store an order, and have its event published."""
        event = f"{name.process}.{name.serial}", order
        if self.settings.publish == "before":
            await self.call(self.settings.to, "take", *event)
        self.keep(event, answer_row(name))
        if self.settings.publish == "after":
            await self.call(self.settings.to, "take", *event)

    def keep(self, event: News, answer: dict[str, Value]) -> None:
        """Write an order, the answer to its request, and what the relay needs: all or nothing."""
        self.orders += 1
        rows: dict[str, Any] = {f"{ORDER}{self.orders}": event, **answer}
        if self.settings.publish == "polling":
            self.unpublished[str(self.orders)] = event
            rows[f"{UNPUBLISHED}{self.orders}"] = event
        self.write(rows)
        self.node.emit(OrderKept(event[0]))
        self.news.end()

    # relays

    async def poll(self) -> None:
        """Publish the unpublished events once every `poll`."""
        while True:
            events, self.unpublished = self.unpublished, {}
            if events:
                await self.publish(tuple(events.values()), {UNPUBLISHED + number: None for number in events})
            await self.sleep(self.settings.poll_ns)

    async def follow(self) -> None:
        """Publish orders as they come into the log."""
        published: Any = self.rows.get(PUBLISHED, 0)
        while True:
            if published == self.orders:
                self.news = self.promise()
                await self.news
            events: Any = [self.rows[f"{ORDER}{number}"] for number in range(published + 1, self.orders + 1)]
            published = self.orders
            await self.publish(events, {PUBLISHED: published})

    async def publish(self, events: Sequence[News], marks: Mapping[str, Value]) -> None:
        """Publish events concurrently, then write the rows `marks`, which record that they are published."""
        for delivery in [self.spawn(self.insist(self.settings.to, "take", *event)) for event in events]:
            await delivery
        self.write(marks)
