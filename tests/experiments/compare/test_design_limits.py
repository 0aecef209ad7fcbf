"""The small rules of the table of designs, on made-up values, with a case on each side of each limit."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import stored
from support.stores.made_harms import run
from support.stores.made_periods import cut, failed, shown_of, taking

from splitbrain.experiments.compare.designs.best import with_best
from splitbrain.experiments.compare.designs.cases import Case
from splitbrain.experiments.compare.designs.columns import _rates_differ
from splitbrain.experiments.compare.designs.rows import DesignRow
from splitbrain.experiments.compare.designs.setting_notes import setting_notes
from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.compare.designs.values import DesignColumn, SeedValue, Value, WorstSeed, metric_text
from splitbrain.experiments.compare.designs.worst_case import worst_case_column
from splitbrain.experiments.compare.sides.settings import LACKING, Setting
from splitbrain.experiments.results.harms.cells.design_cell import whole
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.readings import STALE
from splitbrain.experiments.views.blocks.block import Block, Blocks
from splitbrain.experiments.views.designs.absent_harms import absent_harms_line
from splitbrain.experiments.views.designs.blocks import DesignHarms
from splitbrain.experiments.views.designs.criteria import criteria_of
from splitbrain.experiments.views.designs.screen import DesignScreen
from splitbrain.experiments.views.designs.whole_runs import whole_runs

STORED = stored()


def row(title="a", **fields):
    return DesignRow(title, title, title, "", (STORED,), (), None, (), is_spared=False)._replace(**fields)


def verdict(outcome, *unearned):
    return SimpleNamespace(outcome=outcome, unearned=[SimpleNamespace(word=word) for word in unearned])


def value(number, worst=None, **fields):
    worst_seed = WorstSeed(SeedValue(None, worst, text=str(worst))) if worst else None
    return Value(str(number), number, worst=worst_seed, **fields)


def case(*harms, **metrics):
    plan, summary = run(*harms)
    runs = [Run(plan, replace(summary, metrics=metrics))]
    return Case("kill", is_calm=False, runs=runs, at_the_end=whole(runs))


def best(values, rows=None, better="lower", **fields):
    column = DesignColumn("no_answers_ms", "", tuple(values), better, **fields)
    marked = with_best(column, rows or [row() for _ in values])
    return [index for index, of_row in enumerate(marked.values) if of_row.is_best]


@pytest.mark.parametrize(
    ("values", "better", "winners"),
    [
        ([value(5), value(2), value(9), value(7)], "lower", [1]),
        ([value(5), value(2), value(9), value(7)], "higher", [2]),
        ([value(5), value(5, worst=9)], "lower", []),
        ([value(5), value(5, worst=9), value(6)], "lower", [0, 1]),
        ([value(0, worst=9), value(0)], "lower", [1]),
        ([value(0, worst=9), value(0, worst=3)], "lower", [1]),
        ([value(0, is_bad=True), value(4, is_bad=True)], "lower", []),
        ([value(1, is_bad=True), value(4, is_bad=True)], "lower", [0]),
        ([value(1, is_bound=True), value(4)], "lower", [1]),
        ([value(5), value(9, without_lag=5)], "lower", []),
        ([value(5), value(9, without_lag=6)], "lower", [0]),
        ([value(5), value(1, without_lag=5)], "higher", []),
        ([value(5), value(1, without_lag=4)], "higher", [0]),
    ],
)
def test_the_best_value_is_highlighted_unless_that_would_mislead(values, better, winners):
    assert best(values, better=better) == winners


def test_only_rows_of_one_point_compete():
    assert best([value(1), value(2), value(9), value(8)], [row(point=point) for point in "xxyy"]) == [0, 3]


@pytest.mark.parametrize(
    ("first", "is_calm", "winners"),
    [
        (row(not_run=["kill"]), False, []),
        (row(not_run=["kill"]), True, [0]),
        (row(verdict=verdict("undecided", "better")), False, []),
        (row(verdict=verdict("undecided", "worse")), False, [0]),
    ],
)
def test_a_row_wins_nothing_by_a_fault_that_it_was_spared(first, is_calm, winners):
    assert best([value(1), value(2)], [first, row()], is_calm=is_calm) == winners


@pytest.mark.parametrize(
    ("outcome", "is_spared", "shown"),
    [("better", False, "better"), ("better", True, "undecided"), ("worse", True, "worse")],
)
def test_a_row_that_was_spared_a_failure_is_never_better(outcome, is_spared, shown):
    assert row(verdict=verdict(outcome), is_spared=is_spared).outcome == shown


@pytest.mark.parametrize(
    ("milder", "worse"),
    [
        (value(9), value(1, is_bad=True)),
        (value(0, rare_loss=3, note="some"), value(0, rare_loss=8)),
        (value(0, note="some"), Value("unknown")),
        (value(0), value(0, note="some")),
    ],
)
def test_what_makes_a_case_the_worse_one(milder, worse):
    values = {"calm": milder, "kill": worse}
    design = row(cases=[Case(failure, failure == "calm", (), ()) for failure in values])
    (shown,) = worst_case_column("", "", [design], lambda case: values[case.failure]).values
    assert shown.note.endswith("kill")


@pytest.mark.parametrize(
    ("values", "corner", "names"),
    [
        ({"nodes": ("3", "5")}, "nodes", ("3", "5")),
        ({"nodes": ("3", "5"), "fsync": ("1s", "2s")}, "", ("nodes=3 fsync=1s", "nodes=5 fsync=2s")),
        ({"nodes": ("3", "5"), "fsync": ("1s", "2ms")}, "nodes/fsync", ("3/1s", "5/2ms")),
        ({"nodes": ("3", "5"), "fsync": (LACKING, "2ms")}, "nodes/fsync", ("3", "5/2ms")),
    ],
)
def test_rows_are_named_by_their_values_for_one_setting_or_a_long_title(values, corner, names):
    settings = tuple(Setting(title, title, texts) for title, texts in values.items())
    rows = tuple(row(" ".join(setting.words[index] for setting in settings)) for index in range(2))
    assert DesignTable(rows, settings, ()).short_names == (corner, names)
    assert DesignTable((row("x"), row("y")), settings, ()).short_names == ("", ("x", "y"))


def test_a_note_names_the_unusual_settings_that_a_title_lacks():
    nodes = Setting("nodes", "nodes", ("3", "5", "5", "5", LACKING))
    notes = setting_notes(["plain", "big", "nodes=5", "nodes=50", "other"], [nodes], ["nodes=3"])
    assert notes == ["unless a row says otherwise: nodes=3", "big has nodes=5", "nodes=50 has nodes=5"]


@pytest.mark.parametrize(("share", "text"), [(0.02, "2.0%"), (0.5, "50.0%"), (0.98, "98.0%"), (1, "100%"), (0, "0%")])
def test_an_availability_has_a_decimal_between_the_ends(share, text):
    assert metric_text("availability", share) == text


UNHARMED = {"availability": 1, "failed": 0, "no_answers_ms": 0, "downtime_ms": 0, STALE: 0}


@pytest.mark.parametrize(
    ("hits", "changes", "absent"),
    [
        ((), {}, "no failed request, no outage, no slowdown, no stale read"),
        ((), {"failed": 1, "downtime_ms": 20, STALE: 0.001}, "no outage, no slowdown"),
        ((failed(5, 7),), {"failed": 100, "no_answers_ms": 2_000}, "no stale read"),
        ((taking(90, 5, 10),), {}, "no failed request, no outage, no stale read"),
        ((), {"availability": 0.9, "downtime_ms": 900}, "no failed request, no outage, no stale read"),
        ((), {STALE: None}, "no failed request, no outage, no slowdown"),
        ((), {"availability": None}, ""),
    ],
)
def test_a_harm_is_called_absent_only_if_cells_and_metrics_agree(hits, changes, absent):
    metrics = {name: number for name, number in (UNHARMED | changes).items() if number is not None}
    design = cut(*hits).with_summary(metrics=metrics)
    cases = [Case("", is_calm=False, runs=[design.run], at_the_end=None)]
    harms = DesignHarms([row("a", cases=cases)], "", shown_of(design, with_measures=True))
    assert absent_harms_line([harms]).removeprefix("in every run: ") == absent


@pytest.mark.parametrize(("rows", "where", "is_many"), [(12, "eu", False), (13, "eu", True), (13, "", False)])
def test_more_than_twelve_failures_at_places_are_too_many_blocks(rows, where, is_many):
    table = SimpleNamespace(rows=[SimpleNamespace(where=where)] * rows)
    assert DesignHarms((), "", table).has_many_places == is_many


def order(name, rows, *columns):
    table = DesignTable(tuple(rows), (), columns)
    values = criteria_of(table, whole_runs(table))[name].values
    return sorted(range(len(rows)), key=values.__getitem__)


def test_outcomes_sort_from_better_to_worse():
    rows = [row(verdict=verdict(outcome)) for outcome in ("worse", "undecided", "same", "trade", "better")]
    assert order("outcome", [*rows, row()]) == [4, 3, 5, 2, 1, 0]


def test_a_failed_check_sorts_after_an_unknown_one():
    check = DesignColumn("fails x", "check x", (value(1, is_bad=True), Value("unknown"), value(0)), kind="check")
    assert order("checks", [row()] * 3, check) == [2, 1, 0]


def test_a_bound_sorts_after_the_same_number_and_a_blank_worst_seed_as_its_median():
    column = DesignColumn("no_answers_ms", "outage", (value(5, is_bound=True), value(5), value(1, worst=9)), "lower")
    assert order("outage", [row()] * 3, column) == [2, 1, 0]
    assert order("worst seed: outage", [row()] * 3, column) == [0, 1, 2]


@pytest.mark.parametrize(("rate_ops_s", "differ"), [(109, False), (111, True), (90, True)])
def test_the_throughputs_of_different_loads_get_a_column_if_they_are_a_tenth_apart(rate_ops_s, differ):
    rows = []
    for rate in (100, rate_ops_s):
        open_loop = stored(workloads=(replace(STORED.plan.workloads[0], settings={"rate": rate}),))
        rows.append(row(runs=(open_loop,), cases=[case(throughput_ops_s=rate)]))
    assert _rates_differ(rows) == differ


def test_only_blocks_of_one_line_stand_together_without_an_empty_line():
    harmless, mixed = ("no impact", "no impact"), ("no impact", "not tested")
    stacked = Block("", ("a", "b") * 4, (), (*harmless, *harmless, *mixed, *harmless))
    lines = DesignScreen([Blocks(("pause", "slow", "kill", "cut"), stacked)], stacked, ()).block_lines(80)
    assert [index for index, line in enumerate(lines) if not line.plain] == [2, 6]
