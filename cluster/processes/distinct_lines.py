"""The distinct lines of servers' logs, which show what a run has reached without knowledge of the log's format."""

import re
from typing import NamedTuple

from splitbrain.actors.message import NodeId

MOST_LINES = 2000  # of a run; later ones are ignored
READ_CHARACTERS, KEPT_CHARACTERS = 600, 240  # of a line, before and after its numbers are masked
INDENTS = ("\t", "  ")  # such a line continues another, as a stack frame does

_VALUE = re.compile(r"(?<![\w:.+-])(?:[\w:.+-]*\d[\w:.+-]*|[a-f]{8,}\b)")  # a number, time, address, id or node name
_VALUES = re.compile(r"\bN(?:\W+N\b)+")  # lists differ in length


def masked(line: str) -> str:
    """A line with N in place of each word that has a digit, and of each list of such words."""
    text = _VALUES.sub("N", _VALUE.sub("N", line[:READ_CHARACTERS]))
    return " ".join(text.split())[:KEPT_CHARACTERS]


class Occurrence(NamedTuple):
    """When a line was printed, and by which server."""

    time_ns: int  # negative during the boot
    node: NodeId


class DistinctLines:
    """Collects the `masked` lines of all servers."""

    def __init__(self) -> None:
        self.first: dict[str, Occurrence] = {}  # in the order of time

    def add(self, time_ns: int, node: NodeId, line: str) -> None:
        if len(self.first) < MOST_LINES and not line.startswith(INDENTS) and (text := masked(line)):
            self.first.setdefault(text, Occurrence(time_ns, node))
