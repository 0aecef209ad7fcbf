"""Prints what `compare --full` adds to the first screen: the users in each window, and each side with intervals."""

from collections.abc import Iterator, Mapping, Sequence

from rich.console import Console
from rich.text import Text

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.comparison import Comparison, JudgedRow, MetricRow, Valid
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.results.overview.cell import VariantCell, mark_text
from splitbrain.experiments.views.designs.texts import lines_of
from splitbrain.experiments.views.tables.text_table import GAP, SMALL_GAP, TextTable, natural_width
from splitbrain.experiments.views.terminal.shift_picture import LEAST_WIDTH, LEGEND, picture

STYLES = {"worse": "red", "better": "green", "changed": "cyan", "too few runs to say": "yellow", "unknown": "yellow"}
DIFFERENCES_SHOWN = 20
HEAD_WIDTH = 14  # a longer title is wrapped to one word per line


def print_details(out: Console, comparison: Comparison, *, by_name: bool) -> None:
    """Print the users, each side against the baseline, and what differs. `by_name`: metrics by their identifiers."""
    for part in comparison.parts:
        _print_users(out, part)
    for part, letter in comparison.tables:
        _print_heading(out, comparison, part, letter)
        _print_metrics(out, part, letter, by_name=by_name)
        _print_percentiles_and_checks(out, part, letter)
    out.print()
    _print_differences(out, comparison)


def print_metrics(out: Console, comparison: Comparison) -> None:
    """Print the metrics that the user asked for, by their identifiers."""
    for part, letter in comparison.tables:
        _print_heading(out, comparison, part, letter)
        _print_metrics(out, part, letter, by_name=True)


def _print_users(out: Console, part: Comparison) -> None:
    """The table of users, window by window."""
    if not part.users:
        return
    table = TextTable(part.point_title or "by users", *(side.title for side in part.sides))
    for section in part.users:
        table.add_row(section.title)
        for title, cells in lines_of(section):
            table.add_row(f"  {title}", *map(_marked_text, cells))
    out.print()
    out.print(table)


def _marked_text(cell: VariantCell) -> Text:
    """A cell with its mark, in the colour of the mark's last word: `likely worse` looks like `worse`."""
    _, _, word = cell.mark.rpartition(" ")
    return Text(f"{cell.text} {mark_text(cell.mark)}".rstrip(), STYLES.get(word, ""))


def _print_heading(out: Console, comparison: Comparison, part: Comparison, letter: str) -> None:
    if len(comparison.tables) > 1:
        out.print()
        out.print(Text(words.against(part, letter), style="bold"), soft_wrap=True)


def _print_metrics(out: Console, comparison: Comparison, letter: str, *, by_name: bool) -> None:
    titles = (comparison.title(BASELINE), comparison.title(letter))
    rows = [row for row in comparison.shown if row.of == letter]
    names = {row.name: row.name if by_name else title_of(row.name) for row in rows}
    if not rows:
        return
    out.print()
    table = _metrics_table(rows, titles, names)
    width_with_small_gaps = natural_width(out, table) - (GAP - SMALL_GAP) * (len(table.columns) - 1)
    if width_with_small_gaps > out.width:
        table = _metrics_table(rows, titles, names, to="..\n")
    out.print(table)
    for row in rows:
        if words.remark(row):
            out.print(f"{names[row.name]}: {words.remark(row)}", soft_wrap=True)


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


def _metrics_table(
    rows: Sequence[MetricRow], titles: Sequence[str], names: Mapping[str, str], *, to: str = ".."
) -> TextTable:
    """A table of the metrics, grouped by their classification. `to` stands between the ends of a range."""
    heads = (title if len(title) <= HEAD_WIDTH else title.replace(" ", "\n") for title in titles)
    table = TextTable("metric", *heads, *(head.replace(" of ", " of\n") for head in words.CHANGE_HEADS), right=1)
    for word, members in words.by_word(rows):
        table.add_row(Text(word, style=f"bold {STYLES.get(word, '')}".strip()))
        for row in members:
            spreads = row.spread_a, row.spread_b
            medians = (words.median_text(spread, row.unit) for spread in spreads)
            table.add_row(f"  {names[row.name]}", *medians, words.change(row), words.interval(row))
            ranges = [_narrow_ranges(words.range_text(spread, row.unit)).replace("..", to) for spread in spreads]
            if any(ranges):
                table.add_row("", *ranges, style="dim")
    return table


def _narrow_ranges(ranges: str) -> str:
    """Ranges as files write them, `83.77..89.57%`, so that the table fits 80 columns."""
    return ranges.replace("% to ", "..").replace(" to ", "..").replace(", ", "\n")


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


def _print_differences(out: Console, comparison: Comparison) -> None:
    """Print the settings, versions, machines and commits that differ."""
    if not comparison.differs:
        out.print("nothing differs: the same settings, versions, machine and commit")
        return
    heads, *rows = difference_rows(comparison, DIFFERENCES_SHOWN)
    table = TextTable(*heads)
    for row in rows:
        table.add_row(*row)
    out.print(table)
    if more := len(comparison.differs) - len(rows):
        out.print(f"and {more} more: --json")


def difference_rows(comparison: Comparison, most: int) -> Iterator[list[str]]:
    """The heads of the table of what differs, and then its first rows."""
    letters = [side.letter for side in comparison.sides]
    yield ["what differs", *map(comparison.title, letters)]
    for difference in comparison.differs[:most]:
        yield [difference.path, *(words.value_text(difference.path, difference.values[letter]) for letter in letters)]
