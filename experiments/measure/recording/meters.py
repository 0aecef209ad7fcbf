"""The counters and gauges that nodes have recorded in a run, over time and as one number."""

from typing import NamedTuple

from splitbrain.actors.meters import CounterAdded, GaugeSet
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.measure.recording.recording import MeterKind, Recording, of_kinds


class Reading(NamedTuple):
    """The value of a counter or a gauge on one server, from a time of the run until its next reading."""

    time_ns: int
    node: str  # by name: "n1"
    value: float | None  # a counter: the server's total so far, over all its restarts; a gauge: None after a crash


class Meter(NamedTuple):
    """A counter or a gauge over time."""

    kind: MeterKind
    readings: list[Reading]  # in order of time, the warm-up included

    def value(self, since_ns: int) -> float | None:
        """From that time on: what a counter has gained on all servers, or the largest value of a gauge on any."""
        before = {node: value for time_ns, node, value in self.readings if time_ns < since_ns}
        later = [reading for reading in self.readings if reading.time_ns >= since_ns]
        if self.kind == "counter":
            totals = {node: value or 0 for _, node, value in later}
            return sum(total - (before.get(node) or 0) for node, total in totals.items())
        values = (*before.values(), *(reading.value for reading in later))
        return max((value for value in values if value is not None), default=None)


def meters_of(run: Recording) -> dict[str, Meter]:
    """Each counter and gauge of a run by its name, also those in its code that no node has reached."""
    meters = {name: Meter(kind, []) for name, kind in run.own.meters.items()}
    last: dict[str, dict[str, float]] = {}  # node -> meter -> its value
    for observed in of_kinds(run.events, CounterAdded, GaugeSet, NodeStopped):
        event, node = observed.event, run.topology.name(observed.node)
        values = last.setdefault(node, {})
        if isinstance(event, CounterAdded | GaugeSet):
            meter = meters.setdefault(event.name, Meter("gauge" if isinstance(event, GaugeSet) else "counter", []))
            value = event.value if isinstance(event, GaugeSet) else values.get(event.name, 0) + event.amount
            values[event.name] = value
            meter.readings.append(Reading(observed.time_ns, node, value))
            continue
        for name in [name for name in values if meters[name].kind == "gauge"]:
            del values[name]
            meters[name].readings.append(Reading(observed.time_ns, node, None))
    return meters
