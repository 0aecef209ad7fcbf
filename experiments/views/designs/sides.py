"""The tables of periods or scenarios that the views of a comparison show, with rows of numbers in those of two sides.

Two kinds of rows follow the cells: the usual numbers (availability, throughput, latency, and what the files name), and
a row for each reason, that is, each finding that the sentence or the gate quotes. So every figure of the verdict is
also in the table.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from splitbrain.experiments.compare.answer.clauses import NO_VALUE
from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.answer.findings import findings_of
from splitbrain.experiments.compare.answer.gate import Gate
from splitbrain.experiments.compare.answer.main_findings import halves
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.comparison import Comparison, SidesTable
from splitbrain.experiments.compare.designs.table import has_design_table
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.compare.words import has_numbers_of
from splitbrain.experiments.results.decision.decision import Decision
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.views.designs.usual_numbers import NumberRow, Texts, plans_of, usual_numbers
from splitbrain.experiments.views.tables.table import HarmRow, HarmTable, plain_rows

if TYPE_CHECKING:  # two sides need no blocks
    from splitbrain.experiments.views.designs.screen import DesignScreen


class ShownTable(NamedTuple):
    title: str
    table: HarmTable


class ShownComparison(NamedTuple):
    """A comparison with its tables, for a terminal or for Markdown."""

    comparison: Comparison
    gate: Gate | None
    tables: Sequence[ShownTable]
    designs: DesignScreen | None  # of three or more sides
    decision: Decision | None = None  # if the sides have objectives


def chosen_tables(comparison: Comparison, *, full: bool) -> list[SidesTable]:
    """The tables that a view shows. Of several, those are the ones with a difference, unless `full`."""
    if has_design_table(comparison) and not full:
        return []
    differing_points = {part.point for part, letter in comparison.tables if part.spared or findings_of(part, letter)}
    tables = []
    for table in (*comparison.harms, *_empty_tables(comparison)):
        is_one_of_several = bool(table.title)
        is_hidden = is_one_of_several and not full and differing_points.isdisjoint(table.points)
        if table.points and not is_hidden:
            tables.append(table)
    return tables


def rows_below_cells(
    comparison: Comparison, table: SidesTable, *, gate: Gate | None, with_named: bool
) -> tuple[HarmRow, ...]:
    """The usual numbers and the reasons in one table of two sides.

    Args:
        gate: its reason gets a row, like each finding in the sentence, unless a row shows it already.
        with_named: add rows for the metrics and expectations of the files.
    """
    part_by_point = {part.point: part for part in comparison.parts}
    parts = [part_by_point[point] for point in table.points]
    numbers = _numbers(comparison, parts, has_cells=bool(table.columns), gate=gate, with_named=with_named)
    return plain_rows(_in_columns(numbers, table.letters))


def number_rows(comparison: Comparison) -> dict[str, tuple[str, ...]]:
    """By title, the usual numbers and the reasons of two sides, for a view that has its own cells."""
    numbers = _numbers(comparison, comparison.parts, has_cells=True, gate=None, with_named=False)
    return _in_columns(numbers, (BASELINE, "b"))


def _empty_tables(comparison: Comparison) -> Iterator[SidesTable]:
    """An entry without runs for each part that no table covers, so that it still gets its numbers."""
    covered_points = {point for sides_table in comparison.harms for point in sides_table.points}
    for part in comparison.parts:
        if part.point not in covered_points:
            letters = tuple(side.letter for side in part.sides)
            yield SidesTable(part.point_title, letters, points=(part.point,), columns={})


def _numbers(
    comparison: Comparison, parts: Sequence[Comparison], *, has_cells: bool, gate: Gate | None, with_named: bool
) -> dict[str, Texts]:
    """By title, the usual numbers and the reasons of some parts."""
    numbers = {row.title: row for row in usual_numbers(comparison, parts, has_cells=has_cells, with_named=with_named)}
    reasons = _reasons(comparison, gate, parts)
    if has_cells:  # they have the results of the checks
        reasons = [finding for finding in reasons if finding.kind != "check"]
    return {title: row.texts for title, row in numbers.items()} | _rows_of_reasons(comparison, reasons, numbers)


def _in_columns(texts_by_title: Mapping[str, Texts], letters: Sequence[str]) -> dict[str, tuple[str, ...]]:
    return {title: tuple(texts.get(letter, NO_VALUE) for letter in letters) for title, texts in texts_by_title.items()}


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
    comparison: Comparison, reasons: Sequence[Finding], numbers: Mapping[str, NumberRow]
) -> dict[str, Texts]:
    """By title, the figures of the reasons that neither a cell nor a row of `numbers` shows."""
    reason_rows: dict[str, Texts] = {}
    for finding in reasons:
        quote = finding.quote
        title = quote.title if quote else finding.label
        texts = {BASELINE: quote.baseline_text, "b": quote.side_text} if quote else finding.texts
        if finding.metric:
            title = with_margin(title, finding.metric, plans_of(comparison))

        is_shown = (quote and quote.is_in_table) or any(_shows_figures(row, finding, texts) for row in numbers.values())
        if not is_shown:
            if not finding.is_confirmed:
                title += ", may be chance"
            elif title in numbers and not quote:  # that row has other figures than the test used
                title += ", as compared"
            if title not in numbers:
                reason_rows[title] = texts
    return reason_rows


def _shows_figures(row: NumberRow, finding: Finding, figures: Texts) -> bool:
    """Whether a row is about the same thing as a finding, and has these figures for each side."""
    if row.subject != finding.label:
        return False
    return all(has_numbers_of(row.texts.get(letter, ""), figure) for letter, figure in figures.items())
