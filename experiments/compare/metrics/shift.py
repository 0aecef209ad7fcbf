"""How the whole distribution of latencies moved: a change with its interval at each percentile.

This reveals a worse tail behind a better median at a glance. Each run gives its own percentiles, and the
interval at each is made over seeds, as for any metric: a hierarchical shift function. Here changes are log ratios where
the paper has differences, because latencies are compared by ratio throughout.

Source: Rousselet and Wilcox, "Reaction times and other skewed distributions", Meta-Psychology 4, 2020 (preprint 2019),
section "Hierarchical shift function"; Doksum, Annals of Statistics 2, 1974.
"""

from collections.abc import Mapping, Sequence
from math import inf
from typing import TYPE_CHECKING

from splitbrain.experiments.compare.comparison import ShiftRow
from splitbrain.experiments.compare.metrics.estimate import Values, as_ratio, disagree, estimate
from splitbrain.experiments.compare.metrics.seeds import BySeed
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.over_seeds import OverSeeds
from splitbrain.experiments.measure.percentiles import percentile
from splitbrain.experiments.measure.recording import parquet
from splitbrain.experiments.measure.recording.databases import short_connection
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.lag import has_large_lag, lag_bound
from splitbrain.experiments.results.store.tables import HISTORY
from splitbrain.experiments.results.store.verified import table

if TYPE_CHECKING:
    from numpy.typing import NDArray

PER_MILLE = (100, 200, 300, 400, 500, 600, 700, 800, 900, 950, 990, 999)
NEEDS = {990: 100, 999: 1_000}  # operations needed, as for the metrics of these percentiles
MS = 1e6  # nanoseconds in a millisecond


def shift_rows(sides: Mapping[str, Matched], by_run: dict[str, dict[int, float]] | None = None) -> tuple[ShiftRow, ...]:
    """The points of the shift function, by side and percentile; none for runs that recorded no history.

    Args:
        by_run: the `percentiles_ms` that were read already, by run id. The others are added.

    Raises: StoreError if a run's history can't be read.
    """
    by_run = {} if by_run is None else by_run
    rows = []
    for letter, matched in sides.items():
        for run in (*matched.a, *matched.b):
            if run.origin.run not in by_run:
                by_run[run.origin.run] = percentiles_ms(run)
        by_seed = BySeed(matched)
        for per_mille in PER_MILLE:
            per_run_a = _values(matched.a, per_mille, by_run)
            per_run_b = _values(matched.b, per_mille, by_run)
            per_seed = by_seed.reduce(per_run_a, per_run_b, method="logs").values
            spread_a = by_seed.a.spread(per_run_a, method="logs")
            spread_b = by_seed.b.spread(per_run_b, method="logs")
            if spread_a and spread_b and per_seed.a and per_seed.b:
                rows.append(_row(letter, per_mille, per_seed, spread_a, spread_b))
    return tuple(rows)


def percentiles_ms(run: StoredRun) -> dict[int, float]:
    """Per mille -> the latency in ms of answered operations after the warm-up; empty if a late machine made them."""
    if run.summary and has_large_lag(run.summary) and lag_bound("latency_p99_ms", [run.summary]):
        return {}
    if not run.origin.checksums and not any(run.path.glob("*.parquet")):  # only its summary was kept
        return {}
    path = table(run.path, HISTORY, run.state)
    if path is None:
        return {}
    latencies_ns = _latencies_ns(str(path), run.plan.warm_up_ns)
    percentiles = {}
    for per_mille in PER_MILLE:
        latency_ns = percentile(latencies_ns, per_mille, at_least=NEEDS.get(per_mille, 1))
        if latency_ns is not None:
            percentiles[per_mille] = latency_ns / MS
    return percentiles


def _latencies_ns(path: str, warm_up_ns: int) -> NDArray[np.int64]:
    """The latencies of answered operations from their intended start, sorted."""
    import duckdb  # lazy: a verdict does not need it

    query = (
        f"SELECT return_ns - intended_ns AS latency_ns FROM {parquet.FILE} "
        "WHERE answered AND return_ns IS NOT NULL AND intended_ns >= ? ORDER BY latency_ns"
    )
    try:
        with short_connection() as connection:
            column = connection.execute(query, [parquet.exactly(path), warm_up_ns]).fetchnumpy()["latency_ns"]
    except duckdb.Error as error:
        raise StoreError(f"{path} can't be read: {str(error).splitlines()[0]}") from error
    return np.asarray(column, dtype=np.int64)


def _row(letter: str, per_mille: int, values: Values, a: OverSeeds, b: OverSeeds) -> ShiftRow:
    estimated = estimate(values, method="logs")
    # No change exceeds an infinite `least`, so only a significant change can contradict the medians.
    contradicts_medians = disagree(b.median - a.median, estimated, least=inf)
    return ShiftRow(
        per_mille=per_mille,
        of=letter,
        a=a.median,
        b=b.median,
        ratio=b.median / a.median,
        low=None if contradicts_medians else as_ratio(estimated.low),
        high=None if contradicts_medians else as_ratio(estimated.high),
        pairs=len(values.a) if values.paired else 0,
        spread_a=a,
        spread_b=b,
    )


def _values(runs: Sequence[StoredRun], per_mille: int, by_run: Mapping[str, Mapping[int, float]]) -> list[float | None]:
    """A percentile of each run; None if it has none, or if it is 0 ns, which has no logarithm."""
    return [by_run[run.origin.run].get(per_mille) or None for run in runs]
