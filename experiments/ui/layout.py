"""What all pages share: the bar, the styles and the scripts."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from flask import Response

from splitbrain.experiments.report.markup import Child, Markup, data_block, h
from splitbrain.experiments.report.page import FILES, bar, document, policy_for

STATIC = Path(__file__).with_name("static")
TABS = {"Runs": "/", "Activity": "/activity", "Findings": "/findings"}


def shell(
    title: str,
    body: Child,
    *,
    tab: str = "",
    data: Mapping[str, Any] | None = None,
    files: Sequence[str] = (),
    wide: bool = False,
) -> Response:
    """A whole page around a body.

    Args:
        tab: the key of TABS that is marked as current.
        data: JSON blocks, by the name under which `dataOf` finds them.
        files: further scripts and style sheets of `static` or of the reports' folder `page`, in order.
        wide: use the whole width of the window.
    """
    links = [h("a", name, href=path, aria_current="page" if name == tab else None) for name, path in TABS.items()]
    content = h(
        "div",
        h("a", "Skip to the content", href="#content", cls="skip"),
        bar(h("a", "splitbrain", href="/", cls="brand"), links, "Main"),
        h("main", body, id="content", cls="full" if wide else None),
        [data_block(name, value) for name, value in (data or {}).items()],
        id="page",
    )
    paths = [STATIC / name if (STATIC / name).exists() else FILES / name for name in ("shell.css", "shell.js", *files)]
    policy = f"{policy_for(paths)}; connect-src 'self'; form-action 'self'; base-uri 'none'"
    html = document(f"{title} · splitbrain", content, files=paths, policy=policy)
    return Response(html, headers={"Content-Security-Policy": f"{policy}; frame-ancestors 'none'"})


def notice(title: str, text: str, *more: Child) -> Markup:
    """The body of a page that has only one thing to say."""
    return h("div", h("h1", title), h("p", with_code(text)), more, cls="notice")


def with_code(text: str) -> list[Child]:
    """A message, with what it has in backticks as code."""
    return [h("code", part) if index % 2 else part for index, part in enumerate(text.split("`"))]
