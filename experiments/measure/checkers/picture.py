"""Draws a few operations as a timeline, in text or SVG: one line each, with time from left to right.

Only the order of the times is shown, not their scale. An operation that never returned is open on the right.
"""

from collections.abc import Mapping, Sequence
from html import escape
from typing import Any, NamedTuple

from splitbrain.experiments.text.printable import one_line

SHOWN = 28  # characters of a label
UNIT_PX, ROW_PX, MARGIN_PX = 8, 34, 16


class Bar(NamedTuple):
    """One operation; positions in characters from the left."""

    owner: str
    label: str
    begin: int
    end: int
    open: bool
    marked: bool


def text_picture(operations: Sequence[Mapping[str, Any]], stuck: int | None = None) -> str:
    """The operations as lines of text.

    Args:
        operations: as `facts_of` gives them: process, function, value, result, outcome, invoke_ns, return_ns,
            operation.
        stuck: the index of the operation that cannot be ordered; it is marked.
    """
    bars = laid_out(operations, stuck)
    width = max((len(bar.owner) for bar in bars), default=0)
    lines = []
    for bar in bars:
        inside = f" {bar.label} ".center(bar.end - bar.begin - 1, "-")
        drawn = f"|{inside}{'...' if bar.open else '|'}"
        mark = ">" if bar.marked else " "
        lines.append(f"{mark} {bar.owner.ljust(width)}  {' ' * bar.begin}{drawn}".rstrip())
    return "\n".join(lines)


def svg_picture(operations: Sequence[Mapping[str, Any]], stuck: int | None = None, *, title: str = "") -> str:
    """Like `text_picture`, as an SVG document."""
    bars = laid_out(operations, stuck)
    left = MARGIN_PX + UNIT_PX * (max((len(bar.owner) for bar in bars), default=0) + 2)
    width = left + UNIT_PX * (max((bar.end for bar in bars), default=0) + 4) + MARGIN_PX
    height = 2 * MARGIN_PX + ROW_PX * (len(bars) + 1)
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
        'font-family="monospace" font-size="12">',
        f'<rect width="{width}" height="{height}" fill="white"/>',
        f'<text x="{MARGIN_PX}" y="{MARGIN_PX + 8}" font-weight="bold">{escape(one_line(title))}</text>',
    ]
    for number, bar in enumerate(bars, 1):
        parts += _bar(bar, left, MARGIN_PX + ROW_PX * number)
    return "\n".join([*parts, "</svg>", ""])


def _bar(bar: Bar, left: int, top: int) -> list[str]:
    begin, length = left + UNIT_PX * bar.begin, UNIT_PX * (bar.end - bar.begin)
    fill, line = ("#f8d0cc", "#c0392b") if bar.marked else ("#d6e6f5", "#2c6fa6")
    dashes = ' stroke-dasharray="4 3"' if bar.open else ""
    middle = top + 15
    return [
        f'<text x="{MARGIN_PX}" y="{middle}">{escape(bar.owner)}</text>',
        f'<rect x="{begin}" y="{top}" width="{length}" height="22" rx="3" fill="{fill}" stroke="{line}"{dashes}/>',
        f'<text x="{begin + length // 2}" y="{middle}" text-anchor="middle">{escape(bar.label)}</text>',
    ]


def laid_out(operations: Sequence[Mapping[str, Any]], stuck: int | None) -> list[Bar]:
    """One bar per operation, in order of invocation. Each fits its label, and their ends keep the order of time."""
    ordered = sorted(operations, key=lambda operation: operation["invoke_ns"])
    last_ns = max(
        (time for operation in ordered for time in (operation["invoke_ns"], operation["return_ns"] or 0)), default=0
    )
    # At equal times, invocations sort before returns: intervals that touch are concurrent.
    marks = {(operation["invoke_ns"], 0) for operation in ordered} | {_end(operation, last_ns) for operation in ordered}
    labels = [label(operation) for operation in ordered]
    column_of: dict[tuple[int, int], int] = {}
    column = 0
    for mark in sorted(marks):
        for operation, text in zip(ordered, labels, strict=True):
            if _end(operation, last_ns) == mark and (operation["invoke_ns"], 0) in column_of:
                column = max(column, column_of[operation["invoke_ns"], 0] + len(text) + 5)
        column_of[mark] = column
        column += 2
    return [
        Bar(
            owner=f"process {operation['process']}",
            label=text,
            begin=column_of[operation["invoke_ns"], 0],
            end=column_of[_end(operation, last_ns)],
            open=operation["return_ns"] is None,
            marked=operation["operation"] == stuck,
        )
        for operation, text in zip(ordered, labels, strict=True)
    ]


def _end(operation: Mapping[str, Any], last_ns: int) -> tuple[int, int]:
    return (last_ns + 1, 1) if operation["return_ns"] is None else (operation["return_ns"], 1)


def label(one: Mapping[str, Any]) -> str:
    """An operation's function with its argument or result, shortened."""
    value, result, outcome = one["value"], one["result"], one["outcome"]
    if outcome == "fail":
        detail = f" {_short(value)} failed"
    elif outcome == "info" or one["return_ns"] is None:
        detail = f" {_short(value)} ?" if value is not None else " ?"
    elif value is None or (result is not None and one["function"] in ("read", "get", "txn", "dequeue", "pop")):
        detail = f" {_short(result)}"
    else:
        detail = f" {_short(value)}"
    return one_line(f"{one['function']}{detail}")


def _short(value: Any) -> str:
    text = "nil" if value is None else str(value)
    return text if len(text) <= SHOWN else f"{text[: SHOWN // 2]}…{text[-SHOWN // 2 :]}"
