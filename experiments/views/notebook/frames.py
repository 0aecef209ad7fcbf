"""Recorded runs for notebooks: histories, events and metrics as DuckDB relations, from there Arrow or pandas."""

from collections.abc import Sequence
from typing import Any

import duckdb

from splitbrain.experiments.measure.recording import parquet
from splitbrain.experiments.measure.recording.databases import open_database
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.tables import EVENTS, HISTORY, METRICS, WITH_SERVER
from splitbrain.experiments.results.store.verified import required_table


def relation(runs: Sequence[StoredRun], table: str) -> duckdb.DuckDBPyRelation:
    """The rows of one table of these runs, each with the run, variant and seed that it is from.

    Args:
        table: "history" (a row per operation), "events", or "metrics" (a row per second, region and function).

    Raises:
        KeyError: there is no such table.
        StoreError: a table is damaged, or a run has none yet: it is still running, or was cut off.
    """
    file = {"history": HISTORY, "events": EVENTS, "metrics": METRICS}[table]
    parts, values = [], []
    for run in runs:
        path = required_table(run, file)
        parts.append(f"SELECT ? AS run, ? AS variant, ?::BIGINT AS seed, * FROM {parquet.FILE}")
        values += [run.origin.run, run.plan.variant, run.plan.seed, parquet.exactly(path)]
    query = " UNION ALL BY NAME ".join(parts)
    database = open_database(is_parallel=True)
    return database.sql(f"{query} {WITH_SERVER}" if file == HISTORY else query, params=values)


def summary_rows(runs: Sequence[StoredRun]) -> list[dict[str, Any]]:
    """One row per run: its identity, whether it is ok, its parameters and all its metrics."""
    rows = []
    for run in runs:
        identity = {"run": run.origin.run, "variant": run.plan.variant, "seed": run.plan.seed}
        summary = run.stored_summary
        identity |= {"fabric": run.plan.fabric, "ok": summary.ok if summary else None}
        values = run.plan.params | run.metrics
        rows.append(identity | values | identity)  # twice: its columns come first, and beat a parameter `seed`
    return rows
