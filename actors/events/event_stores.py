"""Events of event stores, and of the read models and services that use them."""

from splitbrain.actors.message import Event


class EventsKept(Event, frozen=True):
    """An event store has appended events, and now holds `position` events in all streams together."""

    position: int


class EventsShown(Event, frozen=True):
    """A read model has applied all events up to this position."""

    model: str
    position: int
    worked_ns: int  # time spent on the rows that the last events changed


class ModelReplaced(Event, frozen=True):
    """A read model that was rebuilt from all old events has replaced another one."""

    model: str
    position: int
    took_ns: int  # since the rebuild began, or since the last crash


class Replayed(Event, frozen=True):
    """A service has rebuilt a stream's state, from a snapshot if there is one, and the events after it."""

    stream: str
    events: int
