"""How a block shares out its columns and its width, and when it may say that nothing was lost."""

import pytest
from msgspec.structs import replace
from support.stores.made_harms import grave, result, run

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.harms.cells.design_cell import whole
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.views.blocks.arranged import arranged, arranged_blocks
from splitbrain.experiments.views.blocks.bands import bands_of, bands_of_stacked
from splitbrain.experiments.views.blocks.block import Block, Blocks, Column, Entry, Group, Remark, single_column
from splitbrain.experiments.views.blocks.cluster import BlockCell, check_groups, loss_groups


def group(name, *widths):
    """A group of one column, with a form of each width."""
    widest, *narrower = widths
    return single_column(name, name, [Entry("x" * widest)])._replace(
        narrower=group(name, *narrower) if narrower else None
    )


def merged(block):
    (view,) = arranged_blocks(Blocks(("",), block))
    return view


def fitted(width, *groups, fit=bands_of):
    """By band, the width of each column. The names take 4 characters, and each column 2 more than it has."""
    bands = fit(Block("", ("raft",), groups, words=("",)), width)
    return [[len(form.columns[0].entries[0].text) for form in band if form.columns] for band in bands]


@pytest.mark.parametrize(
    ("width", "bands"), [(38, [[10, 20]]), (37, [[10, 6]]), (23, [[5, 6]]), (19, [[5, 6]]), (18, [[10], [6]])]
)
def test_groups_narrow_from_the_right_before_they_continue_below(width, bands):
    assert fitted(width, group("a", 10, 5), group("b", 20, 6)) == bands


def test_an_optional_group_goes_as_soon_as_another_is_narrowed():
    groups = group("a", 20, 5), group("b", 3).optional()
    assert (fitted(31, *groups), fitted(30, *groups), fitted(25, *groups)) == ([[20, 3]], [[20]], [[5]])


@pytest.mark.parametrize(("width", "widths"), [(68, [30, 30]), (67, [30, 10]), (47, [10, 10]), (27, [10, 5])])
def test_in_blocks_each_group_is_split_once_before_any_is_split_twice(width, widths):
    assert fitted(width, group("a", 30, 10, 5), group("b", 30, 10, 5), fit=bands_of_stacked) == [widths]


def test_in_blocks_the_group_with_the_higher_priority_is_the_first_to_widen():
    groups = group("a", 10, 5), group("b", 10, 5)._replace(priority=1)
    assert fitted(27, *groups, fit=bands_of_stacked) == [[5, 10]]


@pytest.mark.parametrize(("alike", "last_name"), [(10, "the other 10"), (9, "design 9")])
def test_many_equal_rows_become_the_others(alike, last_name):
    entries = [Entry("1")] * alike + [Entry("2")]
    designs = tuple(f"design {index}" for index in range(len(entries)))
    block = Block("", designs, (single_column("a", "a", entries),), words=("",) * len(designs))
    assert merged(block).bands[0].rows[-1].name == last_name


def test_a_remark_on_nearly_all_designs_names_the_exceptions():
    designs = tuple(f"design {index}" for index in range(9))
    remarks = tuple(Remark(index, "slow") for index in range(9) if index != 4)
    assert arranged(Block("", designs, (), ("-",) * 9, remarks)).remarks == ["all but design 4: slow"]


def texts(groups):
    (only,) = groups
    return [entry.text for entry in only.columns[0].entries]


def test_no_loss_is_a_zero_only_where_the_runs_show_it():
    loss = grave("lost", count=3)
    cells = [
        BlockCell(result(loss)),
        BlockCell(result()),
        BlockCell(None),
        BlockCell(result(grave("lost", is_unknown=True))),
        BlockCell(result(), usual=result(loss)),
        BlockCell(whole([run(), run(checks_losses=False)])),
    ]
    assert texts(loss_groups(cells)) == ["3", "0", "-", "unknown", "as without faults", "not checked"]


def test_a_check_passes_only_where_every_run_says_so():
    def judged(*results):
        runs = []
        for valid in results:
            plan, summary = run()
            verdicts = {} if valid is None else {"order": Verdict(valid=valid, checked=1)}
            runs.append(Run(plan, replace(summary, verdicts=verdicts)))
        return BlockCell(whole(runs))

    failing = BlockCell(whole([run(), run(grave("check", check="order"))]))
    cells = [failing, judged(True, True), judged(True, False), judged(True, None), judged(True, "unknown")]
    assert texts(check_groups(cells)) == [
        "fails in 1/2 runs",
        "passes",
        "fails, as without faults",
        "not checked",
        "unknown",
    ]


@pytest.mark.parametrize(
    ("alike", "name"),
    [
        ((0, 1), "every raft"),
        ((0, 1, 2), "every raft, dynamo w1"),
        ((0, 1, 2, 3), "every raft, every dynamo"),
        ((0, 4), "raft 1ms, log big"),  # a variant with a single design keeps that name
    ],
)
def test_all_designs_of_a_variant_have_one_name(alike, name):
    designs = ("raft 1ms", "raft 5ms", "dynamo w1", "dynamo w2", "log big")
    entries = [Entry("same" if index in alike else str(index)) for index in range(5)]
    remarks = tuple(Remark(index, "slow") for index in alike)
    variants = tuple(design.split()[0] for design in designs)
    view = merged(Block("", designs, (single_column("a", "a", entries),), ("",) * 5, remarks, variants=variants))
    assert view.bands[0].rows[0].name == name
    assert view.remarks == [f"{name}: slow"]


@pytest.mark.parametrize(("width", "bands"), [(40, ["abc"]), (39, ["ab", "c"]), (27, ["a", "b", "c"])])
def test_the_columns_of_a_group_that_is_too_wide_continue_below_under_its_title(width, bands):
    columns = tuple(Column(head, (Entry("x" * 10),)) for head in "abc")
    view = arranged(Block("", ("raft",), (Group("p50", "p50", columns),), words=("",)), width)
    assert ["".join(band.heads) for band in view.bands] == bands
    assert {part.title for band in view.bands for part in band.groups} == {"p50"}
