"""The rules by which views lay out a comparison: the scale of percentiles, what differs, notes, and JUnit's counts."""

from io import StringIO
from xml.etree import ElementTree

import pytest
from msgspec.structs import replace
from rich.console import Console
from support.stores.compared_runs import compared, side

from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.comparison import ShiftRow
from splitbrain.experiments.compare.sides.parameters import Difference
from splitbrain.experiments.pipeline.comparisons import markdown, print_comparison
from splitbrain.experiments.views.designs.texts import facts
from splitbrain.experiments.views.designs.usual_numbers import usual_numbers
from splitbrain.experiments.views.terminal.comparison_junit import junit
from splitbrain.experiments.views.terminal.shift_picture import COLUMNS, picture

P50 = "latency_p50_ms"


def shift(ratio, low=None, high=None):
    return ShiftRow(per_mille=999, of="b", a=10, b=10 * ratio, ratio=ratio, low=low, high=high, pairs=5)


def bar(*rows):
    """The first row's line of the scale, whose middle is column 18 and whose ends are 17 columns from it."""
    heading, line, *_ = picture(rows, "new")
    return line[len(heading) - COLUMNS :].rstrip()


@pytest.mark.parametrize(
    ("rows", "column"),
    [
        ([shift(2)], 35),
        ([shift(0.5)], 1),
        ([shift(2), shift(1 / 16)], 22),  # a quarter of the largest change
        ([shift(1.01)], 21),  # a fifth of the least extent
        ([shift(100), shift(10_000)], 35),  # the greatest extent
        ([shift(2), shift(1, 0.9, 3)], 29),  # the scale covers an interval
        ([shift(2), shift(4, 0.9, 1_000)], 22),  # but only twice as far as the largest change
    ],
)
def test_a_change_is_drawn_on_a_logarithmic_scale(rows, column):
    assert bar(*rows).index("o") == column


def test_an_interval_beyond_the_scale_ends_in_an_arrow():
    assert bar(shift(2, 1, 9)) == " " * 18 + "|-------o-------->"
    assert bar(shift(0.5, 0.1, 1)) == "<---------o-------|"


def test_long_titles_get_a_line_and_a_narrow_screen_no_scale():
    assert next(picture([shift(2)], "n" * 12, baseline="old")) == f"from old to {'n' * 12}:"
    heading, line = picture([shift(2)], "n" * 11, baseline="old", width=79)
    assert (heading.split(), line.split()[0]) == (["latency", "old", "n" * 11, "change"], "p99.9")
    assert "|" not in line


def plain():
    return compared(P50, [10], [10])


def differing(values_by_path):
    differs = [
        Difference(path=path, kind="parameter", values={"a": a, "b": b}) for path, (a, b) in values_by_path.items()
    ]
    return replace(plain(), heading="", differs=tuple(differs))


@pytest.mark.parametrize(
    ("values", "named"),
    [
        ({"cluster.nodes": (3, 5)}, "cluster.nodes (3, 5)"),
        ({"cluster.nodes": (3, 5), "variant": ("x", "y")}, "cluster.nodes (3, 5)"),
        ({"cluster.nodes": ([3], 5)}, "cluster.nodes"),
        ({"cluster.name": ("a", "b")}, "cluster.name"),  # the titles have the values
        ({"cluster.name": ("x" * 37, "y")}, f"cluster.name ({'x' * 37}, y)"),
        ({"cluster.name": ("x" * 38, "y")}, "cluster.name"),
        ({"cluster.nodes": (3, 5), "cluster.disks": (1, 2)}, "cluster.nodes and cluster.disks"),
        ({"cluster.nodes": (3, 5), "cluster.disks": (1, 2), "system.batch": (1, 2)}, "cluster and system"),
    ],
)
def test_the_first_line_says_less_of_each_setting_the_more_there_is_to_say(values, named):
    assert facts(differing(values)) == [f"the runs differ in {named}"]


def screen(comparison, **options):
    out = Console(file=StringIO(), width=100)
    print_comparison(out, comparison, **options)
    return out.file.getvalue().splitlines()


@pytest.mark.parametrize(("full", "shown"), [(False, ["one", "two"]), (True, ["one", "two", "three"])])
def test_the_first_screen_has_the_first_two_notes_and_counts_the_others(full, shown):
    lines = screen(replace(plain(), notes=("one", "two", "three")), full=full)
    assert [line.removeprefix("note: ") for line in lines if line.startswith("note: ")] == shown
    assert ("--full adds 1 more note" in lines) is not full


@pytest.mark.parametrize(("count", "more"), [(10, []), (13, ["and 3 more"])])
def test_markdown_lists_the_first_ten_differences(count, more):
    lines = markdown(differing({f"path{number}": (3, 5) for number in range(count)}), full=True).splitlines()
    assert [line for line in lines if line.startswith("| path")] == [
        f"| path{number} | 3 | 5 |" for number in range(10)
    ]
    assert [line for line in lines if line.startswith("and ")] == more


def test_markdown_has_all_notes_and_the_metrics_only_on_request():
    comparison = replace(plain(), notes=("one", "two", "three"), warnings=("slow",))
    assert {"Note: three", "> **Warning:** slow"} <= set(markdown(comparison).splitlines())
    assert ("|--:|" in markdown(comparison), "|--:|" in markdown(comparison, requested=True)) == (False, True)


def test_junit_counts_the_cases_of_each_side_and_a_lost_run_in_all():
    values = {"old": [10, 11, 12], "slow": [100, 111, 119], "fast": [1, 1.11, 1.19]}
    comparison = compare_sides([side(name, P50, ms) for name, ms in values.items()], metrics=[P50])
    suites = ElementTree.fromstring(junit(replace(comparison, lost=("a run\0",), warnings=("slow clients",))))
    assert [[suite.get(key) for key in ("name", "tests", "failures", "skipped")] for suite in suites] == [
        ["slow against old", "3", "2", "1"],  # a probable loss fails
        ["fast against old", "3", "1", "2"],  # a probable gain is skipped
    ]


@pytest.mark.parametrize(("has_cells", "count"), [(True, 1), (False, 2)])
def test_failed_checks_get_a_row_only_without_cells_and_failed_expectations_always(has_cells, count):
    results = {"verdicts": {"linearizable": False, "durable": True}, "expect": {"elections < 3": False}}
    comparison = replace(compared(P50, [10], [10], **results), named=())
    assert len(usual_numbers(comparison, [comparison], has_cells=has_cells, with_named=True)) == count
    assert usual_numbers(comparison, [comparison], has_cells=has_cells, with_named=False) == []
