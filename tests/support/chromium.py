"""Headless Chromium, for the tests of reports and of the manual."""

import os
import shutil
from contextlib import contextmanager

import pytest
from support.waiting import PATIENCE_S

ARGUMENTS = [
    "--no-sandbox",  # root may not have one
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
]
REQUIRED = "SPLITBRAIN_REQUIRE"
"""Names in this variable may not be missing: CI sets it, so that nothing is skipped there."""


@contextmanager
def started_chromium():
    """Debian's Chromium. Skips the test if there is none."""
    place = shutil.which("chromium") or shutil.which("chromium-browser") or shutil.which("google-chrome")
    if place is None:
        text = "no chromium here, so no page was looked at in a browser; apt install chromium"
        if "chromium" in os.environ.get(REQUIRED, "").split():
            pytest.fail(text)
        pytest.skip(text)
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        started = playwright.chromium.launch(executable_path=place, args=ARGUMENTS, timeout=PATIENCE_S * 1000)
        yield started
        started.close()
