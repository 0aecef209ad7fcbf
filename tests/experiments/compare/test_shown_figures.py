"""The figures that the forms of a comparison show: rows for reasons, ranges, the picture, and cases of JUnit."""

import io
from types import SimpleNamespace
from xml.etree import ElementTree

import pytest
from msgspec.structs import replace
from rich.console import Console
from support.stores.compared_runs import compared

from splitbrain.experiments.compare.answer.finding import Finding, Quote
from splitbrain.experiments.compare.comparison import ShiftRow
from splitbrain.experiments.compare.users.user_changes import Certainty, Undecided
from splitbrain.experiments.views.designs.sides import _rows_of_reasons
from splitbrain.experiments.views.designs.usual_numbers import NumberRow
from splitbrain.experiments.views.terminal.comparison_details import print_metrics
from splitbrain.experiments.views.terminal.comparison_junit import junit
from splitbrain.experiments.views.terminal.comparison_view import _short_names
from splitbrain.experiments.views.terminal.shift_picture import picture

FIGURES = {"a": "5 ms", "b": "9 ms"}
SLOWER = Finding("worse", Certainty.SURE, "users", "wait_p50_ms", "p50", FIGURES, (5, 9))


@pytest.mark.parametrize(
    ("finding", "shown", "rows"),
    [
        (SLOWER, {"a": "5 ms", "b": "9 ms (+80%)"}, []),
        (SLOWER, {"a": "5 ms", "b": "7 ms"}, ["p50, as compared"]),
        (SLOWER._replace(users="reads"), FIGURES, ["p50, reads"]),
        (SLOWER._replace(certainty=Certainty.POSSIBLE), {}, ["p50, may be chance"]),
        (SLOWER._replace(quote=Quote("", "slow (kill)", "5 ms", "9 ms", 5, 9)), {}, ["slow (kill)"]),
        (SLOWER._replace(quote=Quote("", "slow", "5 ms", "9 ms", 5, 9, is_in_table=True)), {}, []),
    ],
)
def test_a_reason_gets_a_row_unless_the_table_has_both_of_its_figures(finding, shown, rows):
    assert list(_rows_of_reasons(None, [finding], {"p50": NumberRow("p50", "p50", shown)})) == rows


def test_a_range_is_shown_even_if_only_one_side_has_one():
    out = Console(file=io.StringIO(), width=120)
    print_metrics(out, compared("latency_p50_ms", [5, 5, 5], [7, 9, 6]))
    assert "6..9" in out.file.getvalue()


@pytest.mark.parametrize(
    ("ratio", "low", "high", "bar"),
    [
        (2, None, None, "|" + " " * 16 + "o"),
        (0.5, None, None, "o" + " " * 16 + "|"),
        (2, 1, 100, "|-------o-------->"),
        (0.5, 0.01, 1, "<---------o-------|"),
    ],
)
def test_the_scale_reaches_to_the_change_or_twice_as_far_for_an_interval(ratio, low, high, bar):
    row = ShiftRow(per_mille=500, of="b", a=10, b=10 * ratio, ratio=ratio, low=low, high=high, pairs=3)
    _, line = picture([row], "b")
    assert line.startswith("median")
    assert line.endswith(f" {bar}")


@pytest.mark.parametrize(
    ("undecided", "tag"), [(Undecided(("p50",), ("p50",)), ["skipped"]), (Undecided(("p50",)), [])]
)
def test_junit_skips_the_users_only_if_they_may_be_worse_off(undecided, tag):
    comparison = replace(compared("elections", [1], [1]), undecided={"b": undecided})
    case = ElementTree.fromstring(junit(comparison)).find(".//testcase[@classname='compare.users']")
    assert [child.tag for child in case] == tag


@pytest.mark.parametrize(
    ("length", "labels", "is_short"), [(22, ("", "", ""), True), (21, ("", "", ""), False), (22, ("", "x", ""), False)]
)
def test_long_titles_that_are_only_settings_shrink_to_their_values(length, labels, is_short):
    titles = ("x", "y" * length, "z")
    settings = [SimpleNamespace(title="nodes", texts="357"), SimpleNamespace(title="w", texts="123")]
    names = SimpleNamespace(labels=labels, usual=(), titles=titles, settings=settings)
    found = _short_names(SimpleNamespace(names=names, sides="abc"), SimpleNamespace(designs=titles))
    assert found == (("nodes/w", ("3/1", "5/2", "7/3")) if is_short else None)
