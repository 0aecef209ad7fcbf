"""Cuts a saved story to the size of a screen."""

import re
from collections.abc import Sequence
from itertools import dropwhile, groupby, takewhile

from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.search.counterexample.step_words import CONDITION

MOST_ROWS = 24  # of steps
TIME = re.compile(r"  [> ] *[\d.]+ ms  ")
PRIORITIES = (
    r"^  >",
    r"=>.*\bcuts\b",
    r"\b(crash(es)?|restarts?|partition|becomes leader|a duplicate)\b",
    r"\(late:.* =>|=>.*\b(appends|answers)\b",
    r"=>.*\b(saves|was)\b",
)
"""Patterns of the lines to keep, the most telling first."""


def short_story(rows: Sequence[str]) -> list[str]:
    """The most telling steps of a story, and the values of its assertion. A row counts the steps of each gap."""
    lines: list[list[str]] = []
    for row in takewhile(_is_indented, rows):
        if TIME.match(row) or not lines:
            lines.append([])
        lines[-1].append(row)
    kept, room = set[int](), MOST_ROWS
    for index in sorted(range(len(lines)), key=lambda index: (_priority(lines[index]), -index)):
        if (room := room - len(lines[index])) >= 0 or not kept:
            kept.add(index)
    short = []
    for is_kept, indexes in groupby(range(len(lines)), key=kept.__contains__):
        if is_kept:
            short += [row for index in indexes for row in lines[index]]
        else:
            short.append(f"{'...':>15}  {counted(len(list(indexes)), 'step')}")
    rest = list(dropwhile(lambda row: not row.startswith(CONDITION), rows))
    return [*short, *rest[:1], *takewhile(_is_indented, rest[1:])]


def _is_indented(row: str) -> bool:
    return row.startswith(" ")


def _priority(line: list[str]) -> int:
    text = " ".join((line[0], *map(str.strip, line[1:])))
    return next((rank for rank, pattern in enumerate(PRIORITIES) if re.search(pattern, text)), len(PRIORITIES))
