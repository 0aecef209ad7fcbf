"""Which time a strip covers, and where its heal stands, on evidence that is written out by hand."""

import pytest
from msgspec.structs import replace
from support.stores.made_evidence import Step, impact_of, made, outage
from support.stores.made_harms import run

from splitbrain.experiments.results.harms.cells.design_cell import whole
from splitbrain.experiments.results.harms.evidence.file import write_evidence
from splitbrain.experiments.results.survival.strips import strip_series
from splitbrain.experiments.views.scenarios.row_strips import row_strips
from splitbrain.experiments.views.strips.marks import HEAL
from splitbrain.experiments.views.tables.table import HarmCell


def cell_of(folder, steps, hits):
    """The cell of a run that is stored in the folder."""
    evidence = made(steps, hits)
    folder.mkdir(exist_ok=True)
    write_evidence(folder, evidence)
    empty = run()
    stored = empty._replace(summary=replace(empty.summary, dir=str(folder), impact=impact_of(evidence)))
    return HarmCell((), whole([stored]))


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
    assert drawn([cell_of(tmp_path, [step], [hit])]) == [expected]


@pytest.mark.parametrize(("second", "lengths_s"), [(Step(15, 20), [5, 5]), (Step(15, 25), [3, 10])])
def test_rows_share_a_scale_unless_it_grows_too_much(tmp_path, second, lengths_s):
    first_cell = cell_of(tmp_path / "first", [Step(5, 7)], [outage(5, 8)])
    second_cell = cell_of(tmp_path / "second", [second], [outage(second.begin_s, second.begin_s + 1)])
    assert [length_s for length_s, _ in drawn([first_cell], [second_cell])] == lengths_s
