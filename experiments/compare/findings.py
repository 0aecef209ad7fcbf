"""The changes that the tests found in one part of a comparison."""

from collections.abc import Callable, Iterator, Sequence
from functools import partial

from splitbrain.experiments.compare.anomalies import AnomalyKind, anomaly_of_metric, is_proven
from splitbrain.experiments.compare.comparison import CHANGES, Comparison, JudgedRow, MetricRow
from splitbrain.experiments.compare.finding import Finding
from splitbrain.experiments.compare.new_harms import with_new_harms
from splitbrain.experiments.compare.user_changes import Certainty
from splitbrain.experiments.compare.user_findings import findings_on_users
from splitbrain.experiments.compare.words import format_value, judgement, side_texts
from splitbrain.experiments.metric_titles import short_value, title_of
from splitbrain.experiments.overview.expectations import expectation_words
from splitbrain.experiments.overview.readings import LOST


def findings_of(part: Comparison, of: str) -> list[Finding]:
    """Each check, expectation, anomaly and voting metric that changed, and the main gain and loss of each measure."""
    of_users = with_new_harms(list(findings_on_users(part, of)), part, of)
    findings = [*_of_verdicts(part, of), *_of_anomalies(part, of), *_of_metrics(part, of), *of_users]
    runs = part.matched.get(of)
    is_calm = runs is not None and not any(run.plan.chaos for run in (*runs.a, *runs.b))
    unearned = _unearned_words(part, of)
    return [finding._replace(is_calm=is_calm, is_unearned=finding.word in unearned) for finding in findings]


def _unearned_words(part: Comparison, of: str) -> set[str]:
    """`better` if the side was spared a step, and `worse` if the baseline was."""
    words = set()
    for spared in part.spared:
        if spared.of == of:
            words.add("better" if spared.side == of else "worse")
    return words


def _of_verdicts(part: Comparison, of: str) -> Iterator[Finding]:
    for row in part.judged:
        if row.of == of and row.word in CHANGES:
            yield Finding(
                word=row.word,
                certainty=Certainty.SURE,
                kind=row.kind,
                name=row.name,
                title=judged_title(row),
                texts=judged_texts(part, row),
                values=(row.counts_a.get("false", 0), row.counts_b.get("false", 0)),
                point=part.point_title,
            )


def _of_metrics(part: Comparison, of: str) -> Iterator[Finding]:
    of_anomalies = [row for _, row in part.anomalies]
    for row in part.shown:
        if row.of == of and _has_changed(row) and row not in of_anomalies:
            yield _finding(part, row, metric_title(part, row), metric_texts(part, row), anomaly_of_metric(row.name))


def _of_anomalies(part: Comparison, of: str) -> Iterator[Finding]:
    for anomaly, row in part.anomalies:
        if row.of == of and _has_changed(row):
            runs = part.matched[of].b if (row.looks or row.word) == "worse" else part.matched[of].a
            has_proof = all(run.summary and is_proven(anomaly, run.summary) for run in runs)
            rows = [other.row for other in part.anomalies if other.anomaly == anomaly]
            texts = _texts(rows, partial(format_value, unit="count"))
            yield _finding(part, row, anomaly.title if has_proof else metric_title(part, row), texts, anomaly)


def _has_changed(row: MetricRow) -> bool:
    return row.votes and (row.looks or row.word) in CHANGES


def _finding(
    part: Comparison, row: MetricRow, title: str, texts: dict[str, str], anomaly: AnomalyKind | None
) -> Finding:
    return Finding(
        word=row.looks or row.word,
        certainty=Certainty.PROBABLE if row.looks else Certainty.SURE,
        kind="metric",
        name=row.name,
        title=title,
        texts=texts,
        values=(row.a, row.b),
        point=part.point_title,
        anomaly=anomaly,
    )


def judged_title(row: JudgedRow) -> str:
    return f"check {row.name}" if row.kind == "check" else expectation_words(row.name)


def judged_texts(part: Comparison, row: JudgedRow) -> dict[str, str]:
    """Each side's result of a check or an expectation."""
    texts = {"a": judgement(row, "a")}
    for other in part.judged:
        if (other.name, other.kind) == (row.name, row.kind):
            texts[other.of] = judgement(other, "b")
    return texts


def metric_title(part: Comparison, row: MetricRow) -> str:
    """Without final reads, lost writes may only lag."""
    if row.name == LOST:
        for other in part.metrics:
            if other.name == f"{LOST}_is_bound" and (other.a or other.b):
                return "lost or lagging writes"
    return title_of(row.name)


def metric_texts(part: Comparison, row: MetricRow) -> dict[str, str]:
    """Each side's value of a metric, with as many digits as its changes need."""
    return _texts([other for other in part.metrics if other.name == row.name], partial(short_value, row.name))


def _texts(rows: Sequence[MetricRow], text: Callable[[float], str]) -> dict[str, str]:
    """Given the rows of all sides for one metric."""
    changed = [other for other in rows if (other.looks or other.word) in CHANGES]
    spreads = {"a": rows[0].spread_a} | {other.of: other.spread_b for other in rows}
    as_range = any(other.medians_disagree or other.a == other.b for other in changed)
    texts = side_texts(spreads, text, as_range=as_range)
    if any(texts.get(other.of) == texts.get("a") for other in changed):
        return side_texts(spreads, partial(format_value, unit=rows[0].unit), as_range=as_range)
    return texts


def direction_of_changes(found: Sequence[Finding]) -> str:
    """Empty unless some change is at least probable."""
    surest = dict.fromkeys(CHANGES, Certainty.POSSIBLE)
    for word in surest:
        surest[word] = max((finding.certainty for finding in found if finding.word == word), default=surest[word])
    directions = {
        "a trade-off": min(surest["worse"], surest["better"]),
        "worse": surest["worse"],
        "better": surest["better"],
        "different": surest["changed"],
    }
    for direction, certainty in directions.items():
        if certainty is Certainty.SURE:
            return direction
        if certainty is Certainty.PROBABLE:
            return f"probably {direction}"
    return ""
