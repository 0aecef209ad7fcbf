"""A page of designs with limits begins with the decision, which prints on one sheet. `Runs.plot` has its chart."""

import re
from itertools import combinations
from math import inf
from pathlib import Path
from statistics import median
from typing import NamedTuple
from xml.etree import ElementTree

import pytest
from support.command import splitbrain, write

from splitbrain import Runs, load_runs
from splitbrain.experiments.compare.designs.of_group import designs_of
from splitbrain.experiments.views.report.first_screen import judged_runs
from splitbrain.experiments.views.report.tradeoff.measures import trade_off

pytestmark = pytest.mark.costly

THREE = """\
name: three
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
variants:
  all: {system: {dynamo: {n: 3, r: 3, w: 3, quorum: strict}}}
  quorum: {system: {dynamo: {n: 3, r: 2, w: 2}}}
  one: {system: {dynamo: {n: 3, r: 1, w: 1}}}
workload: {register: {rate: 40/s, keys: 2, timeout: 500ms}}
duration: 3s
repeat: 3
chaos: [{at: 1s, for: 500ms, region_cut: {region: eu-west-1}}]
check: [linearizable]
expect: [availability >= 85%, latency_p50_ms < 400ms, stale_reads_share < 20%]
"""
SCENARIOS = THREE.replace("repeat: 3", "repeat: 2").replace("chaos:", "scenarios:\n  calm: []\n  cut:")
SCENARIOS = SCENARIOS.replace("latency_p50_ms < 400ms", 'latency_p99_ms < 400ms, "under calm: availability >= 99%"')
THIRTY = """\
name: thirty
description: Which quorums meet the objective?
cluster: {regions: {us-east-1: 2, eu-west-1: 2, ap-southeast-1: 1}}
system: {dynamo: {n: 5}}
matrix: {system.dynamo.r: [1, 2, 3, 4, 5], system.dynamo.w: [1, 2, 3], system.dynamo.quorum: [strict, sloppy]}
workload: {register: {rate: 20/s, keys: 2, timeout: 500ms}}
duration: 2s
scenarios: {calm: [], cut: [{at: 1s, for: 300ms, region_cut: {region: eu-west-1}}]}
expect: [availability >= 85%, latency_p50_ms < 200ms, stale_reads_share < 20%]
"""
BOXES = "elements => elements.map(element => element.getBoundingClientRect().toJSON())"


class Reported(NamedTuple):
    page: Path
    runs: Runs


def reported(folder, text):
    store = folder / "runs"
    splitbrain("run", write(folder, text), store=store)
    splitbrain("report", "@last-group", "-o", folder / "page.html", store=store)
    return Reported(folder / "page.html", load_runs(store=store))


@pytest.fixture(scope="module")
def three(tmp_path_factory):
    return reported(tmp_path_factory.mktemp("three"), THREE)


@pytest.fixture(scope="module")
def scenarios(tmp_path_factory):
    return reported(tmp_path_factory.mktemp("scenarios"), SCENARIOS)


@pytest.fixture(scope="module")
def thirty(tmp_path_factory):
    return reported(tmp_path_factory.mktemp("thirty"), THIRTY)


def readings(runs, title):
    """By the name of a design, its values on the axis with this title."""
    chart = trade_off(judged_runs(designs_of([run.stored for run in runs.runs])), {})
    (measure,) = (measure for measure in chart.measures if measure.title == title)
    return dict(zip(chart.names, measure.readings, strict=True))


def values(runs, variant, metric, scenario=None):
    chosen = [run for run in runs.runs if run.stored.plan.variant == variant]
    return [run.metrics[metric] for run in chosen if not scenario or run.stored.plan.scenario.name == scenario]


def test_a_mark_is_the_median_and_its_bar_the_range(three):
    for variant, reading in readings(three.runs, "availability").items():
        shares = values(three.runs, variant, "availability")
        assert reading.seeds[:3] == (median(shares), min(shares), max(shares))


@pytest.mark.slow
def test_a_mark_is_of_the_worst_scenario_to_which_the_limit_applies(scenarios):
    worst = readings(scenarios.runs, "availability")["all"]
    assert worst.seeds.median == median(values(scenarios.runs, "all", "availability", "cut")) < 0.9
    calm = readings(scenarios.runs, "availability under calm")["all"]
    assert calm.seeds.median == median(values(scenarios.runs, "all", "availability", "calm")) == 1


@pytest.mark.slow
def test_a_limited_percentile_counts_failed_requests_as_the_limit_does(scenarios):
    assert max(values(scenarios.runs, "all", "latency_p99_ms")) < 400
    assert readings(scenarios.runs, "latency p99")["all"].seeds.median == inf
    assert ">no response</text>" in scenarios.runs.plot("availability", "latency_p99_ms").svg


def test_a_plot_of_two_metrics_has_the_marks_of_the_page(three):
    svg = three.runs.plot("availability", "latency_p50_ms").svg
    ElementTree.fromstring(svg)
    (marks,) = re.findall(r'class="shown-pair"><svg[^>]*>(.*?)</svg></div>', three.page.read_text())
    assert marks in svg


def test_a_plot_of_an_unknown_second_metric_warns(three):
    with pytest.warns(UserWarning, match="no run has a metric 'latency'"):
        assert "Not drawn" in three.runs.plot("availability", "latency").svg


@pytest.mark.slow
def test_a_rejected_design_is_in_the_table_and_gets_no_banner(browser, three):
    seen = browser.open(three.page)
    assert seen.text("main > header h2") == "1 of 3 designs meets the expectations: quorum."
    assert "eu-west-1 cut off at 1 s for 500 ms" in seen.text("#decision")
    assert (seen.count(".decision .accepted"), seen.count(".design .mark.meets")) == (1, 1)
    assert seen.count(".design .mark.misses") == 2
    assert seen.count("#outcome, #ok, .unmet") == 0
    assert "Not linearizable" in seen.text("#comparison .anomaly")
    assert seen.said == []


@pytest.mark.slow
def test_the_budgets_have_all_designs_and_periods(browser, three):
    seen = browser.open(three.page)
    table = seen.page.locator("#budgets table").first
    assert "eu-west-1 cut off" in table.locator("thead").inner_text()
    rows = [row.split("\t") for row in table.locator("tbody tr").all_inner_texts()]
    assert len(rows) == 3
    for name, whole, *_ in rows:
        worst = min(values(three.runs, name.partition(",")[0], "availability"))
        assert float(whole.strip("✕%")) == pytest.approx(100 * (1 - worst) / 0.15, abs=0.5)


@pytest.mark.slow
def test_an_unmet_line_that_compares_designs_stands_beside_the_decision(browser, tmp_path):
    lines = "expect: [quorum.latency_p50_ms < one.latency_p50_ms, availability > 99.9% in 90% of runs, "
    seen = browser.open(reported(tmp_path, THREE.replace("repeat: 3", "").replace("expect: [", lines)).page)
    (unmet,) = seen.page.locator(".unmet").all_inner_texts()
    assert "quorum.latency_p50_ms" in unmet
    assert unmet in seen.text("#decision")


@pytest.mark.slow
def test_the_menus_choose_the_metrics(browser, three):
    page = browser.open(three.page).page

    def shown():
        return page.locator(".shown-pair > svg").get_attribute("aria-label")

    assert shown() == "latency p50 against availability"
    page.get_by_role("combobox", name="Vertical").press("ArrowDown")
    assert shown() == "stale reads against availability"
    page.get_by_role("combobox", name="Horizontal").select_option(label="stale reads")
    assert shown() == "availability against stale reads"
    page.get_by_role("combobox", name="Horizontal").select_option(label="availability")
    page.get_by_role("combobox", name="Vertical").select_option(label="latency p50")
    assert shown() == "latency p50 against availability"


@pytest.mark.slow
def test_without_a_script_the_chart_is_there_and_its_menus_are_not(browser, three):
    page = browser.open(three.page, java_script_enabled=False).page
    assert page.locator(".shown-pair > svg").is_visible()
    assert not page.locator(".tradeoff select").first.is_visible()


@pytest.mark.slow
@pytest.mark.parametrize("designs", ["three", "scenarios", pytest.param("thirty", marks=pytest.mark.slow)])
def test_the_decision_prints_on_one_sheet(browser, request, designs):
    page = browser.open(request.getfixturevalue(designs).page).page
    assert page.locator(".scroll:has(.decision)").evaluate("frame => frame.scrollWidth <= frame.clientWidth")

    def sheets(paper):
        return len(re.findall(rb"/Type /Page\b", page.pdf(format=paper)))

    page.evaluate("document.querySelectorAll('main > section').forEach(section => section.remove())")
    assert [sheets("A4"), sheets("Letter")] == [2, 2]  # the footer begins the next
    page.evaluate("document.querySelector('footer').remove()")
    assert [sheets("A4"), sheets("Letter")] == [1, 1]


@pytest.mark.slow
@pytest.mark.parametrize("width", [390, 1280])
def test_each_of_thirty_designs_has_a_label_that_covers_no_other(browser, thirty, width):
    page = browser.open(thirty.page, width=width).page
    for index in range(1, 4):
        page.get_by_role("combobox", name="Vertical").select_option(index=index)
        numbers = []
        for text in page.locator(".shown-pair .name").all_text_contents():
            for first, last in re.findall(r"(\d+)(?:\N{EN DASH}(\d+))?", text):
                numbers += range(int(first), int(last or first) + 1)
        assert sorted(numbers) == list(range(1, 31))
        for one, other in combinations(page.locator(".shown-pair :is(.name, .limit)").evaluate_all(BOXES), 2):
            overlap_across_px = min(one["right"], other["right"]) - max(one["left"], other["left"])
            overlap_down_px = min(one["bottom"], other["bottom"]) - max(one["top"], other["top"])
            assert min(overlap_across_px, overlap_down_px) <= 1
