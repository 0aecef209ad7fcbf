"""What holds for every kind of page: on a wide screen, on a phone, on paper and by keyboard."""

import shutil
from itertools import pairwise

import pytest
from support.command import ended, splitbrain, start, write
from support.laws.periods import interrupting
from support.releases import RELEASED

pytestmark = pytest.mark.costly

PAPER_PX = 703  # between the margins of A4
FILTER = "cluster.fsync < 5ms AND system.raft.election_timeout < 200ms"
OUTAGE = """\
name: outage
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 30/s, timeout: 500ms}}
duration: 5s
warm_up: 1s
chaos: [{at: 2s, for: 1s, kill: {nodes: leader}}]
final: {}
"""
SWEEP = f"""{OUTAGE}\
repeat: 2
matrix:
  system.raft.election_timeout: [150ms..300ms, 300ms..600ms, 500ms..1s]
  cluster.fsync: [1ms, 10ms]
expect: [availability > 90%, "latency_p50_ms[op=write] < 50ms"]
"""
REGIONS = """\
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
workload: {register: {rate: 30/s, keys: 2, timeout: 1s}}
duration: 5s
warm_up: 1s
"""
CUT = "[{at: 2s, for: 2s, region_cut: {region: eu-west-1}}]"
DESIGNS = f"""name: designs\n{REGIONS}chaos: {CUT}
variants:
  raft: {{system: raft}}
  one: {{system: {{dynamo: {{n: 3, r: 1, w: 1}}}}}}
  most: {{system: {{dynamo: {{n: 3, r: 2, w: 2, quorum: strict}}}}}}
"""
SCENARIOS = f"""name: scenarios\n{REGIONS}
variants:
  most: {{system: {{dynamo: {{n: 3, r: 2, w: 2, quorum: strict}}}}}}
  all: {{system: {{dynamo: {{n: 3, r: 3, w: 3, quorum: strict}}}}}}
scenarios:
  blink: [{{at: 2s, for: 100ms, pause: {{nodes: n1}}}}]
  cut: {CUT}
"""
STALE = f"name: stale\n{REGIONS}system: {{dynamo: {{n: 3, r: 1, w: 1}}}}\ncheck: [linearizable]\nrecord: messages\n"
KINDS = ("sweep", "filtered", "designs", "scenarios", "run", "ray", "interrupted", "damaged")


class Pages:
    """Makes the page of each kind when it is first needed."""

    def __init__(self, folder):
        self.folder = folder

    def __getitem__(self, kind):
        path = self.folder / f"{kind}.html"
        if not path.exists():
            store, *words = self._subject(kind)
            said = splitbrain("report", *words, "-o", path, store=store)
            assert said.code == 0, said.err
        return path

    def store_of(self, name, experiment):
        store = self.folder / name
        if not store.exists():
            store.mkdir()
            said = splitbrain("run", write(store, experiment), "--jobs", "1", store=store)
            assert said.code in (0, 1, 130), said.err
        return store

    def _subject(self, kind):
        """The store, and the arguments of `report`."""
        match kind:
            case "filtered":
                return self.store_of("sweep", SWEEP), "@last-group", "--where", FILTER
            case "ray":
                (run,) = RELEASED.glob("22c26c8/store/*-released-ray-*")
                shutil.copytree(run, self.folder / kind / run.name)
                return self.folder / kind, "@last"
            case "interrupted":
                with interrupting(1, 2.5):
                    return self.store_of(kind, OUTAGE), "@last"
            case "damaged":
                store = self.store_of(kind, DESIGNS)
                shutil.rmtree(max(store.glob("*/plan.json")).parent)  # `report` refuses a run whose files are corrupt
                return store, "@last-group"
        experiments = {"sweep": SWEEP, "designs": DESIGNS, "scenarios": SCENARIOS, "run": STALE}
        return self.store_of(kind, experiments[kind]), "@last-group"


@pytest.fixture(scope="module")
def pages(tmp_path_factory):
    return Pages(tmp_path_factory.mktemp("pages"))


def texts_where(seen, selector, condition="true"):
    """The texts of the visible elements that meet a condition on `element`.

    One call finds and reads them, since a chart may replace the rows of its table between two.
    """
    return seen.page.evaluate(
        f"""selector => [...document.querySelectorAll(selector)]
                .filter(element => element.checkVisibility() && ({condition}))
                .map(element => element.innerText)""",
        selector,
    )


def unfold(seen):
    seen.page.eval_on_selector_all("details", "all => all.forEach(details => { details.open = true; })")
    seen.page.evaluate("new Promise(done => setTimeout(done))")  # after the tasks that report the toggles
    seen.wait_until_drawn()


def on_paper(seen):
    seen.page.emulate_media(media="print")
    seen.wait_until_drawn()


def cut_off(seen):
    return texts_where(seen, ".scroll", "element.scrollWidth > element.clientWidth + 1")


def broken_words(seen):
    """The words of headings that begin on one line and end on the next."""
    return seen.page.evaluate("""() => {
        const broken = [], texts = document.createTreeWalker(document.querySelector("main"), NodeFilter.SHOW_TEXT);
        while (texts.nextNode()) {
            const text = texts.currentNode;
            if (!text.parentElement.closest("th, h1, h2, h3, .key, .row, .row-name")) continue;
            for (const word of text.data.matchAll(/[A-Za-z0-9]+/g)) {
                const range = new Range();
                range.setStart(text, word.index);
                range.setEnd(text, word.index + word[0].length);
                if (new Set([...range.getClientRects()].map(box => box.top)).size > 1) broken.push(word[0]);
            }
        }
        return broken;
    }""")


def is_in_view(seen, selector):
    box = seen.page.locator(selector).first.bounding_box()
    return 0 <= box["y"] < seen.page.viewport_size["height"]


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_a_wide_screen_shows_each_table_once_and_whole(browser, pages, kind):
    seen = browser.open(pages[kind])
    tables = texts_where(seen, "table:not(.block)")  # two periods may well have the same numbers
    assert len(set(tables)) == len(tables)
    assert not (seen.count(".designs") and seen.count(".harms.periods, #asked"))
    unfold(seen)
    assert cut_off(seen) == []
    assert texts_where(seen, ".note, .more, .about, .meaning, .remarks", "element.innerText.includes('`')") == []
    assert broken_words(seen) == []
    assert seen.said == []


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_a_phone_needs_no_sideways_scrolling_and_breaks_no_name(browser, pages, kind):
    seen = browser.open(pages[kind], width=390)
    unfold(seen)
    assert seen.page.evaluate("document.documentElement.scrollWidth") == 390
    assert broken_words(seen) == []
    assert texts_where(seen, ".legend", "getComputedStyle(element).position === 'sticky'") == []


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_paper_has_all_cells_and_headings_and_nothing_for_the_mouse(browser, pages, kind):
    seen = browser.open(pages[kind], width=PAPER_PX)
    unfold(seen)
    shown = "main :is(th, td, h2, h3)"
    on_screen = [text.split() for text in texts_where(seen, shown)]
    on_paper(seen)
    assert [text.split() for text in texts_where(seen, shown)] == on_screen
    assert cut_off(seen) == []
    assert texts_where(seen, "main :is(h2, h3)", "getComputedStyle(element).breakAfter !== 'avoid'") == []
    prose = " ".join(texts_where(seen, "main p, main .tools")).lower()
    assert [word for word in ("click", "drag", "point at", "arrow keys") if word in prose] == []


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_keys_reach_all_that_moves_and_zoom_the_charts(browser, pages, kind):
    seen = browser.open(pages[kind])
    assert texts_where(seen, ".scroll, .panels", "element.tabIndex < 0") == []
    if seen.count(".panels"):
        before = seen.page.inner_html(".panels")
        seen.page.press(".panels", "ArrowUp")
        seen.page.press(".panels", "Shift+ArrowRight")
        seen.wait_until_drawn()
        assert seen.page.inner_html(".panels") != before
        assert seen.text("[data-part=reading]").startswith("At ")


def test_the_first_sheet_names_the_filter_and_the_only_design(browser, pages):
    seen = browser.open(pages["filtered"], width=PAPER_PX)
    on_paper(seen)
    assert seen.text("#selection") == f"Filter: {FILTER}. It leaves out 5 of 6 designs."
    assert seen.text("#design") == "election_timeout=150ms..300ms fsync=1ms"
    assert is_in_view(seen, "#selection")


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("kind", ["sweep", "designs", "scenarios", "run"])
def test_the_first_screen_has_a_picture(browser, pages, kind):
    assert is_in_view(browser.open(pages[kind]), "svg.sweep, .cell-chart, svg.cluster")


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["sweep", "designs"])
def test_a_sort_by_latency_ascends_between_its_labels(browser, pages, kind):
    seen = browser.open(pages[kind])
    seen.page.get_by_role("button", name="p50", exact=True).click()
    rows = seen.page.evaluate("""() => {
        const column = document.querySelector(".designs [aria-sort]").cellIndex;
        return [...document.querySelector(".designs tbody").rows].map(row => [
            getComputedStyle(row.cells[0], "::before").content !== "none", parseFloat(row.cells[column].innerText)]);
    }""")
    assert any(has_label for has_label, _ in rows) == (kind == "designs")
    for (_, earlier_ms), (has_label, later_ms) in pairwise(rows):
        assert has_label or earlier_ms <= later_ms


@pytest.mark.slow
@pytest.mark.parametrize("width", [390, 1280])
def test_scenarios_begin_with_the_worst_failures_and_details_lead_back(browser, pages, width):
    seen = browser.open(pages["scenarios"], width=width, reduced_motion="reduce")
    seen.page.set_viewport_size({"width": width, "height": 500})
    worst, *others = texts_where(seen, ".harms tbody th")
    assert worst == "worst failure"
    assert texts_where(seen, ".worst b") == [others[-1]] * 2

    cell = seen.page.locator(".harms tbody tr:last-child button").first
    cell.press("Enter")
    address = seen.page.url
    assert is_in_view(seen, ".way-back:visible")
    seen.page.press(".way-back:visible", "Enter")
    assert cell.evaluate("cell => cell === document.activeElement")
    assert seen.page.url == address

    seen.page.locator(".harms tbody tr").nth(1).evaluate("row => row.scrollIntoView()")
    seen.wait_until_drawn()
    assert is_in_view(seen, ".harms thead")


@pytest.mark.slow
def test_the_focus_returns_to_the_link_that_opened_a_run(browser, pages):
    seen = browser.open(pages["sweep"])
    link = seen.page.locator(".squares a[href]").last
    link.press("Enter")
    seen.page.wait_for_selector(".back:focus")
    seen.page.keyboard.press("Enter")
    seen.page.wait_for_selector(".squares a:focus")
    assert link.evaluate("link => link === document.activeElement")


@pytest.mark.slow
def test_go_to_takes_a_time_with_its_unit(browser, pages):
    seen = browser.open(pages["run"])
    for typed, seconds in {"2s": 2, "3,5": 3.5, "1500 ms": 1.5}.items():
        seen.page.get_by_label("Go to a moment").fill(typed)
        seen.page.keyboard.press("Enter")
        assert float(seen.text("[data-part=reading]").split()[1]) == seconds


def test_a_violation_opens_with_its_operations_in_view_on_a_phone(browser, pages):
    seen = browser.open(pages["run"], width=390)
    picture = seen.page.locator(".intervals").first
    frame = picture.bounding_box()
    for bar in picture.locator(":is(.named, .stuck) rect").all():
        assert frame["x"] <= bar.bounding_box()["x"] < frame["x"] + frame["width"]


def test_a_dash_writes_only_the_page_to_standard_output(pages):
    said = ended(start("report", "@last", "-o", "-", store=pages.store_of("designs", DESIGNS)))
    assert said.out.startswith("<!doctype html>")
    assert said.out.endswith("</html>\n")
