"""Breaks lines between words so that they fit the terminal. Commands and paths stay whole, to be copied."""

import os
import re
import sys
from collections.abc import Iterator
from typing import Any, NamedTuple

from splitbrain.experiments.text.printable import printable

HANG = 2  # spaces by which the rest of a message is indented
COMMAND = re.compile(r"`splitbrain [^`]*`\S*|(?:^|(?<=: )|(?<=\$ )|(?<=  ))(?:splitbrain|promtool) [a-z-].*")
"""A command to copy: in backticks, or the rest of a line after a label or an indentation."""
_UNIT = re.compile(rf"{COMMAND.pattern}|\S*\d (?:ms|s|[kMGT]?B)\b\S*|\S+")  # a number stays with its unit
_LABEL = re.compile(r" *(?:[-*] |\S+(?: \S+)? {2,})")  # a bullet, or the first column of aligned lines


class Piece(NamedTuple):
    """A line on the screen: `indent` spaces, then the characters of the long line from `start` to before `end`."""

    indent: int
    start: int
    end: int


def screen_width(stream: Any) -> int | None:
    """The columns of a stream: COLUMNS if set, else its terminal's; None for a pipe or a file."""
    given = os.environ.get("COLUMNS", "")
    if given.isdecimal() and int(given) > 0:
        return int(given)
    try:
        return os.get_terminal_size(stream.fileno()).columns or None
    except AttributeError, OSError, ValueError:
        return None


def print_to_stderr(message: str) -> None:
    """Print an error, a warning or a notice. In a pipe or a file its lines stay whole, for grep and editors."""
    print(folded(printable(message), screen_width(sys.stderr)), file=sys.stderr, flush=True)


def folded(text: str, width: int | None, *, hang: int = HANG) -> str:
    """The text without trailing spaces, and with its lines broken to `width` columns unless that is None."""
    return "\n".join(
        " " * indent + line[start:end] for line in text.split("\n") for indent, start, end in pieces(line, width, hang)
    )


def pieces(line: str, width: int | None, hang: int) -> Iterator[Piece]:
    """Where to break one line. Later pieces start under its second column, or `hang` spaces after its own start."""
    line = line.rstrip()
    if width is None or _cells(line) <= width:
        yield Piece(0, 0, len(line))
        return
    later_indent = _later_indent(line, width, hang)
    indent = start = end = 0
    for first, last in _units(line, width - later_indent):
        if not end and _cells(line[:last]) > width:  # the line's own indentation leaves no room for its first word
            indent, start = min(first, later_indent), first
        is_beside_label = line[start:end].strip().count(" ") == 0 and _cells(line[first:last]) > width - later_indent
        if end > start and not is_beside_label and indent + _cells(line[start:last]) > width:
            yield Piece(indent, start, end)
            indent, start = later_indent, first
        end = last
    yield Piece(indent, start, end)


def _later_indent(line: str, width: int, hang: int) -> int:
    label = _LABEL.match(line)
    if label and label.end() <= width // 3:
        return label.end()
    return min(len(line) - len(line.lstrip()) + hang, width // 2)


def _units(line: str, room: int) -> Iterator[tuple[int, int]]:
    """The spans that are never broken: commands, paths, words, and the parts of a word wider than `room`."""
    for unit in _UNIT.finditer(line):
        start, end = unit.span()
        if " " in unit[0] or "/" in unit[0] or _cells(unit[0]) <= room:
            yield start, end
        else:
            step = max(1, room if unit[0].isascii() else room // 2)  # a character takes at most two columns
            yield from ((first, min(first + step, end)) for first in range(start, end, step))


def _cells(text: str) -> int:
    if text.isascii():
        return len(text)
    from rich.cells import cell_len  # lazy: most errors need no rich

    return cell_len(text)
