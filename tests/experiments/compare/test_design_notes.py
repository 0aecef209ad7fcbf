"""The legend and the doubts below the table of designs."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import compared, stored
from support.stores.made_harms import grave, run

from splitbrain.experiments.compare.answer.doubts import ONE_SEED
from splitbrain.experiments.compare.designs.cases import Case
from splitbrain.experiments.compare.designs.notes import OTHER_SEEDS, filtered_line, notes_of
from splitbrain.experiments.compare.designs.rows import DesignRow
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.harms.cells.design_cell import at_the_end
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.readings import LOST

COMPARISON = compared("latency_p99_ms", [10, 30], [25, 20])  # two seeds can't decide this
MEDIANS = "medians over the seeds"
DOUBLED = grave("doubled", count=3)


def case(*harms, metrics=None, valid=True, **impact):
    plan, summary = run(*harms, **impact)
    plan.final = {}
    runs = [Run(plan, replace(summary, metrics=metrics or {}, verdicts={"set": Verdict(valid=valid, checked=1)}))]
    return Case("kill", is_calm=False, runs=runs, at_the_end=at_the_end(runs))


def row(title, *cases, seeds=(1, 2), checks=None, **fields):
    runs = [stored(seed, verdicts=checks or {}) for seed in seeds]
    plain = DesignRow(title, title, title, "", runs, cases or [case()], None, (), is_spared=False)
    return plain._replace(**fields)


def verdict(*gaps, outcome="same"):
    return SimpleNamespace(outcome=outcome, not_compared=gaps)


def notes(*rows, has_outcomes=True, **of_comparison):
    return list(notes_of(replace(COMPARISON, **of_comparison), rows, has_outcomes=has_outcomes))


def test_one_seed_is_a_doubt_only_if_no_row_has_more():
    assert notes(row("a", seeds=[1]), row("b", seeds=[1, 1])) == [ONE_SEED]
    assert notes(row("a", seeds=[1]), row("b"), has_outcomes=False) == [MEDIANS, OTHER_SEEDS]


def test_the_legend_names_the_worst_scenario_if_any_row_has_several():
    worst = "each value is from the worst scenario, unless its title says without a fault"
    assert notes(row("a"), row("b", case(), case())) == [f"{worst}; {MEDIANS}"]


@pytest.mark.parametrize(
    ("checks", "phrase"),
    [
        ({"x": True, "y": True}, "; checks x and y pass in all"),
        ({"x": False, "y": True}, "; check y passes in all"),
        ({"x": "unknown"}, ""),
    ],
)
def test_the_legend_names_the_checks_that_every_run_passes(checks, phrase):
    assert notes(row("a", checks={"x": True, "y": True}), row("b", checks=checks)) == [MEDIANS + phrase]


PROVEN, UNCHECKED = case(has_all_writes=True), case(checks_losses=False)
HIDING = case(metrics={"writes_lost": 0, "writes_lost_is_bound": 1})


@pytest.mark.parametrize(
    ("first", "second", "phrase"),
    [
        (UNCHECKED, UNCHECKED, "; lost writes were not checked: add `final: {}`"),
        (PROVEN, UNCHECKED, "; lost writes were not checked for b: add `final: {}`"),
        (PROVEN, PROVEN, "; no write lost in any"),
        (HIDING, PROVEN, "; no loss found in any, but a register can hide lost writes; use the workload `set`"),
        (PROVEN, case(DOUBLED), "; no loss found in any"),
        (case(valid="unknown"), case(DOUBLED), ""),
        (case(grave("lost", count=1)), case(DOUBLED), ""),
        (PROVEN, case(), ""),
    ],
)
def test_the_legend_says_no_more_of_losses_than_all_runs_prove(first, second, phrase):
    assert notes(row("a", first), row("b", second), requested=()) == [MEDIANS + phrase]


def test_one_unchecked_scenario_leaves_its_row_unchecked():
    (legend,) = notes(row("a", PROVEN, UNCHECKED), row("b", PROVEN, PROVEN), requested=())
    assert legend.endswith("lost writes were not checked for a: add `final: {}`")


@pytest.mark.parametrize(("metrics", "phrase"), [(("x",), ""), (("x", LOST), "; no write lost in any")])
def test_losses_are_explained_beside_chosen_metrics_only_if_they_are_among_them(metrics, phrase):
    assert notes(row("a", PROVEN), requested=metrics) == [MEDIANS + phrase]


@pytest.mark.parametrize(("titles", "listed"), [("bb", "b"), ("cbd", "c, b and d"), ("bcde", "b, c and 2 more")])
def test_rows_that_lost_runs_to_the_filters_are_named_once_each(titles, listed):
    rows = [row("a"), *(row(title, filtered_out=1) for title in titles)]
    line = f"the filters left out some runs of {listed}; the rest may make a design look better"
    assert notes(*rows) == [MEDIANS, line]
    assert filtered_line(rows[:1]) == ""


def test_outcomes_rest_on_shared_seeds_only_if_there_are_both():
    rows = row("a"), row("b", seeds=[2, 3])
    unpaired = tuple(replace(metric, pairs=0) for metric in COMPARISON.metrics)
    assert notes(*rows) == [MEDIANS, f"{OTHER_SEEDS}; outcomes use only the shared seeds"]
    assert notes(*rows, has_outcomes=False) == [MEDIANS, OTHER_SEEDS]
    assert notes(*rows, metrics=unpaired) == [MEDIANS, OTHER_SEEDS]
    assert notes(row("a"), row("b", seeds=[2, 1])) == [MEDIANS]


def test_rows_that_lack_the_same_failures_share_a_line():
    rows = row("a"), row("b", not_run=["kill"]), row("c", not_run=list("uvwxyz")), row("d", not_run=["kill"])
    assert notes(*rows) == [MEDIANS, "b and d: not run under kill", "c: not run under u, v, w, x and 2 more"]


def test_only_the_first_gap_is_named_and_not_for_a_row_with_other_faults():
    gaps = {"b": ["w"], "c": ["x", "y"], "d": ["z"], "e": ["y", "x"]}
    rows = [row("a"), *(row(title, verdict=verdict(*of_row)) for title, of_row in gaps.items())]
    expected = [MEDIANS, "with other faults than the baseline: b", "not all was compared for c and e: x"]
    assert notes(*rows, unequal={"b": ""}) == expected
    assert notes(*rows, unequal={"b": ""}, has_outcomes=False) == expected[:2]


def test_more_seeds_are_advised_for_a_shown_undecided_outcome_that_no_gap_explains():
    undecided = row("b", verdict=verdict(outcome="undecided"))
    _, advice = notes(row("a"), undecided)
    assert advice.startswith("more seeds are needed")
    assert notes(row("a"), undecided, has_outcomes=False) == [MEDIANS]
    assert notes(row("a"), row("b", verdict=verdict())) == [MEDIANS]
    assert notes(undecided, row("c", verdict=verdict("x"))) == [MEDIANS, "not all was compared for c: x"]
