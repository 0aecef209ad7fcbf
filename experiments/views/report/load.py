"""The load on services over time: requests that waited for a worker, and retries."""

from typing import Any

import numpy as np

from splitbrain.experiments.results.store.source import Source
from splitbrain.experiments.views.report.series import COARSE, Bins, bins_for

MOST = 3  # only this many of the longest queues are drawn


def load(source: Source) -> dict[str, Any]:
    """Lines over time in bins of one width, in ns.

    Returns: `retries`: one line of retries per second. `queues`: by service, the most requests that waited at
        one of its servers (None: no worker had ended). Lines that would be empty are left out.
    """
    bins = bins_for(source.recording.end_ns, COARSE)
    retried = source.columns("SELECT time_ns FROM events WHERE kind = 'Retried'")["time_ns"]
    counted = np.bincount(bins.of(retried), minlength=bins.bins) * 1e9 / bins.width_ns
    retries = {"retries": counted.round(2).tolist()} if len(retried) else {}
    return {"width": bins.width_ns, "count": bins.bins, "retries": retries, "queues": _queues(source, bins)}


def _queues(source: Source, bins: Bins) -> dict[str, list[int | None]]:
    query = """SELECT node, time_ns // ? AS bin, max((fields->>'waiting')::BIGINT) FROM events
               WHERE kind = 'Worked' AND (fields->>'waiting') IS NOT NULL GROUP BY ALL"""
    topology = source.recording.topology
    queues: dict[str, list[int | None]] = {}
    for node, index, waiting in source.connection.execute(query, [bins.width_ns]).fetchall():
        line = queues.setdefault(topology.service_of(node), [None] * bins.bins)
        index = min(index, bins.bins - 1)
        line[index] = max(line[index] or 0, waiting)
    longest = sorted(queues, key=lambda name: (-max(length or 0 for length in queues[name]), name))[:MOST]
    return {name: queues[name] for name in longest if any(queues[name])}
