"""The rows of a comparison: each metric with its change and a word, and each verdict on both sides."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from math import isfinite, log1p
from typing import NamedTuple

import msgspec

from splitbrain.experiments.compare.comparison import ORDER, JudgedRow, JudgedWord, MetricRow, Valid, Word
from splitbrain.experiments.compare.estimate import (
    ALPHA,
    Estimate,
    Method,
    Values,
    as_ratio,
    estimate,
    holm,
    runs_needed,
)
from splitbrain.experiments.compare.sides import Matched
from splitbrain.experiments.metrics import METRICS, Metric
from splitbrain.experiments.store import StoredRun

FEWEST = 3  # runs per side before "all were the same" means anything
LEAST_SHARE = 0.05  # the smallest change that matters, for metrics whose row has none
TOO_GREAT = 1e100  # its square is infinite; infinity and NaN are not below it either
NO_METRIC = Metric("", "count", "not in this version's table", lambda _: None)


class Measured(NamedTuple):
    """A metric on two sides before it is classified; the classification depends on the number of metrics compared."""

    row: MetricRow
    found: Estimate | None
    least: float  # the smallest change that matters, on the scale of the estimate; 0 if any change does


def metric_rows(sides: Mapping[str, Matched], *, shown: Sequence[str]) -> tuple[MetricRow, ...]:
    """Every metric that any side has; Holm's correction is over those that are shown.

    The others are corrected as if all were shown, so that they don't mislead either.

    Args:
        sides: letter -> its runs matched with those of side a.
        shown: names of metrics, in display order.
    """
    measured = [
        _measured(name, letter, matched, shown=name in shown)
        for letter, matched in sides.items()
        for name in _names((*matched.a, *matched.b))
    ]
    rows = _worded([one for one in measured if one.row.shown])
    rows += [row for row in _worded(measured) if not row.shown]
    rows = [_with_unanswered(row, sides[row.of]) for row in rows]
    places = {name: place for place, name in enumerate(dict.fromkeys((*shown, *(row.name for row in rows))))}
    return tuple(sorted(rows, key=lambda row: (not row.shown, ORDER.index(row.word), places[row.name], row.of)))


def is_identical(matched: Matched) -> bool:
    """Whether every run of either side has a partner with its digest."""
    digests = [_digest(run) for run in (*matched.a, *matched.b)]
    same = digests[: len(matched.a)] == digests[len(matched.a) :]
    return matched.paired and not matched.alone and None not in digests and same


def _digest(run: StoredRun) -> str | None:
    return run.summary.digest if run.summary else None


def _names(runs: Iterable[StoredRun]) -> list[str]:
    return list(dict.fromkeys(name for run in runs if run.summary for name in run.summary.metrics))


def _measured(name: str, letter: str, matched: Matched, *, shown: bool) -> Measured:
    """A metric's values on both sides and the estimate of their difference, still without a word."""
    metric = METRICS.get(name.partition("[")[0], NO_METRIC)
    row = MetricRow(
        name=name, of=letter, unit=metric.unit, better=metric.better, shown=shown, a=None, b=None, ratio=None,
        low=None, high=None, word="not comparable", pairs=0, least=metric.least, least_is=metric.least_is,
    )  # fmt: skip
    values, note = _values(name, metric, matched)
    if not values.a or not values.b:
        distrusted = _distrusted(metric, (*matched.a, *matched.b))
        row = msgspec.structs.replace(
            row,
            a=_only_mean(values.a),
            b=_only_mean(values.b),
            word="unknown" if distrusted else "not comparable",
            note=f"{distrusted} run(s) on a machine that was too small" if distrusted else note,
        )
        return Measured(row, None, 0.0)
    found = estimate(values, method=_method(metric, values))
    row = _with_figures(msgspec.structs.replace(row, note=note), found, values)
    if is_identical(matched) and list(values.a) == list(values.b):
        row = msgspec.structs.replace(row, word="identical", low=1.0 if row.ratio else None, high=row.ratio, note="")
        return Measured(row, None, 0.0)
    return Measured(row, found, _least(metric, found))


def _values(name: str, metric: Metric, matched: Matched) -> tuple[Values, str]:
    """The values that can be compared, and what was left out."""
    a, b = ([_value(name, metric, run) for run in runs] for runs in (matched.a, matched.b))
    if matched.paired:
        pairs = [(x, y) for x, y in zip(a, b, strict=True) if x is not None and y is not None]
        values = Values([x for x, _ in pairs], [y for _, y in pairs], paired=True)
    else:
        values = Values([x for x in a if x is not None], [y for y in b if y is not None], paired=False)
    if all(value is None for value in a) or all(value is None for value in b):
        kept = Values([x for x in a if x is not None], [y for y in b if y is not None], paired=False)
        return kept, f"only side {'a' if kept.a else 'b'} has it" if kept.a or kept.b else "no side has a number"
    missing = len(a) - len(values.a) if matched.paired else len(a) + len(b) - len(values.a) - len(values.b)
    what = f"pairs of {len(a)}" if matched.paired else f"runs of {len(a) + len(b)}"
    return values, f"no value in {missing} {what}" if missing else ""


def _value(name: str, metric: Metric, run: StoredRun) -> float | None:
    """A run's value if there is one that means something."""
    value = run.summary.metrics.get(name) if run.summary else None
    if value is None or not abs(value) < TOO_GREAT or _distrusted(metric, [run]):
        return None
    return value


def _distrusted(metric: Metric, runs: Iterable[StoredRun]) -> int:
    """On how many runs the machine was too small for the metric to mean anything."""
    return sum(bool(run.summary and run.summary.too_small) and metric.of_performance for run in runs)


def _only_mean(values: Sequence[float]) -> float | None:
    return sum(values) / len(values) if values else None


def _method(metric: Metric, values: Values) -> Method:
    """Use logs, except for metrics with an absolute threshold and for values that aren't positive."""
    positive = all(value > 0 for value in (*values.a, *values.b))
    return "logs" if positive and metric.least_is == "share" else "differences"


def _least(metric: Metric, found: Estimate) -> float:
    """The smallest change that matters, on the scale of the estimate."""
    if metric.least_is == "absolute":
        return metric.least
    return log1p(metric.least) if found.method == "logs" else metric.least * abs(found.a)


def _with_figures(row: MetricRow, found: Estimate, values: Values) -> MetricRow:
    pairs = len(values.a) if values.paired else 0
    row = msgspec.structs.replace(
        row,
        a=found.a,
        b=found.b,
        p=found.p,
        method=found.method,
        pairs=pairs,
        runs_a=len(values.a),
        runs_b=len(values.b),
    )
    if found.method == "logs":
        ratios = [as_ratio(value) for value in (found.change, found.low, found.high)]
        return msgspec.structs.replace(row, ratio=ratios[0], low=ratios[1], high=ratios[2])
    low, high = (value if isfinite(value) else None for value in (found.low, found.high))
    row = msgspec.structs.replace(row, difference=found.change, difference_low=low, difference_high=high)
    if found.a <= 0:
        return row
    ratio_low, ratio_high = ((found.a + value) / found.a if value is not None else None for value in (low, high))
    return msgspec.structs.replace(row, ratio=found.b / found.a, low=ratio_low, high=ratio_high)


def _worded(family: Sequence[Measured]) -> list[MetricRow]:
    """The rows with their words, corrected for the size of the family."""
    tested = [one.found.p for one in family if one.found is not None and one.found.p is not None]
    adjusted = iter(holm(tested))
    rows = []
    for one in family:
        if one.found is None:
            rows.append(one.row)
        elif one.found.p is None:
            rows.append(_without_noise_estimate(one.row))
        else:
            rows.append(_word(one, next(adjusted), family=len(tested)))
    return rows


def _with_unanswered(row: MetricRow, matched: Matched) -> MetricRow:
    """Latencies cover answered operations only, and those without an answer are often the slow ones.

    So a side that looks faster because fewer operations were answered is not called better, and the reverse not worse.
    """
    name, bracket, labels = row.name.partition("[")
    if not name.startswith("latency_") or row.a is None or row.b is None:
        return row
    answered = METRICS["availability"]
    a, b = (
        _only_mean(
            [value for run in runs if (value := _value(answered.name + bracket + labels, answered, run)) is not None]
        )
        for runs in (matched.a, matched.b)
    )
    if a is None or b is None or abs(b - a) < answered.least:
        return row
    misleading = row.word == ("better" if b < a else "worse")
    note = f"only answered operations count: {1 - a:.2%} got no answer on a, {1 - b:.2%} on {row.of}"
    notes = "; ".join(filter(None, (row.note, note)))
    return msgspec.structs.replace(row, word="changed" if misleading else row.word, note=notes)


def _without_noise_estimate(row: MetricRow) -> MetricRow:
    """One run on a side."""
    word: Word = "no noise estimate" if row.runs_a == row.runs_b == 1 else "too few runs to say"
    return msgspec.structs.replace(row, word=word, needed=None)


def _word(one: Measured, p_holm: float, *, family: int) -> MetricRow:
    """The word for a metric, given its p-value after Holm's correction over the family."""
    row, found = msgspec.structs.replace(one.row, p_holm=p_holm), one.found
    assert found is not None
    effect, runs = abs(found.change), min(row.runs_a, row.runs_b)
    if p_holm <= ALPHA and effect >= one.least:
        return msgspec.structs.replace(row, word=_direction(row, found))
    least = one.least or (log1p(LEAST_SHARE) if found.method == "logs" else LEAST_SHARE * abs(found.a))
    equal = found.same and found.change == 0
    inside = -least < found.low and found.high < least
    if p_holm <= ALPHA and inside:
        note = f"it differs, by less than the {least_text(row)} that matters"
        return msgspec.structs.replace(row, word="no detectable change", note=row.note or note)
    if p_holm <= ALPHA:
        note = f"it differs; whether by the {least_text(row)} that matters is open"
        needed = _needed(found, (least,), runs=runs, alpha=ALPHA / family)
        return msgspec.structs.replace(row, word="too few runs to say", needed=needed, note=row.note or note)
    if runs >= FEWEST and (equal or inside):
        return msgspec.structs.replace(row, word="no detectable change")
    alone = found.p is not None and found.p <= ALPHA  # but among so many metrics it may be chance
    changes = (effect,) if alone else (least, effect)
    needed = FEWEST if equal else _needed(found, changes, runs=runs, alpha=ALPHA / family)
    note = row.note or ("clear if it is the only --metric" if alone else "")
    return msgspec.structs.replace(row, word="too few runs to say", needed=needed, note=note)


def _needed(found: Estimate, changes: Sequence[float], *, runs: int, alpha: float) -> int | None:
    """The runs that a side needs to detect the first of these changes for which there are too few."""
    for change in changes:
        needed = runs_needed(found, change, alpha=alpha)
        if needed is None or needed > runs:
            return needed
    return runs + 1


def _direction(row: MetricRow, found: Estimate) -> Word:
    if not row.better:
        return "changed"
    return "better" if (found.change > 0) == (row.better == "higher") else "worse"


def least_text(row: MetricRow) -> str:
    """The smallest change that matters, as text."""
    if row.least_is == "share":
        return f"{row.least:.3g} times" if row.least > 1 else f"{row.least:.0%}"
    return f"{row.least * 100:g} points" if row.unit == "share" else f"{row.least:g}"


JUDGED_ORDER: tuple[JudgedWord, ...] = ("worse", "better", "unknown", "same", "not comparable")


def matched_rows(matched: Mapping[str, Matched]) -> Iterator[JudgedRow]:
    """Each checker and each expectation with its verdicts on each side; changed ones come first.

    Runs without a partner of the same seed are left out here too: more seeds find more, even with equal code.
    """
    rows = [row for letter, runs in matched.items() for row in judged_rows(runs.a, {letter: runs.b})]
    return iter(sorted(rows, key=lambda row: (JUDGED_ORDER.index(row.word), row.kind, row.of)))


def judged_rows(a: Sequence[StoredRun], others: Mapping[str, Sequence[StoredRun]]) -> tuple[JudgedRow, ...]:
    """Each checker and each expectation with its verdicts; changed ones come first."""
    rows = []
    for letter, runs in others.items():
        for kind, judged in (("check", _checks), ("expect", _expectations)):
            left, right = [judged(run) for run in a], [judged(run) for run in runs]
            for name in dict.fromkeys(name for run in (*left, *right) for name in run):
                counts = [_counts(run[name] for run in side if name in run) for side in (left, right)]
                rows.append(
                    JudgedRow(
                        name=name,
                        kind=kind,  # type: ignore[arg-type]
                        of=letter,
                        a=_together(counts[0]),
                        b=_together(counts[1]),
                        word=_became(*counts),
                        counts_a=counts[0],
                        counts_b=counts[1],
                    )
                )
    return tuple(sorted(rows, key=lambda row: (JUDGED_ORDER.index(row.word), row.kind, row.of)))


def _checks(run: StoredRun) -> dict[str, Valid]:
    return {name: verdict.valid for name, verdict in run.summary.verdicts.items()} if run.summary else {}


def _expectations(run: StoredRun) -> dict[str, Valid]:
    return {line.text: line.holds for line in run.summary.expect} if run.summary else {}


def _counts(values: Iterable[Valid]) -> dict[str, int]:
    """The number of runs with each verdict; empty if no run has one."""
    counts: dict[str, int] = {}
    for value in values:
        counts[str(value).lower()] = counts.get(str(value).lower(), 0) + 1
    return counts


def _together(counts: Mapping[str, int]) -> Valid:
    """The verdict of a side: violated if any run violates it."""
    if not counts:
        return None
    return False if "false" in counts else "unknown" if "unknown" in counts else True


def _became(a: Mapping[str, int], b: Mapping[str, int]) -> JudgedWord:
    """A new violation is worse: safety has no noise. Two violated sides count as the same."""
    if not a or not b:
        return "not comparable"
    if ("false" in a) != ("false" in b):
        return "worse" if "false" in b else "unknown" if "unknown" in b else "better"
    return "unknown" if ("unknown" in a or "unknown" in b) and "false" not in a else "same"
