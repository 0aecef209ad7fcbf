"""Finds the losses that no test confirms, but that the runs don't rule out either.

Something *may be worse* if its interval leaves room for a loss that matters. It *looks worse* if its values show one.
If 10% matter, a latency whose ratio lies between 0.5 and 1.2 may be worse. It also looks worse if its median rose from
100 to 111 ms.
"""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.answer.doubts import lacks_intervals
from splitbrain.experiments.compare.answer.findings import judged_title
from splitbrain.experiments.compare.comparison import Comparison, MetricRow

OF_USERS = "what users saw"


class TitledRow(NamedTuple):
    """A metric or an anomaly, and its name for people."""

    row: MetricRow
    title: str


def titles_that_may_be_worse(parts: Sequence[Comparison], letter: str, rows: Sequence[TitledRow]) -> tuple[str, ...]:
    """The measures of users that may be worse, and then those of these undecided rows."""
    titles = []
    if any(lacks_intervals(part, letter) for part in parts):  # without intervals, any measure may be worse
        titles.append(OF_USERS)
    else:
        for part in parts:
            if letter in part.undecided:
                titles += part.undecided[letter].may_be_worse
    titles += [title for row, title in rows if _may_be_worse(row)]
    return tuple(dict.fromkeys(titles))


def titles_that_look_worse(parts: Sequence[Comparison], letter: str, rows: Sequence[TitledRow]) -> tuple[str, ...]:
    """The checks, the measures of users, and those of these undecided rows, that show a loss which no test confirms."""
    titles: list[str] = []
    for part in parts:
        for judged in part.judged:
            if judged.of == letter and judged.word == "unknown" and judged.b is False:
                titles.append(judged_title(judged))
        if letter in part.undecided:
            titles += part.undecided[letter].look_worse
    titles += [title for row, title in rows if _may_be_worse(row) and _has_worse_values(row)]
    return tuple(dict.fromkeys(titles))


def _may_be_worse(row: MetricRow) -> bool:
    """Whether the interval of an undecided metric leaves room for a loss that matters."""
    if not row.better:  # neither direction is a loss
        return False
    is_always_zero = row.spread_b is not None and not row.spread_b.high
    if row.better == "lower" and is_always_zero:
        return False
    if row.least_is == "absolute":
        low, high = row.difference_low, row.difference_high
        lowest_harmless, highest_harmless = -row.least, row.least
    else:
        low, high = row.low, row.high
        lowest_harmless, highest_harmless = 1 / (1 + row.least), 1 + row.least
    if low is None or high is None:  # without an interval, nothing is ruled out
        return True
    return high > highest_harmless if row.better == "lower" else low < lowest_harmless


def _has_worse_values(row: MetricRow) -> bool:
    """Whether a metric's median is worse by a change that matters, or only the side has what should not occur."""
    if row.spread_a is None or row.spread_b is None:
        return False
    if row.better == "lower" and row.spread_b.high and not row.spread_a.high:
        return True
    a, b = row.spread_a.median, row.spread_b.median
    loss = b - a if row.better == "lower" else a - b
    return loss > (row.least if row.least_is == "absolute" else row.least * abs(a))
