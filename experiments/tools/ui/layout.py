"""What all pages share: the bar, the styles and the scripts."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from flask import Response, request

from splitbrain.experiments.views.report.markup import Child, Markup, data_block, h, with_code
from splitbrain.experiments.views.report.page import FILES, bar, document, policy_for

STATIC = Path(__file__).with_name("static")
HOME = "/?by=group"  # an address without `by` lists runs, as saved addresses expect
TABS = {"Runs": HOME, "Activity": "/activity", "Findings": "/findings"}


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
        bar(h("a", "splitbrain", href=HOME, cls="brand"), links, "Main"),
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


def address(path: str, /, **query: str | Sequence[str]) -> str:
    """The address of a page. Empty values are left out."""
    given = {key: value for key, value in query.items() if value}
    return f"{path}?{urlencode(given, doseq=True, errors='replace')}" if given else path


def changed_address(**changes: str | Sequence[str]) -> str:
    """The current address with some values replaced. It has no token, and the script adds the chosen rows."""
    query = {**request.args.to_dict(flat=False), **changes}
    return address(request.path, **{key: value for key, value in query.items() if key not in ("token", "pick")})


def menu(label: str, key: str, options: Mapping[str, str], chosen: str) -> Markup:
    """A menu of value -> text, whose choice the script puts into the address under `key`."""
    listed = options if chosen in options else {**options, chosen: chosen}
    items = [h("option", text, value=value, selected=value == chosen) for value, text in listed.items()]
    select = h("select", items, id=f"menu-{key}", data_key=key, aria_label=label, autocomplete="off")
    return h("label", label, select, cls="menu")


def live(name: str, *children: Child, cls: str | None = None) -> Markup:
    """A part of a page that the script keeps up to date."""
    return h("div", children, id=name, data_live=True, cls=cls)
