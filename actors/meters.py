"""Counters and gauges that a node records. They are events, so they need nothing of a fabric."""

from math import isfinite

from splitbrain.actors.message import Event


class CounterAdded(Event, frozen=True):
    """The node added to one of its counters."""

    name: str
    amount: float


class GaugeSet(Event, frozen=True):
    """The node set one of its gauges."""

    name: str
    value: float


class Meters:
    """Implements `Node.count` and `Node.gauge` for a class that has `emit`."""

    __slots__ = ()

    def emit(self, event: Event) -> None:
        raise NotImplementedError

    def count(self, name: str, amount: float = 1) -> None:
        if _checked(name, amount) < 0:
            raise ValueError(f"the counter {name} can't go down by {-amount}; use a gauge")
        self.emit(CounterAdded(name, float(amount)))

    def gauge(self, name: str, value: float) -> None:
        self.emit(GaugeSet(name, _checked(name, value)))


def is_metric_name(name: object) -> bool:
    """Whether an expectation can name this."""
    return isinstance(name, str) and name.isidentifier() and name.isascii() and not name.startswith("_")


def _checked(name: str, value: float) -> float:
    """The value as a float. Raises ValueError unless the name and the value can be recorded."""
    if not is_metric_name(name):
        raise ValueError(f"{name!r} can't name a metric; use a letter, then letters, digits and _")
    if not isinstance(value, int | float) or not isfinite(value):
        raise ValueError(f"{name} takes a finite number, not {value!r}")
    return float(value)
