"""Figures of a comparison as people read them, in the terminal and in Markdown alike."""

from collections.abc import Sequence
from itertools import groupby
from typing import Any

from splitbrain.experiments.compare.comparison import Comparison, JudgedRow, MetricRow, Side
from splitbrain.experiments.compare.estimate import ALPHA
from splitbrain.experiments.plurals import counted, plural

COMMIT_SHOWN = 10  # digits of a commit
SMALL = "small change"
NAMED = ("worse", "better", "changed", SMALL)  # the words whose metrics the headline names


def assessment(row: MetricRow) -> str:
    """A metric's word for people: "small change" where the interval excludes both zero and a change that matters.

    `MetricRow.word`, which programs read, is "no detectable change" then.
    """
    of_differences = row.method == "differences"
    low, high, none = (row.difference_low, row.difference_high, 0) if of_differences else (row.low, row.high, 1)
    differs = low is not None and high is not None and not low <= none <= high
    return SMALL if differs and row.word == "no detectable change" else row.word


def figure(value: float | None, unit: str) -> str:
    """A metric's value with its unit."""
    if value is None:
        return "-"
    if unit == "share":
        return f"{value:.2%}"
    if unit == "bytes":
        return f"{value:,.0f} B"
    digits = f"{value:,.0f}" if abs(value) >= 1000 or value == int(value) else f"{value:.3g}"
    return digits if unit == "count" else f"{digits} {unit}"


def change(row: MetricRow) -> str:
    """The change from side a to side b, as text."""
    if row.method == "differences" and (row.unit == "share" or row.ratio is None):
        return _difference(row.difference, row.unit)
    return "" if row.ratio is None else relative(row.ratio)


def interval(row: MetricRow) -> str:
    """The 95% interval of the change."""
    if row.method == "differences" and (row.unit == "share" or row.ratio is None):
        low, high = (_difference(value, row.unit) for value in (row.difference_low, row.difference_high))
    else:
        bounds = (row.low, row.high)  # an interval of differences may go below zero, but no metric does
        low, high = ("" if value is None else relative(max(0.0, value)) for value in bounds)
    return f"{low} to {high}" if low and high else ""


def relative(ratio: float) -> str:
    """A ratio as a change: +25%, or x3.1 once it is more than twice."""
    if ratio >= 2 or ratio < 0:
        return f"x{ratio:.3g}"
    return _signed(ratio - 1, ".1%")


def _signed(value: float, digits: str) -> str:
    """A change with its sign; zero has no sign."""
    text = format(value, f"+{digits}")
    return text if any(digit in text for digit in "123456789") else text[1:]


def _difference(value: float | None, unit: str) -> str:
    if value is None:
        return ""
    return f"{_signed(value * 100, '.2f')} pt" if unit == "share" else _signed(value, ".3g")


def remark(row: MetricRow) -> str:
    """A remark on a metric: what would help, or what limits its figure."""
    if row.word == "too few runs to say" and row.needed is not None:
        return "; ".join(filter(None, (f"needs {row.needed:,} runs each", row.note)))
    if assessment(row) == SMALL and row.p_holm is not None and row.p_holm > ALPHA:
        return "; ".join(filter(None, ("too small to matter, and it may be chance", row.note)))
    return row.note


def judgement(row: JudgedRow, side: str) -> str:
    """A side's verdict for a checker or an expectation, such as "valid in 8 of 8"."""
    counts = row.counts_a if side == "a" else row.counts_b
    if not counts:
        return "not asked"
    yes, no = ("valid", "invalid") if row.kind == "check" else ("holds", "violated")
    total = sum(counts.values())
    for key, word in (("false", no), ("unknown", "unknown"), ("true", yes)):
        if key in counts:
            return word if total == 1 else f"{word} in {counts[key]} of {total}"
    return ""


def headline(comparison: Comparison, of: str) -> str:
    """The answer in a line: what got worse by name, and how many of the rest there are."""
    metrics = [row for row in comparison.shown if row.of == of]
    judged = [row for row in comparison.judged if row.of == of]
    if metrics and all(row.word == "identical" for row in metrics) and not any(row.word != "same" for row in judged):
        return "identical: the same runs, bit for bit"
    parts = []
    for word in NAMED:
        names = [row.name for row in judged if row.word == word]
        names += [f"{row.name} {change(row)}" for row in metrics if assessment(row) == word]
        if names:
            parts.append(f"{word}: {', '.join(names)}")
    if metrics and all(row.word == "no noise estimate" for row in metrics):
        return "; ".join(
            (*parts, "one run on each side can't show whether a change is chance: run both with --repeat 8")
        )
    quiet = [f"{word} ({counted(len(rows), 'metric')})" for word, rows in by_word(metrics) if word not in NAMED]
    return "; ".join((*parts, *quiet)) or "there is nothing to compare"


def side_text(side: Side) -> str:
    """A side in a line."""
    count = f"{len(side.runs)} runs" if len(side.runs) > 1 else f"run {side.runs[0]}"
    return f"{side.name}: {side.label}, {count}, {seeds_text(side.seeds)}"


def seeds_text(seeds: Sequence[int]) -> str:
    """Seeds as ranges: seeds 1..8, 11."""
    distinct = sorted(set(seeds))
    parts = []
    for _, run in groupby(enumerate(distinct), key=lambda pair: pair[1] - pair[0]):
        numbers = [number for _, number in run]
        parts.append(str(numbers[0]) if len(numbers) == 1 else f"{numbers[0]}..{numbers[-1]}")
    shown = ", ".join(parts[:4]) + (", ..." if len(parts) > 4 else "")
    return f"{plural('seed', len(distinct))} {shown}"


def value_text(path: str, value: Any) -> str:
    """A side's value of a differing setting, as text."""
    if value is None:
        return "-"
    if isinstance(value, bool):
        return str(value).lower()
    if path == "commit":
        digits, dirty, _ = str(value).partition("-")
        return (
            digits[:COMMIT_SHOWN] + ("-dirty" if dirty else "") if isinstance(value, str) else f"{len(value)} commits"
        )
    return ", ".join(map(str, value)) if isinstance(value, list) else str(value)


def by_word(rows: Sequence[MetricRow]) -> list[tuple[str, list[MetricRow]]]:
    """Consecutive rows grouped by their word for people; small changes come before the rows without one."""
    found: list[tuple[str, list[MetricRow]]] = []
    for _, alike in groupby(rows, key=lambda row: row.word):
        small_first = sorted(alike, key=lambda row: assessment(row) != SMALL)
        found += [(word, list(those)) for word, those in groupby(small_first, key=assessment)]
    return found


def footnote(comparison: Comparison, of: str) -> str:
    """How the figures were made."""
    rows = [row for row in comparison.shown if row.of == of and row.p is not None]
    if not rows:
        return ""
    pairs = max(row.pairs for row in rows)
    unit = f"{pairs} pairs by seed" if pairs else f"{rows[0].runs_a} runs against {rows[0].runs_b}"
    family = len([row for row in comparison.shown if row.p is not None])
    among = f"; Holm over {family} tests" if family > 1 else ""
    return f"{unit}; 95% intervals{among}; means, geometric where there is a ratio; docs/compare.md explains it"
