"""Chooses the lines of servers' logs that a story shows, and makes plain text of them.

The format of a log is not known. A line counts as telling if its words suggest trouble or a change of role, and if
lines like it are rare.
"""

import json
import re
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import groupby
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.cluster.processes.logs import CRASH
from splitbrain.cluster.processes.stack_traces import FRAME, fatal_exception
from splitbrain.experiments.text.printable import one_line

MOST_LINES = 14
LONGEST = 150  # characters
WEIGHTS = {
    r"panic|fatal|assert|corrupt|traceback|segmentation|crashed|inconsisten": 8,
    r"truncat|discard|roll(ing|ed)? ?back|diverg|conflict|flushing|mismatch|repair|\btorn\b|full (re)?sync": 4,
    r"elected|became leader|promot|demot|step(s|ped|ping)? down|switch-?(over|master)|lost leader": 3,
    r"leader|master|primary|failover|snapshot|recover|restor|replay|redo|loaded|quorum|commit": 2,
    r"error|exception|warn|fail|timed? ?out|\blost\b": 1,
}
"""A pattern in a line -> what it adds to the line's weight."""

_UP_TO_TIME = re.compile(r"^.{0,32}?\d\d:\d\d:\d\d([.,]\d+)?(Z| UTC| ?[+-]\d\d:?\d\d)?\]?[ :|*#]*")
_NUMBERS = re.compile(r"(\b\w*\d\w*[ ,]*)+")
_MESSAGE_KEYS = ("msg", "message", "error", "err")


class LogLine(NamedTuple):
    """A line that a server has printed."""

    time_ns: int
    node: NodeId
    text: str


def plain_text(line: str) -> str:
    """A line without control characters and its own time; of a JSON object only the message and the error."""
    line = line.strip()
    text = one_line(" ".join((_message_in(line) or _UP_TO_TIME.sub("", line)).split()))
    return text if len(text) <= LONGEST else f"{text[:LONGEST]}..."


def _message_in(line: str) -> str:
    try:
        fields = json.loads(line) if line.startswith("{") else {}
    except ValueError, RecursionError:
        return ""
    return ": ".join(str(fields[key]) for key in _MESSAGE_KEYS if fields.get(key))


def _with_short_crashes(lines: Iterable[LogLine]) -> Iterator[LogLine]:
    """The lines, with each crash report as one line that names the cause. A report is printed in one instant.

    Stack frames are left out.
    """
    for _, group in groupby(lines, key=lambda line: (line.time_ns, line.node)):
        worded = (line for line in group if re.search(r"\w", line.text) and not FRAME.match(line.text))
        for line in worded:
            if CRASH.search(line.text) and (following := next(worded, None)):
                yield line._replace(text=f"{plain_text(line.text)} {plain_text(following.text)}")
                break
            yield line


def fatal_lines(lines: Iterable[LogLine]) -> list[LogLine]:
    """The exception that has ended one incarnation of a server, and its root cause, as plain text."""
    worded = [line for line in lines if re.search(r"\w", line.text)]
    chain = (worded[raised.line] for raised in fatal_exception([line.text for line in worded]))
    return [line._replace(text=plain_text(line.text)) for line in chain]


def telling_lines(lines: Iterable[LogLine], begin_ns: int, end_ns: int) -> list[LogLine]:
    """The most telling lines between two times, as plain text and in order. Of lines that are alike, the first."""
    counts, usual, firsts = Counter[str](), set[str](), dict[str, LogLine]()
    for line in _with_short_crashes(lines):
        text = plain_text(line.text)
        shape = _NUMBERS.sub("0 ", text).lower()
        if line.time_ns < begin_ns:
            usual.add(shape)
        elif text and line.time_ns <= end_ns:
            counts[shape] += 1
            firsts.setdefault(shape, line._replace(text=text))

    def weight(shape: str) -> int:
        of_words = sum(added for pattern, added in WEIGHTS.items() if re.search(pattern, shape))
        return of_words + (-2 if shape in usual else 1)

    chosen = set(sorted(firsts, key=lambda shape: (-weight(shape), counts[shape]))[:MOST_LINES])
    return [line for shape, line in firsts.items() if shape in chosen and weight(shape) > 0]
