"""The counters and gauges that a run's nodes recorded, as lines over time."""

from collections import defaultdict
from typing import Any, NamedTuple

import numpy as np

from splitbrain.experiments.results.store.source import Source, once_per_source
from splitbrain.experiments.views.report.series import COARSE, Bins, bins_for

MOST = 8  # lines of a run; the tables have the values of all
COUNTER, GAUGE = "a counter: the total so far, of all servers", "a gauge: the largest value on any server"
ANY = "SELECT 1 FROM events WHERE kind IN ('CounterAdded', 'GaugeSet') LIMIT 1"
ADDED = """SELECT fields->>'name', least(time_ns // ?, ?), sum((fields->>'amount')::DOUBLE) FROM events
           WHERE kind = 'CounterAdded' GROUP BY ALL"""
SET = """SELECT least(time_ns // ?, ?) AS bin, node, fields->>'name' AS name, max((fields->>'value')::DOUBLE),
                arg_max((fields->>'value')::DOUBLE, place), max(place) AS last
         FROM events WHERE kind IN ('GaugeSet', 'NodeStopped') GROUP BY ALL ORDER BY bin, last"""


class MeterLine(NamedTuple):
    """A counter or a gauge, with a value for each bin."""

    meaning: str
    values: list[float | None]


def drawn(source: Source, bins: Bins | None = None) -> dict[str, Any]:
    """The first lines as data for a page, and the names of the others."""
    bins = bins or bins_for(source.recording.end_ns, COARSE)
    lines = meter_lines(source, bins)
    shown = {name: lines[name]._asdict() for name in list(lines)[:MOST]}
    return {"width": bins.width_ns, "lines": shown, "more": list(lines)[MOST:]}


def meter_lines(source: Source, bins: Bins) -> dict[str, MeterLine]:
    """The lines by name, the warm-up included. A counter that the code names and never adds to is zero."""
    if not source.plan.meters and not _has_meters(source):
        return {}
    lines = {name: MeterLine(COUNTER, values) for name, values in _counters(source, bins).items()}
    lines |= {name: MeterLine(GAUGE, values) for name, values in _gauges(source, bins).items()}
    return dict(sorted(lines.items()))


@once_per_source
def _has_meters(source: Source) -> bool:
    return bool(source.connection.execute(ANY).fetchall())


def _counters(source: Source, bins: Bins) -> dict[str, list[float | None]]:
    added = {name: np.zeros(bins.bins) for name, kind in source.plan.meters.items() if kind == "counter"}
    for name, index, amount in source.connection.execute(ADDED, [bins.width_ns, bins.bins - 1]).fetchall():
        added.setdefault(name, np.zeros(bins.bins))[index] = amount
    return {name: [_drawable(total) for total in amounts.cumsum().tolist()] for name, amounts in added.items()}


def _gauges(source: Source, bins: Bins) -> dict[str, list[float | None]]:
    """A gauge keeps its value on a server until that sets it again or stops."""
    changes = defaultdict(list)
    for index, *change in source.connection.execute(SET, [bins.width_ns, bins.bins - 1]).fetchall():
        changes[index].append(change)
    lines: dict[str, list[float | None]] = {}
    held: dict[tuple[int, str], float] = {}
    for index in range(bins.bins):
        seen = [(name, value) for (_, name), value in held.items()]
        for node, name, largest, last, _ in changes[index]:
            if name is None:  # the server stopped
                held = {key: value for key, value in held.items() if key[0] != node}
            else:
                held[node, name] = last
                seen.append((name, largest))
        for name, value in sorted(seen):  # the largest comes last
            lines.setdefault(name, [None] * bins.bins)[index] = _drawable(value)
    return lines


def _drawable(value: float) -> float | None:
    """Six digits are more than a chart shows. A sum may have overflowed, and JSON has no infinity."""
    return float(f"{value:.6g}") if np.isfinite(value) else None
