"""An event store's records, and their indexes: by stream and version, by position, and by time.

A stream's version is the number of its events; a position counts the events of all streams. So event 5 of a stream is
the one that brought it to version 5.
"""

from bisect import bisect_right
from collections import defaultdict
from itertools import repeat
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.message import Value


class Appended(msgspec.Struct, frozen=True):
    """One record: events that were appended together, or the note that a request led to no events.

    A record without a name belongs to no stream. It only promises that all further records are later than `at_ns`.
    """

    stream: str
    version: int  # of the stream before them
    position: int  # of the store before them
    at_ns: int  # by the store's wall clock, and later than any record before
    name: str  # of the request
    form: int  # the events' schema version, see `upcasters.py`
    kinds: tuple[str, ...]
    data: tuple[Value, ...]  # one for each kind
    snapshot: tuple[int, Value] | None = None  # the stream's state after these events, as (its form, state)
    refused: str = ""  # why the request was refused


class Outcome(NamedTuple):
    """The result of a request to append; its duplicates get the same."""

    version: int  # of the stream, after the events
    at_ns: int  # of the stream's last event
    refused: str
    again: bool = False  # whether the request was a duplicate, and this is the original's result


class Snapshot(NamedTuple):
    """The state of a stream at a version."""

    version: int
    state: Value
    at_ns: int  # of its last event


class Page(NamedTuple):
    """Events in columns: answers with flat columns are sent in a fraction of the time."""

    streams: tuple[str, ...]
    versions: tuple[int, ...]  # of the stream, with the event
    times_ns: tuple[int, ...]
    forms: tuple[int, ...]
    kinds: tuple[str, ...]
    data: tuple[Value, ...]


class Ordered:
    """A sequence of records, indexed by the number of events before each."""

    def __init__(self) -> None:
        self.records: list[Appended] = []
        self.ends: list[int] = []  # events up to the end of each record

    def add(self, record: Appended) -> None:
        """Append a record."""
        self.records.append(record)
        self.ends.append(self.end + len(record.kinds))

    @property
    def end(self) -> int:
        """The number of events."""
        return self.ends[-1] if self.ends else 0

    @property
    def end_ns(self) -> int:
        """The time of the last event; 0 without any."""
        return self.records[-1].at_ns if self.records else 0

    def end_at(self, until_ns: int | None) -> int:
        """The number of events up to a time; None: of all."""
        if until_ns is None:
            return self.end
        count = bisect_right(self.records, until_ns, key=lambda record: record.at_ns)
        return self.ends[count - 1] if count else 0

    def read(self, since: int, most: int, until_ns: int | None = None) -> Page:
        """At most `most` events after the first `since`, and none later than `until_ns`."""
        columns = [list[Any]() for _ in Page._fields]
        for index in range(bisect_right(self.ends, since), len(self.records)):
            record = self.records[index]
            if most <= 0 or (until_ns is not None and record.at_ns > until_ns):
                break
            first = max(0, since - (self.ends[index] - len(record.kinds)))
            kinds, data = record.kinds[first : first + most], record.data[first : first + most]
            count, version = len(kinds), record.version + first + 1
            constants = (repeat(field, count) for field in (record.at_ns, record.form))
            events = repeat(record.stream, count), range(version, version + count), *constants, kinds, data
            for column, values in zip(columns, events, strict=True):
                column.extend(values)
            most -= count
        return Page(*map(tuple, columns))


class Stream(Ordered):
    """One stream."""

    def __init__(self) -> None:
        super().__init__()
        self.snapshots: dict[int, list[Snapshot]] = defaultdict(list)  # by their form
        self.outcomes: dict[str, tuple[int, Outcome]] = {}  # process -> the serial and outcome of its last request

    def add(self, record: Appended) -> None:
        if record.kinds:
            super().add(record)
        process, _, serial = record.name.partition(".")
        self.outcomes[process] = int(serial), Outcome(self.end, self.end_ns, record.refused)
        if record.snapshot is not None:
            form, state = record.snapshot
            self.snapshots[form].append(self.snapshot_of(state))

    def snapshot_of(self, state: Value) -> Snapshot:
        """A snapshot at the present version. Its record may have no events, as that of a refusal."""
        return Snapshot(self.end, state, self.end_ns)

    def snapshot(self, form: int, until_ns: int | None) -> Snapshot | None:
        """The newest snapshot of a schema version that is not later than `until_ns`; None if there is none."""
        snapshots = self.snapshots.get(form, [])
        count = (
            len(snapshots)
            if until_ns is None
            else bisect_right(snapshots, until_ns, key=lambda snapshot: snapshot.at_ns)
        )
        return snapshots[count - 1] if count else None


class StoredStreams:
    """All records of a store."""

    stream_type: type[Stream] = Stream

    def __init__(self) -> None:
        self.all = Ordered()
        self.by_name: dict[str, Stream] = {}
        self.last_ns = 0  # the time of the last record

    def stream(self, name: str) -> Stream:
        """A stream; an empty one if nothing was appended to it. Only `add` makes it part of the store."""
        return self.by_name.get(name) or self.stream_type()

    def add(self, record: Appended) -> None:
        """Append a record to its stream and to the store."""
        self.last_ns = record.at_ns
        if not record.name:
            return
        stream = self.by_name.setdefault(record.stream, self.stream_type())
        assert (record.version, record.position) == (stream.end, self.all.end), "a record lacks what is before it"
        stream.add(record)
        if record.kinds:
            self.all.add(record)
