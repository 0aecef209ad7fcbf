"""An event store: append-only streams of events.

An append may name the version that the stream must have. If another writer has appended meanwhile, nothing is done; so
a decision takes effect only if the state that it was based on is still the latest (optimistic concurrency). A snapshot
of a stream's state is part of the record whose events lead to it.

With several servers, a leader that has been replaced may serve a read before it notices. That stale response is safe,
because an append that expects the stale version is refused. A wrong refusal or a wrong read up to a past time would
never be corrected, so the leader confirms its leadership before it sends those.

A read up to a given time always returns the same events: before it responds, the store records that all further events
are later than that time, whatever its clock or the next leader's shows.

A read up to a time that is more than 500 ms ahead of the store's clock is refused with `time-not-reached`.
"""

from collections.abc import Iterable
from typing import Any, ClassVar

import msgspec

from splitbrain.actors.events.event_stores import EventsKept
from splitbrain.actors.flow import Failed, Refused
from splitbrain.actors.message import Event, Value
from splitbrain.actors.node import Growing, Stored
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.request_formats import Append, append_in
from splitbrain.actors.services.events.appended import Appended, Outcome, Page, Snapshot, StoredStreams
from splitbrain.actors.services.replicated import Records, ReplicatedService, ReplicatedSettings
from splitbrain.actors.settings import MS, MutantName
from splitbrain.actors.state.snapshot import Item, KeptValue
from splitbrain.actors.state.snapshot import Snapshot as RaftSnapshot

OTHER_VERSION = "other-version"
NOTHING = Appended("", 0, 0, 0, "", 1, (), ())  # an empty record, committed to confirm that a server leads
NOT_YET = "time-not-reached"
MOST_AHEAD_NS = 500 * MS  # how far the time of a read may be ahead of the store's; later events get later times
WAIT_NS = 100 * MS  # how long `follow` waits for new events before it returns nothing


class Log(Records):
    """The records as the replicated state machine of a Raft group."""

    kinds: ClassVar = {"events": Appended}

    records: list[Appended] = []

    def add(self, record: Appended) -> None:
        if record != NOTHING:
            self.records.append(record)

    def stored(self) -> Stored:
        return Stored(logs={"events": list(self.records)})

    def peek(self, key: str) -> Value:
        """The version of the stream `key`."""
        return sum(len(record.kinds) for record in self.records if record.stream == key)

    def items(self) -> tuple[Item, ...]:
        return tuple(KeptValue("", msgspec.json.encode(record).decode()) for record in self.records)

    def load(self, items: Iterable[Item]) -> None:
        values = (str(item.value) for item in items if isinstance(item, KeptValue))
        self.records = [msgspec.json.decode(value, type=Appended) for value in values]


class EventStoreSettings(ReplicatedSettings, frozen=True):
    """The settings of an event store."""

    page: int = 1_000  # the maximum number of events in one response
    mutant: MutantName | None = None

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + ([("page", "it must be at least 1")] if self.page < 1 else [])


class EventStore(ReplicatedService):
    """The store: a single server, or the leader of a Raft group."""

    settings_type = EventStoreSettings
    settings: EventStoreSettings
    logs: ClassVar = {"events": Appended, **Raft.logs}
    calls_model: ClassVar = "events"
    snapshot_type: ClassVar = RaftSnapshot
    records_type = Log
    events: ClassVar[tuple[type[Event], ...]] = (*ReplicatedService.events, EventsKept)
    streams_type: ClassVar[type[StoredStreams]] = StoredStreams

    def start(self) -> None:
        self.streams = self.streams_type()
        for record in self.node.load().logs.get("events", []):
            self.streams.add(record)
        self.news = self.promise()  # resolved at the next append

    def on_append(self, stream: str, value: Any) -> Outcome:
        """Append events, or record a refusal; `value` is an `Append`. Raises Refused for another version."""
        append = append_in(value)
        if append is None:
            raise Refused("no append")
        name = append.name or self.request.name
        outcome = self.done(stream, name)
        if outcome is not None:
            return outcome._replace(again=True)
        self.refuse_other_version(stream, append.expected)
        return self.append(stream, append, name)

    def done(self, stream: str, name: str) -> Outcome | None:
        """The earlier outcome of the request `name` if this is a duplicate, else None."""
        process, _, serial = name.partition(".")
        last, outcome = self.streams.stream(stream).outcomes.get(process, (0, None))
        if int(serial) < last:
            raise Failed("forgotten")  # an old duplicate: its caller has sent a later request since
        return outcome if int(serial) == last else None

    def refuse_other_version(self, stream: str, expected: int | None) -> None:
        """Raise Refused unless a stream has the expected version."""
        version = self.streams.stream(stream).end
        if expected not in (None, version):
            self.confirm()
            raise Refused(OTHER_VERSION, version)

    def append(self, stream: str, asked: Append, name: str) -> Outcome:
        """Append to a stream."""
        version = self.streams.stream(stream).end
        at_ns = max(self.node.now_ns(), self.streams.last_ns + 1)
        _, _, form, kinds, data, snapshot, refused = asked
        record = Appended(stream, version, self.streams.all.end, at_ns, name, form, kinds, data, snapshot, refused)
        self.keep(record)
        updated = self.streams.stream(stream)
        return Outcome(updated.end, updated.end_ns, refused)

    def keep(self, record: Appended) -> None:
        """Write a record to the disk. Later messages leave only once it is there."""
        self.streams.add(record)
        self.node.append("events", [record])
        self.node.emit(EventsKept(self.streams.all.end))
        news, self.news = self.news, self.promise()
        news.end()

    def confirm(self) -> None:
        """Hold later messages until it is certain that this server still leads."""
        if self.is_shared:
            self.node.append("events", [NOTHING])

    def close_until(self, until_ns: int) -> None:
        """Make sure that no further event has this time or an earlier one. Raises Refused if it is far ahead."""
        if until_ns <= self.streams.last_ns:
            self.confirm()
            return
        now_ns = self.node.now_ns()
        if until_ns - now_ns > MOST_AHEAD_NS:
            raise Refused(NOT_YET, now_ns)
        record = msgspec.structs.replace(NOTHING, at_ns=max(until_ns, now_ns))
        self.streams.add(record)
        self.node.append("events", [record])

    def on_read(self, stream: str, value: tuple[int, int | None]) -> Page:
        """The next page of a stream. `value` is (after which version, until when). Raises as `close_until` does."""
        since, until_ns = two_numbers(value)
        if until_ns is not None:
            self.close_until(until_ns)
        return self.streams.stream(stream).read(since, self.settings.page, until_ns)

    def on_load(self, stream: str, value: tuple[int, int | None]) -> tuple[int, Snapshot | None, Page]:
        """The data to rebuild a stream's state, now or at some time. `value`: the form of snapshots, and until when.

        Returns: the stream's version, the newest snapshot, and the next events after it.
        """
        form, until_ns = two_numbers(value)
        stored = self.streams.stream(stream)
        snapshot = stored.snapshot(form, until_ns)
        return stored.end_at(until_ns), snapshot, self.on_read(stream, (snapshot.version if snapshot else 0, until_ns))

    async def on_follow(self, _: str, since: int) -> Page:
        """The next events of all streams after a position. Waits up to `WAIT_NS` if there are none yet."""
        if since >= self.streams.all.end:
            await self._engine.without_worker(self.first([self.news, self.sleep(WAIT_NS)]))  # appends need a worker
        return self.streams.all.read(since, self.settings.page)

    def grows(self) -> dict[Growing, int]:
        return {"number of events": self.streams.all.end}

    def state(self) -> dict[str, Any]:
        """The version of each stream."""
        return {"versions": {name: stream.end for name, stream in self.streams.by_name.items()}}


def two_numbers(value: Any) -> tuple[int, int | None]:
    """The two numbers in a read's value. Raises Refused for any other value, such as the workload `calls` sends."""
    if not isinstance(value, tuple) or list(map(type, value)) not in ([int, int], [int, type(None)]):
        raise Refused("no version and time")
    return value
