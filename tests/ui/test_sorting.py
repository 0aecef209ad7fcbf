"""The terminal, Markdown, the JSON, the page and the UI have one order, by `--sort` or by a click."""

import re

import pytest
from support.command import splitbrain, write

pytestmark = pytest.mark.costly

FILE = """
name: ranked
cluster: {regions: {us-east-1: 2, eu-west-1: 1}}
system: dynamo
workload: {register: {rate: 40/s, keys: 1, timeout: 300ms}}
duration: 3s
warm_up: 500ms
check: [linearizable]
matrix: {system.dynamo.w: [1, 3], cluster.fsync: [2ms, 10ms]}
"""
CRASH = "chaos: [{at: 1500ms, for: 1s, crash: {nodes: n1}}]"
WRITES = "latency_p50_ms[op=write]"


@pytest.fixture(scope="module", params=["", CRASH], ids=["calm", "crash"])
def store(request, tmp_path_factory):
    folder = tmp_path_factory.mktemp("ranked")
    splitbrain("run", write(folder, FILE + request.param), "--jobs", 1, store=folder / "runs")
    return folder / "runs"


def names_in(text):
    """The designs in the order in which a text first names them."""
    names = [f"{w}/{fsync}" for w, fsync in dict.fromkeys(re.findall(r"w=([13]) fsync=(\d+ms)", text))]
    assert len(names) == 4, text
    return names


def printed_order(store, key):
    out = splitbrain("compare", "--sort", key, "--markdown", store=store).out
    return names_in(re.findall(r"(?:^\|.*\n)+", out, re.MULTILINE)[-1])


def shown_order(page):
    return names_in(" ".join(page.locator(".designs tbody th").all_inner_texts()))


@pytest.mark.sampled(every=2)
def test_every_form_has_the_order_and_the_same_verdicts(store, tmp_path):
    sort = ("--sort", "-fsync", "--sort", "w")
    expected = ["1/10ms", "3/10ms", "1/2ms", "3/2ms"]
    assert printed_order(store, "-fsync,w") == expected
    assert names_in(splitbrain("compare", *sort, store=store).out.rpartition(" available ")[2]) == expected
    splitbrain("report", *sort, "-o", tmp_path / "page.html", store=store)
    page = (tmp_path / "page.html").read_text()
    assert names_in(re.search('<table class="designs">.*?<tbody>(.*?)</table>', page)[1]) == expected
    assert "--sort -fsync --sort w" in page

    usual = splitbrain("compare", "--json", "--fail-on", "worse", store=store).document
    ranked = splitbrain("compare", "--json", "--fail-on", "worse", *sort, store=store).document
    assert ranked | {"table": None} == usual | {"table": None}
    letters = [row["letter"] for row in ranked["table"]["rows"]]
    assert letters == ["b", "d", "a", "c"]
    for block, usual_block in zip(ranked["table"]["blocks"], usual["table"]["blocks"], strict=True):
        assert [row["letter"] for row in block["rows"]] == letters
        assert sorted(map(cells_of(block), block["rows"])) == sorted(map(cells_of(usual_block), usual_block["rows"]))


def cells_of(block):
    headings = [(column["title"], column["head"]) for column in block["columns"]]
    return lambda row: (row["letter"], sorted(zip(headings, row["texts"], strict=True)))


def test_list_takes_several_keys_and_labels(store):
    runs = splitbrain("list", "--sort", f"-system.dynamo.w,{WRITES}", "--json", store=store).document["runs"]
    pairs = [(-run["params"]["system.dynamo.w"], run["metrics"][WRITES]) for run in runs]
    assert len(set(pairs)) == 4
    assert pairs == sorted(pairs)


@pytest.mark.parametrize("command", ["list", "compare", "report"])
def test_an_unknown_key_is_one_error_with_near_names(store, command):
    said = splitbrain(command, "--sort", "seed,availabilty", store=store)
    assert (said.code, said.out, said.err.count("did you mean availability?")) == (2, "", 1)


@pytest.mark.slow
def test_each_heading_of_the_page_sorts_as_its_key_does(store, visit):
    page = visit(store, "/compare?by=group")
    for button in page.locator(".designs button").all():
        name = button.get_attribute("title").removeprefix("--sort ")
        for act in (button.click, lambda button=button: button.press("Enter")):
            act()
            is_descending = page.get_attribute(".designs [aria-sort]", "aria-sort") == "descending"
            assert shown_order(page) == printed_order(store, f"-{name}" if is_descending else name), name


@pytest.mark.slow
def test_a_heading_in_the_ui_sorts_the_designs_and_keeps_the_focus(store, visit):
    page = visit(store, "/?by=variant")
    page.focus("#sort-availability")
    for key, direction in (("-availability", "descending"), ("availability", "ascending")):
        page.keyboard.press("Enter")
        page.wait_for_selector(f"[aria-sort={direction}] #sort-availability")
        assert shown_order(page) == printed_order(store, key)


@pytest.mark.slow
@pytest.mark.parametrize("by", ["run", "variant"])
def test_the_headings_stay_in_view(visit, swept, by):
    page = visit(swept, f"/?by={by}")
    page.add_style_tag(content="tbody tr { height: 500px; }")
    page.evaluate("scrollTo({ top: 900, behavior: 'instant' })")
    bar = page.locator(".bar").bounding_box()
    assert page.wait_for_selector("thead.following").bounding_box()["y"] == pytest.approx(bar["height"], abs=2)
