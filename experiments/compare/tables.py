"""The tables that all views of a comparison show: the harms, and below them the usual numbers and named metrics."""

from collections.abc import Iterator, Mapping, Sequence

from splitbrain.experiments.compare.comparison import CHANGES, Comparison, MetricRow, SidesTable
from splitbrain.experiments.compare.findings import (
    USUAL,
    Finding,
    findings_of,
    judged_texts,
    judged_title,
    metric_texts,
    metric_title,
)
from splitbrain.experiments.compare.measures import ANSWERED, LARGE, LATENCIES
from splitbrain.experiments.compare.outcome import verdicts_of
from splitbrain.experiments.compare.sentences import MOST_DETAILED, NO_VALUE, halves
from splitbrain.experiments.compare.words import change
from splitbrain.experiments.harms.result import Statement
from splitbrain.experiments.harms.table import Cell, HarmTable, Row

ELECTIONS = "elections"


def shown_tables(comparison: Comparison, *, full: bool = False) -> list[tuple[str, HarmTable]]:
    """The tables with their titles. Of several, only those with a difference are shown, unless `full`."""
    parts = {part.point: part for part in comparison.parts}
    covered = {point for shown in comparison.harms for point in shown.points}
    bare = (
        SidesTable(part.point_title, tuple(side.letter for side in part.sides), (point,), None)
        for point, part in parts.items()
        if point not in covered
    )
    differing = {part.point for part, of in comparison.tables if part.spared or any(findings_of(part, of))}
    tables, in_verdict = [], list(_quoted(comparison))
    for shown in (*comparison.harms, *bare):
        if shown.points and (full or not shown.title or differing.intersection(shown.points)):
            numbers = dict(_numbers(shown, [parts[point] for point in shown.points]))
            texts = dict(numbers)
            titles = {parts[point].point_title for point in shown.points}
            for finding in (finding for finding in in_verdict if finding.point in titles):
                if not _is_among(finding, numbers):
                    texts[f"{finding.label}, as judged" if finding.label in numbers else finding.label] = finding.texts
            rows = tuple(_row(title, texts[title], shown.letters) for title in texts)
            if shown.table:
                tables.append((shown.title, shown.table._replace(more=rows)))
            elif rows:
                designs = tuple(map(comparison.title, shown.letters))
                tables.append((shown.title, HarmTable(designs, rows[0], (), more=rows[1:])))
    return tables


def _quoted(comparison: Comparison) -> Iterator[Finding]:
    """The findings on users that the verdict quotes, unless the sides are many."""
    verdicts = verdicts_of(comparison)
    for verdict in verdicts if len(verdicts) <= MOST_DETAILED else ():
        yield from (finding for half in halves(verdict) for finding in half if finding.measure and not finding.quote)


def _is_among(finding: Finding, numbers: Mapping[str, Mapping[str, str]]) -> bool:
    """Whether one of the usual numbers has its title and its values."""
    texts = numbers.get(finding.label, {})
    return all(texts.get(letter, "").startswith(text) for letter, text in finding.texts.items())


def _change_text(part: Comparison, row: MetricRow) -> str:
    """A percentile of all requests may jump with the mix of reads and writes, although no users' latency changed."""
    measure = next((measure for measure in LATENCIES if measure.metric == row.name), None)
    is_large = measure and row.a and row.b and abs(measure.level(row.b) - measure.level(row.a)) >= LARGE
    if is_large and part.users and not any(finding.measure for finding in findings_of(part, row.of)):
        return f"{change(row)}, may be chance"
    return change(row)


def _numbers(shown: SidesTable, parts: Sequence[Comparison]) -> Iterator[tuple[str, Mapping[str, str]]]:
    """Titles, each with the text of each side. Under scenarios, only the usual numbers of the first are shown."""
    part = parts[0]
    where = f" ({part.point_title})" * (len(parts) > 1)
    has_leaders = any(row.name == ELECTIONS and (row.a or row.b) for row in part.metrics)
    usual = [measure.metric for measure in USUAL] + [ELECTIONS] * has_leaders
    for name in dict.fromkeys((*usual * bool(part.matched), *part.named * (len(parts) == 1))):
        rows = [row for row in part.metrics if row.name == name]
        if rows and (texts := metric_texts(part, rows[0])):
            changed = (row for row in rows if texts.get(row.of) != texts.get("a") and change(row))
            changes = {row.of: f"{texts[row.of]} ({_change_text(part, row)})" for row in changed}
            yield _title(part, rows[0]) + where, texts | changes
    for row in part.judged if len(parts) == 1 else ():
        if (row.word in CHANGES or False in (row.a, row.b)) and not (shown.table and row.kind == "check"):
            yield judged_title(row), judged_texts(part, row)


def _title(part: Comparison, row: MetricRow) -> str:
    """The metric `availability` counts a refusal as an answer, which the verdict does not."""
    summaries = (run.summary for pair in part.matched.values() for run in (*pair.a, *pair.b))
    has_refusals = any(summary and summary.effects and summary.effects.refused for summary in summaries)
    return metric_title(part, row) + ", with refusals" * (has_refusals and row.name == ANSWERED.metric)


def _row(title: str, texts: Mapping[str, str], letters: Sequence[str]) -> Row:
    return Row((title,), tuple(Cell(None, (Statement(texts.get(letter, NO_VALUE), "fine"),)) for letter in letters))
