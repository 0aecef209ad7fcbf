"""Prints what `compare --full` adds to the first screen: the users in each window, and each side with intervals."""

from collections.abc import Iterator, Sequence

from rich.console import Console
from rich.text import Text

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.comparison import Comparison, JudgedRow, Valid
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.views.designs.details import DetailTable, differences_table, metrics_table, users_table
from splitbrain.experiments.views.tables.grid import by_column
from splitbrain.experiments.views.terminal.fitting import print_lines
from splitbrain.experiments.views.terminal.shift_picture import LEAST_WIDTH, LEGEND, picture

DIFFERENCES_SHOWN = 20
NARROWEST_CELL = 12  # so that a metric's medians, change and interval fit 80 columns


def print_details(out: Console, comparison: Comparison, *, by_name: bool) -> None:
    """Print the users, each side against the baseline, and what differs. `by_name`: metrics by their identifiers."""
    for part in comparison.parts:
        _print_table(out, users_table(part))
    for part, letter in comparison.tables:
        _print_heading(out, comparison, part, letter)
        _print_table(out, metrics_table(part, letter, by_name=by_name))
        _print_percentiles_and_checks(out, part, letter)
    _print_table(out, differences_table(comparison, DIFFERENCES_SHOWN))
    if not comparison.differs:
        out.print("\nnothing differs: the same settings, versions, machine and commit")


def print_metrics(out: Console, comparison: Comparison) -> None:
    """Print the metrics that the user asked for, by their identifiers."""
    for part, letter in comparison.tables:
        _print_heading(out, comparison, part, letter)
        _print_table(out, metrics_table(part, letter, by_name=True))


def _print_table(out: Console, table: DetailTable) -> None:
    if table.rows:
        lines = by_column(table.corner, table.heads, table.rows, out.width, wraps_to=NARROWEST_CELL)
        print_lines(out, ["", *lines, *table.notes])


def _print_heading(out: Console, comparison: Comparison, part: Comparison, letter: str) -> None:
    if len(comparison.tables) > 1:
        print_lines(out, ["", Text(words.against(part, letter), style="bold")])


def _print_percentiles_and_checks(out: Console, comparison: Comparison, letter: str) -> None:
    """The percentiles and unchanged checks of one side and the baseline."""
    titles = (comparison.title(BASELINE), comparison.title(letter))
    points = words.shown_shift(comparison, letter)
    if points and not comparison.identical:
        out.print()
        for text in picture(points, titles[1], baseline=titles[0], width=out.width):
            out.print(text, soft_wrap=True)
        if out.width >= LEAST_WIDTH:
            out.print(LEGEND)
    out.print()
    same = [row for row in comparison.judged if row.of == letter and row.word in ("same", "not comparable")]
    method = f"{words.statistic(comparison)} {words.footnote(comparison, letter)}".strip()
    for remark in (*_unchanged_checks(same, titles), method, words.hidden(comparison, letter)):
        if remark:
            out.print(remark)


def _unchanged_checks(rows: Sequence[JudgedRow], titles: tuple[str, str]) -> Iterator[str]:
    """The unchanged checks, one line per result; with each side's count if only some runs have a violation."""
    names_by_result: dict[str, list[str]] = {}
    for row in rows:
        if row.word == "not comparable" and row.kind == "expect":
            yield words.one_sided(row, titles)
        elif row.word == "not comparable" or row.p is not None:
            yield f"{row.name}: {words.both_judgements(row, titles)}"
        else:
            names_by_result.setdefault(_result_word(row.b), []).append(row.name)
    for result, names in names_by_result.items():
        yield f"{result} on both: {', '.join(names)}"


def _result_word(valid: Valid) -> str:
    if valid == "unknown":
        return "unknown"
    return "passed" if valid else "failed"
