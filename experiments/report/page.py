"""One self-contained page: it loads nothing, runs only its own script, and opens from disk."""

import base64
import hashlib
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from splitbrain.experiments.report.markup import Markup, data_block, h

FILES = Path(__file__).with_name("page")
SCRIPTS = (
    "dom.js",
    "view.js",
    "panel.js",
    "timeline.js",
    "lanes.js",
    "breaks.js",
    "overlay.js",
    "curves.js",
    "messages.js",
    "spacetime.js",
    "story.js",
    "theme.js",
    "run.js",
    "pages.js",
)
"""Concatenated in this order into the one script of every page; the last one starts it."""


class Section(NamedTuple):
    """A section of a page, with a link in its navigation bar."""

    anchor: str
    title: str  # in the bar; short
    body: Markup


class Page(NamedTuple):
    """What a page holds."""

    title: str
    head: Markup
    sections: list[Section]
    data: dict[str, Any]  # JSON blocks, by the id under which the script looks them up
    inner: tuple[Markup, ...] = ()  # other pages in the same file, each made by `template`

    def html(self) -> str:
        """The whole document.

        Its content security policy lets a browser load nothing and run only this script. So a run's text could do no
        harm even if it were parsed as markup.
        """
        script = _script()
        policy = f"default-src 'none'; style-src 'unsafe-inline'; img-src data:; script-src 'sha256-{_digest(script)}'"
        head = h(
            "head",
            h("meta", charset="utf-8"),
            h("meta", http_equiv="Content-Security-Policy", content=policy),
            h("meta", name="viewport", content="width=device-width, initial-scale=1"),
            h("meta", name="color-scheme", content="light dark"),
            h("title", self.title),
            h("style", _styles()),
        )
        brand = h("a", "splitbrain", href="#content", cls="brand")
        body = h("body", self._content("", brand), self.inner, h("script", script))
        return f"<!doctype html>\n{h('html', head, body, lang='en')}\n"

    def template(self, name: str) -> Markup:
        """This page for the file of another one. The script shows it while the address ends in `#NAME`."""
        back = h("a", "← All runs", href="#content", cls="back")
        return h("template", self._content(f"{name}/", back), data_page=name, data_title=self.title)

    def _content(self, prefix: str, home: Markup) -> Markup:
        """All that is shown, and its data. `prefix` begins each anchor, and tells the script whose it is."""
        links = [h("li", h("a", section.title, href=f"#{prefix}{section.anchor}")) for section in self.sections]
        theme = h("button", "Theme: auto", type="button", id="theme", hidden=True)
        sections = [h("section", section.body, id=prefix + section.anchor) for section in self.sections]
        return h(
            "div",
            h("a", "Skip to the results", href=f"#{prefix}content", cls="skip"),
            h("div", h("div", home, h("nav", h("ul", links), aria_label="Parts of this page"), theme), cls="bar"),
            h("main", self.head, sections, _foot(), id=f"{prefix}content"),
            [data_block(name, value) for name, value in self.data.items()],
            id="page",
        )


def _foot() -> Markup:
    return h("footer", "Made by splitbrain report. This page is complete by itself: it loads nothing from anywhere.")


@cache
def _styles() -> Markup:
    return Markup((FILES / "style.css").read_text(encoding="utf-8"))


@cache
def _script() -> Markup:
    parts = [(FILES / name).read_text(encoding="utf-8") for name in SCRIPTS]
    return Markup('(() => {\n"use strict";\n' + "\n".join(parts) + "\n})();")


def _digest(script: str) -> str:
    return base64.b64encode(hashlib.sha256(script.encode()).digest()).decode()
