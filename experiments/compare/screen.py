"""The first screen of a comparison as plain texts, which the terminal and Markdown lay out.

Its table has a column for each side: the checks, the other rows of the overview, then the table of users.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Literal, NamedTuple

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.comparison import CHANGES, Change, Comparison, JudgedRow, MetricRow, Section
from splitbrain.experiments.compare.findings import findings, first_sections
from splitbrain.experiments.compare.measures import LARGE, MEASURES
from splitbrain.experiments.compare.parameters import NO_SETTINGS
from splitbrain.experiments.metric_name import MetricName
from splitbrain.experiments.metric_titles import title_of
from splitbrain.experiments.overview.cell import NOT_CHECKED, Cell, Mark, Row, cell_of
from splitbrain.experiments.plurals import counted

MOST_PARTS = 3  # variants or matrix points that get a table; those with a change come first
MOST_SIDES = 5  # with more, the verdict leaves no room for the table of users
MOST_LINES = 14  # of the table of users
MOST_SETTINGS = 2  # that differ; of more, only the first word of their paths is named
LONGEST_VALUES = 40  # of a setting that differs; longer ones are left out


class Line(NamedTuple):
    """A row of the table. A heading has no cells."""

    title: str
    cells: tuple[Cell, ...] = ()
    is_indented: bool = False
    name: str = ""  # of its metric
    kind: Literal["judged", "metric", "error"] = "metric"


class Table(NamedTuple):
    """The table of one of `Comparison.parts`."""

    title: str  # its variant or matrix point, if any
    sides: tuple[str, ...]
    results: list[Line]  # checks and metrics
    users: list[Line]
    faults: str  # what those of `users` were: `crash: n1 crashed at 20 s`

    @property
    def lines(self) -> list[Line]:
        return [*self.results, *self.users]


def tables(comparison: Comparison, *, full: bool = False, with_metrics: bool = True) -> list[Table]:
    """The tables of a first screen. Several show only what changed. `full`: of all parts, and with all users."""
    parts = list(comparison.parts)
    if not full:
        notable = sorted(filter(_is_notable, parts), key=lambda part: not part.worse)
        parts = notable[:MOST_PARTS] or parts[:1]
    found = []
    for part in parts:
        sections = part.users if full else first_sections(part, MOST_LINES // max(len(parts), len(part.sides) // 2))
        metrics = list(_metrics(part)) if with_metrics else []
        if len(parts) > 1 and not full:
            metrics = [line for line in metrics if any(cell.mark for cell in line.cells)]
            sections = [section for section in sections if any(any(row.changes) for row in section.rows)]
        users = [line for section in sections for line in lines_of(section) if full or len(part.sides) <= MOST_SIDES]
        titles = tuple(side.title for side in part.sides)
        checks, expected = (part.overview.checks, part.overview.expectations) if part.overview else ((), ())
        results = [*_judged(part, checks), *metrics, *_judged(part, expected)]
        found.append(Table(part.point_title, titles, results, users, _faults(part, sections) if users else ""))
    return [table for table in found if table.lines]


def _faults(part: Comparison, sections: Sequence[Section]) -> str:
    known = part.overview.faults if part.overview else {}
    shown = {label for section in sections for label in section.faults}
    return "; ".join(f"{label}: {title}" for label, title in known.items() if label in shown)


def _is_notable(part: Comparison) -> bool:
    has_failure = any(False in (row.a, row.b) for row in part.judged)
    return part.changed or has_failure or any(row.looks for row in part.decisive)


def facts(comparison: Comparison, *, full: bool = False) -> list[str]:
    """What ran, and what differs."""
    title = [comparison.overview.title] if comparison.overview else []
    about = comparison.overview.descriptions if comparison.overview else ()
    if full:
        return [*title, *about, *map(words.side_text, comparison.sides), *comparison.what_ran]
    return ["; ".join(filter(None, (*title, _differences(comparison)))), *about, *comparison.what_ran]


def _differences(comparison: Comparison) -> str:
    if not comparison.differs:
        return "nothing differs"
    settings = [each for each in comparison.differs if each.path not in NO_SETTINGS] or list(comparison.differs)
    if len(settings) > 1:
        paths = (each.path if len(settings) <= MOST_SETTINGS else each.path.partition(".")[0] for each in settings)
        return f"the sides differ in {words.listed(list(dict.fromkeys(paths)))}"
    path, values = settings[0].path, settings[0].values.values()
    texts = ", ".join(words.value_text(path, value) for value in values)
    is_plain = not any(isinstance(value, dict | list | tuple) for value in values)
    is_news = is_plain and len(texts) <= LONGEST_VALUES and texts != ", ".join(side.title for side in comparison.sides)
    return f"the sides differ in {path}{f' ({texts})' * is_news}"


def _judged(part: Comparison, rows: Sequence[Row]) -> Iterator[Line]:
    """Rows of checks or expectations, marked against the baseline."""
    marks = {(row.name, row.of): _mark(row) for row in part.judged}
    for row in rows:
        cells = zip(part.sides, row.cells, strict=True)
        marked = (cell._replace(mark=marks.get((row.name, side.letter), "")) for side, cell in cells)
        yield Line(row.title, tuple(cell if cell.value else NOT_CHECKED for cell in marked), kind="judged")


def _mark(row: JudgedRow | MetricRow) -> Mark:
    if isinstance(row, MetricRow) and row.looks in ("better", "worse"):
        return "probably better" if row.looks == "better" else "probably worse"
    return "better" if row.word == "better" else "worse" if row.word == "worse" else ""


def _metrics(part: Comparison) -> Iterator[Line]:
    """The rows of `run`, then the other metrics that vote and changed."""
    rows = {(row.name, row.of): row for row in part.metrics}
    lines = [*part.overview.metrics, *part.overview.reasons] if part.overview else []
    for row in part.shown:
        if row.votes and (row.looks or row.word) in CHANGES and all(line.name != row.name for line in lines):
            others = (rows.get((row.name, side.letter)) for side in part.sides[1:])
            spreads = (row.spread_a, *(other.spread_b if other else None for other in others))
            lines.append(Row(row.name, title_of(row.name), tuple(cell_of(row.name, one) for one in spreads)))
    for line in lines:
        marks = (
            _wait_mark(part, line, column) if line.waits_ms else _metric_mark(part, rows.get((line.name, side.letter)))
            for column, side in enumerate(part.sides)
        )
        cells = zip(line.cells, marks, strict=True)
        marked = tuple(cell._replace(value=cell.value or "-", mark=mark) for cell, mark in cells)
        is_error = part.overview and line in part.overview.reasons
        yield Line(line.title, marked, name=line.name, kind="error" if is_error else "metric")


def _metric_mark(part: Comparison, row: MetricRow | None) -> Mark:
    """A metric without a vote is marked only if the table of users agrees."""
    if row is None or (row.shown and row.votes):
        return _mark(row) if row else ""
    metric, word = MetricName.parse(row.name).metric, row.looks or row.word
    measure = next((measure for measure in MEASURES if measure.metric == metric), None)
    if (
        measure
        and row.a is not None
        and row.b is not None
        and abs(loss := measure.level(row.b) - measure.level(row.a)) >= LARGE
    ):
        word = "worse" if loss > 0 else "better"
    return _surest_mark(one.change for one in findings(part, row.of, word) if one.section.measure.metric == metric)


def _wait_mark(part: Comparison, row: Row, column: int) -> Mark:
    """A wait that moved enough to matter is marked if the table of users has that change for some of its users."""
    name, a_ms, b_ms = MetricName.parse(row.name), row.waits_ms[0], row.waits_ms[column]
    measure = next(measure for measure in MEASURES if measure.name == name.metric)
    if a_ms is None or b_ms is None or a_ms == b_ms or abs(measure.level(b_ms) - measure.level(a_ms)) < measure.least:
        return ""
    return _surest_mark(
        one.change
        for one in findings(part, part.sides[column].letter, "worse" if b_ms > a_ms else "better")
        if one.section.measure is measure
        for _, workload, function in one.row.groups
        if name.get("workload") in (None, workload) and name.get("op") in (None, function)
    )


def _surest_mark(agreeing: Iterable[Change]) -> Mark:
    surest = max(agreeing, key=lambda change: change.certainty, default=None)
    return surest.mark if surest else ""


def lines_of(section: Section) -> Iterator[Line]:
    """A section of the table of users: its heading, then its rows."""
    yield Line(section.title)
    text = section.measure.text
    for row in section.rows:
        cells = (
            Cell(one.median_text(text), one.short_spread_text(text), change.mark if change else "")
            if one
            else Cell("-")
            for one, change in zip(row.spreads, row.changes, strict=True)
        )
        yield Line(row.title, tuple(cells), is_indented=True)


def left_out(comparison: Comparison, shown: Sequence[Table], *, notes: int = 0) -> str:
    """What only `--full` shows, given the number of notes that had no room."""
    parts = len(comparison.parts) - max(1, len(shown))
    has_more = sum(one.lines for part in comparison.parts for one in part.users) > sum(len(one.users) for one in shown)
    counts = [counted(count, noun) for count, noun in ((notes, "note"), (parts, "more table")) if count]
    return words.listed([*counts, *["more rows"] * has_more, "intervals", "details"])
