"""The distribution of the waits in the table of users, including its tail."""

from collections.abc import Sequence
from typing import Any

import numpy as np

from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.views.report.series import drawn_ms
from splitbrain.experiments.views.report.waits import Waits, waits_of

FUNCTIONS = 5  # the most curves; the most called functions are kept
POINTS = 160  # the maximum number of points of a curve


def function_curves(table: Table) -> list[dict[str, Any]]:
    """The `curve_of` all requests together, unless one function has them all, and then that of each function."""
    names = sorted({group.function for group in table.groups()} - {""})  # an unsent request may have no function
    every = curve_of("all", [measured_waits(table)])
    curves = [curve_of(name, [measured_waits(table, name)]) for name in names]
    curves.sort(key=lambda curve: -curve["count"])
    shown = curves if curves and curves[0]["count"] == every["count"] else [every, *curves[:FUNCTIONS]]
    return [curve for curve in shown if curve["count"]]


def measured_waits(table: Table, function: str | None = None) -> Waits:
    """The waits after the warm-up, of one function or of all."""
    return waits_of(table, table.groups(function=function), table.span)


def curve_of(name: str, runs: Sequence[Waits]) -> dict[str, Any]:
    """The share of the requests of some runs that waited at least some time.

    Returns: "name", "count" and "points": [[`drawn_ms`, share]], with shares from 1 to 1 / count. They are evenly
        spaced on the logarithm of the share, and one is that of the slowest answer.
    """
    count = sum(int(waits.requests[0]) for waits in runs)
    if not count:
        return {"name": name, "count": 0, "points": []}
    waits_ms = np.concatenate([waits.waits_ms for waits in runs])
    sizes = np.concatenate([np.diff(waits.ranks, prepend=0) for waits in runs])
    order = waits_ms.argsort()
    ranks = sizes[order].cumsum()
    unanswered = count - sum(int(waits.answered[0]) for waits in runs)
    counts = {*np.geomspace(1, count, POINTS - 2).round().astype(int).tolist(), unanswered, unanswered + 1}
    points = []
    for as_slow in sorted(counts - {0, count + 1}, reverse=True):
        wait_ms = float(waits_ms[order[ranks.searchsorted(count + 1 - as_slow)]])
        points.append([drawn_ms(wait_ms), float(f"{as_slow / count:.4g}")])
    return {"name": name, "count": count, "points": points}
