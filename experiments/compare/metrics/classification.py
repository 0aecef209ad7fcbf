"""Gives each measured metric its word, such as `worse`, `no detectable change` or `too few runs to say`.

Metrics that are tested together are a *family*. The larger it is, the stricter each test is (Holm's correction), so a
metric can only be classified once all of its family are measured (`rows.py`).
"""

from collections.abc import Sequence
from itertools import count
from math import log1p
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import UNDECIDED, MetricRow, Word
from splitbrain.experiments.compare.metrics.estimate import ALPHA, FEWEST, Estimate, holm, runs_needed, two_modes_p

LEAST_SHARE = 0.05  # the smallest change that matters, for metrics whose row has none


class MeasuredMetric(NamedTuple):
    """A metric on two sides before it is classified; the classification depends on the number of metrics compared."""

    row: MetricRow
    found: Estimate | None
    least: float  # the smallest change that matters, on the scale of the estimate; 0 if any change does
    is_large: bool = False  # see `unconfirmed.py`
    is_counterexample: bool = False  # whether only one side has an anomaly, which counts like a failed check


def classified_rows(family: Sequence[MeasuredMetric], *, other_tests: int, stricter: int = 1) -> list[MetricRow]:
    """Classify the rows at the level ALPHA / `stricter`, corrected for the size of the family.

    A run is in the same mode for all its metrics, so the bound of `two_modes_p` counts once for each side.
    """
    tested = [metric.found.p for metric in family if metric.found is not None and metric.found.p is not None]
    adjusted = iter(holm([*tested, *[1.0] * other_tests]))
    sides = len({metric.row.of for metric in family})
    enough = next(seeds for seeds in count(FEWEST) if two_modes_p(seeds, seeds) * sides * stricter <= ALPHA)
    rows = []
    for metric in family:
        if metric.found is None:
            rows.append(metric.row)
        elif metric.found.p is None:
            rows.append(_without_interval(metric.row, needed=enough))
        else:
            p_holm = max(next(adjusted), two_modes_p(metric.row.seeds_a, metric.row.seeds_b) * sides)
            row = _classified(metric, min(1.0, p_holm * stricter), family=(len(tested) + other_tests) * stricter)
            rows.append(replace(row, needed=max(row.needed, enough)) if row.needed else row)
    return [_with_untested_evidence(row, metric) for row, metric in zip(rows, family, strict=True)]


def _classified(metric: MeasuredMetric, p_holm: float, *, family: int) -> MetricRow:
    """Classify a metric, given its p-value after Holm's correction over the family."""
    row = replace(metric.row, p_holm=p_holm)
    estimated = metric.found
    assert estimated is not None
    effect = abs(estimated.change)
    runs = min(row.seeds_a, row.seeds_b)
    if p_holm <= ALPHA and effect >= metric.least:
        return replace(row, word=direction(row, estimated))
    least = metric.least or _default_least(estimated)
    is_equal = estimated.same and estimated.change == 0
    is_within_least = -least < estimated.low and estimated.high < least
    if p_holm <= ALPHA and is_within_least:
        note = f"it differs, by less than the {least_text(row)} that matters"
        return replace(row, word="no detectable change", note=row.note or note)
    if p_holm <= ALPHA:
        note = f"it differs; whether by the {least_text(row)} that matters is open"
        needed = _seeds_needed(estimated, (least,), runs=runs, alpha=ALPHA / family)
        return replace(row, word="too few runs to say", needed=needed, note=row.note or note)
    if is_equal or is_within_least:
        return replace(row, word="no detectable change")
    is_significant_alone = estimated.p is not None and estimated.p <= ALPHA  # but not after the correction
    changes = (effect,) if is_significant_alone else (least, effect)
    needed = _seeds_needed(estimated, changes, runs=runs, alpha=ALPHA / family)
    note = row.note or ("may be chance among so many metrics" if is_significant_alone else "")
    return replace(row, word="too few runs to say", needed=needed, note=note)


def _default_least(estimated: Estimate) -> float:
    """LEAST_SHARE on the scale of the estimate."""
    return log1p(LEAST_SHARE) if estimated.method == "logs" else LEAST_SHARE * abs(estimated.a)


def _seeds_needed(estimated: Estimate, changes: Sequence[float], *, runs: int, alpha: float) -> int | None:
    """The seeds per side needed to detect the first of these changes for which `runs` seeds are too few."""
    for change in changes:
        needed = runs_needed(estimated, change, alpha=alpha)
        if needed is None or needed > runs:
            return needed
    return runs + 1


def _without_interval(row: MetricRow, *, needed: int) -> MetricRow:
    if min(row.seeds_a, row.seeds_b) == 1:
        return replace(row, word="no noise estimate")
    return replace(row, word="too few runs to say", needed=needed)


def _with_untested_evidence(row: MetricRow, metric: MeasuredMetric) -> MetricRow:
    """Add what the runs show even if the test is not significant."""
    if metric.found is None:
        return row
    word = direction(row, metric.found)
    if metric.is_counterexample and row.word != word:
        note = joined_notes("0 in every run of one side, so it counts like a check", metric.row.note)
        return replace(row, word=word, needed=None, note=note)
    if metric.is_large and row.word in UNDECIDED:
        return replace(row, looks=word, note=metric.row.note)
    return row


def joined_notes(*notes: str) -> str:
    """The notes of a row as one text, without the empty ones."""
    return "; ".join(note for note in notes if note)


def direction(row: MetricRow, estimated: Estimate) -> Word:
    """`better` or `worse`; `changed` for a metric that is better in neither direction."""
    if not row.better:
        return "changed"
    return "better" if (estimated.change > 0) == (row.better == "higher") else "worse"


def least_text(row: MetricRow) -> str:
    """The smallest change that matters, as text."""
    if row.least_is == "share":
        return f"{row.least:.3g} times" if row.least > 1 else f"{row.least:.0%}"
    return f"{row.least * 100:g} points" if row.unit == "share" else f"{row.least:g}"
