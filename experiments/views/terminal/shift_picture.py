"""The shift function as text: one line per percentile, with a dot for its change and a bar for its interval."""

from collections.abc import Iterator, Sequence
from math import exp, log

from splitbrain.experiments.compare.comparison import ShiftRow
from splitbrain.experiments.compare.words import missing_text, precise_text, relative

COLUMNS = 36  # width of the scale in characters
LEAST_WIDTH = 80  # of a screen that has room for the scale
LEGEND = "o marks the change, - its 95% interval, | no change; right is slower"
TITLE_WIDTH = 11  # of a side's column; longer titles get a line of their own
LEAST_SPAN = log(1.05)  # the scale's least extent to either side, so that 1% of noise does not look large
WIDEST_SPAN = log(100)  # its greatest extent; a larger change is drawn at the edge


def picture(rows: Sequence[ShiftRow], of: str, *, baseline: str = "a", width: int = 80) -> Iterator[str]:
    """The lines of the picture, under the titles of the two sides; none without rows. The scale needs 80 columns.

    Args:
        of, baseline: the titles of the side and of the baseline.
    """
    if not rows:
        return
    span = _span(rows)
    has_scale = width >= LEAST_WIDTH
    if max(len(baseline), len(of)) > TITLE_WIDTH:
        yield f"from {baseline} to {of}:"
        baseline, of = "from", "to"
    heading = f"{'latency':<8} {baseline:>{TITLE_WIDTH}} {of:>{TITLE_WIDTH}} {'change':>8}"
    yield f"{heading}  {_axis(span)}" if has_scale else heading
    for row in rows:
        name = "median" if row.per_mille == 500 else f"p{row.per_mille / 10:g}"
        values = " ".join(precise_text(value, "ms").rjust(TITLE_WIDTH) for value in (row.a, row.b))
        line = f"{name:<8} {values} {relative(row.ratio):>8}"
        yield f"{line}  {_bar(row, span).rstrip()}" if has_scale else line
        if counts := missing_text(row):
            yield f"  {counts}"


def _axis(span: float) -> str:
    """The heading of the scale: `-20.0% ......0...... +25.0%`."""
    half = COLUMNS // 2
    left = f"{relative(exp(-span))} ".ljust(half, ".")
    right = f" {relative(exp(span))}".rjust(COLUMNS - half - 1, ".")
    return f"{left}0{right}"


def _span(rows: Sequence[ShiftRow]) -> float:
    """The scale's extent to either side, as a log ratio. It covers all changes, and intervals up to twice as far."""
    largest_change = max(abs(log(row.ratio)) for row in rows)
    interval_ends = [end for row in rows for end in (row.low, row.high)]
    farthest_end = max((abs(log(end)) for end in interval_ends if end), default=0.0)
    limit_for_intervals = max(2 * largest_change, LEAST_SPAN)
    reach = max(largest_change, min(farthest_end, limit_for_intervals))
    return min(WIDEST_SPAN, max(LEAST_SPAN, reach))


def _bar(row: ShiftRow, span: float) -> str:
    """A line of the scale: `|` is no change, `o` the change, `-` its interval; an arrow marks a clipped end."""
    characters = [" "] * COLUMNS
    if row.low and row.high:
        for column in range(_column_of(row.low, span), _column_of(row.high, span) + 1):
            characters[column] = "-"
        if log(row.low) < -span:
            characters[0] = "<"
        if log(row.high) > span:
            characters[-1] = ">"
    characters[COLUMNS // 2] = "|"
    characters[_column_of(row.ratio, span)] = "o"
    return "".join(characters)


def _column_of(ratio: float, span: float) -> int:
    """The column of a ratio, clamped to the edges of the scale."""
    half = COLUMNS // 2
    column = half + round(log(ratio) / span * (half - 1))
    return min(COLUMNS - 1, max(0, column))
