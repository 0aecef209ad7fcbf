"""The state of a stream, rebuilt from its events, and changes that are decided on that state.

    def stock(items, kind, data):
        return items + data

    self.stock = States(Streams(self, "events"), stock, first=0)
    state = await self.stock.load("lamps")
    await self.stock.change("lamps", lambda items: [("moved", -1)])

Every `snapshot_every` events the state is kept as a snapshot, in the same record as the event that makes it due. So
fewer events than that are replayed after the newest snapshot, however long the stream is and whatever crashes.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.events.event_stores import Replayed
from splitbrain.actors.flow import Failed, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.services.events.streams import OtherVersion, Streams

Apply: TypeAlias = Callable[[Any, str, Any], Any]
"""(state, kind, data) -> the state after an event in the latest form. It must use nothing else."""

Decide: TypeAlias = Callable[[Any], Sequence[tuple[str, Value]]]
"""State -> the events that a request leads to in it; raises Refused if the state does not allow it."""


class State(NamedTuple):
    """The state of a stream at some version."""

    version: int
    value: Any
    at_ns: int  # the time of its last event; 0 without any
    replayed: int = 0  # events after the newest snapshot


class States:
    """The states of all streams of a kind."""

    def __init__(
        self, streams: Streams, apply: Apply, *, first: Value = None, snapshot_every: int | None = 100
    ) -> None:
        """Args:
        apply: a change to it that invalidates old snapshots needs a new form of the events.
        first: the state before all events.
        snapshot_every: None: never.
        """
        self.streams = streams
        self.apply = apply
        self.first = first
        self.snapshot_every = snapshot_every

    async def load(self, stream: str, until_ns: int | None = None) -> State:
        """The present state of a stream, or the one that it had at some time. Raises what a call does."""
        version, snapshot, events = await self.streams.load(stream, until_ns)
        since, value, at_ns = snapshot or (0, self.first, 0)
        read = since
        while True:
            value = self.replay(value, ((one.kind, one.data) for one in events))
            if events:
                read, at_ns = events[-1].version, events[-1].at_ns
            if read >= version:
                break
            events = (await self.streams.read(stream, read, until_ns))[: version - read]
        self.streams.service.node.emit(Replayed(stream, version - since))
        return State(version, value, at_ns, version - since)

    async def change(self, stream: str, decide: Decide) -> State:
        """Append the present request's events, once for all its copies; decide again if another writer was faster.

        Returns: the state after its events. Raises what `decide` does, and what a call does.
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
            if outcome.again:  # and perhaps it was decided on another state
                return await self.load(stream, outcome.at_ns)
            return State(outcome.version, after, outcome.at_ns)
        raise Failed("always-late")  # other writers were faster each time, and the caller has given up

    def replay(self, value: Any, events: Iterable[tuple[str, Any]]) -> Any:
        """The state after some events in the latest form."""
        for kind, data in events:
            value = self.apply(value, kind, data)
        return value

    def latest(self, kind: str, data: Value) -> tuple[str, Any]:
        """An event of this service in the latest form."""
        return self.streams.forms.upcast(self.streams.writes, kind, data)
