"""The changed cells of users as rows of metrics."""

from dataclasses import replace

import pytest
from support.stores.compared_runs import stored
from support.stores.steady_users import MS, READERS, steady

from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cell_metrics import cell_rows
from splitbrain.experiments.compare.users.cell_values import Cell, UserGroup
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.measures import FAILOVER, MEDIAN, SERVED, TAIL
from splitbrain.experiments.compare.users.user_changes import CellChange, Certainty

POSSIBLE, PROBABLE, SURE = Certainty
CROWD = (UserGroup("eu", None, "read"),)


def waiting(wait_ms):
    """A table in which each request takes this long; None: none is answered."""
    if wait_ms is None:
        return steady(down_s=(0, 20))
    table = steady()
    requests = table.requests[READERS]
    return replace(table, requests={READERS: requests._replace(ended_ns=requests.due_ns + wait_ms * MS)})


def cells_of(**waits_ms):
    sides, tables = {}, {}
    for letter, waits in waits_ms.items():
        sides[letter] = [stored(seed) for seed in range(len(waits))]
        tables |= {run.origin.run: waiting(wait) for run, wait in zip(sides[letter], waits, strict=True)}
    return Cells(sides, tables)


def row_of(cells, measure=MEDIAN, *, levels=1, certainty=SURE, period=None, is_paired=True):
    changes = {Cell(measure, CROWD, period or cells.whole_run): CellChange(levels, certainty, 0.02, True)}
    (row,) = cell_rows(cells, {"b": changes}, {"b": Matched(cells.sides["a"], cells.sides["b"], is_paired, 0)})
    return row


@pytest.mark.parametrize(("is_paired", "pairs"), [(True, 2), (False, 0)])
def test_a_row_has_the_medians_and_counts_of_the_runs_with_a_finite_value(is_paired, pairs):
    row = row_of(cells_of(a=[40, 10, 5], b=[20, None, 40]), is_paired=is_paired)
    assert (row.a, row.b, row.ratio, row.difference) == (10, 30, 3, 20)
    assert (row.runs_a, row.seeds_a, row.runs_b, row.seeds_b, row.pairs) == (3, 3, 2, 2, pairs)
    assert (row.name, row.unit, row.p_holm, row.shown) == ("wait_p50_ms[region=eu,op=read]", "ms", 0.02, False)


@pytest.mark.parametrize(
    ("levels", "certainty", "side_ms", "word", "looks"),
    [
        (1, SURE, [9], "worse", None),
        (-1, SURE, [1, 2], "better", None),
        (1, PROBABLE, [9], "no noise estimate", "worse"),
        (-1, PROBABLE, [1, 2], "too few runs to say", "better"),
        (1, POSSIBLE, [9, None], "too few runs to say", None),
    ],
)
def test_a_sure_change_has_its_word_and_a_probable_one_looks_so(levels, certainty, side_ms, word, looks):
    row = row_of(cells_of(a=[5, 6], b=side_ms), levels=levels, certainty=certainty)
    assert (row.word, row.looks) == (word, looks)


@pytest.mark.parametrize(("measure", "better"), [(TAIL, "lower"), (SERVED, "higher")])
def test_a_row_has_the_better_direction_of_its_measure(measure, better):
    assert row_of(cells_of(a=[5], b=[9]), measure).better == better


def test_a_row_names_its_period_unless_that_is_the_whole_run():
    cells = cells_of(a=[5], b=[9])
    during = next(period for period in cells.periods if period.title.startswith("during crash"))
    assert (row_of(cells).window, row_of(cells, period=during).window) == ("", during.title)


def test_the_largest_change_of_any_side_comes_first_and_a_failover_has_no_row():
    cells = cells_of(a=[5], b=[9], c=[2])

    def changes(*sized):
        return {Cell(measure, CROWD, cells.whole_run): CellChange(levels, SURE, 0, True) for measure, levels in sized}

    by_letter = {"b": changes((MEDIAN, 1), (FAILOVER, 9), (TAIL, 2)), "c": changes((MEDIAN, -3))}
    matched = {letter: Matched(cells.sides["a"], cells.sides[letter], letter == "b", 0) for letter in "bc"}
    rows = cell_rows(cells, by_letter, matched)
    assert [(row.of, row.name.partition("[")[0], row.b, row.pairs) for row in rows] == [
        ("c", "wait_p50_ms", 2, 0),
        ("b", "wait_p99_ms", 9, 1),
        ("b", "wait_p50_ms", 9, 1),
    ]
