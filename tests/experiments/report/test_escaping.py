"""No text of a run ever becomes markup, wherever it stands."""

import json
import re
from html.parser import HTMLParser
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.command import splitbrain, write
from support.stores.damage import without_checksums
from support.stores.made_runs import made_run

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.store import Expected
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.report.markup import data_block, h

EVIL = "</script></title></style></pre><img src=x onerror=\"document.title='owned'\"><script>document.title='owned'"
QUOTES = "\"'`><svg onload=alert(1)>"


class Reader(HTMLParser):
    """Collects tags, attributes and text of what a browser would see."""

    def __init__(self) -> None:
        super().__init__()
        self.tags: list[tuple[str, dict[str, str | None]]] = []
        self.text = ""

    def handle_starttag(self, tag, attrs):
        self.tags.append((tag, dict(attrs)))

    def handle_data(self, data):
        self.text += data


@settings(max_examples=50)
@given(text=st.text(), value=st.text())
def test_an_element_holds_its_text_and_attributes_and_nothing_else(text, value):
    reader = Reader()
    reader.feed(str(h("p", text, title=value)))
    reader.close()
    assert reader.tags == [("p", {"title": printable(value)})]
    assert reader.text == printable(text)


@pytest.mark.costly
@settings(max_examples=50)
@given(
    st.recursive(
        st.text() | st.integers() | st.none(), lambda inner: st.lists(inner) | st.dictionaries(st.text(), inner)
    )
)
def test_data_comes_back_as_it_was_and_holds_no_tag(value):
    block = data_block("x", value)
    inside = re.fullmatch(r'<script type="application/json" id="data-x">(.*)</script>', block, re.S)
    assert inside is not None
    assert "<" not in inside[1]
    assert json.loads(inside[1]) == value


def test_only_what_was_made_here_is_markup():
    assert h("b", "<i>") == "<b>&lt;i&gt;</b>"
    assert h("b", h("i", "x")) == "<b><i>x</i></b>"
    assert h("b", f"{h('i')}") == "<b>&lt;i&gt;&lt;/i&gt;</b>"
    assert h("b", title=h("i")) == '<b title="&lt;i&gt;&lt;/i&gt;"></b>'
    assert h("b", h("i") + "<u>") == "<b><i></i>&lt;u&gt;</b>"


def nothing_ran(seen) -> bool:
    """Whether the page is as it was made: no element of ours came out of a text, and nothing else acted."""
    return (
        seen.page.title() != "owned"
        and seen.count("img") == 0
        and seen.count("svg[onload]") == 0
        and seen.count("script:not([type]):not(:last-of-type)") == 0
        and (seen.said, seen.asked) == ([], [])
    )


@pytest.mark.slow
@pytest.mark.parametrize("evil", [EVIL, QUOTES])
def test_script_tags_in_keys_values_kinds_details_reasons_and_notes_stay_text(evil, tmp_path, browser):
    evidence = {"anomalies": {"stale": [{"operations": [3, 9], "what": evil}]}}
    stored = made_run(
        tmp_path / "runs",
        300,
        messages=400,
        texts=evil,
        verdicts={"staleness": Verdict(valid=False, checked=9, reason=evil, method=evil, evidence=evidence)},
        expect=(Expected(text=evil, holds="unknown", value=evil),),
        notes=(evil,),
        ok=False,
    )
    said = splitbrain("report", stored.path, "-o", tmp_path / "page.html")
    assert said.code == 0, said.err
    seen = browser.open(tmp_path / "page.html")
    assert evil in seen.text("#outcome")
    seen.page.locator("#spacetime button, summary").evaluate_all("all => all.forEach((one) => one.click())")
    seen.page.locator("#spacetime [aria-pressed=false]").evaluate_all("all => all.forEach((one) => one.click())")
    seen.page.locator("[data-chart=latency] .surface").hover()
    seen.page.locator("#spacetime .surface").hover()
    assert nothing_ran(seen)


@pytest.mark.slow
def test_script_tags_in_names_stay_text_on_every_page(tmp_path, browser):
    """A file may not hold such names; a run's folder that somebody passes on may."""
    text = f"""\
name: plain
description: {json.dumps(EVIL)}
cluster: {{nodes: 3, latency: lan}}
system: raft
workload: {{register: {{clients: 2, rate: 20/s}}}}
duration: 2s
chaos: [{{at: 1s, crash: {{nodes: random}}, for: 500ms}}]
repeat: 2
"""
    ran = splitbrain("run", write(tmp_path, text), "--json", store=tmp_path / "runs")
    assert ran.code in (0, 1), ran.err
    for run in ran.document["runs"]:
        rename(Path(run["dir"]))
    ids = [run["run"] for run in ran.document["runs"]]
    for names in ([ids[0]], ["@last-group"], ids):
        page = tmp_path / f"{len(names)}{names[0][:4]}.html"
        said = splitbrain("report", *names, "-o", page, store=tmp_path / "runs")
        assert said.code == 0, said.err
        seen = browser.open(page)
        assert EVIL in seen.text("h1" if len(names) == 1 else "body")  # the sides of a comparison are named by seed
        assert nothing_ran(seen)
        if names == ["@last-group"]:
            seen.page.locator("#runs > summary").click()
            seen.page.locator("#runs a").first.click()
            seen.page.locator(".back").wait_for()
            assert EVIL in seen.text("h1")
            assert nothing_ran(seen)


def rename(folder: Path) -> None:
    """Put a script's tags wherever a run's folder has a name."""
    without_checksums(folder)
    for file in ("plan.json", "summary.json"):
        held = json.loads((folder / file).read_text())
        held |= {"experiment": EVIL, "variant": EVIL, "params": {EVIL: EVIL}}
        if "origin" in held:
            held |= {"matrix": {EVIL: EVIL}, "description": EVIL}
            held["chaos"][0]["label"] = EVIL
            held["origin"] |= {"commit": EVIL, "versions": {EVIL: EVIL}, "machine": {EVIL: EVIL}}
        else:
            held["metrics"][f"latency_p50_ms[region={EVIL}]"] = 1.0
        (folder / file).write_text(json.dumps(held))
