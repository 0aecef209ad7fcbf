"""The messages between nodes, packed into compact columns that a page's script reads directly."""

import base64
from collections.abc import Sequence
from functools import partial
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording.fault_details import shown_detail
from splitbrain.experiments.results.anomalies.contradictions import Contradiction, Interval
from splitbrain.experiments.results.overview.formatting import at
from splitbrain.experiments.results.store.source import Ints, Source
from splitbrain.experiments.views.report.bands import FaultImpact

KEPT = 120_000  # the maximum number of messages in a page
LEAST, MOST = 16, 250  # messages in the window around an anomaly or a fault
TRIPS = 50  # a window's preferred length in one-way message delays, so that arrows visibly slope
FAULTS = 100  # the most faults that the diagram can jump to
NEVER = 0xFFFFFFFF  # the arrival time of a lost message
SENT = """
    SELECT time_ns, node, (fields->>'$.target')::INTEGER AS target, fields->>'$.kind' AS kind,
           (fields->>'$.bytes')::BIGINT AS bytes, unnest(
               CASE WHEN json_array_length(fields->'$.due_ns') = 0 THEN [-1]
                    ELSE (fields->'$.due_ns')::BIGINT[] END) AS due_ns
    FROM events WHERE kind = 'MessageSent' ORDER BY time_ns, place
"""


class JumpTarget(NamedTuple):
    """A time window around an anomaly or a fault, to which the diagram can jump."""

    title: str
    words: str
    is_anomaly: bool
    focus_ns: int
    intervals: list[Interval]  # operations to be drawn on their clients' lines
    from_ns: int
    to_ns: int

    def plain(self) -> dict[str, Any]:
        """The window as JSON data for the page's script."""
        named = {"title": self.title, "words": self.words, "anomaly": self.is_anomaly}
        bars = [[bar.node, bar.from_ns, bar.to_ns, bar.text, bar.mark] for bar in self.intervals]
        return named | {"focus": self.focus_ns, "from": self.from_ns, "to": self.to_ns, "operations": bars}


class MessageColumns(NamedTuple):
    """All messages as columns, in the order sent. A message that arrives twice has two rows."""

    time_ns: Ints
    due_ns: Ints  # -1: lost
    source: Ints
    target: Ints
    kind: Ints  # indexes into `kinds`
    bytes: Ints
    kinds: tuple[str, ...]  # the most frequent first


def sent(source: Source) -> MessageColumns | None:
    """The messages that were sent; None if the run did not record them."""
    columns = source.columns(SENT)
    if not len(columns["time_ns"]):
        return None
    names, kind, counts = np.unique(columns["kind"].astype(str), return_inverse=True, return_counts=True)
    order = np.argsort(-counts, kind="stable")
    return MessageColumns(
        time_ns=columns["time_ns"],
        due_ns=columns["due_ns"],
        source=columns["node"].astype(np.int64),
        target=columns["target"].astype(np.int64),
        kind=order.argsort()[kind],
        bytes=columns["bytes"],
        kinds=tuple(str(names[index]) for index in order),
    )


def stops(
    found: Sequence[Contradiction], told: Sequence[FaultImpact], messages: MessageColumns | None, end_ns: int
) -> list[JumpTarget]:
    """The windows to look at, anomalies first, each so narrow that its messages can be distinguished.

    Args:
        told: the injections of faults, in order.
    """
    window = partial(_window, messages=messages, end_ns=end_ns, trip_ns=_trip_ns(messages))
    targets = []
    for number, anomaly in enumerate(found, 1):
        title, at_ns = f"{anomaly.check} {number}", anomaly.focus_ns
        targets.append(JumpTarget(title, anomaly.words, True, at_ns, anomaly.intervals, *window(at_ns)))
    for fault in (row.fault for row in told[:FAULTS]):
        title, at_ns = f"{fault.step or fault.fault} at {at(fault.injected_ns)}", fault.injected_ns
        targets.append(JumpTarget(title, shown_detail(fault), False, at_ns, [], *window(at_ns)))
    return targets


def _trip_ns(messages: MessageColumns | None) -> int:
    """The median one-way delay of the delivered messages; 0 if there are none."""
    if messages is None or not (messages.due_ns >= 0).any():
        return 0
    delivered = messages.due_ns >= 0
    return int(np.median((messages.due_ns - messages.time_ns)[delivered]))


def _window(focus_ns: int, messages: MessageColumns | None, end_ns: int, *, trip_ns: int) -> tuple[int, int]:
    """A window around a time, with a third of it before that time."""
    if messages is None:
        return max(0, focus_ns - end_ns // 60), min(end_ns, focus_ns + end_ns // 30)
    length_ns = min(max(TRIPS * trip_ns, 1_000), _holding(MOST, focus_ns, messages.time_ns))
    length_ns = max(length_ns, _holding(LEAST, focus_ns, messages.time_ns))
    return max(0, focus_ns - length_ns // 3), min(end_ns, focus_ns + 2 * length_ns // 3)


def _holding(count: int, focus_ns: int, times_ns: Ints) -> int:
    """The length of a window around a time that holds about `count` messages."""
    index = int(np.searchsorted(times_ns, focus_ns))
    first, last = max(0, index - count // 3), min(len(times_ns) - 1, index + 2 * count // 3)
    return max(int(times_ns[last] - times_ns[first]), 1_000)


def kept(messages: MessageColumns, windows: Sequence[JumpTarget], *, most: int | None = None) -> NDArray[np.bool_]:
    """Select the messages for the page: all if they fit, else an equal number around each window, then the earliest.

    Args:
        most: how many fit, if fewer than `KEPT`.
    """
    total, most = len(messages.time_ns), min(KEPT, most or KEPT)
    if total <= most:
        return np.ones(total, dtype=np.bool_)
    chosen = np.zeros(total, dtype=np.bool_)
    share = most // max(1, len(windows))
    for stop in windows:
        index = int(np.searchsorted(messages.time_ns, stop.focus_ns))
        chosen[max(0, index - share // 3) : index + share - share // 3] = True
    chosen[: max(0, most - int(chosen.sum()))] = True
    return chosen


def packed(
    messages: MessageColumns, windows: Sequence[JumpTarget], topology: Topology, end_ns: int, *, most: int | None = None
) -> dict[str, Any]:
    """The messages that a page holds as base64 of little-endian columns.

    Times are in steps of `unit` ns. `whole` lists the ranges [from, to] in which no message is missing.
    """
    chosen = kept(messages, windows, most=most)
    unit_ns = max(1, -(-end_ns // (NEVER - 1)))
    due = np.where(messages.due_ns < 0, NEVER, np.minimum(messages.due_ns // unit_ns, NEVER - 1))
    columns = {
        "at": (messages.time_ns // unit_ns, "<u4"),
        "due": (due, "<u4"),
        "from": (messages.source, "<u2"),
        "to": (messages.target, "<u2"),
        "kind": (messages.kind, "<u2"),
        "bytes": (messages.bytes, "<u4"),
    }
    return {
        "unit": unit_ns,
        "count": int(chosen.sum()),
        "total": len(messages.time_ns),
        "whole": _stretches(messages.time_ns, chosen, end_ns),
        "kinds": list(messages.kinds),
        "nodes": [{"name": topology.name(node), "region": region} for node, region in enumerate(topology.regions)],
        "servers": topology.server_count,
        **{name: _base64(values[chosen], kind) for name, (values, kind) in columns.items()},
    }


def _stretches(times_ns: Ints, chosen: NDArray[np.bool_], end_ns: int) -> list[list[int]]:
    """The time ranges in which every message was selected."""
    if chosen.all():
        return [[0, end_ns]]
    edges = np.flatnonzero(np.diff(np.concatenate(([0], chosen.astype(np.int8), [0]))))
    return [[int(times_ns[first]), int(times_ns[last - 1])] for first, last in edges.reshape(-1, 2)]


def _base64(values: Ints, kind: str) -> str:
    return base64.b64encode(values.astype(kind).tobytes()).decode()
