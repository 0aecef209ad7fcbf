"""The page of one run, in a browser."""

import re
from pathlib import Path

import pytest
from support.command import SMALL, splitbrain, write
from support.stores.damage import without_checksums
from support.stores.made_runs import made_run
from support.waiting import until

from splitbrain.actors.history import Invoke, Return
from splitbrain.cluster.journal import FaultHealed, FaultInjected, Journal
from splitbrain.experiments.results.opening import find_run, open_run
from splitbrain.experiments.results.store import StoredRun, load_recording

pytestmark = pytest.mark.costly

SPLIT = """\
name: split
description: Two sides, each with a leader of its own.
cluster: {nodes: 5, latency: lan}
system: {bully: {heartbeat: 100ms, timeout: 500ms}}
workload: {register: {clients: 4, rate: 50/s, keys: 4, mix: {read: 50%, write: 50%}, timeout: 1s}}
duration: 6s
warm_up: 1s
seed: 1
record: messages
chaos: [{at: 2s, partition: {halves: random}, for: 3s}]
check: [election-safety, linearizable]
"""


def page_of(stored: StoredRun, folder: Path) -> Path:
    """Make the page of a run."""
    said = splitbrain("report", stored.path, "-o", folder / f"{stored.origin.run}.html", "--json")
    assert said.code == 0, said.err
    return Path(said.document["report"])


@pytest.fixture(scope="module")
def quiet(tmp_path_factory):
    """A small Raft with one crash: its run and its page."""
    folder = tmp_path_factory.mktemp("quiet")
    splitbrain("run", write(folder, SMALL), store=folder / "runs")
    stored = find_run(folder / "runs", "@last")
    return stored, page_of(stored, folder)


@pytest.fixture(scope="module")
def split(tmp_path_factory):
    """An election without a quorum, with its messages: its run and its page."""
    folder = tmp_path_factory.mktemp("split")
    splitbrain("run", write(folder, SPLIT), store=folder / "runs")
    stored = find_run(folder / "runs", "@last")
    assert stored.summary.verdicts["election-safety"].valid is False
    return stored, page_of(stored, folder)


def domain(seen, panel="latency"):
    """The least and the greatest time below a chart."""
    texts = seen.page.locator(f"[data-chart={panel}] .axis text").all_text_contents()
    times = [float(text.removesuffix(" s")) for text in texts if re.fullmatch(r"[\d.]+( s)?", text)]
    return min(times), max(times)


@pytest.mark.slow
def test_the_page_opens_without_an_error_and_asks_for_nothing(quiet, split, browser):
    for _, page in (quiet, split):
        seen = browser.open(page)
        assert (seen.said, seen.asked) == ([], [])


def test_every_fault_is_a_band_in_each_chart(quiet, browser):
    stored, page = quiet
    faults = load_recording(stored.path).faults
    assert faults
    seen = browser.open(page)
    for chart in ("latency", "throughput", "availability", "roles"):
        assert seen.count(f"[data-chart={chart}] .band") == len(faults)
    assert seen.count("[data-chart=faults] .fault") == len(faults)


def test_every_operation_is_a_dot_or_a_cross_and_every_server_a_lane(quiet, browser):
    stored, page = quiet
    recording = load_recording(stored.path)
    seen = browser.open(page)
    paths = seen.page.locator("[data-chart=latency] .dots").evaluate_all("all => all.map(one => one.getAttribute('d'))")
    drawn = sum(len(re.findall(r"M", path)) for path in paths)
    assert drawn == sum(one.intended_ns < recording.duration_ns for one in (*recording.history, *recording.abandoned))
    assert seen.count("[data-chart=roles] .role-lane") == recording.topology.server_count


def test_a_run_without_anything_in_it_says_so(tmp_path, browser):
    stored = made_run(tmp_path / "runs", 0, faults=0)
    seen = browser.open(page_of(stored, tmp_path))
    assert (seen.said, seen.asked) == ([], [])
    for section in ("verdicts", "latency", "messages", "faults"):
        assert seen.count(f"#{section} .empty") == 1
    assert "no operation was measured" in seen.page.locator("[data-chart=latency]").text_content()


@pytest.mark.slow
def test_a_finger_points_and_moves(split, browser):
    seen = browser.open(split[1], width=390, has_touch=True)
    chart = seen.page.locator("[data-chart=latency] .surface")
    chart.scroll_into_view_if_needed()
    chart.tap()
    assert seen.page.locator(".tip").is_visible()


@pytest.mark.slow
def test_tab_reaches_the_charts_and_every_control_has_a_name(split, browser):
    seen = browser.open(split[1])
    reached = set()
    for _ in range(seen.count("a, button, input, select, summary, [tabindex]")):
        seen.page.keyboard.press("Tab")
        reached.add(seen.page.evaluate("document.activeElement.id || document.activeElement.dataset.part || ''"))
    assert {"theme", "panels", "frame"} <= reached
    nameless = (
        """all => all.filter(one => !(one.textContent || one.ariaLabel || one.labels?.length || one.title)).length"""
    )
    assert seen.page.locator("button, input, select, a").evaluate_all(nameless) == 0


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_the_page_follows_the_systems_colours_and_the_button_overrides_them(quiet, browser, scheme):
    seen = browser.open(quiet[1], scheme=scheme)
    light = "getComputedStyle(document.body).backgroundColor === 'rgb(255, 255, 255)'"
    assert seen.page.evaluate(light) is (scheme == "light")
    seen.page.locator("#theme").click()  # light
    assert seen.page.evaluate(light) is True
    seen.page.locator("#theme").click()  # dark
    assert seen.page.evaluate(light) is False


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("width", [390, 768, 1280])
def test_the_page_is_never_wider_than_the_screen(split, browser, width):
    seen = browser.open(split[1], width=width)
    assert seen.page.evaluate("document.documentElement.scrollWidth") <= width
    assert seen.said == []


@pytest.mark.slow
def test_nothing_moves_by_itself_where_motion_is_unwanted(split, browser):
    seen = browser.open(split[1], reduced_motion="reduce")
    assert seen.page.evaluate("getComputedStyle(document.documentElement).scrollBehavior") == "auto"
    assert seen.page.evaluate("document.getAnimations().length") == 0


def test_the_page_tells_all_but_the_charts_without_its_script(split, browser):
    seen = browser.open(split[1], java_script_enabled=False)
    assert seen.text("#outcome strong") == "Not ok: election-safety, linearizable"
    assert seen.count("#violations .interval") > 0


def test_a_page_prints_without_its_bar(quiet, browser):
    seen = browser.open(quiet[1])
    seen.page.emulate_media(media="print")
    assert not seen.page.locator(".bar").is_visible()
    assert seen.page.locator("[data-chart=latency] svg").is_visible()


def test_a_run_that_was_cut_off_is_shown_as_far_as_it_came(quiet, tmp_path, browser):
    """Its journals are all there is; the same operations come out of them."""
    stored, _ = quiet
    whole = load_recording(stored.path)
    splitbrain("run", stored.path / "plan.json", store=tmp_path / "runs")
    cut = find_run(tmp_path / "runs", "@last")
    cut = cut_off(cut, whole)
    assert open_run(cut.path).state == "cut off"
    seen = browser.open(page_of(cut, tmp_path))
    assert seen.text("#outcome strong") == "Cut off"
    assert seen.count("[data-chart=latency] .band") == len(whole.faults)
    assert seen.said == []


def cut_off(stored, recording):
    """Take a finished run's tables and summary, and put a journal in their place, as a kill would have left it."""
    without_checksums(stored.path)
    for name in ("history.parquet", "events.parquet", "metrics.parquet", "summary.json", "verdicts.json"):
        (stored.path / name).unlink()
    (stored.path / "journal").mkdir()
    told = [(one.time_ns, one.node, one.event) for one in recording.events]
    for one in recording.history:
        invoke = Invoke(one.process, one.workload, one.function, one.key, one.value, one.intended_ns)
        told.append((one.invoke_ns, one.node, invoke))
        if one.ended_ns is not None:
            told.append((one.ended_ns, one.node, Return(one.process, one.outcome, one.result, one.error)))
    for one in recording.faults:
        told.append((one.injected_ns, -1, FaultInjected(one.number, one.fault, one.planned_ns, one.nodes, one.detail)))
        if one.healed_ns is not None:
            told.append((one.healed_ns, -1, FaultHealed(one.number)))
    order = {Return: 0}
    with Journal(stored.path / "journal" / "sim.msgpack", host="sim", origin_ns=0) as journal:
        for entry in sorted(told, key=lambda entry: (entry[0], order.get(type(entry[2]), 1))):
            journal.write(*entry)
    return stored


@pytest.mark.slow
def test_a_thousand_operations_and_their_messages(tmp_path, browser):
    stored = made_run(tmp_path / "runs", 1_000, messages=2_000)
    page = page_of(stored, tmp_path)
    seen = browser.open(page)
    assert (seen.said, seen.asked) == ([], [])
    assert page.stat().st_size < 1_000_000
    first_paint_ms(seen)


@pytest.mark.slow
@pytest.mark.timeout(600)
def test_a_million_operations_make_a_page_below_5_mb(tmp_path, browser, capsys):
    stored = made_run(tmp_path / "runs", 1_000_000, messages=300_000, faults=6)
    page = page_of(stored, tmp_path)
    seen = browser.open(page)
    assert (seen.said, seen.asked) == ([], [])
    size_mb, paint_ms = page.stat().st_size / 1e6, first_paint_ms(seen)
    with capsys.disabled():
        print(f"\na page of 1,000,000 operations: {size_mb:.2f} MB, first paint after {paint_ms:.0f} ms")
    assert size_mb < 5
    times = seen.page.locator("#spacetime option").all_inner_texts()
    assert times == sorted(times, key=lambda text: float(text.split(" at ")[1].split(" s")[0]))
    assert page_of(stored, tmp_path).read_bytes() == page.read_bytes()


def first_paint_ms(seen) -> float:
    """As the browser measured it, from the start of the navigation; asked for until it has painted.

    Asked from here: the page's own policy forbids a predicate that the browser would evaluate again by itself.
    """
    query = "performance.getEntriesByName('first-contentful-paint').map(e => e.startTime)"
    return until(lambda: seen.page.evaluate(query), "the first paint")[0]
