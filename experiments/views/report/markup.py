"""Builds HTML from function calls. Every text is escaped; only the results of these functions count as markup.

`h("td", "1 < 2", cls="figure")` is `<td class="figure">1 &lt; 2</td>`. Names, keys, values and notes may come from
untrusted files, and this escaping is what protects the reader of the page.

Only this module creates `Markup`, and `page` for its style sheet and scripts. Combine it with `join`: MarkupSafe's own
operators and methods escape a text too, but leave its control characters in.
"""

import json
import re
from collections.abc import Iterable
from typing import Any, TypeAlias

from markupsafe import Markup, escape

from splitbrain.experiments.text.printable import printable

__all__ = ["Child", "Markup", "data_block", "h", "join", "with_code"]

VOID = ("meta", "input", "br", "hr", "col")
CODE = re.compile(r"`([^`]+)`")
NAME = re.compile(r"[a-zA-Z][a-zA-Z0-9:-]*")


Child: TypeAlias = "str | int | float | Iterable[Child] | None"


def h(tag: str, *children: Child, **attributes: str | int | float | bool | None) -> Markup:
    """Build an HTML element.

    Args:
        children: text and numbers, which are escaped; markup; None, which is skipped; or iterables of these.
        attributes: `cls` means class, `for_` means for, and an underscore becomes a hyphen. None and False omit the
            attribute; True writes it without a value.
    """
    assert NAME.fullmatch(tag), tag
    given = "".join(_attribute(name, value) for name, value in attributes.items())
    if tag in VOID:
        return Markup(f"<{tag}{given}>")
    return Markup(f"<{tag}{given}>{join(children)}</{tag}>")


def join(children: Child) -> Markup:
    """Concatenate children into markup, escaping text."""
    if children is None:
        return Markup("")
    if isinstance(children, Markup):
        return children
    if isinstance(children, str | int | float):
        return escape(printable(str(children)))
    return Markup("".join(map(join, children)))


def with_code(text: str) -> list[Child]:
    """A message, with what it has in backticks as code."""
    return [h("code", part) if index % 2 else part for index, part in enumerate(CODE.split(text))]


def data_block(name: str, value: Any) -> Markup:
    """Data for the page's script. `<` is escaped, so that the data can't end the block or begin a tag."""
    text = json.dumps(value, separators=(",", ":"), allow_nan=False)
    for character in "<>&":
        text = text.replace(character, f"\\u{ord(character):04x}")
    return Markup(f'<script type="application/json" id="data-{escape(name)}">{text}</script>')


def _attribute(name: str, value: str | int | float | bool | None) -> str:
    if value is None or value is False:
        return ""
    name = {"cls": "class", "for_": "for"}.get(name, name.replace("_", "-"))
    assert NAME.fullmatch(name), name
    return f" {name}" if value is True else f' {name}="{escape(printable(str(value)))}"'
