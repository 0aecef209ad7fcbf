"""Every chart has a button, and the file that it saves is plain SVG with the chart's texts and marks."""

import re
from collections import Counter
from xml.etree import ElementTree

import pytest
from support.command import splitbrain, write

from splitbrain.experiments.results.store.index import entries

pytestmark = pytest.mark.slow

PLAIN = {"svg", "title", "g", "defs", "clipPath", "pattern", "marker", "rect", "line", "path", "circle", "text"}
HOSTILE = "</text><script>a&b"
REGIONS = f"""
name: shop
system: raft
cluster: {{regions: {{us-east-1: 1, eu-west-1: 1, us-west-2: 1}}}}
workload: {{register: {{rate: 50/s}}}}
duration: 2s
warm_up: 500ms
record: messages
chaos: [{{at: 1s, crash: {{nodes: [n1]}}, for: 300ms}}]
description: "{HOSTILE}"
"""
# A drawing is any SVG but a legend's sign. Its button is in the nearest ancestor that has one, or follows that.
DRAWINGS = """() => {
  const buttons = [...document.querySelectorAll(".save-chart")];
  const chartOf = (button) => button.closest("figure, .stage > div")
    ?? button.closest(".harm-legend")?.parentNode ?? button.previousElementSibling;
  const shown = (root, selector) =>
    [...root.querySelectorAll(selector)].filter((element) => element.getClientRects().length);
  return shown(document, "main svg[role=img]").map((drawing) => ({
    label: drawing.getAttribute("aria-label"),
    button: buttons.findIndex((button) => chartOf(button).contains(drawing)),
    texts: shown(drawing, "text").map((text) => text.textContent),
    paths: shown(drawing, "path[d]").map((path) => path.getAttribute("d")),
    circles: shown(drawing, "circle").length,
  }));
}"""


def saved(page, button):
    """The name and the root of the file that the keyboard saves with a button."""
    with page.expect_download() as download:
        button.press("Enter")
    page.wait_for_timeout(110)  # Chromium drops downloads beyond ten a second
    return download.value.suggested_filename, ElementTree.parse(download.value.path()).getroot()


def named(root, name):
    return list(root.iter(f"{{http://www.w3.org/2000/svg}}{name}"))


def texts_of(root):
    return ["".join(text.itertext()) for text in named(root, "text")]


def assert_stands_alone(root):
    ids = {element.get("id") for element in root.iter()}
    for element in root.iter():
        assert element.tag.partition("}")[2] in PLAIN
        assert not {"class", "style", "href"} & set(element.attrib)
        for value in element.attrib.values():
            assert not re.search(r"var\(|currentcolor|rgba?\(|NaN|Infinity|undefined|%", value, re.IGNORECASE)
            assert set(re.findall(r"url\(#(.*)\)", value)) <= ids
    title, background, *_ = root
    assert title.text.split()[0] in texts_of(root)[0]
    assert [background.get(side) for side in ("width", "height")] == [root.get("width"), root.get("height")]


def assert_all_charts_are_saved(page):
    page.evaluate("document.querySelectorAll('details').forEach((part) => { part.open = true; })")
    page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")
    drawings = page.evaluate(DRAWINGS)
    assert drawings
    assert [drawing["label"] for drawing in drawings if drawing["button"] < 0] == []
    for number in sorted({drawing["button"] for drawing in drawings}):
        name, root = saved(page, page.locator(".save-chart").nth(number))
        assert re.fullmatch(r"\w+(-\w+)+\.svg", name)
        assert_stands_alone(root)
        parts = [drawing for drawing in drawings if drawing["button"] == number]
        paths = Counter(path.get("d") for path in named(root, "path"))
        assert Counter(text for part in parts for text in part["texts"]) <= Counter(texts_of(root)), name
        assert Counter(path for part in parts for path in part["paths"]) <= paths, name
        assert sum(part["circles"] for part in parts) <= len(named(root, "circle")), name


@pytest.mark.parametrize(("width", "scheme"), [(1280, "light"), pytest.param(390, "dark", marks=pytest.mark.slow)])
def test_every_chart_of_a_comparison_in_the_ui_is_saved(visit, swept, width, scheme):
    assert_all_charts_are_saved(visit(swept, "/compare?by=variant", width=width, scheme=scheme))


def test_every_chart_of_a_run_is_saved_from_a_file(visit, tmp_path):
    store = tmp_path / "runs"
    assert splitbrain("run", write(tmp_path, REGIONS), store=store).code == 0
    assert splitbrain("report", "@last", "-o", tmp_path / "a.html", store=store).code == 0
    page = visit(store)
    page.goto((tmp_path / "a.html").as_uri())
    assert_all_charts_are_saved(page)


def test_a_page_inside_a_report_has_its_buttons(visit, swept, tmp_path):
    assert splitbrain("report", "-o", tmp_path / "a.html", store=swept).code == 0
    page = visit(swept)
    page.goto((tmp_path / "a.html").as_uri())
    page.evaluate("(name) => { location.hash = name; }", f"run-{entries(swept)[0].run}")
    _, root = saved(page, page.get_by_label("Save as SVG: Operations a second"))
    assert {"ok", "unknown", "0.0", "1.0"} <= set(texts_of(root))  # on the page it has no time axis of its own


def test_the_file_has_what_the_reader_chose_and_texts_stay_text(visit, swept):
    page = visit(swept, "/compare?by=variant", scheme="dark")
    page.select_option("[data-choice=Runs] select", "2")
    page.get_by_label("Zoom in").click()
    page.wait_for_url("**ns=**")
    page.evaluate("(text) => { document.querySelector('.legend .key').lastChild.textContent = text; }", f"{HOSTILE}\a")
    name, root = saved(page, page.get_by_label("Save as SVG: Latency p99", exact=True))
    assert_stands_alone(root)
    assert name.endswith("-latency-p99.svg")
    assert root[1].get("fill") == "#14171b"
    assert page.get_attribute("[data-chart=p99] .variant-line", "d") in [path.get("d") for path in named(root, "path")]
    assert "Runs: seed 2" in texts_of(root)[1]
    assert any(text.startswith(HOSTILE) for text in texts_of(root))


def test_a_chart_that_the_ui_swaps_in_has_its_button(visit, swept):
    page = visit(swept, "/compare?by=variant")
    page.select_option("#menu-y", "elections")
    name, root = saved(page, page.get_by_label("Save as SVG: elections against"))
    assert "elections-against" in name
    assert {"500us", "4ms"} <= set(texts_of(root))
