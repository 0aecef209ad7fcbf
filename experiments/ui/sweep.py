"""The section that draws any metric of some runs against any setting in which they differ."""

from collections.abc import Sequence

from flask import request

from splitbrain.experiments.report.markup import h
from splitbrain.experiments.report.page import Section
from splitbrain.experiments.report.sweep_chart import Dot, sweep_chart
from splitbrain.experiments.report.words import SHORT, format_metric
from splitbrain.experiments.store.index import Entry
from splitbrain.experiments.ui.layout import live, menu
from splitbrain.experiments.ui.results import result_of
from splitbrain.experiments.ui.rows import Row, labels_of, rows_of
from splitbrain.experiments.ui.run_settings import differing, natural_order, settings_of
from splitbrain.experiments.ui.table.best import USUAL_METRIC
from splitbrain.experiments.ui.table.listing import metrics_among


def sweep_sections(entries: Sequence[Entry]) -> list[Section]:
    """The section; none unless the complete runs differ in a setting."""
    entries = [entry for entry in entries if entry.state == "complete" and entry.metrics]
    if not (settings := differing(entries)):
        return []
    setting = _offered(settings, request.args.get("x"))
    entries = [entry for entry in entries if setting in settings_of(entry)]
    metrics = metrics_among(entries)
    metric = _offered(metrics, request.args.get("y"), USUAL_METRIC)
    series = _series([entry for entry in entries if metric in entry.metrics], setting)
    dots = {name: [_dot(entry, setting, metric) for entry in members] for name, members in sorted(series.items())}
    values = sorted({settings_of(entry)[setting] for entry in entries}, key=natural_order)
    menus = (
        menu("Metric", "y", {name: SHORT.get(name, name) for name in metrics}, metric),
        menu("Setting", "x", {path: path for path in settings}, setting),
    )
    parts = h("h2", "By setting"), h("div", menus, cls="tools"), sweep_chart(metric, setting, values, dots)
    return [Section("sweep", "By setting", live("sweep-chart", parts))]


def _offered(names: Sequence[str], *wanted: str | None) -> str:
    return next((name for name in wanted if name in names), None) or names[0]


def _series(entries: Sequence[Entry], setting: str) -> dict[str, list[Entry]]:
    """Split runs so that those at one point of a line differ only in their seed."""
    series: dict[str, list[Entry]] = {}
    for label, entry in zip(labels_of(rows_of(entries, "run"), known=setting), entries, strict=True):
        series.setdefault(label or "median", []).append(entry)
    return series


def _dot(entry: Entry, setting: str, metric: str) -> Dot:
    value, result = entry.metrics[metric], result_of(entry)
    title = f"run {entry.run}, seed {entry.seed}: {format_metric(metric, value)}, {result}"
    return Dot(settings_of(entry)[setting], value, title, Row("run", [entry]).page, is_failed=result != "ok")
