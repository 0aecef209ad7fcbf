"""A small chart for each column of the table of designs, against the setting that varies."""

from collections.abc import Mapping, Sequence

from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.compare.designs.values import DesignColumn, metric_text
from splitbrain.experiments.compare.sides.settings import Setting
from splitbrain.experiments.compare.sides.setups import setups_of
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.report.elements import folded, note, titled
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.row_chart import ChartRow, row_chart
from splitbrain.experiments.views.report.setting_lines import ONLY_LINE, Lines, line_labels, lines_to_draw
from splitbrain.experiments.views.report.sweep_chart import LONGEST_LABEL, MOST_LINES, Dot, Line, legend, plot

HEIGHT_PX = 120
MOST_SETTINGS = 8  # that get charts; all but the first are collapsed
MOST_NAMED = 12  # rows of a chart by design
DESIGN = "design"  # what such a chart is by


def design_charts(table: DesignTable, pages: Mapping[str, str]) -> Markup | None:
    """A dot is a seed, and a line goes through the table's values.

    Args:
        pages: id of a run -> the address of its page, for those that have one.
    """
    columns = [
        column for column in table.columns if column.metric and any(value.seed_values for value in column.values)
    ]
    axes = _axes(table)
    if all(row.seeds == 1 for row in table.rows):  # a chart by design would then only repeat the table
        axes = [lines for lines in axes if lines.setting.path]
    if not columns or not axes:
        return None
    first, *others = axes
    further = [folded(f"By {lines.setting.title}", _charts(table, columns, lines, pages)) for lines in others]
    return titled(f"By {first.setting.title}", _charts(table, columns, first, pages), further, id="curve")


def _axes(table: DesignTable) -> list[Lines]:
    """The charts by setting, and those by design: of most variants, and if no other chart has all designs."""
    labels = _labels(table)
    every_design = range(len(labels))
    axes = lines_to_draw(table.settings, labels)[:MOST_SETTINGS]
    is_one_setting = len(axes) == 1 and len(axes[0].designs) == len(labels) and not axes[0].confounders
    has_own_names = all(labels) and len(set(labels)) == len(labels)
    are_few = len(labels) <= MOST_NAMED
    if are_few and has_own_names and not is_one_setting:
        return [_by_design(table, every_design)]
    if are_few and all(len(lines.designs) < len(labels) for lines in axes):
        return [*axes, _by_design(table, every_design)]
    drawn = {index for lines in axes for index in lines.designs}
    undrawn = [index for index in every_design if index not in drawn]
    for start in range(0, len(undrawn), MOST_NAMED):
        batch = undrawn[start : start + MOST_NAMED]
        axes.append(_by_design(table, batch, f"{DESIGN}, from {table.rows[batch[0]].title}"))
    return axes


def _labels(table: DesignTable) -> list[str]:
    """For each row, its point and the `line_labels` of its side."""
    runs_by_letter: dict[str, list[StoredRun]] = {}
    for row in table.rows:
        runs_by_letter.setdefault(row.letter, []).extend(row.runs)
    given = {row.letter: row.label for row in table.rows}
    labels = line_labels([setups_of(runs) for runs in runs_by_letter.values()], list(given.values()))
    by_letter = dict(zip(given, labels, strict=True))
    return [f"{row.point} {by_letter[row.letter]}".strip() for row in table.rows]


def _by_design(table: DesignTable, designs: Sequence[int], title: str = DESIGN) -> Lines:
    names = (f"{row.point}: {row.title}" if row.point else row.title for row in table.rows)
    return Lines(Setting("", title, tuple(names)), {ONLY_LINE: list(designs)})


def _charts(table: DesignTable, columns: list[DesignColumn], lines: Lines, pages: Mapping[str, str]) -> Child:
    """Names, and values that are too long for a horizontal axis, get a row each."""
    if lines.setting.path and max(map(len, lines.values)) <= LONGEST_LABEL:
        return _line_charts(table, columns, lines, pages)
    names = _row_names(lines)
    figures = []
    for column in columns:
        rows = []
        for index, name in names.items():
            value = column.values[index]
            text = f"{value.text} {value.in_runs}".strip()
            rows.append(ChartRow(name, _dots(table, column, index, name, pages), value.number, text))
        chart = row_chart(column.metric, rows, label=f"{column.title} against {lines.setting.title}")
        figures.append(h("figure", h("figcaption", column.title), chart))
    has_notes_on_names = table.setting_notes and not lines.setting.path
    on_names = note(f"Settings, {'; '.join(table.setting_notes)}.") if has_notes_on_names else None
    return h("div", figures, cls="small-charts wide"), _notes(table, lines, "A bar marks the table's value."), on_names


def _row_names(lines: Lines) -> dict[int, str]:
    """By the index of each design, its value; after the name of its line, if there are several."""
    values = lines.setting.values
    names = {}
    for line, designs in lines.by_name.items():
        for index in designs:
            names[index] = f"{line}: {values[index]}" if len(lines.by_name) > 1 else values[index]
    return names


def _notes(table: DesignTable, lines: Lines, on_values: str) -> Child:
    about = f"A dot is a seed, and a cross one that did not pass. {on_values}"
    if len(lines.designs) < len(table.rows) and lines.setting.path:
        about += f" These are the {len(lines.designs)} of {len(table.rows)} designs that show this setting's effect."
    return note(about), [h("p", text, cls="note caveat") for text in lines.caveats]


def _line_charts(table: DesignTable, columns: list[DesignColumn], lines: Lines, pages: Mapping[str, str]) -> Child:
    """A chart holds MOST_LINES lines. The baseline's line comes first, and further ones get collapsed charts."""

    def lacks_baseline(name: str) -> bool:
        return all(table.rows[index].verdict for index in lines.by_name[name])

    names = list(lines.by_name)
    if len(names) > MOST_LINES:
        names.sort(key=lacks_baseline)
    further = []
    for start in range(MOST_LINES, len(names), MOST_LINES):
        batch = names[start : start + MOST_LINES]
        summary = f"{counted(len(batch), 'more line')}: {some(batch)}"
        further.append(folded(summary, _figures(table, columns, lines, batch, pages)))
    first = _figures(table, columns, lines, names[:MOST_LINES], pages)
    return first, _notes(table, lines, "Lines go through the table's values."), further


def _figures(
    table: DesignTable, columns: list[DesignColumn], lines: Lines, names: list[str], pages: Mapping[str, str]
) -> Child:
    """A chart for each column, with the lines of these names."""
    figures = []
    for column in columns:
        drawn = [_line(table, column, lines.setting, lines.by_name[name], pages) for name in names]
        label = f"{column.title} against {lines.setting.title}"
        chart = plot(column.metric, lines.values, drawn, label=label, height_px=HEIGHT_PX)
        figures.append(h("figure", h("figcaption", column.title), chart))
    keys = h("div", legend(names), cls="keys") if len(lines.by_name) > 1 else None
    return keys, h("div", figures, cls="small-charts")


def _line(
    table: DesignTable, column: DesignColumn, setting: Setting, designs: list[int], pages: Mapping[str, str]
) -> Line:
    texts = setting.texts
    dots, through = [], {}
    for index in designs:
        dots += _dots(table, column, index, texts[index], pages)
        if (number := column.values[index].number) is not None:
            through[texts[index]] = number
    return Line(dots, through)


def _dots(table: DesignTable, column: DesignColumn, index: int, place: str, pages: Mapping[str, str]) -> list[Dot]:
    """The seeds of one design, at this place on the axis."""
    row = table.rows[index]
    seeds = {run.origin.run: run.plan.seed for run in row.runs}
    dots = []
    for seed_value in column.values[index].seed_values:
        summary = seed_value.summary
        text = metric_text(column.metric, seed_value.number)
        title = f"{row.title}, seed {seeds[summary.run]}: {'at least ' if seed_value.is_bound else ''}{text}"
        page = pages.get(summary.run, "")
        dots.append(Dot(place, seed_value.number, title, page, not summary.ok, seed_value.is_bound))
    return dots
