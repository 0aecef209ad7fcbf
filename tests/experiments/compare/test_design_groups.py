"""How a group's runs become designs and cases, and the blocks and lines of their screen."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import PLAN, side, stored
from support.stores.made_periods import cut, failed, scenarios_of
from support.stores.made_runs import EXPERIMENT

from splitbrain.experiments.compare.designs.cases import Case, cases_by_letter
from splitbrain.experiments.compare.designs.of_group import designs_of, no_verdict, table_of_sides
from splitbrain.experiments.compare.designs.rows import DesignRow
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.views.blocks.block import Block, Blocks, Entry, Remark, single_column
from splitbrain.experiments.views.designs.blocks import DesignHarms, shown_blocks
from splitbrain.experiments.views.designs.screen import DesignScreen

METRIC = "latency_p99_ms"
COUNTS = Block("cut", ("a", "b"), (single_column("failed", "failed", [Entry("1"), Entry("2")]),), ("", ""))


@pytest.mark.parametrize(
    ("values_by_title", "medians"),
    [({"only": [9, 2, 4]}, [4]), ({"first": [9, 2, 4], "second": [1, 20, 7]}, [4, 7])],
)
def test_the_table_has_one_row_for_each_design_even_for_a_single_one(values_by_title, medians):
    designs = table_of_sides([side(title, METRIC, values) for title, values in values_by_title.items()], [METRIC])
    assert [row.title for row in designs.rows] == list(values_by_title)
    assert [column.numbers for column in designs.columns if column.name == METRIC] == [medians]


def test_designs_that_cannot_be_compared_have_the_reason_and_no_outcomes():
    assert no_verdict(ValueError("too few")) == {"sentences": ["No verdict: too few."], "outcomes": []}


def variants_in_matrix():
    """A calm variant and one with a fault, each with 3 and with 5 nodes."""
    (crash,) = plans_of_mapping(EXPERIMENT | {"chaos": [{"at": "5s", "crash": "leader"}]}, Changes()).plans
    runs = []
    for variant, chaos in (("calm", ()), ("crash", crash.chaos)):
        for nodes in (3, 5):
            runs.append(stored(variant=variant, chaos=chaos, matrix={"cluster.nodes": nodes}))
    return runs


def test_variants_that_differ_only_in_their_faults_are_no_designs():
    runs = variants_in_matrix()
    assert [list(design.runs) for design in designs_of(runs)] == [runs[0::2], runs[1::2]]


def test_such_variants_are_the_cases_of_a_design_if_they_have_ended():
    runs = variants_in_matrix()
    running = replace(runs[0], summary=None)
    cases = cases_by_letter({"a": [running, *runs[0::2]], "b": runs[1::2]})["a"]
    assert [(case.failure, case.is_calm) for case in cases] == [("calm", True), ("crash", False)]
    assert [[run.summary for run in case.runs] for case in cases] == [[runs[0].summary], [runs[2].summary]]


def at_places(place_count, point=""):
    """One design under `kill` at many places, of which the second is the worst, and under `cut` at one."""
    harms = scenarios_of(
        {"mild": [cut(failed(5, 6, every=2))], "kill": [cut(failed(5, 8, every=2))]}, with_measures=True
    )
    mild, kill = harms.rows
    rows = []
    for index in range(place_count):
        place = f"n{index}"
        cells = kill.cells if index == 1 else mild.cells
        rows.append(kill._replace(cells=cells, places=(place,), place_names=(place,), where=f"at {place}"))
    rows.append(mild._replace(titles=("cut",), names=("cut",)))
    made = stored(cluster=replace(PLAN.cluster, regions=("eu-west-1", "us-east-1")), first_leader="us-east-1")
    case = Case("kill", is_calm=False, runs=[Run(made.plan, made.summary)], at_the_end=None)
    row = DesignRow("a", "a", "a", point, [made], [case], None, (), is_spared=False)
    return DesignHarms([row], "nodes", harms._replace(rows=tuple(rows)))


def test_more_than_twelve_rows_of_harms_share_a_block_for_each_failure():
    assert len(shown_blocks(at_places(11)).titles) == 1 + 12
    calm, kill, cut = shown_blocks(at_places(12)).each()
    assert (calm.title, kill.title, cut.title) == ("without a fault", "kill", "cut")
    assert [entry.text for entry in kill.entries(0)] == ["n1", "152", "4 ms"]
    assert [entry.text for entry in cut.entries(0)] == ["-", "52", "4 ms"]


def test_a_block_is_titled_with_its_point_and_has_the_corner_of_the_table():
    _, _, cut = shown_blocks(at_places(1, point="large")).each()
    assert (cut.title, cut.corner) == ("large: cut", "nodes")


def test_only_the_block_without_a_fault_names_the_first_leader():
    calm, _, cut = shown_blocks(at_places(1)).each()
    assert calm.remarks == (Remark(0, "first leader in us"),)
    assert not any("leader" in remark.text for remark in cut.remarks)


def test_markdown_has_the_blocks_in_order():
    harmless = Blocks(("kill", "pause"), Block("", ("a", "b") * 2, (), ("no impact",) * 4))
    screen = DesignScreen([harmless], COUNTS, ())
    assert list(screen.block_markdown()) == ["", "**kill**: no impact", "", "**pause**: no impact"]


@pytest.mark.parametrize(("groups", "rows"), [(COUNTS.groups, ["| a | 1 |", "| b | 2 |"]), ((), [])])
def test_markdown_has_a_table_only_with_columns_and_the_order_as_its_first_note(groups, rows):
    screen = DesignScreen([], COUNTS._replace(groups=groups), ["medians"], order_note="sorted")
    lines = [line for line in screen.table_markdown() if line]
    assert lines[3:-2] == rows  # below the title and the heads
    assert lines[-2:] == ["sorted", "medians"]
    assert ("**cut**" in lines) == bool(groups)
