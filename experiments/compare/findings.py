"""The changes that the tests found in one part of a comparison."""

from collections.abc import Iterator, Sequence
from functools import partial

from splitbrain.experiments.compare.comparison import CHANGES, Certainty, Comparison, JudgedRow, MetricRow
from splitbrain.experiments.compare.estimate import FEWEST
from splitbrain.experiments.compare.faults import LOSSES
from splitbrain.experiments.compare.finding import Finding
from splitbrain.experiments.compare.sides import Matched
from splitbrain.experiments.compare.user_findings import findings_on_users
from splitbrain.experiments.compare.words import format_value, judgement, side_texts
from splitbrain.experiments.metric_titles import short_value, title_of
from splitbrain.experiments.overview.expectations import expectation_words
from splitbrain.experiments.overview.readings import LOST
from splitbrain.experiments.store import StoredRun
from splitbrain.experiments.store.harms import Impact


def findings_of(part: Comparison, of: str) -> list[Finding]:
    """Each check, expectation and voting metric that changed, and then the main gain and loss of each measure."""
    findings = [*_of_verdicts(part, of), *_of_metrics(part, of), *findings_on_users(part, of)]
    is_calm = False
    if runs := part.matched.get(of):
        is_calm = not any(run.plan.chaos for run in (*runs.a, *runs.b))
        if not any(finding.name in LOSSES for finding in findings):
            findings += _of_proven_losses(runs, of, part.point_title)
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
    for row in part.shown:
        word = row.looks or row.word
        if row.of == of and row.votes and word in CHANGES:
            yield Finding(
                word=word,
                certainty=Certainty.PROBABLE if row.looks else Certainty.SURE,
                kind="metric",
                name=row.name,
                title=metric_title(part, row),
                texts=metric_texts(part, row),
                values=(row.a, row.b),
                point=part.point_title,
            )


def _of_proven_losses(runs: Matched, of: str, point: str) -> Iterator[Finding]:
    """Lost writes in the cells of one side alone. Their metric may have no value, as when only the servers prove them.

    Both sides must look for losses alike. Between different seeds, each of several runs must have some.
    """
    ways_to_look = {(run.plan.final is None, frozenset(run.plan.check)) for run in (*runs.a, *runs.b)}
    before, after = _lost_writes_by_run(runs.a), _lost_writes_by_run(runs.b)
    if not before or not after or len(ways_to_look) > 1 or any(before) == any(after):
        return
    is_repeated = min(len(before), len(after)) >= FEWEST and (all(before) or all(after))
    if runs.is_controlled or is_repeated:
        yield Finding(
            word="worse" if any(after) else "better",
            certainty=Certainty.PROBABLE,
            kind="metric",
            name=LOST,
            title=title_of(LOST),
            texts={"a": f"{max(before):,}", of: f"{max(after):,}"},
            values=(max(before), max(after)),
            point=point,
        )


def _lost_writes_by_run(runs: Sequence[StoredRun]) -> list[int]:
    return [_lost_writes(run.summary.impact) for run in runs if run.summary and run.summary.impact]


def _lost_writes(impact: Impact) -> int:
    count = 0
    for harm in (*impact.harms, *impact.usual_harms):
        if harm.kind == "lost" and harm.item == "write" and not (harm.is_unknown or harm.is_overwritten):
            count += harm.count
    return count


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
    rows = [other for other in part.metrics if other.name == row.name]
    changed = [other for other in rows if (other.looks or other.word) in CHANGES]
    spreads = {"a": row.spread_a} | {other.of: other.spread_b for other in rows}
    as_range = any(other.medians_disagree or other.a == other.b for other in changed)
    texts = side_texts(spreads, partial(short_value, row.name), as_range=as_range)
    if any(texts.get(other.of) == texts.get("a") for other in changed):
        return side_texts(spreads, partial(format_value, unit=row.unit), as_range=as_range)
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
