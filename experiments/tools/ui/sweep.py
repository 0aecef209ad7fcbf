"""The section that draws any metric of some runs against any setting in which they differ."""

from collections.abc import Sequence

from flask import request

from splitbrain.experiments.compare.sides.setups import setups_of
from splitbrain.experiments.compare.sides.split import split_runs
from splitbrain.experiments.compare.sides.titles import name_sides
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.run_result import result_of
from splitbrain.experiments.tools.ui.layout import live, menu
from splitbrain.experiments.tools.ui.opened_runs import OpenedRuns
from splitbrain.experiments.tools.ui.rows import Row
from splitbrain.experiments.tools.ui.table.best import USUAL_METRIC
from splitbrain.experiments.tools.ui.table.cells import value_text
from splitbrain.experiments.tools.ui.table.listing import metrics_among
from splitbrain.experiments.views.report.markup import h
from splitbrain.experiments.views.report.page import Section
from splitbrain.experiments.views.report.setting_lines import Lines, line_labels, lines_against
from splitbrain.experiments.views.report.sweep_chart import Dot, sweep_chart


def sweep_sections(runs: Sequence[StoredRun], readable: OpenedRuns) -> list[Section]:
    """The section; none unless the complete runs differ in a setting. Identical runs count once."""
    by_folder = {entry.folder: entry for entry in readable.entries}
    designs = split_runs(run for run in runs if by_folder[run.path.name].metrics)
    if len(designs) < 2 or not (names := name_sides(designs)).settings:
        return []
    entries = [[by_folder[run.path.name] for run in design.runs] for design in designs]
    labels = line_labels([setups_of(design.runs) for design in designs], names.labels)
    choices = {setting.path: lines_against(setting, names.settings, labels) for setting in names.settings}
    lines = choices.get(request.args.get("x", "")) or max(choices.values(), key=lambda lines: lines.merit)
    varying = lines.without_single_points()
    lines = varying if varying.by_name else lines
    plans = [design.runs[0].plan for design in designs]
    metrics = metrics_among([entry for index in lines.designs for entry in entries[index]])
    titles = {name: with_margin(title_of(name), name, plans) for name in metrics}
    metric = next(name for name in (request.args.get("y"), USUAL_METRIC, metrics[0]) if name in titles)
    dots = _dots(lines, entries, metric)
    total = sum(map(len, entries)) + sum(
        not by_folder[run.path.name].metrics or run.state != "complete" for run in runs
    )
    caveats = lines.caveats
    if lacking := total - sum(dot.value is not None for line in dots.values() for dot in line):
        caveats.append(
            f"Left out, as unfinished, on no line, or without this metric or setting: {lacking:,} of {total:,} runs."
        )
    path = lines.setting.path
    menus = menu("Metric", "y", titles, metric), menu("Setting", "x", {choice: choice for choice in choices}, path)
    parts = (
        h("h2", "Any metric by any setting"),
        h("div", menus, cls="tools"),
        [h("p", text, cls="note caveat") for text in caveats],
        sweep_chart(metric, path, lines.values, dots, title=titles[metric]),
    )
    return [Section("sweep", "By setting", live("sweep-chart", parts))]


def _dots(lines: Lines, entries: Sequence[Sequence[Entry]], metric: str) -> dict[str, list[Dot]]:
    """The dots of each line, given the runs of each design."""
    texts = lines.setting.texts
    dots: dict[str, list[Dot]] = {}
    for name, designs in lines.by_name.items():
        for index in designs:
            dots.setdefault(name, []).extend(_dot(entry, texts[index], metric) for entry in entries[index])
    return dots


def _dot(entry: Entry, setting: str, metric: str) -> Dot:
    row, result = Row("run", [entry]), result_of(entry)
    title = f"run {entry.run}, seed {entry.seed}: {value_text(row, metric)}, {result}"
    return Dot(setting, row.value(metric), title, row.page, is_failed=result != "ok", is_bound=row.is_bound(metric))
