"""The streams of an event store, for services that call it.

self.carts = Streams(self, "events")
await self.carts.append("cart-7", [("added", "a lamp")], expected=0)
for event in await self.carts.read("cart-7"):
    ...
"""

from collections.abc import Sequence
from typing import Any, NamedTuple

from splitbrain.actors.flow import Failed, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.request_formats import Append
from splitbrain.actors.service import Service
from splitbrain.actors.services.events.appended import Outcome, Snapshot
from splitbrain.actors.services.events.event_store import OTHER_VERSION
from splitbrain.actors.services.events.upcasters import Upcasters
from splitbrain.actors.settings import MS

PAUSE_NS = 20 * MS  # pause before a failed call to the store is retried


class Event(NamedTuple):
    """An event, upcast to the latest schema version."""

    stream: str
    version: int  # of the stream, with this event
    at_ns: int
    kind: str
    data: Any


class OtherVersion(Refused):
    """Nothing was appended: another writer has appended to the stream since."""


class Streams:
    """A service's client for the streams of one event store."""

    def __init__(self, service: Service, store: str, forms: Upcasters | None = None, *, writes: int = 0) -> None:
        """Create a client of the event store `store`.

        Args:
            forms: the upcasters between schema versions ("forms").
            writes: the form of the events that this service appends; 0: the latest one.

        Raises: ValueError for a form that `forms` can't read.
        """
        self.service = service
        self.store = store
        self.forms = forms or Upcasters()
        self.writes = writes or self.forms.latest
        if not 1 <= self.writes <= self.forms.latest:
            raise ValueError(f"no event can have form {writes}; these have the forms 1 to {self.forms.latest}")

    async def append(
        self,
        stream: str,
        events: Sequence[tuple[str, Value]],
        *,
        expected: int | None = None,
        name: str = "",
        snapshot: tuple[Value] | None = None,
        refused: str = "",
    ) -> Outcome:
        """Append events, as (kind, data), atomically.

        Args:
            expected: the version that the stream must have; None: any.
            name: the id of the request that it serves, as in `self.request.name`. The store executes one append to a
                stream for each id, and gives duplicates the same answer.
            snapshot: the state after these events, alone in a tuple, to be stored; needs `expected`.
            refused: why the request that it serves is refused; its duplicates get the same reason.

        Returns: the stream's version, and the time of its last event.
        Raises: OtherVersion for a version conflict; Failed if the events may have been appended.
        """
        kinds, data = tuple(kind for kind, _ in events), tuple(payload for _, payload in events)
        if snapshot is not None and expected is None:
            raise ValueError("a snapshot needs an expected version: it would lack what others append meanwhile")
        stored_snapshot = None if snapshot is None else (self.forms.latest, *snapshot)
        request = Append(expected, name, self.writes, kinds, data, stored_snapshot, refused)
        try:
            return Outcome(*await self.service.call(self.store, "append", stream, request))
        except Refused as why:
            if why.error == OTHER_VERSION:
                raise OtherVersion(why.error, why.value, told=why.told) from None
            raise

    async def read(self, stream: str, since: int = 0, until_ns: int | None = None) -> list[Event]:
        """The next events after a version, and not later than a time. A long stream comes in several pages."""
        return self.events_in(await self.service.call(self.store, "read", stream, (since, until_ns)))

    async def load(self, stream: str, until_ns: int | None = None) -> tuple[int, Snapshot | None, list[Event]]:
        """The version of a stream, now or at some time, the newest snapshot up to there, and the next events after it.

        A snapshot in an older form than the latest one does not count.
        """
        version, snapshot, page = await self.service.call(self.store, "load", stream, (self.forms.latest, until_ns))
        return version, Snapshot(*snapshot) if snapshot else None, self.events_in(page)

    async def follow(self, since: int) -> list[Event]:
        """The next events of all streams after a position. Waits for at least one, and retries if the store fails."""
        while True:
            try:
                if events := self.events_in(await self.service.call(self.store, "follow", "", since)):
                    return events
            except Failed:
                await self.service.sleep(PAUSE_NS)

    def events_in(self, page: Sequence[Sequence[Any]]) -> list[Event]:
        """The events of a `Page`, in the latest form."""
        upcast, latest = self.forms.upcast, self.forms.latest
        return [
            Event(stream, version, at_ns, *((kind, data) if form == latest else upcast(form, kind, data)))
            for stream, version, at_ns, form, kind, data in zip(*page, strict=True)
        ]
