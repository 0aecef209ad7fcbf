"""The pages of a group and of a comparison, in a browser."""

import pytest
from support.command import SMALL, splitbrain, write

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.pipeline.run_pages import users_of
from splitbrain.experiments.results.opening import find_group
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.views.report import overlay

pytestmark = pytest.mark.costly

VARIANTS = """\
variants:
  quick: {}
  slow: {cluster.fsync: 20ms}
repeat: 2
"""


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    """A group of two variants with two seeds each."""
    folder = tmp_path_factory.mktemp("several")
    text = SMALL.replace("[availability >= 1%]", "['slow.latency_p50_ms >= 2 * quick.latency_p50_ms']") + VARIANTS
    said = splitbrain("run", write(folder, text), store=folder / "runs")
    assert said.code == 0, said.out
    return folder / "runs"


@pytest.mark.slow
def test_a_group_shows_every_run_in_its_table_and_as_a_dot_of_each_metric(store, tmp_path, browser):
    said = splitbrain("report", "@last-group", "-o", tmp_path / "g.html", "--json", store=store)
    runs = find_group(store, "@last-group")
    assert (said.code, len(said.document["runs"])) == (0, 4)
    seen = browser.open(tmp_path / "g.html")
    assert (seen.said, seen.asked) == ([], [])
    assert seen.text("#ok") == "4 of 4 runs ok"
    assert "slow.latency_p50_ms >= 2 * quick.latency_p50_ms" in seen.text("#together")
    assert seen.page.locator("#runs tbody tr").count() == len(runs)
    strip = seen.page.locator("#distributions figure", has=seen.page.locator("h3", has_text="latency p50")).first
    assert strip.locator("circle").count() == len(runs)
    assert strip.locator(".strip-row").count() == 2
    assert seen.page.evaluate("document.documentElement.scrollWidth") <= 1280
    assert seen.page.locator("[data-curve]").count() == 2
    links = [link.get_attribute("href") for link in seen.page.locator("#runs tbody a").all()]
    assert links == [f"#run-{run.origin.run}" for run in runs]
    seen.page.locator("#runs > summary").click()
    seen.page.locator("#runs tbody a").last.click()
    seen.page.locator(".back").wait_for()
    assert runs[-1].origin.run in seen.page.title()
    phone = browser.open(tmp_path / "g.html", width=390)
    assert phone.page.evaluate("document.documentElement.scrollWidth") <= 390


@pytest.mark.slow
def test_a_comparison_shows_each_metric_and_each_percentile(store, tmp_path, browser):
    ids = [run.origin.run for run in find_group(store, "@last-group")]
    quick, slow = ids[0], ids[-1]
    said = splitbrain("report", quick, slow, "-o", tmp_path / "c.html", "--json", store=store)
    assert said.code == 0, said.err
    comparison = compare_sides([Runs(one, find_group(store, one)) for one in (quick, slow)])
    seen = browser.open(tmp_path / "c.html", width=390)
    assert (seen.said, seen.asked) == ([], [])
    assert seen.page.locator("#changes > div > .scroll tbody tr").count() == len(comparison.shown)
    assert seen.page.locator("#shift circle").count() == len(comparison.shift)
    assert seen.page.locator("#differences tbody tr").count() == len(comparison.differs)
    assert seen.page.evaluate("document.documentElement.scrollWidth") <= 390


REGIONS = """\
name: regions
cluster: {latency: aws-2025, regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
workload: {register: {rate: 30/s, mix: {read: 50%, write: 50%}}}
system: {dynamo: {n: 3, r: 1, w: 1}}
duration: 6s
chaos: [{at: 3s, for: 2s, region_cut: {region: eu-west-1}}]
check: []
variants: {one: {}, all: {system.dynamo.w: 3}}
"""


@pytest.fixture(scope="module")
def regions(tmp_path_factory):
    """A store with a group over three regions, and its page."""
    folder = tmp_path_factory.mktemp("regions")
    assert splitbrain("run", write(folder, REGIONS), store=folder / "runs").code == 0
    assert splitbrain("report", "@last-group", "-o", folder / "page.html", store=folder / "runs").code == 0
    return folder


@pytest.mark.parametrize("named", [{"region"}, {"function"}, {"region", "function"}])
def test_the_lines_of_regions_and_functions_add_up_to_the_whole(regions, named):
    with opened(find_group(regions / "runs", "@last")[0]) as source:
        drawn = overlay.timeline(source, users_of(source), 1_000_000_000)
    parts = [part for part in drawn["parts"] if {key for key in ("region", "function") if part[key]} == named]
    assert len(parts) > 1
    for name in ("answered", "errors"):
        lines = [part["lines"][name] for part in parts]
        assert [sum(values) for values in zip(*lines, strict=True)] == drawn["lines"][name]


@pytest.mark.slow
def test_the_first_screen_reaches_the_strips_and_a_menu_splits_the_charts(regions, browser):
    seen = browser.open(regions / "page.html", width=1360)
    strips = seen.page.locator("[data-part=strips]").bounding_box()
    assert strips["y"] + strips["height"] < 860
    assert seen.count("[data-part=strips] [data-layer=failed]") > 0
    assert "outage" in seen.text(".harms.periods")
    assert "all is a trade-off against one" in seen.text("#verdict")
    line, drawn = seen.page.locator("[data-chart=p50] [data-series=all]"), set()
    for menu, name in (("Region", ""), ("Region", "eu-west-1"), ("Operation", "write")):
        seen.page.locator(f"[data-choice={menu}] select").select_option(name)
        drawn.add(line.get_attribute("d"))
    assert (len(drawn), seen.said) == (3, [])


@pytest.mark.parametrize(("name", "answer"), [("@last-group", 'id="verdict"'), ("@last", 'id="outcome"')])
def test_a_page_has_its_answer_then_who_was_harmed_and_then_the_periods(regions, tmp_path, name, answer):
    splitbrain("report", name, "-o", tmp_path / "page.html", store=regions / "runs")
    page = (tmp_path / "page.html").read_text()
    parts = answer, "<h3>Who was affected, and when<", "<h2>Periods<", ">3-5 s: eu-west-1 cut off<", "<h2>Over time<"
    assert sorted(parts, key=page.index) == list(parts)


def test_a_group_without_requests_or_checks_has_no_empty_section_of_periods(tmp_path):
    file = write(tmp_path, "name: idle\nsystem: raft\ncluster: {nodes: 1}\nworkload: manual\nduration: 1s\nrepeat: 2\n")
    splitbrain("run", file, "--jobs", 1, store=tmp_path / "runs")
    splitbrain("report", "@last-group", "-o", tmp_path / "page.html", store=tmp_path / "runs")
    assert "<h2>Periods<" not in (tmp_path / "page.html").read_text()


def test_what_cannot_be_reported_is_told_in_one_line(store, tmp_path):
    unknown = splitbrain("report", "nosuch", store=store)
    assert (unknown.code, len(unknown.err.splitlines())) == (2, 1)
    folder = splitbrain("report", "@last", "-o", tmp_path / "no" / "such" / "page.html", store=store)
    assert (folder.code, len(folder.err.splitlines())) == (2, 1)
    assert "can't be written" in folder.err


def test_without_a_file_the_page_goes_into_the_runs_folder(store):
    said = splitbrain("report", "@last", "--json", store=store)
    assert said.document["report"] == str(find_group(store, "@last")[0].path / "report.html")
    assert said.document["bytes"] > 10_000
