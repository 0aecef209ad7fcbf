"""Verdicts, sentences, start times and tables as parts of a page."""

import time
from collections.abc import Sequence
from typing import Literal

from splitbrain.experiments.results.overview.check_results import FAILED, PASSED, UNKNOWN
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.views.report.elements import scrollable
from splitbrain.experiments.views.report.markup import Child, Markup, h

State = Literal["ok", "bad", "unsure"]
SIGNS: dict[State, str] = {"ok": "✓", "bad": "✕", "unsure": "?"}
STATES: dict[str, State] = {PASSED: "ok", FAILED: "bad", UNKNOWN: "unsure"}  # by the result of a check


def state_of(value: bool | str | None) -> State:
    """The display state of a verdict or of an expectation's outcome."""
    return "ok" if value is True else "bad" if value is False else "unsure"


def word(value: bool | str | None, *, yes: str = "passed", no: str = "failed", unknown: str = "unknown") -> Markup:
    """A verdict in one word, with a sign beside it: never by colour alone."""
    state = state_of(value)
    return signed(state, {"ok": yes, "bad": no, "unsure": unknown}[state])


def signed(state: State, text: str) -> Markup:
    """A text in the colour of a state, after its sign."""
    return h("span", h("span", SIGNS[state], aria_hidden="true"), " ", text, cls=f"word {state}")


def as_sentence(text: str) -> str:
    """A line of the terminal, with a capital and a full stop."""
    return f"{text[0].upper()}{text[1:]}."


def when(stored: StoredRun) -> str:
    """A run's start time, in UTC."""
    return time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(stored.origin.created_ns // 1_000_000_000))


def table(
    head: list[str], rows: list[list[Child]], *, figures: int | None = None, caption: str = "", stack: bool = False
) -> Markup:
    """A table whose first column names its rows.

    Args:
        figures: the index of the first numeric column; it and all later ones are right-aligned.
        stack: on a phone a row becomes a paragraph, for columns of sentences.
    """
    cls = ["figure" if figures is not None and index >= figures else None for index in range(len(head))]
    headings = [h("th", text, scope="col", cls=column_class) for text, column_class in zip(head, cls, strict=True)]
    element = h(
        "table",
        h("caption", h("span", caption)) if caption else None,
        h("thead", h("tr", headings)),
        h("tbody", [_row(row, cls, head if stack else [None] * len(head)) for row in rows]),
        cls="stack" if stack else None,
    )
    return scrollable(caption or f"Table: {head[0]}", element)


def _row(cells: list[Child], cls: list[str | None], names: Sequence[str | None]) -> Markup:
    """A row; `names` label its cells on a phone, where a stacked table has no head."""
    first, *rest = cells
    described = zip(rest, cls[1:], names[1:], strict=True)
    data_cells = [h("td", cell, cls=column_class, data_name=name or None) for cell, column_class, name in described]
    return h("tr", h("th", first, scope="row"), data_cells)
