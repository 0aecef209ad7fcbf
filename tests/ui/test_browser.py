"""The pages in Chromium."""

import shutil

import pytest

from splitbrain.experiments.results.store.activity import Activity, published
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.marks import note

HOSTILE = '"><img src=x onerror=alert(1)></script>' + "w" * 90


def wait_for_rows(page, count):
    page.wait_for_selector(f"#rows tbody tr:nth-child({count}):last-child")


def press(page, keys):
    for key in keys.split():
        page.keyboard.press(key)


@pytest.mark.smoke
def test_the_best_run_is_named_with_its_reasons(visit, swept):
    page = visit(swept)
    page.get_by_label("Best", exact=True).select_option("latency_p50_ms")
    page.wait_for_selector("[aria-sort] #sort-latency_p50_ms")
    sound = [one for one in entries(swept) if one.variant == "raft" and one.metrics["availability"] > 0.95]
    best = min(sound, key=lambda one: one.metrics["latency_p50_ms"])
    for words in (best.run, "fsync = 500us", "It passed linearizable", "Why: linearizable failed"):
        assert words in page.inner_text(".best-panel")
    page.click("text=more than noise")
    page.wait_for_selector(".title span:text-is('fsync=500us against fsync=4ms')")
    page.select_option("#menu-y", "elections")
    page.wait_for_selector("svg[aria-label='elections against cluster.fsync']")
    page.go_back()
    page.wait_for_selector("svg[aria-label='latency p50 against cluster.fsync']")


@pytest.mark.slow
def test_the_keyboard_filters_chooses_tags_and_compares(visit, swept):
    page = visit(swept)
    page.keyboard.type("/raft fsync=4ms")
    wait_for_rows(page, 2)
    press(page, "ArrowDown Space ArrowDown Space t ! Enter")
    page.wait_for_selector(".toast:has-text('is not a valid tag')")
    press(page, "Backspace x Enter")
    page.wait_for_selector("option:text-is('x (2)')", state="attached")
    press(page, "Tab Tab Enter")
    page.wait_for_selector("option[value=x]", state="detached")
    assert not any(one.tags for one in entries(swept))
    press(page, "c")
    page.wait_for_selector("[data-chart=faults] .fault")
    assert sorted(page.locator(".legend .key").all_inner_texts()) == ["seed 1", "seed 2"]
    page.go_back()
    page.wait_for_selector("text=2 chosen")


@pytest.mark.slow
def test_the_address_holds_the_table_and_the_back_button_restores_it(visit, swept):
    page = visit(swept)
    page.fill("#filter", "raft")
    wait_for_rows(page, 4)
    page.press("#by-variant", "Enter")
    wait_for_rows(page, 2)
    assert page.evaluate("document.activeElement.id") == "by-variant"
    page.press(".popup summary", "Enter")
    page.press("#metric-elections", "Space")
    page.wait_for_selector("#sort-elections")
    before = page.inner_text("#results")
    page.reload()
    assert page.inner_text("#results") == before
    for rows in (2, 4, 8):
        page.go_back()
        wait_for_rows(page, rows)
    assert page.input_value("#filter") == ""


@pytest.mark.slow
def test_the_address_holds_the_charts(visit, swept):
    page = visit(swept, "/compare?by=variant")
    page.select_option("#menu-baseline", label="raft fsync=4ms")
    page.wait_for_selector("html[data-drawn] .title:has-text('against raft fsync=4ms')")
    page.select_option("[data-choice=Runs] select", "2")
    lines = "[data-chart=p50] .variant-line"
    whole = page.get_attribute(lines, "d")
    page.get_by_label("Zoom in").click()
    page.wait_for_url("**ns=**")
    page.wait_for_selector(f"{lines}[d='{whole}']", state="detached")  # charts are drawn in the next frame
    zoomed = page.get_attribute(lines, "d")
    page.reload()
    page.wait_for_selector(f"{lines}[d='{zoomed}']", state="attached")


@pytest.mark.slow
def test_pages_follow_the_store(visit, swept, tmp_path):
    page = visit(store := tmp_path / "later")
    assert "does not exist" in page.inner_text("main")
    shutil.move(swept, store)
    wait_for_rows(page, 8)
    page.focus("#menu-experiment")  # as after a choice in it
    shutil.rmtree(store / entries(store)[0].folder)
    wait_for_rows(page, 7)
    with published(store, Activity(kind="hunt", name="h", total=9)) as update:
        page.goto("/activity")
        update(done=4)
        page.wait_for_selector("text=4 of at most 9 runs")
    page.route("**/activity", lambda route: route.abort())
    page.wait_for_selector(".stale .toast:has-text('does not respond')")


@pytest.mark.slow
@pytest.mark.parametrize(("width", "scheme"), [(390, "dark"), pytest.param(1280, "light", marks=pytest.mark.slow)])
def test_hostile_texts_stay_text_and_every_page_fits_the_screen(visit, swept, width, scheme):
    run, *_ = entries(swept)
    note(swept / run.folder, HOSTILE)
    (swept / "found").mkdir()
    (swept / "found" / "<img>.yaml").write_text(f"# Found in run 1\n# {HOSTILE} failed: {HOSTILE}\nname: {HOSTILE}")
    page = visit(swept, width=width, scheme=scheme)
    tables = [f"/?metric={HOSTILE}&setting={HOSTILE}&pick={HOSTILE}", f"/?q={HOSTILE}&tag={HOSTILE}", "/?by=group"]
    reports = [f"/run?id={run.run}", f"/run?id={HOSTILE}", f"/group?id={run.group}", f"/compare?pick={run.group}"]
    with published(swept, Activity(kind="hunt", name=HOSTILE, total=9)):
        for path in (*tables, *reports, "/activity", "/findings", "/finding?file=found/<img>.yaml"):
            page.goto(path)
            assert page.evaluate("[document.images.length, document.documentElement.scrollWidth]") == [0, width], path
