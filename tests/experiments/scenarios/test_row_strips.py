"""Which time a strip covers, and where its heal stands, on evidence that is written out by hand."""

import pytest
from msgspec.structs import replace
from support.stores.made_evidence import Step, impact_of, made, outage
from support.stores.made_harms import run, under_row

from splitbrain.experiments.results.harms.evidence.file import write_evidence
from splitbrain.experiments.results.survival.strips import strip_series
from splitbrain.experiments.views.scenarios.row_strips import row_strips
from splitbrain.experiments.views.strips.marks import HEAL
from splitbrain.experiments.views.tables.table import HarmCell


def cells_of(folder, steps, hits):
    """A cell for each step of a run that is stored in the folder."""
    evidence = made(steps, hits)
    folder.mkdir(exist_ok=True)
    write_evidence(folder, evidence)
    empty = run()
    stored = empty._replace(summary=replace(empty.summary, dir=str(folder), impact=impact_of(evidence)))
    return [HarmCell((), under_row(row + 1, stored)) for row in range(len(steps))]


def drawn(*rows):
    """For each row of cells, its seconds and its strips of four marks, with `|` for the heal."""
    strips = row_strips(strip_series([[cell.design_cell for cell in cells] for cells in rows], 4))
    return [
        (round(length_ns / 1e9, 1), *(strip.replace(HEAL, "|") for strip in marks))
        for length_ns, marks in zip(strips.lengths_ns, strips.marks, strict=True)
    ]


@pytest.mark.parametrize(
    ("step", "hit", "expected"),
    [
        pytest.param(Step(5, 9), outage(5, 6.5), (4, "█▄··|"), id="until the heal"),
        pytest.param(Step(5, 9), outage(5, 13), (8, "██|██"), id="until the recovery"),
        pytest.param(Step(5, 5.5), outage(5, 13), (8, "█|███"), id="a brief fault"),
        pytest.param(Step(10), outage(10, 15), (20, "█··· "), id="never healed"),
    ],
)
def test_a_strip_begins_with_its_fault_and_holds_the_heal_and_the_harm(tmp_path, step, hit, expected):
    assert drawn(cells_of(tmp_path, [step], [hit])) == [expected]


@pytest.mark.parametrize(("second", "lengths_s"), [(Step(15, 20), [5, 5]), (Step(15, 25), [3, 10])])
def test_rows_share_a_scale_unless_it_grows_too_much(tmp_path, second, lengths_s):
    cells = cells_of(tmp_path, [Step(5, 7), second], [outage(5, 8), outage(second.begin_s, second.begin_s + 1)])
    assert [length_s for length_s, _ in drawn(*([cell] for cell in cells))] == lengths_s


def test_the_design_with_the_longest_harm_sets_the_scale_and_one_that_did_not_run_has_no_strip(tmp_path):
    (short,) = cells_of(tmp_path / "short", [Step(5, 7)], [outage(5, 6)])
    (long,) = cells_of(tmp_path / "long", [Step(5, 11)], [outage(5, 13)])
    assert drawn([short, long, HarmCell(())]) == [(8, "▄|···", "███|█", "")]
