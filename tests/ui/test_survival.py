"""The table of designs under scenarios, and the curve of a number, in a report, in the UI and on a dashboard."""

import json
import re

import pytest
from support.command import splitbrain, write

from splitbrain.experiments.results.store.index import entries

DESIGNS = """
name: designs
system: raft
workload: {register: {rate: 30/s, timeout: 200ms}}
duration: 4s
warm_up: 1s
variants: {one: {cluster: {nodes: 1}}, three: {cluster: {nodes: 3}}}
scenarios:
  calm: []
  crash: {title: <i>crash</i>, chaos: [{at: 1500ms, crash: {nodes: n1}, for: 1s}]}
"""
DISK = "{name: disk, system: raft, workload: {register: {rate: 30/s}}, duration: 1s}"


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    folder = tmp_path_factory.mktemp("designs")
    for text in (DESIGNS.replace("crash: {nodes: n1}", "clock_jump: {nodes: n1, by: 1ms}"), DESIGNS):
        said = splitbrain("run", write(folder, text), store=folder / "runs")
        assert said.code == 0, said
    return folder / "runs"


def check_periods_add_up(said, periods):
    """An outage that goes on after the heal has a part in two periods."""
    if outage := re.fullmatch(r"outage for (\S+ s) \((\d+) failed\)", said):
        assert f"{outage[1]} in all" in periods
        assert sum(map(int, re.findall(r"(\d+) failed", periods))) == int(outage[2])
    else:
        assert said.removesuffix(")") in periods


@pytest.mark.slow
def test_each_cell_opens_its_own_run_by_the_keyboard_on_a_phone(visit, store):
    runs = {(one.variant, one.matrix["scenario"]): one for one in entries(store)}
    page = visit(store, f"/group?id={runs['one', 'calm'].group}", width=420)
    assert page.inner_text(".cell:visible h2") == "one: <i>crash</i>"
    page.focus(".harms [aria-pressed=true]:visible")
    moves = {"Up": ("one", "calm"), "Right": ("three", "calm"), "Down": ("three", "crash"), "Left": ("one", "crash")}
    for key, (design, scenario) in moves.items():
        page.keyboard.press(f"Arrow{key}")
        run = runs[design, scenario]
        if scenario == "crash" and (caption := page.inner_text(".harms :focus span")) != "no impact":
            said = page.get_attribute(".harms :focus .phrases", "title").partition("; ")[0]
            assert said.startswith(caption.replace("100% of", "all"))
            check_periods_add_up(said, page.inner_text(".cell:visible .harm-list"))
        assert page.locator(f".cell:visible a[href*='{run.run}']").count() == 1
        assert page.locator(".scene .bands i").count() == (scenario == "crash")
        assert ("n3" in page.text_content(".cluster:not(.unchosen)")) == (design == "three")
    assert page.evaluate("document.documentElement.scrollWidth") == 420
    page.keyboard.press("ArrowUp")
    page.reload()
    assert page.inner_text(".cell:visible h2") == "one: without a fault"


@pytest.mark.slow
def test_the_report_of_two_groups_opens_with_the_cell_that_changed(chromium, store, tmp_path):
    assert splitbrain("report", "designs~1", "designs", "-o", tmp_path / "page.html", store=store).code == 0
    with chromium.new_page() as page:
        page.goto((tmp_path / "page.html").as_uri())
        assert "worse" in page.inner_text("#outcome")
        assert page.locator(".harms [aria-pressed=true]:visible [data-layer=failed]").count() == 1
        names = ["one, crash.fault=clock_jump", "one, crash.fault=crash"]
        assert page.locator(".scene .block button").all_inner_texts() == names


@pytest.mark.costly
def test_a_dashboard_opens_with_the_scenario_that_did_most_harm(store, tmp_path):
    pushed = splitbrain("grafana", "push", "designs", "--out", tmp_path, "--json", store=store).document
    variables = json.loads((tmp_path / pushed["dashboards"][0]["file"]).read_text())["templating"]["list"]
    assert [one["current"]["value"] for one in variables if one["name"] == "matrix"] == [["scenario=crash"]]


@pytest.mark.slow
def test_a_numeric_setting_opens_with_its_curve(visit, tmp_path):
    axes = "--over", "cluster.nodes=1,3", "--over", "cluster.fsync=20ms,500us,5ms"
    assert splitbrain("sweep", write(tmp_path, DISK), *axes, store=tmp_path / "runs").code == 0
    page = visit(tmp_path / "runs", f"/group?id={entries(tmp_path / 'runs')[0].group}")
    assert page.locator("#curve .key").all_inner_texts() == ["nodes=1", "nodes=3"]
    chart = page.locator("svg[aria-label='p50 against fsync']")
    assert chart.locator("text.middle").all_text_contents() == ["500us", "5ms", "20ms"]
    assert chart.locator("circle").count() == 6


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("width", "selector"), [(420, "#facets select"), (700, "[data-name=started]")])
def test_the_menus_and_the_dates_of_the_runs_are_in_the_window(visit, store, width, selector):
    boxes = [one.bounding_box() for one in visit(store, width=width).locator(selector).all()]
    assert boxes
    assert all(box["x"] + box["width"] <= width for box in boxes)
