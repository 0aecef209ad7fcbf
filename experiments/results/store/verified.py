"""Verifies a run's Parquet files before they are read, once per process. All readers go through here.

A table that has no checksum, as when its run was cut off, is checked by its content.
"""

from collections.abc import Iterable
from pathlib import Path

from splitbrain.experiments.measure.recording import parquet
from splitbrain.experiments.measure.recording.databases import connection_for
from splitbrain.experiments.results.store import checksums
from splitbrain.experiments.results.store.description import SUMMARY
from splitbrain.experiments.results.store.errors import DamagedRun, StoreError
from splitbrain.experiments.results.store.event_rows import EVENT_COLUMNS
from splitbrain.experiments.results.store.folder import JOURNALS, StoredRun
from splitbrain.experiments.results.store.parquet_check import OTHER_COLUMNS, damage_of
from splitbrain.experiments.results.store.seconds import SECOND_COLUMNS
from splitbrain.experiments.results.store.tables import EVENTS, HISTORY, HISTORY_COLUMNS, METRICS

COLUMNS = {HISTORY: HISTORY_COLUMNS, EVENTS: EVENT_COLUMNS, METRICS: SECOND_COLUMNS}

_SECONDS_DIFFER = f"""
    SELECT count(*) FROM (
        SELECT intended_ns // 1000000000 AS second, region, function, count(*) FILTER (outcome = 'ok') AS ok,
               count(*) FILTER (outcome = 'fail') AS failed, count(*) FILTER (outcome = 'info') AS unknown,
               count(*) FILTER (answered) / count(*) AS availability
        FROM {parquet.FILE} GROUP BY ALL
    ) history ANTI JOIN {parquet.FILE} USING (second, region, function, ok, failed, unknown, availability)
"""
_TIMES_DIFFER = f"SELECT count(*) FROM {parquet.FILE} WHERE return_ns != ended_ns OR ended_ns < invoke_ns"


def table(folder: Path, name: str, state: str) -> Path | None:
    """The path of a verified table; None if the table is absent and the run's state allows that.

    Raises: DamagedRun, or StoreError if it can't be read.
    """
    path = folder / name
    if checksums.verify(folder, name):
        return path
    if not path.exists():
        if state in ("complete", "interrupted") and not (folder / JOURNALS).exists():
            raise DamagedRun(path, checksums.MISSING)
        return None
    if damage := _damage_of(path):
        raise DamagedRun(path, damage)
    return path


@checksums.once_for_each_version
def _damage_of(path: Path) -> str:
    columns = COLUMNS[path.name]
    damage = damage_of(path, columns)
    if OTHER_COLUMNS in damage and path.name == HISTORY:  # it may lack `server`
        return damage_of(path, {name: kind for name, kind in columns.items() if name != "server"})
    return damage


def required_table(run: StoredRun, name: str) -> Path:
    """The path of a verified table. Raises as `table` does, and StoreError if the run has none."""
    path = table(run.path, name, run.state)
    if path is None:
        raise lacking(run, name)
    return path


def lacking(run: StoredRun, file: str) -> StoreError:
    """The error for a run that has not written one of its tables."""
    return StoreError(f"{run.path.name} has no {file}{' yet' if run.stored_summary is None else ''}: it is {run.state}")


def verify_record(run: StoredRun) -> None:
    """Verify a run's tables, or its journals if it has no tables. A lost record would look like an empty one.

    Raises: DamagedRun, or StoreError if a file can't be read.
    """
    absent = [name for name in (HISTORY, EVENTS) if table(run.path, name, run.state) is None]
    if absent:
        checksums.verify_folder(run.path, JOURNALS)
    if len(absent) == 1:  # with neither table, the run may not have recorded anything
        _check_not_lost(run.path / absent[0])
    verified_seconds = table(run.path, METRICS, run.state) if (run.path / METRICS).exists() else None
    if not absent and not run.origin.checksums:
        _compare_counts(run, verified_seconds)


def verify_ended_runs(runs: Iterable[StoredRun]) -> None:
    """Verify the record of each run that has ended. Raises as `verify_record`."""
    for run in runs:
        if run.stored_summary is not None:
            verify_record(run)


def _check_not_lost(absent_table: Path) -> None:
    """Raise DamagedRun if the journals are gone too: a run deletes them only when it has written both tables."""
    has_journals = (absent_table.parent / JOURNALS).exists()
    if not has_journals and not absent_table.exists():  # looked for again, since the run may have just ended
        raise DamagedRun(absent_table, checksums.MISSING)


def _compare_counts(run: StoredRun, seconds: Path | None) -> None:
    """Compare the tables of a run without checksums with the counts in its other files."""
    history, events = run.path / HISTORY, run.path / EVENTS
    if seconds is not None and _count(_SECONDS_DIFFER, history, seconds):
        raise DamagedRun(run.path, f"{HISTORY} and {METRICS} count different operations")
    if _count(_TIMES_DIFFER, history):
        raise DamagedRun(history, "the times of an operation contradict each other")
    counted = f"FROM {parquet.FILE} WHERE intended_ns >= {run.plan.warm_up_ns}"
    sent = "sum(TRY_CAST((fields->>'sent') AS BIGINT))"
    metrics = run.stored_summary.metrics if run.stored_summary else {}
    # Today's `operations` includes the unsent requests, and `ok` leaves out responses that count as failed.
    is_of_today = run.stored_summary is not None and not run.stored_summary.has_old_metrics
    margins = {"operations": metrics.get("unsent", 0), "ok": metrics.get("failed", 0)} if is_of_today else {}
    for metric, path, query in (
        ("operations", history, f"SELECT count(*) {counted}"),
        ("ok", history, f"SELECT count(*) {counted} AND outcome = 'ok'"),
        ("messages_sent", events, f"SELECT {sent} FROM {parquet.FILE} WHERE kind = 'Traffic'"),
    ):
        stored = metrics.get(metric)
        if stored is not None and abs(stored - (recounted := _count(query, path))) > margins.get(metric, 0):
            raise DamagedRun(run.path, f"{metric} is {stored:.0f} in {SUMMARY}, and {recounted} by {path.name}")


def _count(query: str, *paths: Path) -> int:
    """The number that a query selects. Each `parquet.FILE` in the query reads the next of the paths."""
    import duckdb  # lazy: a short run does not need it

    try:
        with connection_for(paths[0]) as connection:
            ((count,),) = connection.execute(query, list(map(parquet.exactly, paths))).fetchall()
    except duckdb.OutOfMemoryException:
        raise
    except duckdb.Error as error:
        raise DamagedRun(paths[0], f"DuckDB can't read it ({str(error).splitlines()[0]})") from error
    return int(count or 0)
