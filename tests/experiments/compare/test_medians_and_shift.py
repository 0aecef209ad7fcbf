"""The medians that rows show, and the percentiles of the shift function."""

import duckdb
import pytest
from msgspec.structs import replace
from support.stores.compared_runs import stored

from splitbrain.experiments.compare.comparison import MetricRow
from splitbrain.experiments.compare.metrics.medians import bounds_of, with_medians
from splitbrain.experiments.compare.metrics.shift import percentiles_ms, shift_rows
from splitbrain.experiments.compare.sides.pairing import match
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.results.store.tables import HISTORY, HISTORY_COLUMNS

ROW = MetricRow(
    name="downtime_ms", of="b", unit="ms", better="lower", shown=True, a=None, b=None, ratio=None, low=1.5, high=4.0,
    word="worse", pairs=3, method="differences",
)  # fmt: skip


@pytest.mark.parametrize(
    ("method", "old", "ratio", "difference"),
    [("differences", 4, 3, 8), ("logs", 4, 3, None), ("differences", 0, None, 12), ("", 4, None, None)],
)
def test_the_change_is_that_of_the_medians(method, old, ratio, difference):
    row = with_medians(replace(ROW, method=method), over_seeds([50, old, 0]), over_seeds([90, 12, 1]))
    assert (row.a, row.b, row.ratio, row.difference, row.low) == (old, 12, ratio, difference, 1.5)


@pytest.mark.parametrize("bounds", [(True, False), (False, True)])
def test_a_bound_on_either_side_leaves_no_change_and_no_interval(bounds):
    row = with_medians(ROW, over_seeds([4], [bounds[0]]), over_seeds([12], [bounds[1]]))
    assert (row.a, row.b, row.ratio, row.difference, row.low, row.high) == (4, 12, None, None, None, None)


def test_a_downtime_is_a_bound_in_the_runs_that_say_so():
    runs = [stored(1, {"downtime_is_bound": 1}), stored(2, {"downtime_is_bound": 0}), stored(state="cut off")]
    assert bounds_of("downtime_ms", runs) == [True, False, False]
    assert bounds_of("latency_p50_ms", runs) == [False] * 3


def shift_of(old_ms, new_ms):
    """The rows of two sides whose runs have these medians, and no other percentile."""
    sides = [[stored(seed) for seed in range(len(values))] for values in (old_ms, new_ms)]
    by_run = {run.origin.run: {500: ms} for run, ms in zip(sides[0] + sides[1], old_ms + new_ms, strict=True)}
    return shift_rows({"b": match(*sides)}, by_run)


def test_a_shift_is_the_ratio_of_the_medians_within_its_interval():
    (row,) = shift_of([10, 40, 5], [30, 125, 14])
    assert (row.per_mille, row.of, row.a, row.b, row.ratio, row.pairs) == (500, "b", 10, 30, 3, 3)
    assert 2 < row.low < 3 < row.high < 4


def test_a_latency_of_zero_is_left_out_of_the_shift():
    assert shift_of([10, 40], [0, 0]) == ()
    (row,) = shift_of([10, 40, 5, 20], [30, 125, 14, 0])
    assert (row.b, row.pairs) == (30, 3)


def test_a_shift_that_the_medians_contradict_has_no_interval():
    (row,) = shift_of([10] * 4 + [50] + [100] * 4, [30] * 4 + [49] + [300] * 4)
    assert (row.ratio, row.low, row.high) == (0.98, None, None)


def test_a_run_of_which_only_the_summary_is_kept_has_no_percentiles():
    assert percentiles_ms(stored()) == {}


@pytest.mark.parametrize(("count", "tail_ms"), [(99, {}), (100, {990: 99}), (1_000, {990: 990, 999: 999})])
def test_percentiles_are_of_enough_answers_after_the_warm_up_from_their_intended_start(tmp_path, count, tail_ms):
    """The answers take `count`, ..., 2, 1 ms. Two slower operations are too early, and unanswered."""
    given = {"intended_ns": "due_ns", "return_ns": "due_ns + ms * 1000000", "answered": "is_answered"}
    columns = ", ".join(f'({given.get(name, "NULL")})::{kind} AS "{name}"' for name, kind in HISTORY_COLUMNS.items())
    operations = f"SELECT 5000000, {count} - range, true FROM range({count}) UNION ALL VALUES (0, 2000, true), "
    operations += "(5000000, 2000, false)"
    with duckdb.connect() as connection:
        history = connection.sql(f"SELECT {columns} FROM ({operations}) operations(due_ns, ms, is_answered)")
        history.write_parquet(str(tmp_path / HISTORY))
    found_ms = percentiles_ms(replace(stored(warm_up_ns=5_000_000), path=tmp_path))
    assert found_ms[500] == (count + 1) // 2
    assert {per_mille: ms for per_mille, ms in found_ms.items() if per_mille > 950} == tail_ms
