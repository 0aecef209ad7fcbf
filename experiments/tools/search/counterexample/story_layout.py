"""A story before its lines are broken, so that a file and a terminal can each break them once, to their own width."""

import textwrap
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from splitbrain.experiments.tools.search.counterexample.short_story import TIME
from splitbrain.experiments.tools.search.counterexample.steps import StoryLine

WIDTH = 108  # columns
NARROWEST = 40  # columns; the time and the indent take over half of them
CONTINUED = " " * 22  # begins the later rows of a step's cause or effects


class TimedLine(NamedTuple):
    """A step or a fault, with its time as text."""

    line: StoryLine
    time: str

    def rows(self, width: int) -> list[str]:
        """The line in rows. A long one is broken before what the node does."""
        head = f"  {'>' if self.line.is_marked else ' '}{self.time:>12}  "
        text, indent = self.line.text, " " * (len(head) + 2)
        cause, arrow, effects = text.partition(" => ")
        parts = [text] if len(head + text) <= width or not arrow else [cause, f"=> {effects}"]
        return [
            row
            for part, first in zip(parts, (head, indent), strict=False)
            for row in textwrap.wrap(
                part, width, initial_indent=first, subsequent_indent=CONTINUED, break_on_hyphens=False
            )
        ]


class Paragraph(NamedTuple):
    """A text below the steps."""

    text: str
    hang: int = 0  # the indent of its later rows, in columns
    most_rows: int | None = None

    def rows(self, width: int) -> list[str]:
        """The text in rows."""
        indent = " " * self.hang
        return textwrap.wrap(self.text, width, subsequent_indent=indent, max_lines=self.most_rows, placeholder=" ...")


Part = TimedLine | Paragraph | str
"""A string stays one row."""


def rows_of(parts: Iterable[Part], width: int | None = None) -> list[str]:
    """The parts in rows for a screen of `width` columns, or for a file if that is None."""
    width = max(NARROWEST, min(width or WIDTH, WIDTH))
    return [row for part in parts for row in ([part] if isinstance(part, str) else part.rows(width))]


def narrowed(rows: Iterable[str], width: int) -> list[str]:
    """The rows of a saved story, with its steps broken anew for a screen. Breaking each row would leave stray words."""
    if width >= WIDTH:
        return list(rows)
    wrapper = textwrap.TextWrapper(max(NARROWEST, width), subsequent_indent=CONTINUED, break_on_hyphens=False)
    lines = "\n".join(rows).replace(f"\n{CONTINUED}", " ").splitlines()
    return [row for line in lines for row in (wrapper.wrap(line) if _is_of_step(line) else [line])]


def _is_of_step(row: str) -> bool:
    return bool(TIME.match(row)) or row.lstrip().startswith("=> ")


class Story(NamedTuple):
    """What led to a violation."""

    parts: Sequence[Part]
    end_ns: int  # the time of its last step

    @property
    def rows(self) -> list[str]:
        """Its rows in a file."""
        return rows_of(self.parts)
