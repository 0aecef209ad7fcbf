"""Chooses the tables of harms that the views of a comparison show, and adds rows of numbers to those of two sides.

A table of harms has a column for each side, and its cells say in words what each fault did. Two kinds of rows follow
the cells: the usual numbers (availability, throughput, latency, and what the files name), and a row for each reason,
that is, each finding that the sentence or the gate quotes. So every figure of the verdict is also in the table.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.answer.findings import (
    findings_of,
    is_shown_as_range,
    judged_texts,
    judged_title,
    metric_texts,
    metric_title,
)
from splitbrain.experiments.compare.answer.gate import Gate
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.answer.sentences import NO_VALUE, halves
from splitbrain.experiments.compare.comparison import CHANGES, Comparison, MetricRow, SidesTable
from splitbrain.experiments.compare.designs.table import has_design_table
from splitbrain.experiments.compare.designs.worst_seed import differs_enough, is_set_by_arrivals
from splitbrain.experiments.compare.users.measures import ANSWERED, LARGE, LATENCIES
from splitbrain.experiments.compare.words import change, has_numbers_of
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_titles import short_value
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.over_seeds import OverSeeds, bounded
from splitbrain.experiments.results.harms.table.harm_table import HarmRow, HarmTable, plain_row
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.readings import ELECTIONS, STALE, USUAL, as_in_cells

_Texts: TypeAlias = Mapping[str, str]  # the text of each side, by its letter


class _NumberRow(NamedTuple):
    """A row with the values of a metric, or with the results of a check or an expectation."""

    subject: str  # what it is about: `availability`
    title: str  # the subject with any remarks: `availability, with refusals (kill)`
    texts: _Texts


def shown_tables(
    comparison: Comparison, *, full: bool = False, gate: Gate | None = None, with_named: bool = True
) -> list[tuple[str, HarmTable]]:
    """The tables with their titles. Of several, only those with a difference are shown, unless `full`.

    Args:
        gate: its reason gets a row, like each finding in the sentence, unless a row shows it already.
        with_named: add rows for the metrics and expectations of the files.
    """
    if has_design_table(comparison) and not full:
        return []
    part_by_point = {part.point: part for part in comparison.parts}
    differing_points = {part.point for part, letter in comparison.tables if part.spared or findings_of(part, letter)}
    tables = []
    for sides_table in (*comparison.harms, *_empty_tables(comparison)):
        is_one_of_several = bool(sides_table.title)
        is_hidden = is_one_of_several and not full and differing_points.isdisjoint(sides_table.points)
        if is_hidden or not sides_table.points:
            continue
        table = sides_table.table
        if len(comparison.sides) == 2:
            parts = [part_by_point[point] for point in sides_table.points]
            table = _with_numbers(comparison, sides_table, parts, gate=gate, with_named=with_named)
        if table:
            tables.append((sides_table.title, table))
    return tables


def number_rows(comparison: Comparison) -> HarmTable:
    """A table without cells, whose `more` and `beside_captions` have the usual numbers and the reasons of two sides."""
    blank = HarmTable(designs=(), usual=HarmRow((), ()), rows=())
    sides_table = SidesTable(title="", letters=("a", "b"), points=(), table=blank)
    table = _with_numbers(comparison, sides_table, comparison.parts, gate=None, with_named=False)
    assert table is not None  # since it was given one
    return table


def _empty_tables(comparison: Comparison) -> Iterator[SidesTable]:
    """An entry without a table for each part that no table of harms covers, so that it still gets its numbers."""
    covered_points = {point for sides_table in comparison.harms for point in sides_table.points}
    for part in comparison.parts:
        if part.point not in covered_points:
            letters = tuple(side.letter for side in part.sides)
            yield SidesTable(part.point_title, letters, points=(part.point,), table=None)


def _with_numbers(
    comparison: Comparison, sides_table: SidesTable, parts: Sequence[Comparison], *, gate: Gate | None, with_named: bool
) -> HarmTable | None:
    """A table with the usual numbers and the reasons of its parts below the cells; None if it would be empty."""
    has_cells = sides_table.table is not None
    numbers = {row.title: row for row in _usual_numbers(comparison, parts, has_cells=has_cells, with_named=with_named)}
    reasons = _reasons(comparison, gate, parts)
    if has_cells:  # they have the results of the checks
        reasons = [finding for finding in reasons if finding.kind != "check"]
    reason_rows, caption_rows = _rows_of_reasons(comparison, reasons, numbers)

    texts_by_title = {title: row.texts for title, row in numbers.items()} | reason_rows
    rows = _as_harm_rows(texts_by_title, sides_table.letters)
    if sides_table.table:
        return sides_table.table._replace(more=rows, beside_captions=_as_harm_rows(caption_rows, sides_table.letters))
    if not rows:
        return None
    side_titles = tuple(comparison.title(letter) for letter in sides_table.letters)
    return HarmTable(designs=side_titles, usual=rows[0], rows=(), more=rows[1:])


def _as_harm_rows(texts_by_title: Mapping[str, _Texts], letters: Sequence[str]) -> tuple[HarmRow, ...]:
    rows = []
    for title, texts in texts_by_title.items():
        rows.append(plain_row(title, [texts.get(letter, NO_VALUE) for letter in letters]))
    return tuple(rows)


def _reasons(comparison: Comparison, gate: Gate | None, parts: Sequence[Comparison]) -> list[Finding]:
    """The findings in some parts that the sentence or the gate gives, and a possible one that runs against them."""
    (verdict,) = verdicts_of(comparison)
    before_but, after_but = halves(verdict)
    findings = [*before_but, *after_but, *verdict.contrary[:1]]
    if gate and gate.cause:
        _, quoted_by_gate = gate.cause
        findings.append(quoted_by_gate)
    points = {part.point_title for part in parts}
    return [finding for finding in findings if finding.point in points and finding.has_figures(verdict.of)]


def _rows_of_reasons(
    comparison: Comparison, reasons: Sequence[Finding], numbers: Mapping[str, _NumberRow]
) -> tuple[dict[str, _Texts], dict[str, _Texts]]:
    """The rows that the reasons need, in two mappings by title.

    The first has the figures that neither a cell nor a row of `numbers` shows. The second has those that the cells of a
    fault show, for the views that shorten such cells to captions.
    """
    reason_rows: dict[str, _Texts] = {}
    caption_rows: dict[str, _Texts] = {}
    for finding in reasons:
        quote = finding.quote
        title = quote.title if quote else finding.label
        texts = quote.texts if quote else finding.texts
        if finding.metric:
            title = with_margin(title, finding.metric, _plans(comparison))

        if quote and quote.is_in_cells:
            if quote.is_of_failure:
                caption_rows[title] = texts
        elif not any(_shows_figures(row, finding, texts) for row in numbers.values()):
            if not finding.is_confirmed:
                title += ", may be chance"
            elif title in numbers:  # that row has other figures than the test used
                title += ", as judged"
            reason_rows[title] = texts
    return reason_rows, caption_rows


def _shows_figures(row: _NumberRow, finding: Finding, figures: _Texts) -> bool:
    """Whether a row is about the same thing as a finding, and has these figures for each side."""
    if row.subject != finding.label:
        return False
    return all(has_numbers_of(row.texts.get(letter, ""), figure) for letter, figure in figures.items())


def _usual_numbers(
    comparison: Comparison, parts: Sequence[Comparison], *, has_cells: bool, with_named: bool
) -> list[_NumberRow]:
    """The rows that a table has whatever the verdict is. A table of several scenarios has only those of the first."""
    part = parts[0]
    has_named = with_named and len(parts) == 1
    where = f" ({part.point_title})" if len(parts) > 1 else ""
    metric_names = _stock_metrics(part)
    if has_named:
        metric_names += part.named

    rows = []
    for name in dict.fromkeys(metric_names):
        if row := _row_of_metric(comparison, part, name):
            rows.append(row._replace(title=row.title + where))
    if has_named:
        rows += _rows_of_checks(part, has_cells=has_cells)
    return rows


def _stock_metrics(part: Comparison) -> list[str]:
    """The metrics that get a row if users are judged. Elections and stale reads get one only if a side has some."""
    if not part.matched:
        return []
    names = list(USUAL)
    if not _occurs(part, ELECTIONS):
        names.remove(ELECTIONS)
    if _occurs(part, STALE):
        names.append(STALE)
    return as_in_cells(names, (run.summary for sides in part.matched.values() for run in (*sides.a, *sides.b)))


def _occurs(part: Comparison, metric: str) -> bool:
    return any(row.name == metric and (row.a or row.b) for row in part.metrics)


def _row_of_metric(comparison: Comparison, part: Comparison, name: str) -> _NumberRow | None:
    """Both sides' values of a metric, the second with its change: `72 ms`, `90 ms (+25.0%)`. None if it has none."""
    row = next((row for row in part.metrics if row.name == name), None)
    if row is None:
        return None
    texts = metric_texts(part, row)
    if not texts:
        return None
    has_change = texts.get(row.of) != texts.get("a") and change(row)
    for letter, spread in (("a", row.spread_a), (row.of, row.spread_b)):
        notes = [_change_text(part, row)] if has_change and letter == row.of else []
        if spread and not is_shown_as_range(row) and not is_set_by_arrivals(name, comparison.runs.get(letter, ())):
            worst = _worst_seed_text(name, spread)
            if worst and worst != texts[letter]:
                notes.append(f"worst seed {worst}")
        if notes:
            texts[letter] += f" ({'; '.join(notes)})"

    subject = metric_title(part, row)
    title = with_margin(subject, name, _plans(comparison))
    if name == ANSWERED.metric and _has_refusals(part):
        title += ", with refusals"  # this metric counts a refusal as an answer, which the verdict does not
    return _NumberRow(subject, title, texts)


def _worst_seed_text(name: str, spread: OverSeeds) -> str:
    """A metric's value in a side's worst seed; empty unless it is worse than the median by a change that matters."""
    better = metric_definition(name).better
    worst, is_bound = (spread.low, spread.low_is_bound) if better == "higher" else (spread.high, spread.high_is_bound)
    if not better or not differs_enough(name, spread.median, worst):
        return ""
    return bounded(short_value(name, worst), is_bound=is_bound)


def _change_text(part: Comparison, row: MetricRow) -> str:
    """A metric's change, with a warning if a latency jumped although the tests found no change for any users.

    A percentile of all requests can jump with the mix of reads and writes alone.
    """
    if part.users and _is_large_change_of_latency(row):
        has_finding_on_users = any(finding.measure for finding in findings_of(part, row.of))
        if not has_finding_on_users:
            return f"{change(row)}, may be chance"
    return change(row)


def _is_large_change_of_latency(row: MetricRow) -> bool:
    for measure in LATENCIES:
        if measure.metric == row.name and row.a and row.b:
            return abs(measure.level(row.b) - measure.level(row.a)) >= LARGE
    return False


def _has_refusals(part: Comparison) -> bool:
    for pair in part.matched.values():
        for run in (*pair.a, *pair.b):
            if run.summary and run.summary.effects and run.summary.effects.refused:
                return True
    return False


def _rows_of_checks(part: Comparison, *, has_cells: bool) -> Iterator[_NumberRow]:
    """A row for each check or expectation that changed or failed. If there are cells, they show the checks."""
    for row in part.judged:
        if has_cells and row.kind == "check":
            continue
        if row.word in CHANGES or row.a is False or row.b is False:
            title = judged_title(row)
            yield _NumberRow(subject=title, title=title, texts=judged_texts(part, row))


def _plans(comparison: Comparison) -> Iterator[Plan]:
    return (run.plan for runs in comparison.runs.values() for run in runs)
