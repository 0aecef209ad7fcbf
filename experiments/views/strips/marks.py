"""The *marks* of a strip in a terminal: a character for each step of time, higher for more harm, as in `··█▄~··`.

A bar's height is the share of requests that failed or were refused. In a *closed loop*, whose clients wait for each
answer, it is the share of the usual throughput that was lost. A step without a bar has one of the milder marks.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import groupby
from math import ceil
from typing import TYPE_CHECKING

from rich.text import Text

from splitbrain.experiments.results.store.harms import Impact
from splitbrain.experiments.views.tables.layout import GAP, filled

if TYPE_CHECKING:  # it imports numpy
    from splitbrain.experiments.results.harms.series import ClassCounts

IDLE = " "  # no request was due
FINE = "·"
STALE = "s"
SLOW = "~"
MOSTLY_STALE = "S"
SOMETIMES = "▒"
HEAL = "|"  # between two steps
HEIGHTS = "▁▂▃▄▅▆▇█"
ORDER = IDLE + FINE + STALE + SLOW + MOSTLY_STALE + SOMETIMES + HEIGHTS  # the mildest first
IN_ASCII = str.maketrans(FINE + SOMETIMES + HEIGHTS, ".?__++++##")
KEYS = {
    FINE: "fine",
    STALE: "some stale",
    MOSTLY_STALE: "most reads stale",
    SLOW: "slow",
    SOMETIMES: "impact in some seeds",
    HEAL: "last fault ends",
}
STYLES = {FINE: "green", HEAL: "dim"} | dict.fromkeys(HEIGHTS, "red")  # the others are yellow
FAILED, LOST_THROUGHPUT = "failed or refused", "throughput lost"


def marks_of(series: ClassCounts, impact: Impact, groups: Iterable[int] | None = None) -> tuple[str, set[str]]:
    """The strip of some of `series.facts.users`, by default of all, and what its heights stand for."""
    from splitbrain.experiments.results.harms.shares import shares_of  # lazy: it imports numpy

    users = series.facts.users
    if groups is None:
        groups = range(len(users))
    # Open and closed loops measure their harm differently. Each step gets the worse of their two marks.
    groups_by_loop: dict[str, list[int]] = {}
    for group in groups:
        loop = "closed" if series.facts.is_closed(frozenset([group])) else "open"
        groups_by_loop.setdefault(loop, []).append(group)
    # A function counts as a read if any of its answers was stale.
    stale_by_group = zip(users, series.due.stale, strict=True)
    read_functions = {user.function for user, stale in stale_by_group if stale.any()}
    marks = [IDLE] * series.answers.shape[1]
    meanings = set()
    for loop_groups in groups_by_loop.values():
        shares = shares_of(series, impact, loop_groups)
        readers = [group for group in loop_groups if users[group].function in read_functions]
        read_shares = shares_of(series, impact, readers)
        failed = shares.failed + shares.refused
        heights = failed if shares.lost_throughput is None else shares.lost_throughput
        for step in shares.has_requests.nonzero()[0].tolist():
            if failed[step] or heights[step]:
                mark = _height_mark(heights[step])
                meanings.add(FAILED if shares.lost_throughput is None else LOST_THROUGHPUT)
            else:
                mark = _mild_mark(shares.slow[step], shares.stale[step], read_shares.stale[step])
            marks[step] = max(marks[step], mark, key=ORDER.index)
    return "".join(marks), meanings


def _height_mark(share: float) -> str:
    """The lowest bar that is as high as a share."""
    eighths = ceil(min(share, 1) * len(HEIGHTS))
    return HEIGHTS[max(0, eighths - 1)]


def _mild_mark(slow_share: float, stale_share: float, stale_share_of_reads: float) -> str:
    """The mark of a step in which no request failed."""
    if slow_share > stale_share:
        return SLOW
    if stale_share_of_reads > 0.5:
        return MOSTLY_STALE
    return STALE if stale_share else FINE


def median_marks(strips: Sequence[str]) -> str:
    """One strip for several seeds: the median mark of each step, or SOMETIMES if that hides a seed's harm or bar."""

    def median(marks: Sequence[str]) -> str:
        ranked = sorted((mark for mark in marks if mark != IDLE), key=ORDER.index) or [IDLE]
        middle, worst = ranked[len(ranked) // 2], ranked[-1]
        hides_harm = middle == FINE and worst != FINE
        hides_failures = middle not in HEIGHTS and worst in HEIGHTS
        return SOMETIMES if hides_harm or hides_failures else middle

    return "".join(map(median, zip(*strips, strict=True)))


def keys_of(marks: str, meanings: Iterable[str]) -> list[str]:
    """The entries of a legend for the marks that occur. Each is some marks, a space, and their meaning."""
    entries = []
    if any(mark in marks for mark in HEIGHTS):
        entries.append("▁▄█ " + ", or ".join(sorted(meanings)))
    entries += [f"{mark} {text}" for mark, text in KEYS.items() if mark in marks]
    return entries


def legend_lines(entries: Iterable[str], width: int) -> list[Text]:
    return filled(map(_legend_entry, entries), width, gap=GAP)


def _legend_entry(entry: str) -> Text:
    key, _, meaning = entry.partition(" ")
    begins_with_marks = set(key) <= set(ORDER)
    return coloured(key).append(f" {meaning}", "dim") if begins_with_marks else Text.assemble((entry, "dim"))


def coloured(marks: str) -> Text:
    by_style = groupby(marks, key=lambda mark: STYLES.get(mark, "yellow"))
    return Text.assemble(*(("".join(alike), style) for style, alike in by_style))
