"""Back and a reload return to what the reader chose, in the UI and in the file of a report."""

import html
import re
import shutil

import pytest
from playwright.sync_api import expect
from support.command import splitbrain, write
from support.waiting import PATIENCE_S, until

from splitbrain.experiments.results.store.index import entries

expect.set_options(timeout=PATIENCE_S * 1000)
pytestmark = [
    pytest.mark.slow,
    pytest.mark.usefixtures("swept_once"),
]  # it forks, so it must come before the threads of a server

DECIDED = """
name: decided
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 30/s, timeout: 300ms}}
duration: 3s
warm_up: 500ms
chaos: [{at: 1s, for: 300ms, crash: {nodes: n1}}, {at: 2s, for: 300ms, partition: {isolate: n2}}]
record: messages
expect: [availability > 10%, latency_p50_ms < 1s, longest_outage_ms < 3s]
matrix: {cluster.fsync: [20ms, 1ms, 5ms]}
"""
SCENARIOS = """
name: scenarios
system: raft
workload: {register: {rate: 30/s, timeout: 200ms}}
duration: 3s
warm_up: 1s
variants: {one: {cluster: {nodes: 1}}, three: {cluster: {nodes: 3}}}
scenarios: {calm: [], crash: [{at: 1500ms, crash: {nodes: n1}, for: 500ms}]}
"""
MOMENT = "[data-part=moment] b"
CELLS = ".harms:visible button"
NONSENSE = ["<img src=x>", "", "-1", "1e99", "constructor", "0.5"]
KEYS = ["sort", "axes", "cell", "at", "design", "run", "ns", "cursor", "messages", "stop", "seed", "lines", "op"]


def reported(folder, text, *options):
    """A store with the runs of a file, and beside it their report."""
    store = folder / "runs"
    for arguments in (("run", write(folder, text), *options), ("report", "-o", folder / "report.html")):
        said = splitbrain(*arguments, store=store)
        assert said.code == 0, said
    return store


@pytest.fixture(scope="module")
def decided(tmp_path_factory):
    return reported(tmp_path_factory.mktemp("decided"), DECIDED, "--repeat", 2, "--jobs", 1)


@pytest.fixture(scope="module")
def scenarios(tmp_path_factory):
    return reported(tmp_path_factory.mktemp("scenarios"), SCENARIOS, "--jobs", 1)


@pytest.fixture(scope="module")
def compared(tmp_path_factory):
    """Two designs, whose page has strips of its own."""
    return reported(tmp_path_factory.mktemp("compared"), DECIDED.replace("20ms, ", ""), "--jobs", 1)


@pytest.fixture(params=["ui", "file"])
def open_page(request, visit):
    """A function that opens the page of a store's group, or of its first run."""

    def open_page(store, *, of_run=False):
        first = entries(store)[0]
        if request.param == "ui":
            return visit(store, f"/run?id={first.run}" if of_run else f"/group?id={first.group}")
        page = visit(store, "/findings")
        page.goto(store.with_name("report.html").as_uri() + (f"#run-{first.run}" if of_run else ""))
        return page

    return open_page


def wait_for(read, value):
    until(lambda: read() == value, repr(value))


def check_history(page, read, *choices):
    """Each choice changes what `read` gives. A reload keeps that, Back undoes it, and Forward repeats it."""
    states = [read()]
    for choose in choices:
        choose()
        until(lambda: read() != states[-1], "a change")
        states.append(read())
    page.reload()
    assert read() == states[-1]
    for state in reversed(states[:-1]):
        page.go_back()
        wait_for(read, state)
    page.go_forward()
    wait_for(read, states[1])


def check_return(page, read):
    """What `read` gives outlasts a visit to another page, and a reload."""
    state = read()
    page.goto("/findings")
    page.go_back()
    wait_for(read, state)
    page.reload()
    wait_for(read, state)


def values_of(page, selector):
    return page.locator(selector).evaluate_all("(controls) => controls.map((control) => control.value)")


def scroll_of(page):
    return page.evaluate("new Promise((done) => requestAnimationFrame(() => done(Math.round(scrollY))))")


def test_the_sort_of_a_table(open_page, decided):
    page = open_page(decided)
    heading = page.locator(".designs [data-sort=latency_p50_ms]")

    def read():
        sorted_by = page.locator(".designs [aria-sort]").all_inner_texts()
        return page.locator(".designs tbody th").all_inner_texts(), sorted_by, page.text_content("#order")

    check_history(page, read, heading.click, heading.click)
    assert "sort=latency_p50_ms" in page.url


def test_the_menus_of_the_trade_off(open_page, decided):
    page = open_page(decided)

    def read():
        return values_of(page, ".tradeoff select"), page.get_attribute(".shown-pair svg", "aria-label")

    def choose(axis):
        return lambda: page.select_option(f"[data-axis={axis}]", "2")

    check_history(page, read, choose("x"), choose("y"))


def test_the_menus_and_the_zoom_of_a_comparison(open_page, decided):
    page = open_page(decided)

    def read():
        scroll_of(page)  # charts are drawn in the next frame
        lines = page.locator("[data-chart=p50] .variant-line").first.get_attribute("d")
        return values_of(page, "[data-choice] select"), lines

    page.get_by_label("Zoom in").click()
    check_history(page, read, lambda: page.select_option("[data-choice=Runs] select", "2"))


def test_the_chosen_cell(open_page, scenarios):
    page = open_page(scenarios)

    def read():
        return page.inner_text(".cell:visible h2"), values_of(page, f"{CELLS}[aria-pressed=true]")

    check_history(page, read, page.locator(CELLS).nth(0).click, page.locator(CELLS).nth(1).click)


def test_a_pasted_address_shows_its_cell_and_other_links_keep_it(open_page, scenarios):
    page = open_page(scenarios)
    cell = values_of(page, CELLS)[1]
    page.goto(f"{page.url}#{cell}")
    expect(page.locator(f"#{cell}")).to_be_visible()
    page.click("nav a[href='#details']")
    page.reload()
    expect(page.locator(f"#{cell}")).to_be_visible()


def test_the_moment_of_a_run(open_page, decided):
    page = open_page(decided, of_run=True)
    at_first = page.inner_text(MOMENT)
    page.locator(".scene li button").last.click()
    assert page.inner_text(MOMENT) != at_first
    check_return(page, lambda: (page.inner_text(MOMENT), page.input_value(".scene input")))


def test_the_moment_of_the_charts_and_of_the_messages(open_page, decided):
    page = open_page(decided, of_run=True)

    def read():
        return page.text_content("[data-part=reading]"), values_of(page, "#spacetime :is(select, [type=text])")

    page.get_by_label("Go to a moment").fill("1.5")
    page.keyboard.press("Enter")
    assert page.text_content("[data-part=reading]").startswith("At 1.5")
    page.get_by_label("Go to an anomaly or a fault").select_option("1")
    check_return(page, read)


def test_a_run_inside_a_file_has_its_own_moment_and_place(visit, compared):
    page = visit(compared, "/findings")
    page.goto(compared.with_name("report.html").as_uri())
    page.press(".scene input", "End")
    link = page.locator("#overlay a[href^='#run-']").first
    link.scroll_into_view_if_needed()
    of_group = page.inner_text(MOMENT), scroll_of(page)
    link.click()
    page.press(".scene:below(.back) input", "Home")
    page.wait_for_url(re.compile(r"run-\w+\.at="))
    page.evaluate("scrollTo(0, 700)")
    of_run = page.inner_text(MOMENT), scroll_of(page)
    assert of_run != of_group
    for move, state in ((page.reload, of_run), (page.go_back, of_group), (page.go_forward, of_run)):
        move()
        wait_for(lambda: (page.inner_text(MOMENT), scroll_of(page)), state)


def test_the_step_of_a_report(visit, decided, tmp_path):
    said = splitbrain("report", entries(decided)[0].run, "--steps", "-o", tmp_path / "steps.html", store=decided)
    assert said.code == 0, said
    page = visit(decided, "/findings")
    page.goto((tmp_path / "steps.html").as_uri())
    page.get_by_label("Next step", exact=True).click()
    check_return(page, lambda: (page.input_value(".step-number input"), page.inner_text(".step-panel h3")))


def test_the_menu_of_baselines_has_that_of_the_page(visit, decided):
    page = visit(decided, "/compare?by=variant")
    baseline = page.input_value("#menu-baseline")
    with page.expect_navigation():
        page.select_option("#menu-baseline", index=2)
    page.go_back()
    expect(page.locator("#menu-baseline")).to_have_value(baseline)


def test_the_list_returns_to_the_same_rows(visit, swept):
    page = visit(swept)
    page.set_viewport_size({"width": 1280, "height": 300})
    last = page.locator("a.name").last
    last.scroll_into_view_if_needed()
    place = scroll_of(page)
    expect(page.locator("thead.following")).to_be_visible()
    page.reload()
    wait_for(lambda: scroll_of(page), place)
    last.click()
    page.wait_for_selector(".parts")
    page.go_back()
    wait_for(lambda: scroll_of(page), place)


def test_back_restores_the_menus_and_the_boxes_of_the_list(visit, swept):
    page = visit(swept)
    page.select_option("#menu-experiment", "tune")
    page.click(".popup summary")
    page.check("#metric-elections")
    page.wait_for_selector("#sort-elections")
    page.go_back()
    expect(page.locator("#metric-elections")).not_to_be_checked()
    page.go_back()
    expect(page.locator("#menu-experiment")).to_have_value("")


def test_a_ticked_run_that_is_removed_is_no_longer_chosen(visit, swept):
    removed, kept, *_ = entries(swept)
    page = visit(swept, f"/?pick={removed.run}&pick={kept.run}")
    shutil.rmtree(swept / removed.folder)
    expect(page.locator("#chosen-count")).to_have_text("1 chosen")
    assert page.get_attribute("#compare", "href").endswith(f"?pick={kept.run}")


@pytest.mark.slow
def test_a_nonsensical_address_breaks_nothing(open_page, decided, scenarios):
    for page in (open_page(decided), open_page(decided, of_run=True), open_page(scenarios)):
        prefix = f"{anchor}." if (anchor := page.url.partition("#")[2]) else ""
        for value in NONSENSE:
            page.evaluate(
                """([keys, value]) => {
                  const url = new URL(location);
                  for (const key of keys) url.searchParams.set(key, value);
                  for (const key of keys) url.searchParams.append(key, "1e99");
                  history.replaceState(null, "", url);
                }""",
                [[prefix + key for key in KEYS], value],
            )
            page.reload()
            assert page.evaluate("[document.documentElement.dataset.drawn, document.images.length]") == ["yes", 0]
            assert not re.search("NaN|undefined", page.inner_html("main"))


def test_the_controls_work_in_the_frame_of_a_notebook(visit, scenarios, tmp_path):
    report = html.escape(scenarios.with_name("report.html").read_text())
    (tmp_path / "notebook.html").write_text(f'<meta charset=utf-8><iframe sandbox=allow-scripts srcdoc="{report}">')
    page = visit(scenarios, "/findings")
    page.goto((tmp_path / "notebook.html").as_uri())
    cell = page.frame_locator("iframe").locator(CELLS).first
    cell.press("Enter")
    expect(cell).to_have_attribute("aria-pressed", "true")
