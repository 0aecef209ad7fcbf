"""Gives each measured metric its word, such as `worse`, `no detectable change` or `too few runs to say`.

Metrics that are tested together are a *family*. The larger it is, the stricter each test is (Holm's correction), so a
metric can only be classified once all of its family are measured.
"""

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import UNDECIDED, MetricRow, Word
from splitbrain.experiments.compare.metrics.estimate import (
    ALPHA,
    FEWEST,
    Estimate,
    holm,
    runs_needed,
    share_as_change,
    two_modes_p,
)

LEAST_SHARE = 0.05  # the smallest change that matters, for metrics whose row has none


class MeasuredMetric(NamedTuple):
    """A metric on two sides before it is classified; the classification depends on the number of metrics compared."""

    row: MetricRow
    found: Estimate | None  # of its change; None if the row needs no test
    least: float  # the smallest change that matters, on the scale of the estimate; 0 if any change does
    is_large: bool = False  # whether the change is too large to ignore, even if no test confirms it
    is_counterexample: bool = False  # whether only one side has an anomaly, which counts like a failed check


def classified_rows(family: Sequence[MeasuredMetric], *, other_tests: int, stricter: int = 1) -> list[MetricRow]:
    """Classify the rows at the level ALPHA / `stricter`, corrected for the size of the family.

    No p-value is taken to be smaller than `two_modes_p`, the chance that the sides differ only because each fell into
    one mode, such as one region of the leader. That is 0.031 with 3 seeds, and 0.002 with 5. A run is in the same mode
    for all its metrics, so this chance is multiplied by the number of sides, and not by that of the metrics.

    Args:
        other_tests: the number of further tests in the family, such as those of checks.
    """
    p_values = [metric.found.p for metric in family if metric.found is not None and metric.found.p is not None]
    adjusted_p_values = iter(holm(p_values + [1.0] * other_tests))
    alpha_of_one_test = ALPHA / (max(1, len(p_values) + other_tests) * stricter)
    side_count = len({metric.row.of for metric in family})
    fewest_seeds = FEWEST  # with fewer, no change can be significant
    while two_modes_p(fewest_seeds, fewest_seeds) * side_count * stricter > ALPHA:
        fewest_seeds += 1

    rows = []
    for metric in family:
        row = metric.row
        if metric.found is None:  # its word is final
            rows.append(row)
            continue
        if metric.found.p is None and min(row.seeds_a, row.seeds_b) == 1:
            row = replace(row, word="no noise estimate")
        elif metric.found.p is None:
            row = replace(row, word="too few runs to say", needed=fewest_seeds)
        else:
            p_holm = max(next(adjusted_p_values), two_modes_p(row.seeds_a, row.seeds_b) * side_count)
            row = _classified(metric, p_holm=min(1.0, p_holm * stricter), alpha=alpha_of_one_test)
            if row.needed:
                row = replace(row, needed=max(row.needed, fewest_seeds))
        rows.append(_with_untested_evidence(row, metric, direction(row, metric.found)))
    return rows


def _classified(metric: MeasuredMetric, *, p_holm: float, alpha: float) -> MetricRow:
    """Classify a tested metric.

    If 5% matters, a significant +8% is better or worse. An interval of +1% to +3% is `no detectable change`, whether
    significant or not. A change of +3% with an interval up to +7% is `too few runs to say`.

    Args:
        p_holm: its p-value after the correction for its family.
        alpha: the level that one test of the family must reach, from which the seeds that it needs are estimated.
    """
    row = replace(metric.row, p_holm=p_holm)
    estimated = metric.found
    assert estimated is not None
    effect = abs(estimated.change)
    seeds = min(row.seeds_a, row.seeds_b)
    # If any change matters, `metric.least` is 0, and no interval could ever lie within it.
    least = metric.least or share_as_change(LEAST_SHARE, estimated)
    is_interval_within_least = -least < estimated.low and estimated.high < least

    if p_holm <= ALPHA:
        if effect >= metric.least:
            return replace(row, word=direction(row, estimated))
        if is_interval_within_least:
            note = f"it differs by less than the threshold of {least_text(row)}"
            return replace(row, word="no detectable change", note=row.note or note)
        note = f"it differs, but perhaps by less than the threshold of {least_text(row)}"
        needed = _seeds_needed(estimated, [least], seeds=seeds, alpha=alpha)
        return replace(row, word="too few runs to say", needed=needed, note=row.note or note)

    is_equal_in_every_seed = estimated.same and estimated.change == 0
    if is_equal_in_every_seed or is_interval_within_least:
        return replace(row, word="no detectable change")
    is_significant_alone = estimated.p is not None and estimated.p <= ALPHA
    if is_significant_alone:
        needed = _seeds_needed(estimated, [effect], seeds=seeds, alpha=alpha)
        note = "may be chance among so many metrics"
        return replace(row, word="too few runs to say", needed=needed, note=row.note or note)
    needed = _seeds_needed(estimated, [least, effect], seeds=seeds, alpha=alpha)
    return replace(row, word="too few runs to say", needed=needed)


def _seeds_needed(estimated: Estimate, changes: Sequence[float], *, seeds: int, alpha: float) -> int | None:
    """The seeds per side needed to detect the first of these changes for which `seeds` are too few."""
    for change in changes:
        needed = runs_needed(estimated, change, alpha=alpha)
        if needed is None or needed > seeds:
            return needed
    return seeds + 1


def _with_untested_evidence(row: MetricRow, metric: MeasuredMetric, word: Word) -> MetricRow:
    """Add what the runs show even if the test is not significant. `word` is the direction of the change."""
    if metric.is_counterexample and row.word != word:
        note = joined_notes("0 in every run of one design, so it counts like a check", metric.row.note)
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
