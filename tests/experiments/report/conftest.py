"""Pages as a browser shows them: headless Chromium, which nothing but the page itself may reach."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from support.waiting import PATIENCE_S


class Seen(NamedTuple):
    """An opened page and what it said meanwhile."""

    page: Any  # playwright's
    said: list[str]  # errors, and whatever stands on the console
    asked: list[str]  # addresses that it asked for, besides its own file

    def count(self, selector: str) -> int:
        """How many elements there are."""
        return int(self.page.locator(selector).count())

    def text(self, selector: str) -> str:
        """The text of the first such element."""
        return str(self.page.locator(selector).first.inner_text())

    def wait_until_drawn(self) -> None:
        """Wait for the next frame. The page draws changes in callbacks of that frame, which run in order."""
        self.page.evaluate("new Promise(done => requestAnimationFrame(done))")


class Browser:
    """Opens pages from disk, each in a fresh profile."""

    def __init__(self, chromium: Any) -> None:
        self.chromium = chromium
        self.contexts: list[Any] = []

    def open(self, path: Path, *, width: int = 1280, scheme: str = "light", before: str = "", **options: Any) -> Seen:
        """Open a page and wait until its script is through.

        Args:
            before: a script that runs before the page's own.
            options: of the browser's context, such as `reduced_motion`.
        """
        context = self.chromium.new_context(viewport={"width": width, "height": 900}, color_scheme=scheme, **options)
        self.contexts.append(context)
        context.set_default_timeout(PATIENCE_S * 1000)
        page, said, asked = context.new_page(), [], []
        page.on("console", lambda message: said.append(f"{message.type}: {message.text}"))
        page.on("pageerror", lambda error: said.append(f"error: {error}"))
        page.on("request", lambda request: asked.append(request.url))
        if before:
            page.add_init_script(before)
        page.goto(path.as_uri())
        if options.get("java_script_enabled", True):
            page.wait_for_selector("html[data-drawn=yes]", state="attached")
        asked.remove(path.as_uri())
        return Seen(page, said, asked)

    def close_pages(self) -> None:
        while self.contexts:
            self.contexts.pop().close()


@pytest.fixture
def browser(chromium: Any) -> Iterator[Browser]:
    """The browser; pages that a test opened are closed after it."""
    opened = Browser(chromium)
    yield opened
    opened.close_pages()
