"""The size of a screen, and how its lines are counted and printed."""

from collections.abc import Iterable
from typing import TypeAlias

from rich.console import Console
from rich.text import Text

from splitbrain.experiments.text.folding import HANG, folded
from splitbrain.experiments.views.strips.marks import IN_ASCII

LINES, COLUMNS = 40, 80

Lines: TypeAlias = Iterable[Text | str]


def print_lines(out: Console, lines: Lines) -> None:
    """Print lines without wrapping them, in ASCII if the terminal can show nothing else."""
    for line in lines:
        text = Text(line) if isinstance(line, str) else line.copy()
        if out.options.ascii_only:
            text.plain = text.plain.translate(IN_ASCII)
        out.print(text, soft_wrap=True)


def height(lines: Lines, width: int) -> int:
    """How many rows of a screen these lines take once they are folded to its width."""
    return sum(folded(str(line), width, hang=HANG).count("\n") + 1 for line in lines)
