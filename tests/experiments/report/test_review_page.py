"""A group's page as its reader gets it by mail: one file, with the variants over time and the pages of its runs."""

import json
import re
import shlex
import shutil
from html import unescape

import pytest
from support.command import splitbrain, write
from support.stores.damage import without_checksums
from support.stores.made_runs import made_run

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.pipeline import bundle
from splitbrain.experiments.pipeline.run_pages import users_of
from splitbrain.experiments.results.opening import find_group, open_run
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.views.report import overlay
from splitbrain.experiments.views.report.breaks import breaks
from splitbrain.experiments.views.report.meter_lines import meter_lines
from splitbrain.experiments.views.report.series import Bins

pytestmark = pytest.mark.costly

SHOP = """\
from splitbrain.nodes import Service, ServiceSettings


class Settings(ServiceSettings, frozen=True):
    stock: int = 1_000


class Shop(Service):
    settings_type = Settings
    sold = 0

    def on_buy(self, key, number):
        self.sold += 1
        self.node.count("sales")
        self.node.gauge("sold_since_start", self.sold)

    def check(self):
        assert self.sold <= self.settings.stock, f"item{self.sold} was <b>sold</b> twice"
"""
FILE = """\
name: shop
services:
  shop: {nodes: 1, use: shop.py:Shop}
workload: {calls: {clients: 4, rate: 40/s, mix: {buy: 100%}}}
duration: 3s
repeat: 2
check: [invariants]
variants:
  small:
    services.shop.with.stock: 50
    chaos: [{at: 500ms, pause: {nodes: random of shop}, for: 200ms}]
  large:
    chaos: [{at: 2s, crash: {nodes: random of shop}, for: 200ms}]
"""


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    folder = tmp_path_factory.mktemp("review")
    (folder / "shop.py").write_text(SHOP)
    said = splitbrain("run", write(folder, FILE), store=folder / "runs")
    assert said.code == 1, said.err
    return folder / "runs"


@pytest.fixture(scope="module")
def page(store, tmp_path_factory):
    path = tmp_path_factory.mktemp("mail") / "review.html"
    assert splitbrain("report", "@last-group", "-o", path, store=store).code == 0
    return path


def failed_runs(store):
    return sorted((run for run in find_group(store, "@last-group") if not run.summary.ok), key=lambda r: r.plan.seed)


def first_violation_ns(run):
    return run.summary.verdicts["invariants"].violations[0].time_ns


def test_the_page_refers_to_no_other_file(page):
    assert {address[:1] for address in re.findall(r' (?:href|src)="(?!data:)([^"]*)"', page.read_text())} == {"#"}


def test_a_reader_goes_from_the_answer_to_the_violation_and_back(store, page, browser):
    run, seen = failed_runs(store)[0], browser.open(page, width=390)
    assert re.search("small: .*was <b>sold</b> twice", seen.text("#failures"), re.DOTALL)
    assert seen.page.evaluate("document.documentElement.scrollWidth") <= 390
    seen.page.locator("#failures a").first.click()
    seen.page.locator(".back").wait_for()
    assert run.origin.run in seen.page.title()
    assert seen.page.locator(".break-first").get_attribute("data-at") == str(first_violation_ns(run))
    assert seen.count("[data-chart=latency] .break") == 1
    seen.page.locator("nav a", has_text="Details").click()
    seen.page.reload()
    seen.page.locator(".back").click()
    seen.page.locator("#failures").wait_for()
    assert (seen.count("#theme"), seen.said, set(seen.asked) - {page.as_uri()}) == (1, [], set())


def test_variants_share_an_axis_and_each_has_its_own_faults_and_marks(store, page, browser):
    seen = browser.open(page)
    assert [seen.count(f"[data-chart={name}] [data-series]") for name in overlay.CHARTS] == [2] * 4
    assert "no response" in seen.page.locator("[data-chart=p99] .axis text").all_text_contents()
    assert (seen.count("[data-chart=faults] .fault"), seen.count("#overlay .band")) == (2, 0)
    assert seen.count(".break-first") == 2
    run = failed_runs(store)[1]
    seen.page.locator("[data-choice=Runs] select").select_option(str(run.plan.seed))
    assert seen.page.locator(".break-first").get_attribute("data-at") == str(first_violation_ns(run))
    assert seen.said == []


def test_the_lines_of_a_run_add_up_to_its_operations(store):
    run = next(run for run in find_group(store, "@last-group") if run.plan.variant == "large")
    with opened(run) as source:
        lines = overlay.timeline(source, users_of(source), 1_000_000_000)["lines"]
        answered = [was for (was,) in source.rows("answered", "intended_ns < 3e9")]
    unsent = run.summary.metrics.get("unsent", 0)
    assert (sum(lines["answered"]), sum(lines["errors"])) == (answered.count(True), answered.count(False) + unsent)
    assert sum(lines["errors"]) > 0


def test_own_counters_and_gauges_are_drawn_and_a_crash_clears_a_gauge(store, page, browser):
    run = next(run for run in find_group(store, "@last-group") if run.plan.variant == "large")
    with opened(run) as source:
        lines = meter_lines(source, Bins(50_000_000, 100))
    assert lines["sales"].values[-1] == run.summary.metrics["sales"]
    sold = lines["sold_since_start"].values
    assert (sold[40], sold[41:44]) == (run.summary.metrics["sold_since_start"], [None] * 3)
    seen = browser.open(page)
    assert [seen.count(f"[data-meter={name}] [data-series]") for name in lines] == [2, 2]


def test_the_suggested_replay_stops_at_the_violation(store, page):
    command = re.search(r"when invariants failed.*?<code[^>]*>(.*?)</code>", page.read_text())[1]
    said = splitbrain(*shlex.split(unescape(command))[1:], "--json", store=store)
    assert '"sold": 51' in json.dumps(said.document)


def test_a_verdict_of_a_release_gets_its_marks_from_the_events(store, tmp_path):
    run = failed_runs(store)[0]
    folder = shutil.copytree(run.path, tmp_path / run.path.name)
    without_checksums(folder)
    summary = json.loads((folder / "summary.json").read_text())
    del summary["verdicts"]["invariants"]["violations"]
    (folder / "summary.json").write_text(json.dumps(summary))
    (folder / "verdicts.json").write_text(json.dumps(summary["verdicts"]))
    with opened(open_run(folder)) as source:
        assert breaks(source)[0].at_ns == first_violation_ns(run)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("limit", "value", "pages", "said"),
    [
        ("MOST_RUNS", 1, 1, "reports of runs cover only 1"),
        ("MOST_BYTES", 1_000, 0, "omits the reports of 2 runs"),
        ("MOST_MESSAGES", 100, 2, "hold only some of their messages"),
    ],
)
def test_a_page_says_what_it_leaves_out(tmp_path, monkeypatch, limit, value, pages, said):
    for _ in range(2):
        made_run(tmp_path / "runs", 20, messages=80)
    monkeypatch.setattr(bundle, limit, value)
    splitbrain("report", "gmade", "-o", tmp_path / "page.html", store=tmp_path / "runs")
    text = (tmp_path / "page.html").read_text()
    assert said in text
    assert text.count("<template") == len(set(re.findall(r'href="#(run-\w+)"', text))) == pages


@pytest.mark.slow
def test_a_failed_check_without_a_time_is_named_instead_of_marked(tmp_path):
    verdict = Verdict(valid=False, checked=1, reason="lost", violations=(Violation(text="lost"),))
    run = made_run(tmp_path / "runs", 20, verdicts={"books_balance": verdict}, ok=False)
    splitbrain("report", run.path, "-o", tmp_path / "page.html")
    assert "not marked: books_balance." in (tmp_path / "page.html").read_text()
