"""The rows of the table of designs, the worst case of each, and what `--full` adds in both of its forms."""

import io
from itertools import product

import pytest
from msgspec.structs import replace
from rich.console import Console
from support.stores.compared_runs import compared, side, stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.designs.cases import Case
from splitbrain.experiments.compare.designs.fewer_answers import answering_fewer, tiers_by_answers
from splitbrain.experiments.compare.designs.rows import DesignRow, rows_of
from splitbrain.experiments.compare.designs.values import SeedValue, Value
from splitbrain.experiments.compare.designs.worst_case import worst_case_column
from splitbrain.experiments.compare.sides.parameters import Difference
from splitbrain.experiments.compare.users.measures import MEDIAN
from splitbrain.experiments.compare.users.user_changes import CellChange, Certainty, Section, UserRow
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.pipeline.comparisons import markdown
from splitbrain.experiments.views.terminal.comparison_details import print_details


def worst(values_by_failure, better="lower"):
    cases = [Case(failure, failure == "calm", (), ()) for failure in values_by_failure]
    row = DesignRow("a", "a", "a", "", (), cases, None, (), is_spared=False)
    column = worst_case_column(
        "", "", [row], lambda case: values_by_failure[case.failure], better=better, metric="latency_p50_ms"
    )
    return column.values[0].whole_text


def value(median, *seeds, is_bad=False):
    seed_values = tuple(SeedValue(None, number, text=str(number)) for number in seeds)
    return Value(str(median), median, seed_values=seed_values, is_bad=is_bad)


@pytest.mark.parametrize(
    ("values", "better", "text"),
    [
        ({"calm": value(5), "kill": value(9), "cut": value(1), "pause": value(7)}, "lower", "9 (kill)"),
        ({"calm": value(5), "kill": value(9), "cut": value(1), "pause": value(7)}, "higher", "1 (cut)"),
        ({"calm": value(5), "kill": value(5)}, "lower", "5"),
        ({"calm": Value(), "kill": value(5)}, "lower", "5 (kill)"),
        ({"kill": value(5), "calm": value(5), "cut": value(1)}, "lower", "5 (calm)"),
        ({"kill": value(5, 5, 8), "cut": value(1, 1, 7)}, "lower", "5 (kill; worst 8)"),
        ({"kill": value(5, 5, 8), "cut": value(1, 1, 9)}, "lower", "5 (kill; worst 9, cut)"),
        ({"kill": value(5, is_bad=True), "cut": value(1, is_bad=True)}, "lower", "5 (kill; also cut)"),
        (
            {name: value(len(name), is_bad=True) for name in ("kill", "pause", "cut")},
            "lower",
            "5 (pause; also 2 others)",
        ),
    ],
)
def test_a_row_has_its_worst_case_and_names_the_failure(values, better, text):
    assert worst(values, better) == text


def test_a_design_that_answers_fewer_loses_by_one_point_and_ranks_lower_by_five():
    shares = (0.96, 0.8, 1, 0.995, 0.9)
    rows = rows_of(compare_sides([side(f"d{index}", "availability", [share]) for index, share in enumerate(shares)]))
    assert answering_fewer(range(5), rows) == {0, 1, 4}
    assert tiers_by_answers(rows) == [0, 2, 0, 0, 1]


def test_sides_that_share_variants_have_a_row_and_an_outcome_in_each():
    def runs(name, waits_ms):
        points = product(waits_ms, range(5))
        return Runs(
            name, [stored(seed, {"latency_p50_ms": waits_ms[variant]}, variant=variant) for variant, seed in points]
        )

    sides = [runs("old", {"x": 10, "y": 10}), runs("new", {"x": 30, "y": 2})]
    rows = rows_of(compare_sides(sides, metrics=["latency_p50_ms"]))
    outcomes = {(row.point, row.letter): row.outcome for row in rows}
    assert outcomes == {("x", "a"): "baseline", ("x", "b"): "worse", ("y", "a"): "baseline", ("y", "b"): "better"}
    assert [{run.plan.variant for run in row.runs} for row in rows] == [{"x"}, {"x"}, {"y"}, {"y"}]
    assert [row.usual_index for row in rows] == [0, 1, 2, 3]


def in_terminal(comparison):
    out = Console(file=io.StringIO(), width=120)
    print_details(out, comparison, by_name=False)
    return " ".join(out.file.getvalue().split())


def in_markdown(comparison):
    return " ".join(markdown(comparison, full=True).replace("|", " ").replace("*", "").split())


@pytest.mark.parametrize(("form", "shown"), [(in_terminal, 20), (in_markdown, 10)])
def test_the_details_have_each_sides_users_and_the_first_differences(form, shown):
    change = CellChange(2, Certainty.PROBABLE, 0, True)
    spreads = (over_seeds([3]), over_seeds([7]))
    row = UserRow("reads", 1, spreads, (None, change), quoted=spreads, minorities=(None, None))
    users = Section(MEDIAN.name, "latency p50 during kill", "during kill", "", 1, False, True, (row,))
    differs = tuple(
        Difference(path=f"key{index}", kind="parameter", values={"a": "old", "b": "new"}) for index in range(23)
    )
    text = form(replace(compared("elections", [1], [1]), users=(users,), differs=differs))
    assert "latency p50 during kill" in text
    assert "reads 3 ms 7 ms likely worse" in text
    assert f"key{shown - 1} old new and {23 - shown} more" in text


def test_the_details_list_the_unchanged_checks_by_their_result():
    verdicts = {"set": True, "order": False}
    text = in_terminal(compare_sides([Runs(name, [stored(verdicts=verdicts)]) for name in "ab"]))
    assert "passed on both: set failed on both: order" in text
