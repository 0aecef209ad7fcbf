"""The metrics of each second of a run, by region and function: what `metrics.parquet` holds."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any

from splitbrain.experiments.measure.percentiles import percentile

SECOND_NS = 1_000_000_000

EACH_SECOND = """
    SELECT intended_ns // 1000000000 AS second, region, function,
           count(*) FILTER (outcome = 'ok') AS ok,
           count(*) FILTER (outcome = 'fail') AS failed,
           count(*) FILTER (outcome = 'info') AS unknown,
           count(*) FILTER (answered) / count(*) AS availability,
           quantile_disc((return_ns - intended_ns) / 1e6, 0.5) FILTER (answered) AS latency_p50_ms,
           quantile_disc((return_ns - intended_ns) / 1e6, 0.99) FILTER (answered) AS latency_p99_ms
    FROM source GROUP BY ALL ORDER BY ALL
"""
"""Computes the metrics in DuckDB, for a history that does not fit in memory."""

SECOND_COLUMNS = {
    "second": "BIGINT",
    "region": "VARCHAR",
    "function": "VARCHAR",
    "ok": "BIGINT",
    "failed": "BIGINT",
    "unknown": "BIGINT",
    "availability": "DOUBLE",
    "latency_p50_ms": "DOUBLE",
    "latency_p99_ms": "DOUBLE",
}
SOURCE = ("intended_ns", "region", "function", "outcome", "answered", "return_ns")


def each_second(history: Mapping[str, Sequence[Any]]) -> dict[str, list[Any]]:
    """Like EACH_SECOND, from a history's columns. It avoids DuckDB, which takes longer to load than a short run."""
    outcomes: dict[tuple[int, str, str], list[str]] = defaultdict(list)
    latencies: dict[tuple[int, str, str], list[int | None]] = defaultdict(list)  # of answered operations
    for intended_ns, region, function, outcome, answered, return_ns in zip(*map(history.get, SOURCE), strict=True):
        group = intended_ns // SECOND_NS, region, function
        outcomes[group].append(outcome)
        if answered:
            latencies[group].append(None if return_ns is None else return_ns - intended_ns)
    rows = []
    for group, group_outcomes in sorted(outcomes.items()):
        ordered_ns = sorted(latency_ns for latency_ns in latencies[group] if latency_ns is not None)
        counts = map(group_outcomes.count, ("ok", "fail", "info"))
        availability = len(latencies[group]) / len(group_outcomes)
        percentiles_ns = percentile(ordered_ns, 500), percentile(ordered_ns, 990)
        percentiles_ms = (None if latency_ns is None else latency_ns / 1e6 for latency_ns in percentiles_ns)
        rows.append((*group, *counts, availability, *percentiles_ms))
    return {name: [row[index] for row in rows] for index, name in enumerate(SECOND_COLUMNS)}
