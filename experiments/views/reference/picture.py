"""The manual's pictures. `python -m splitbrain.experiments.views.reference.picture` retakes them with Chromium."""

import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING

from splitbrain.experiments.views.reference.markup import DOCS

if TYPE_CHECKING:
    from playwright._impl._api_structures import Clip
    from playwright.sync_api import Browser, Page

PICTURES = DOCS / "pictures"
WIDTH, MARGIN = 1100, 16  # pixels
LOST_LEADER = """\
name: lost-leader
cluster: {nodes: 5}
system: {raft: {like: paper}}
workload: {register: {rate: 100/s, timeout: 200ms}}
duration: 15s
warm_up: 1s
chaos:
  - {at: 5s, partition: {isolate: leader}, for: 3s}
check: [linearizable, raft-safety]
expect: [leaders_per_term_max == 1]
"""


def main() -> None:
    """Take all pictures."""
    from playwright.sync_api import sync_playwright

    PICTURES.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
        _failures(browser, Path(folder))
        report(browser, Path(folder))
        _debugger(browser, Path(folder))
        chapter(browser, Path(folder))
        browser.close()


def _failures(browser: Browser, folder: Path) -> None:
    """Take a picture of the table of scenarios of `failures.yaml`, about as wide as GitHub shows it."""
    splitbrain(folder, "run", str(PICTURES / "failures.yaml"))
    splitbrain(folder, "report", "@last-group", "--out", str(folder / "failures.html"))
    page = browser.new_page(viewport={"width": 1000, "height": 1400}, device_scale_factor=2)
    page.goto((folder / "failures.html").as_uri())
    table = "div:has(> .harm-legend)"
    no_selection = ".harms button { border-color: transparent !important }"
    style = f"{table} {{ padding: 1px {MARGIN}px {MARGIN}px }} {no_selection}"
    page.locator(table).first.screenshot(path=PICTURES / "failures.png", style=style)


def report(browser: Browser, folder: Path) -> None:
    """Take the README's picture: the timelines and the map in the demo's report."""
    splitbrain(folder, "run", "raft-vs-dynamo")
    splitbrain(folder, "report", "@last-group", "--out", str(folder / "page.html"))
    page = browser.new_page(viewport={"width": WIDTH, "height": 860}, device_scale_factor=2)
    page.goto((folder / "page.html").as_uri())
    page.locator(".stage").screenshot(path=PICTURES / "report.png", style=f".stage {{ padding: {MARGIN}px }}")


def _debugger(browser: Browser, folder: Path) -> None:
    """Take a picture of the first step with two leaders in `LOST_LEADER`."""
    file = folder / "lost-leader.yaml"
    file.write_text(LOST_LEADER)
    splitbrain(folder, "run", str(file))
    command = [sys.executable, "-m", "splitbrain", "ui", "@last", "--no-open", "--port", "0", "--store", str(folder)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            page = browser.new_page(viewport={"width": 1360, "height": 860})
            page.goto(next(line for line in server.stdout or () if "http" in line).split()[-1])
            page.get_by_label("Next fault").click()
            while page.locator("[data-role=leader]").count() < 2:
                page.keyboard.press("ArrowRight")
                page.wait_for_selector(f"[data-shown='{page.input_value('[type=number]')}']")
            page.locator("h1").click()  # takes the focus from the button
            page.screenshot(path=PICTURES / "debugger.png")
        finally:
            server.terminate()


def chapter(browser: Browser, folder: Path) -> None:
    """Take a picture of a chapter of the course, from its question to the end of its text."""
    splitbrain(folder, "claims", "--only", "C19", "--report", str(folder / "course"))
    page = opened(browser, folder / "course" / "c19.html", height=2600)
    first, last = page.locator("h1").bounding_box(), page.locator("#text").bounding_box()
    assert first is not None
    assert last is not None
    top, bottom = first["y"] - MARGIN, last["y"] + last["height"]
    clip: Clip = {"x": 0, "y": top, "width": WIDTH, "height": bottom - top}
    page.screenshot(path=PICTURES / "course.png", clip=clip)


def splitbrain(folder: Path, *words: str) -> None:
    """Run the `splitbrain` command with `folder` as its store."""
    command = [sys.executable, "-m", "splitbrain", *words, "--store", str(folder)]
    subprocess.run(command, check=True, capture_output=True)


def opened(browser: Browser, file: Path, *, height: int) -> Page:
    """Open a file in a browser window of this height."""
    page = browser.new_page(viewport={"width": WIDTH, "height": height}, device_scale_factor=1)
    page.goto(file.as_uri())
    return page


if __name__ == "__main__":
    main()
