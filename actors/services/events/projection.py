"""Read models: rows derived from all events of a store, applied in order and exactly once.

    class Stock(Service):
        logs = {"stock": Rows}

        def start(self):
            self.stock = Projection(Streams(self, "events"), self.node.load(), "stock", count)
            self.spawn(self.stock.follow())

        def on_read(self, key):
            return self.stock.row(key)

    def count(row, event):
        return {event.stream: (row(event.stream) or 0) + event.data}

The rows that a batch of events changes and the position after that batch are one record on the disk, so a crash neither
skips an event nor repeats it. A new read model has a log of its own, `replaces` the old one, and reads all events from
the first on. The old one answers until the new one has caught up with it; then it is dropped, along with any models in
between that never caught up.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any, TypeAlias

import msgspec

from splitbrain.actors.events.event_stores import EventsShown, ModelReplaced
from splitbrain.actors.flow import Steps
from splitbrain.actors.message import Value
from splitbrain.actors.node import Stored
from splitbrain.actors.services.events.streams import Event, Streams

COMPACT_FROM = 1_000  # the fewest records for which a log is compacted

Row: TypeAlias = Callable[[str], Any]
"""The present value of a row; None if there is none."""

Show: TypeAlias = Callable[[Row, Event], Mapping[str, Value]]
"""The effect of an event on the rows: the new values of those that it changes; None deletes one."""


class Rows(msgspec.Struct, frozen=True):
    """One record of a read model's log."""

    position: int  # the rows reflect all events up to here
    changed: tuple[tuple[str, Value], ...]


class Projection:
    """A read model: rows that are computed from the events of a store."""

    def __init__(
        self,
        streams: Streams,
        stored: Stored,
        log: str,
        show: Show,
        *,
        replaces: Projection | None = None,
        work: Callable[[int], Steps] | None = None,
    ) -> None:
        """Restore a read model from its log.

        Args:
            stored: the disk of the service.
            log: the name of the model's log, which the service's `logs` must declare as `Rows`.
            show: computes the effect of an event on the rows.
            work: awaited with a number of rows before they change, to model the time that this takes.
        """
        self.streams = streams
        self.node = streams.service.node
        self.log = log
        self.show = show
        self.replaces = replaces  # the old model, until this one has caught up
        self.work = work
        self.is_over = False
        self.position = 0
        self.rows: dict[str, Value] = {}
        records = stored.logs.get(log, [])
        for record in records:
            self.take(record)
        self.logged = len(records)
        self.began_ns = self.node.monotonic_ns()
        self.take_over()

    @property
    def answering(self) -> Projection:
        """The model that serves reads: this one, or an older one that it has yet to replace."""
        return self if self.replaces is None else self.replaces.answering

    def row(self, key: str) -> Any:
        """The value of a row; None if there is none."""
        return self.answering.rows.get(key)

    async def follow(self) -> None:
        """Apply new events from the stored position on, until this model is replaced."""
        if self.replaces is not None:
            self.streams.service.spawn(self.replaces.follow())
        while not self.is_over:
            events = await self.streams.follow(self.position)
            began_ns = self.node.monotonic_ns()
            record = Rows(self.position + len(events), tuple(self.changes(events).items()))
            if self.work is not None:
                await self.work(len(record.changed))
            if not self.is_over:
                self.take(record)
                self.write(record)
                self.node.emit(EventsShown(self.log, self.position, self.node.monotonic_ns() - began_ns))
                self.take_over()

    def changes(self, events: Iterable[Event]) -> dict[str, Value]:
        """The rows that these events change, with their new values."""
        changed: dict[str, Value] = {}

        def row(key: str) -> Any:
            return changed[key] if key in changed else self.rows.get(key)

        for event in events:
            changed |= self.show(row, event)
        return changed

    def take(self, record: Rows) -> None:
        """Apply a record to the rows in memory."""
        self.position = record.position
        for key, value in record.changed:
            if value is None:
                self.rows.pop(key, None)
            else:
                self.rows[key] = value

    def write(self, record: Rows) -> None:
        """Write a change to the disk. A long log is compacted into one record with all rows."""
        self.logged += 1
        if self.logged > max(COMPACT_FROM, len(self.rows)):
            self.node.cut(self.log, 0)
            record, self.logged = Rows(self.position, tuple(self.rows.items())), 1
        self.node.append(self.log, [record])

    def take_over(self) -> None:
        """Start serving reads, if this model has caught up with the one that serves them now."""
        old = self.answering
        if self.replaces is not None and self.is_ready(old):
            self.replaces.drop()
            self.replaces = None
            if old.position:  # else there never was one, or an earlier incarnation dropped it
                self.node.emit(ModelReplaced(self.log, self.position, self.node.monotonic_ns() - self.began_ns))

    def is_ready(self, old: Projection) -> bool:
        """Whether a switch would show no older rows than before."""
        return self.position >= old.position

    def drop(self) -> None:
        """Stop following and delete the log; likewise for the models that this one was to replace."""
        self.is_over = True
        if self.position:
            self.node.cut(self.log, 0)
        if self.replaces is not None:
            self.replaces.drop()
