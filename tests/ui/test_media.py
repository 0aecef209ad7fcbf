"""The UI's pages on paper, on a phone and by keyboard, with runs on Ray, interrupted runs and damaged ones."""

import shutil

import pytest
from msgspec.structs import replace
from support.command import SMALL, splitbrain, write
from support.releases import RELEASED

from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.run import runner

pytestmark = pytest.mark.costly

OLD_STORE = RELEASED / "3bfab59" / "store"
PAPER_PX = 980  # the printable width of a sheet that lies on its side
LISTS = ["/?by=run", "/?by=variant", "/?by=group", "/activity", "/findings"]
WIDE = "&".join(f"metric={name}" for name in ("availability", "elections", "throughput_ops_s", "latency_p50_ms"))
CUT_OFF = """[...document.querySelectorAll("html, main *")]
  .filter((part) => part === document.documentElement || getComputedStyle(part).overflowX !== "visible")
  .filter((part) => part.scrollWidth > part.clientWidth + 1 && !part.matches("input, select"))
  .map((part) => part.outerHTML.slice(0, 80))"""
IS_UNCOVERED = """(part) => {
  const { left, right, top, height } = part.getBoundingClientRect();
  return [left + 2, right - 2].every((x) => part.contains(document.elementFromPoint(x, top + height / 2)));
}"""


@pytest.fixture(scope="module")
def mixed(swept_once, tmp_path_factory):
    """The sweep with one damaged run, a run on Ray, an interrupted run and a finding."""
    folder = tmp_path_factory.mktemp("mixed")
    store = shutil.copytree(swept_once, folder / "runs")
    (store / entries(store)[0].folder / "summary.json").write_text("damaged")
    [on_ray] = OLD_STORE.glob("*-ray-*")
    for released in (on_ray, OLD_STORE / "found"):
        shutil.copytree(released, store / released.name)
    run_plan = runner.run_plan
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(runner, "run_plan", lambda *args, **more: replace(run_plan(*args, **more), interrupted=True))
        splitbrain("run", write(folder, SMALL), "--jobs", 1, store=store)
    return store


def press_tab_until(page, selector):
    for _ in range(80):
        page.keyboard.press("Tab")
        if page.evaluate("(selector) => document.activeElement.matches(selector)", selector):
            return
    pytest.fail(f"Tab does not reach {selector}")


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("path", LISTS)
def test_a_list_prints_whole_and_without_its_buttons(visit, mixed, path):
    page = visit(mixed, path, width=PAPER_PX)
    content = page.locator("main :is(tbody th, td:not(.pick), .cards h3, .cards p)")
    on_screen = content.all_inner_texts()
    page.emulate_media(media="print")
    assert on_screen
    assert content.all_inner_texts() == on_screen
    assert page.evaluate(CUT_OFF) == []
    assert page.locator(":is(.button, button, [type=checkbox], .keys):visible").count() == 0


def test_a_printed_list_names_its_filters(visit, swept):
    page = visit(swept, "/?q=raft&experiment=tune")
    page.emulate_media(media="print")
    assert [control.input_value() for control in page.locator(".filters :is(input, select):visible").all()] == [
        "raft",
        "tune",
    ]


@pytest.mark.slow
@pytest.mark.parametrize("path", LISTS)
def test_a_list_fits_a_phone_and_the_keyboard_opens_its_first_entry(visit, mixed, path):
    page = visit(mixed, path, width=390)
    assert page.evaluate("document.documentElement.scrollWidth") == 390
    press_tab_until(page, "a.name, .cards h3 a")
    assert page.locator(":focus").bounding_box()["x"] >= 0
    with page.expect_navigation() as opened:
        page.keyboard.press("Enter")
    assert opened.value.ok
    assert page.evaluate("document.documentElement.scrollWidth") == 390


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["run", "variant", "group"])
def test_the_keyboard_chooses_and_sorts_rows(visit, mixed, kind):
    page = visit(mixed, f"/?by={kind}", width=390)
    for key in ("/", "ArrowDown", "Space"):
        page.keyboard.press(key)
    assert page.inner_text("#chosen-count") == "1 chosen"
    page.keyboard.press("/")
    press_tab_until(page, "#sort-latency_p99_ms")
    page.keyboard.press("Enter")
    page.wait_for_selector("[aria-sort] #sort-latency_p99_ms:focus")


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "width"), [("run", 1280), ("run", 390), ("variant", 700), ("group", 1280)])
def test_the_sorted_column_is_in_view(visit, mixed, kind, width):
    page = visit(mixed, f"/?by={kind}&{WIDE}&sort=latency_p99_ms", width=width)
    assert page.locator("[aria-sort]").evaluate(IS_UNCOVERED)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "words"), [("ray", "on Ray"), ("interrupted", "interrupted"), ("unreadable", "summary.json")]
)
def test_the_page_of_an_unusual_run_fits_a_phone_prints_and_reloads(visit, mixed, kind, words):
    [entry] = [entry for entry in entries(mixed) if kind in (entry.fabric, entry.state)]
    page = visit(mixed, f"/run?id={entry.run or entry.folder}&at=1&ns=0&ns=1000000000", width=390)
    assert words in page.inner_text("main")
    assert page.evaluate("document.documentElement.scrollWidth") == 390
    page.reload()
    page.emulate_media(media="print")
    assert words in page.inner_text("main")
    assert page.locator(".button:visible").count() == 0


@pytest.mark.parametrize("path", ["/", "/findings"])
def test_the_commands_for_an_empty_store_name_it(client_of, tmp_path, path):
    assert f"--store {tmp_path / 'empty'}" in client_of(tmp_path / "empty").get(path).text
