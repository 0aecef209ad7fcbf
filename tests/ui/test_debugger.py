"""The debugger in Chromium: served, and in a report."""

import re
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect
from support.command import ROOT, ended, refused, splitbrain, start
from support.debugging import FORGETFUL, RAFT, written
from support.releases import RELEASED
from support.waiting import PATIENCE_S, until

expect.set_options(timeout=PATIENCE_S * 1000)

MARKUP = "</script><img src=x>"


def wait_until_idle(page):
    page.wait_for_selector("#debugger[aria-busy=false]")
    assert page.text_content(".step-alert") == ""


def press(page, name):
    """Reach a button or a link with Tab, and press it."""
    for _ in range(200):
        page.keyboard.press("Tab")
        if re.fullmatch(name, page.evaluate("document.activeElement.ariaLabel ?? document.activeElement.textContent")):
            page.keyboard.press("Enter")
            return wait_until_idle(page)
    pytest.fail(f"Tab does not reach {name}")


def find_the_forgotten_vote(page):
    panel = page.locator(".step-panel")
    expect(panel.locator(".raised")).to_contain_text("one value is chosen")
    expect(page.locator("[data-step][data-cause=direct]").last).to_contain_text("Accepted ballot=12, value=8")
    expect(page.locator("[data-step]").last).to_have_attribute("data-cause", "none")
    page.focus(".sequence-body")
    for key, heading in [
        ("c", "n2 handles Accept from n3"),
        ("Shift+ArrowLeft", "n2 handles Prepare from n3"),
        ("ArrowDown", "n3 handles Promise from n2"),
        ("[", "n2 restarts"),
    ]:
        page.keyboard.press(key)
        expect(panel.locator("h3")).to_have_text(heading)
    expect(panel.locator("mark", has_text="self.vote = None")).to_be_visible()
    page.keyboard.press("s")
    expect(panel.locator(".changed")).to_have_text("vote(10, 7) None")
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")


@pytest.mark.slow
def test_two_leaders_are_elected_with_the_keyboard_and_replayed(visit, tmp_path):
    written(tmp_path / "found", RAFT)
    page = visit(tmp_path, "/debug?file=found/target.yaml")
    wait_until_idle(page)
    for name in ("Play from the start", "Fire election on n1", "Deliver all.*", "Isolate n1", "Fire election.*"):
        press(page, name)
    leaders = page.locator(".sequence-head [data-role=leader]")
    for key, count in (("a", 2), ("u", 1), ("a", 2)):
        page.keyboard.press(key)
        expect(leaders).to_have_count(count)
    page.reload()  # the address has the moves
    wait_until_idle(page)
    press(page, "Save")
    with page.expect_navigation(url=re.compile("played")):
        page.get_by_role("link", name="Replay it here").press("Enter")
    expect(leaders).to_contain_text(["term 1", "term 2"])
    assert "the same run" in splitbrain("replay", *(tmp_path / "played").iterdir()).out


@pytest.mark.slow
def test_a_finding_runs_only_once_trusted_and_shows_its_mistake_on_a_phone(visit, tmp_path):
    written(tmp_path / "found", FORGETFUL)
    page = visit(tmp_path, "/debug?file=found/target.yaml", width=390, scheme="dark")
    answer = page.request.post("/api/debug?file=found/target.yaml", data={"what": "outline"})
    assert "would execute" in answer.json()["error"]
    expect(page.locator("main")).to_contain_text("paxos.py")
    page.get_by_role("button", name="Trust and execute").click()
    find_the_forgotten_vote(page)
    page.wait_for_url(re.compile("tab=State"))
    page.reload()
    expect(page.locator(".changed")).to_have_text("vote(10, 7) None")


@pytest.mark.costly
def test_a_report_has_the_same_debugger_and_keeps_text_as_text(chromium, tmp_path):
    order = [step | {"key": MARKUP} if "key" in step else step for step in FORGETFUL["order"]]
    assert splitbrain("report", written(tmp_path, FORGETFUL | {"order": order})).code == 0
    with chromium.new_context(offline=True) as context:
        page = context.new_page()
        page.goto((tmp_path / "target.html").as_uri())
        find_the_forgotten_vote(page)
        page.get_by_role("button", name="vote", exact=True).click()
        expect(page.locator(".sequence [aria-selected=true]")).to_contain_text("Accept ballot=10, value=7")
        expect(page.locator(".sequence")).to_contain_text(MARKUP)
        assert page.locator("img").count() == 0


@pytest.mark.costly
@pytest.mark.parametrize("endless", ["while True: pass", pytest.param("sum(iter(int, 1))", marks=pytest.mark.slow)])
def test_the_command_opens_a_file_and_ends_its_endless_handler(endless, tmp_path):
    code = (ROOT / "tests/support/paxos.py").read_text()
    code += f"        import os; os.symlink(str(os.getpid()), __file__ + '.pid')\n        {endless}\n"
    (tmp_path / "own.py").write_text(code)
    file = written(tmp_path, FORGETFUL | {"system": {"use": "own.py:ForgetsVote"}})
    server = start("ui", file, "--no-open", "--port", 0, store=tmp_path / "runs")
    try:
        url = urlsplit(next(line for line in server.stdout if "http" in line).split()[-1])
        with closing(HTTPConnection(url.netloc)) as connection:
            headers = {"Content-Type": "application/json"}
            connection.request("POST", f"/api{url.path}?{url.query}", '{"what": "outline"}', headers)
            until((tmp_path / "own.py.pid").is_symlink)
    finally:
        server.terminate()
    assert ended(server).code == 0
    assert not (Path("/proc") / (tmp_path / "own.py.pid").readlink()).exists()


def test_a_target_without_steps_is_refused_before_serving(tmp_path):
    assert "target.yaml:4: system" in refused(splitbrain("ui", written(tmp_path, RAFT | {"system": "rafts"})))
    assert "ran on Ray" in refused(splitbrain("ui", next(RELEASED.glob("8c98307/store/*-ray-*"))))


@pytest.mark.parametrize("query", ["file=../target.yaml", "file=link.yaml", "target=target.yaml", "run=..", ""])
def test_nothing_outside_the_store_is_opened(client_of, tmp_path, query):
    (tmp_path / "runs").mkdir()
    (tmp_path / "runs/link.yaml").symlink_to(written(tmp_path, RAFT))
    client = client_of(tmp_path / "runs")
    assert client.get(f"/debug?{query}").status_code == 404
    assert client.post(f"/api/debug?{query}", json={"what": "outline"}).status_code == 404
