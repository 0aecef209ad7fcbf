"""The metrics of each group of users in each phase, for `users()` of the public API. They enter no verdict."""

from collections.abc import Iterator
from typing import Any

from splitbrain.experiments.compare.comparison import Comparison, MetricRow
from splitbrain.experiments.compare.metrics.rows import metric_names, metric_rows
from splitbrain.experiments.compare.sides.pairing import BASELINE, by_letter
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.phases import PHASE_LABELS, STEADY
from splitbrain.experiments.results.harms.cells.user_names import requests_text

OF_USERS = ("availability", "uptime", "throughput_ops_s", "longest_outage_ms", "latency_p50_ms", "latency_p99_ms")
LABELS = {"region", "op", "workload", *PHASE_LABELS}


def user_records(part: Comparison) -> Iterator[dict[str, Any]]:
    """A record for each metric and each side that has a value. The metrics are tested as one family."""
    runs = [run for of_side in by_letter(part.matched).values() for run in of_side]
    names = [name for name in metric_names(runs) if _is_of_users(MetricName.parse(name))]
    rows_by_name: dict[str, list[MetricRow]] = {name: [] for name in names}
    for row in metric_rows(part.matched, shown=names):
        if row.shown:
            rows_by_name[row.name].append(row)

    for name, rows in rows_by_name.items():
        place = {"point": part.point, **_place(MetricName.parse(name))}
        spreads = {BASELINE: rows[0].spread_a} | {row.of: row.spread_b for row in rows}
        marks = {row.of: _mark(row) for row in rows}
        for side in part.sides:
            if spread := spreads.get(side.letter):
                values = {"median": spread.median, "low": spread.low, "high": spread.high}
                yield {**place, "side": side.title, **values, "mark": marks.get(side.letter, "")}


def _is_of_users(name: MetricName) -> bool:
    return name.metric in OF_USERS and all(label in LABELS for label, _ in name.labels)


def _place(name: MetricName) -> dict[str, str]:
    """What a metric measures, when, and for whom."""
    phase = next((pair for pair in name.labels if pair[0] in PHASE_LABELS), ())
    return {
        "phase": "=".join(phase),
        "metric": name.metric,
        "window": "in steady state" if phase == STEADY else " ".join(phase),
        "measure": name.metric,
        "users": _users_text(name),
    }


def _users_text(name: MetricName) -> str:
    """Such as `all users`, `users in eu-west-1` or `reads of shop from eu-west-1`."""
    region, function, workload = map(name.get, ("region", "op", "workload"))
    of_workload = f" of {workload}" if workload else ""
    if function:
        requests = requests_text(function, "operations") + of_workload
        return f"{requests} from {region}" if region else requests
    return f"users{of_workload} in {region}" if region else f"all users{of_workload}"


def _mark(row: MetricRow) -> str:
    if row.word in ("better", "worse"):
        return row.word
    return f"probably {row.looks}" if row.looks in ("better", "worse") else ""
