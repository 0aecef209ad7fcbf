"""Which part of a run each kind of row covers, and what a design's cell makes of its runs."""

import pytest
from msgspec.structs import replace
from support.stores.made_harms import failover, grave, harm, on_topic, result, run

from splitbrain.experiments.results.harms.cells import design_cell
from splitbrain.experiments.results.harms.cells.design_cell import whole
from splitbrain.experiments.results.store.harms import Exit, InjectedStep, StepRow

ROWS = tuple(StepRow(steps=(InjectedStep(name, name),), begin_ms=5_000) for name in ("kill", "pause"))
AT_START, USUAL, USUAL_LOSS = harm(count=1), harm(count=2), grave("lost", count=3)
IN_FIRST, IN_SECOND, IN_NONE = harm(count=4, row=1), harm(count=5, row=2), harm(count=6)
LOSS = grave("lost", count=7, row=1)
FULL = run(
    IN_FIRST,
    IN_SECOND,
    IN_NONE,
    LOSS,
    replace(failover(1), row=1),
    replace(failover(2), row=2),
    replace(failover(3), spans_ms=((0, 3_000),)),  # the first election
    rows=ROWS,
    disturbed_from_ms=5_000,
    start_harms=(AT_START,),
    usual_harms=(USUAL, USUAL_LOSS),
    exits=(
        Exit(server="n1", status=1, count=1, at_ms=1),
        Exit(server="n2", status=1, count=1, at_ms=6_000, fault="pause", row=2),
    ),
)


@pytest.mark.parametrize(
    ("select", "harms", "outages_s", "exited", "is_usual"),
    [
        (design_cell.before_faults, [2], [], ["n1"], True),
        (design_cell.whole, [4, 5, 6, 7], [1, 2, 3], ["n2"], False),
        (design_cell.at_the_end, [7, 3], [], [], False),
        (design_cell.without_faults, [2, 3, 4, 5, 6, 7], [1, 2, 3], ["n1", "n2"], True),
    ],
)
def test_each_kind_of_row_covers_its_part(select, harms, outages_s, exited, is_usual):
    cell = select([FULL])
    (part,) = cell.run_cells
    assert [covered.count for covered in part.harms] == harms
    assert [outage.length_ms / 1e3 for outage in part.outages] == outages_s
    assert [ended.server for ended in part.exits] == exited
    assert cell.is_usual == is_usual


def test_all_steps_together_have_every_row():
    part = whole([FULL]).typical
    assert (part.rows, part.step_count, part.outage_ms) == ((1, 2), 2, 3_000)


@pytest.mark.parametrize(("lengths_s", "typical_s"), [((3, 9, 1, 5, 8), 5), ((9, 1), 9)])
def test_the_typical_run_is_the_middle_one_or_the_worse_of_two(lengths_s, typical_s):
    cell = whole([run(harm(seconds=seconds)) for seconds in lengths_s])
    assert cell.typical.harms[0].length_ms == 1_000 * typical_s


@pytest.mark.parametrize("harmed", [1, 2, 4])
def test_a_topic_counts_the_runs_that_have_it(harmed):
    cell = whole([run(harm()) if seed < harmed else run() for seed in range(4)])
    failures = on_topic(cell, "failed")
    assert failures.runs == harmed


def test_cells_sort_by_losses_then_by_harm_then_by_what_else_they_say():
    ended = Exit(server="n1", status=1, count=1, at_ms=6_000, fault="kill")
    mildest_first = [
        result(),
        result(failover(1)),
        whole([run(exits=(ended,))]),
        result(harm(seconds=1), grave("lost", count=9, lacking=("n1",))),
        result(harm(seconds=9)),
        result(grave("lost", count=1)),
    ]
    gravities = [cell.gravity for cell in mildest_first]
    assert gravities == sorted(set(gravities))
