"""One self-contained page: it loads nothing, runs only its own script, and opens from disk."""

import base64
import hashlib
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from splitbrain.experiments.views.report.elements import folded, titled
from splitbrain.experiments.views.report.markup import Child, Markup, data_block, h

FILES = Path(__file__).with_name("page")
SCRIPTS = (
    "dom.js",
    "address.js",
    "chart_address.js",
    "view.js",
    "panel.js",
    "timeline.js",
    "lanes.js",
    "breaks.js",
    "overlay.js",
    "curves.js",
    "messages.js",
    "spacetime.js",
    "scene.js",
    "sort.js",
    "tradeoff.js",
    "fit.js",
    "headings.js",
    "theme.js",
    "snapshot.js",
    "save_chart.js",
    "run.js",
)
"""Concatenated in this order into the one script of every page."""
STYLES = ("style.css", "scene.css", "save_chart.css", "tradeoff.css", "decision.css", "print.css")
START = "pages.js"  # the end of that script
FOOTER = "Made by splitbrain report. This report is self-contained: it loads no other files."


class Section(NamedTuple):
    """A section of a page, with a link in its navigation bar."""

    anchor: str
    title: str  # in the bar; short
    body: Markup


def collapsed(name: str, title: str, *body: Child) -> Markup:
    """A part of `details_section`, which shows only its title until the reader opens it."""
    return folded(title, body, id=name, cls="collapsed")


def details_section(*parts: Child) -> Section:
    """The last section of a page, with what few readers need."""
    return Section("details", "Details", titled("Details", parts))


def optional_section(anchor: str, title: str, *parts: Child, **attributes: str) -> list[Section]:
    """A section under its title; none if all its parts are empty."""
    return [Section(anchor, title, titled(title, parts, **attributes))] if any(parts) else []


class Page(NamedTuple):
    """What a page holds."""

    title: str
    head: Markup
    sections: list[Section]
    data: dict[str, Any]  # JSON blocks, by the id under which the script looks them up
    inner: tuple[Markup, ...] = ()  # other pages in the same file, each made by `template`
    files: tuple[str, ...] = ()  # further scripts and style sheets of the folder `page`

    def html(self) -> str:
        """The whole document."""
        brand = h("a", "splitbrain", href="#content", cls="brand")
        files = [FILES / name for name in self.files]
        return document(self.title, (self._content("", brand), self.inner), files=files, policy=policy_for(files))

    def template(self, name: str) -> Markup:
        """This page for the file of another one. The script shows it while the address ends in `#NAME`."""
        back = h("a", "← All runs", href="#content", cls="back")
        return h("template", self._content(f"{name}/", back), data_page=name, data_title=self.title)

    def _content(self, prefix: str, home: Markup) -> Markup:
        """All that is shown, and its data. `prefix` begins each anchor, and tells the script whose it is."""
        links = [h("a", section.title, href=f"#{prefix}{section.anchor}") for section in self.sections]
        sections = [h("section", section.body, id=prefix + section.anchor) for section in self.sections]
        return h(
            "div",
            h("a", "Skip to the results", href=f"#{prefix}content", cls="skip"),
            bar(home, links, "Parts of this page"),
            h("main", self.head, sections, h("footer", FOOTER), id=f"{prefix}content"),
            [data_block(name, value) for name, value in self.data.items()],
            id="page",
        )


def bar(home: Markup, links: Sequence[Markup], label: str) -> Markup:
    """The navigation bar, with the theme button."""
    navigation = h("nav", h("ul", [h("li", link) for link in links]), aria_label=label)
    theme = h("button", "Theme: auto", type="button", id="theme", hidden=True)
    return h("div", h("div", home, navigation, theme), cls="bar")


def document(title: str, body: Child, *, files: Sequence[Path], policy: str) -> str:
    """An HTML document with the common styles and script.

    Args:
        files: further style sheets and scripts. All scripts share one scope.
        policy: its content security policy.
    """
    head = h(
        "head",
        h("meta", charset="utf-8"),
        h("meta", http_equiv="Content-Security-Policy", content=policy),
        h("meta", name="viewport", content="width=device-width, initial-scale=1"),
        h("meta", name="color-scheme", content="light dark"),
        h("title", title),
        h("style", Markup(_joined(".css", *(FILES / name for name in STYLES), *files))),
    )
    return f"<!doctype html>\n{h('html', head, h('body', body, h('script', _script(files))), lang='en')}\n"


def policy_for(files: Sequence[Path]) -> str:
    """A content security policy that lets a browser load nothing, and run only the document's own script.

    So a run's text could do no harm even if it were parsed as markup.
    """
    digest = base64.b64encode(hashlib.sha256(_script(files).encode()).digest()).decode()
    return f"default-src 'none'; style-src 'unsafe-inline'; img-src data:; script-src 'sha256-{digest}'"


def _script(files: Sequence[Path]) -> Markup:
    code = _joined(".js", *(FILES / name for name in SCRIPTS), *files, FILES / START)
    return Markup('(() => {\n"use strict";\n' + code + "\n})();")


@cache
def _joined(suffix: str, *files: Path) -> str:
    return "\n".join(file.read_text(encoding="utf-8") for file in files if file.suffix == suffix)
