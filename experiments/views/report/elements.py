"""The small parts that all pages are made of. The style sheet knows their classes."""

from splitbrain.experiments.views.report.markup import Child, Markup, h, with_code


def titled(title: str, *body: Child, **attributes: str) -> Markup:
    """A part of a page under its heading."""
    return h("div", h("h2", title), body, **attributes)


def folded(summary: Child, *body: Child, **attributes: str | bool) -> Markup:
    """A part that shows only its summary until the reader opens it."""
    return h("details", h("summary", summary), body, **attributes)


def scrollable(label: str, *body: Child, cls: str = "scroll") -> Markup:
    """A frame for what may be wider than the screen. Keys scroll it too, and screen readers say its label."""
    return h("div", body, cls=cls, tabindex="0", role="region", aria_label=label)


def note(text: Child) -> Markup | None:
    """A paragraph in small print; None without a text."""
    return h("p", _prose(text), cls="note") if text else None


def caveat(text: str) -> Markup:
    """A note on what limits the meaning of the results."""
    return h("p", with_code(text), cls="note caveat")


def remark(text: Child) -> Markup | None:
    """A second line in a cell of a table; None without a text."""
    return h("span", _prose(text), cls="more") if text else None


def hint(text: str) -> Markup:
    """How to use the mouse or the keys, which is not printed."""
    return h("span", text, cls="hint")


def _prose(text: Child) -> Child:
    """The terminal's sentences have their code in backticks."""
    return with_code(text) if isinstance(text, str) and not isinstance(text, Markup) else text


def grid_line(y: float, label: str, *, left: float = 0, right: float | str = "100%", cls: str = "grid-line") -> Markup:
    """A horizontal line of a chart, with its label on the left. Numbers are pixels."""
    line = h("line", x1=left, x2=right, y1=y, y2=y, cls=cls)
    return h("g", line, h("text", label, x=left - 8, y=round(y + 4, 1), text_anchor="end"))
