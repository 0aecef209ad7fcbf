"""The tables of harms that the views of a comparison show. For two sides, rows of numbers follow the cells."""

from collections.abc import Iterator, Mapping, Sequence
from typing import TypeAlias

from splitbrain.experiments.compare.comparison import CHANGES, Comparison, MetricRow, SidesTable
from splitbrain.experiments.compare.design_rows import MOST_WITH_CELLS
from splitbrain.experiments.compare.finding import Finding
from splitbrain.experiments.compare.findings import findings_of, judged_texts, judged_title, metric_texts, metric_title
from splitbrain.experiments.compare.gate import Gate
from splitbrain.experiments.compare.measures import ANSWERED, LARGE, LATENCIES
from splitbrain.experiments.compare.outcome import verdicts_of
from splitbrain.experiments.compare.sentences import NO_VALUE, halves
from splitbrain.experiments.compare.words import change, has_numbers_of
from splitbrain.experiments.harms.table import HarmRow, HarmTable, plain_row
from splitbrain.experiments.overview.margins import with_margin
from splitbrain.experiments.overview.readings import ELECTIONS, STALE, USUAL
from splitbrain.experiments.plan import Plan

_Rows: TypeAlias = dict[str, Mapping[str, str]]  # by title, the text of each side by its letter


def shown_tables(
    comparison: Comparison, *, full: bool = False, gate: Gate | None = None, with_named: bool = True
) -> list[tuple[str, HarmTable]]:
    """The tables with their titles. Of several, only those with a difference are shown, unless `full`.

    Args:
        gate: its reason gets a row, like each finding in the sentence, unless a row shows it already.
        with_named: add rows for the metrics and expectations of the files.
    """
    if len(comparison.sides) > MOST_WITH_CELLS and not full:
        return []
    parts = {part.point: part for part in comparison.parts}
    differing = {part.point for part, of in comparison.tables if part.spared or findings_of(part, of)}
    tables = []
    for shown in (*comparison.harms, *_without_cells(comparison)):
        if not shown.points or not (full or not shown.title or differing.intersection(shown.points)):
            continue
        table = shown.table
        if len(comparison.sides) == 2:
            own_parts = [parts[point] for point in shown.points]
            numbers = dict(_numbers(comparison, shown, own_parts, with_named=with_named))
            table = _with_rows(comparison, shown, numbers, _reasons(comparison, gate, own_parts))
        if table:
            tables.append((shown.title, table))
    return tables


def number_rows(comparison: Comparison) -> HarmTable:
    """The usual numbers of two designs and their sentence's figures, as `more` and `beside_captions` of a table."""
    shown = SidesTable("", ("a", "b"), (), HarmTable((), HarmRow((), ()), ()))
    numbers = dict(_numbers(comparison, shown, comparison.parts, with_named=False))
    table = _with_rows(comparison, shown, numbers, _reasons(comparison, None, comparison.parts))
    assert table is not None  # since `shown` has one
    return table


def _without_cells(comparison: Comparison) -> Iterator[SidesTable]:
    """The parts that no table of harms covers."""
    covered = {point for shown in comparison.harms for point in shown.points}
    for part in comparison.parts:
        if part.point not in covered:
            yield SidesTable(part.point_title, tuple(side.letter for side in part.sides), (part.point,), None)


def _reasons(comparison: Comparison, gate: Gate | None, parts: Sequence[Comparison]) -> list[Finding]:
    """The findings in some parts that the sentence or the gate gives, and a possible one that runs against them."""
    (verdict,) = verdicts_of(comparison)
    before_but, after_but = halves(verdict)
    findings = [*before_but, *after_but, *verdict.contrary[:1]]
    if gate and gate.cause:
        findings.append(gate.cause[1])
    points = {part.point_title for part in parts}
    return [finding for finding in findings if finding.point in points and finding.has_figures(verdict.of)]


def _with_rows(
    comparison: Comparison, shown: SidesTable, numbers: _Rows, reasons: Sequence[Finding]
) -> HarmTable | None:
    """A table with the rows of numbers, and a row for each reason whose figures no other row has."""
    more = dict(numbers)
    beside_captions: _Rows = {}
    for finding in reasons:
        if finding.kind == "check" and shown.table:
            continue
        title, texts = (finding.quote.title, finding.quote.texts) if finding.quote else (finding.label, finding.texts)
        if finding.kind == "metric":
            title = with_margin(title, finding.name, _plans(comparison))
        if finding.quote and finding.quote.is_in_cells:
            if finding.quote.is_of_failure:
                beside_captions[title] = texts
        elif not _is_among(finding, texts, numbers):
            if not finding.is_confirmed:
                title += ", may be chance"
            elif title in numbers:
                title += ", as judged"
            more[title] = texts
    rows = _rows(more, shown.letters)
    if shown.table:
        return shown.table._replace(more=rows, beside_captions=_rows(beside_captions, shown.letters))
    if rows:
        return HarmTable(tuple(map(comparison.title, shown.letters)), rows[0], (), more=rows[1:])
    return None


def _is_among(finding: Finding, texts: Mapping[str, str], numbers: _Rows) -> bool:
    """Whether a row of numbers on the same subject has a finding's figures."""
    for title, shown in numbers.items():
        if title.startswith(finding.label) and all(has_numbers_of(shown.get(side, ""), texts[side]) for side in texts):
            return True
    return False


def _numbers(
    comparison: Comparison, shown: SidesTable, parts: Sequence[Comparison], *, with_named: bool
) -> Iterator[tuple[str, Mapping[str, str]]]:
    """Titles, each with the text of each side. Under scenarios, only the usual numbers of the first are shown."""
    part = parts[0]
    has_named = with_named and len(parts) == 1
    names: list[str] = []
    if part.matched:
        has_leaders = any(row.name == ELECTIONS and (row.a or row.b) for row in part.metrics)
        names += (name for name in USUAL if has_leaders or name != ELECTIONS)
        if any(row.name == STALE and (row.a or row.b) for row in part.metrics):
            names.append(STALE)
    if has_named:
        names += part.named
    where = f" ({part.point_title})" if len(parts) > 1 else ""
    for name in dict.fromkeys(names):
        row = next((row for row in part.metrics if row.name == name), None)
        if row and (texts := metric_texts(part, row)):
            if texts.get(row.of) != texts.get("a") and change(row):
                texts[row.of] += f" ({_change_text(part, row)})"
            yield _title(comparison, part, row) + where, texts
    for judged in part.judged if has_named else ():
        is_in_cells = shown.table and judged.kind == "check"
        if (judged.word in CHANGES or False in (judged.a, judged.b)) and not is_in_cells:
            yield judged_title(judged), judged_texts(part, judged)


def _change_text(part: Comparison, row: MetricRow) -> str:
    """A percentile of all requests may jump with the mix of reads and writes, although no users' latency changed."""
    measure = next((measure for measure in LATENCIES if measure.metric == row.name), None)
    is_large = measure and row.a and row.b and abs(measure.level(row.b) - measure.level(row.a)) >= LARGE
    if is_large and part.users and not any(finding.measure for finding in findings_of(part, row.of)):
        return f"{change(row)}, may be chance"
    return change(row)


def _title(comparison: Comparison, part: Comparison, row: MetricRow) -> str:
    """The metric `availability` counts a refusal as an answer, which the verdict does not."""
    title = with_margin(metric_title(part, row), row.name, _plans(comparison))
    in_part = (run.summary for pair in part.matched.values() for run in (*pair.a, *pair.b))
    if row.name == ANSWERED.metric and any(run and run.effects and run.effects.refused for run in in_part):
        return f"{title}, with refusals"
    return title


def _plans(comparison: Comparison) -> Iterator[Plan]:
    return (run.plan for runs in comparison.runs.values() for run in runs)


def _rows(texts: _Rows, letters: Sequence[str]) -> tuple[HarmRow, ...]:
    rows = []
    for title, by_letter in texts.items():
        rows.append(plain_row(title, (by_letter.get(letter, NO_VALUE) for letter in letters)))
    return tuple(rows)
