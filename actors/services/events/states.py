"""The state of a stream, rebuilt from its events, and changes that are decided on that state.

    def stock(items, kind, data):
        return items + data

    self.stock = States(Streams(self, "events"), stock, first=0)
    state = await self.stock.load("lamps")
    await self.stock.change("lamps", lambda items: [("moved", -1)])

Every `snapshot_every` events the state is kept as a snapshot, in the same record as the event that makes it due. So a
load replays fewer events than that, however long the stream is and despite any crash.

An append without an expected version may be based on a stale state, so it stores no snapshot. States must be values
that services can send: numbers, strings, and tuples of these.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.events.event_stores import Replayed
from splitbrain.actors.flow import Failed, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.services.events.streams import OtherVersion, Streams

Apply: TypeAlias = Callable[[Any, str, Any], Any]
"""(state, kind, data) -> the state after an event in the latest schema version. It must be a pure function."""

Decide: TypeAlias = Callable[[Any], Sequence[tuple[str, Value]]]
"""State -> the events that a request produces; raises Refused if the state does not allow the request."""


class State(NamedTuple):
    """The state of a stream at some version."""

    version: int
    value: Any
    at_ns: int  # the time of its last event; 0 without any
    replayed: int = 0  # events after the newest snapshot


class States:
    """Computes the states of streams from their events and snapshots."""

    def __init__(
        self, streams: Streams, apply: Apply, *, first: Value = None, snapshot_every: int | None = 100
    ) -> None:
        """Create the states of the streams of a store.

        Args:
            apply: computes the next state. A change to it that invalidates old snapshots needs a new schema version.
            first: the state before all events.
            snapshot_every: the number of events between snapshots; None: no snapshots.
        """
        self.streams = streams
        self.apply = apply
        self.first = first
        self.snapshot_every = snapshot_every

    async def load(self, stream: str, until_ns: int | None = None) -> State:
        """The state of a stream, now or at `until_ns`. Raises Failed if a call to the store fails."""
        version, snapshot, events = await self.streams.load(stream, until_ns)
        since, value, at_ns = snapshot or (0, self.first, 0)
        read = since
        while True:
            value = self.replay(value, ((event.kind, event.data) for event in events))
            if events:
                read, at_ns = events[-1].version, events[-1].at_ns
            if read >= version:
                break
            events = (await self.streams.read(stream, read, until_ns))[: version - read]
        self.streams.service.node.emit(Replayed(stream, version - since))
        return State(version, value, at_ns, version - since)

    async def change(self, stream: str, decide: Decide) -> State:
        """Append the current request's events, once for all its duplicates. Decides again after a version conflict.

        Returns: the state after its events.
        Raises: Refused if `decide` does; Failed if a call to the store fails, or conflicts last until the deadline.
        """
        service, request = self.streams.service, self.streams.service.request
        while service.node.monotonic_ns() < request.until_ns:
            state = await self.load(stream)
            try:
                events, refused = decide(state.value), ""
            except Refused as why:
                events, refused = (), why.error
            after = self.replay(state.value, (self.latest(*event) for event in events))
            is_due = self.snapshot_every is not None and state.replayed + len(events) >= self.snapshot_every
            snapshot = (after,) if is_due else None
            try:
                outcome = await self.streams.append(
                    stream, events, expected=state.version, name=request.name, snapshot=snapshot, refused=refused
                )
            except OtherVersion:
                continue
            if outcome.refused:
                raise Refused(outcome.refused)
            if outcome.again:  # a duplicate; the original may have been decided on another state
                return await self.load(stream, outcome.at_ns)
            return State(outcome.version, after, outcome.at_ns)
        raise Failed("always-late")  # other writers were faster each time, and the caller has given up

    def replay(self, value: Any, events: Iterable[tuple[str, Any]]) -> Any:
        """The state after applying events, which must be in the latest schema version."""
        for kind, data in events:
            value = self.apply(value, kind, data)
        return value

    def latest(self, kind: str, data: Value) -> tuple[str, Any]:
        """Upcast an event that this service writes to the latest schema version."""
        return self.streams.forms.upcast(self.streams.writes, kind, data)
