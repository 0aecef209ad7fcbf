"""Headless Chromium, for the tests of reports and of the manual."""

from contextlib import contextmanager

from support.requirements import find_chromium, require
from support.waiting import PATIENCE_S

ARGUMENTS = [
    "--no-sandbox",  # root may not have one
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",  # it looks up Google's at each start
]


@contextmanager
def started_chromium():
    """Debian's Chromium. Skips the test if there is none."""
    require("chromium")
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        started = playwright.chromium.launch(executable_path=find_chromium(), args=ARGUMENTS, timeout=PATIENCE_S * 1000)
        yield started
        started.close()
