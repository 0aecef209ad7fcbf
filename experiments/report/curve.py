"""The chart with which the page of a numeric setting opens."""

from collections.abc import Mapping, Sequence
from typing import Any

from splitbrain.experiments.compare.sides import Runs
from splitbrain.experiments.metric_titles import title_of
from splitbrain.experiments.metrics.reading import is_lower_bound
from splitbrain.experiments.overview.curve import Curve
from splitbrain.experiments.overview.formatting import format_metric
from splitbrain.experiments.overview.readings import value_in
from splitbrain.experiments.overview.stored import with_users
from splitbrain.experiments.plan.plan import last_word, plain_text
from splitbrain.experiments.plan.short_names import short_values
from splitbrain.experiments.report.markup import Markup, h
from splitbrain.experiments.report.sweep_chart import Dot, sweep_chart
from splitbrain.experiments.spec.amounts import natural_order
from splitbrain.experiments.store import StoredRun


def curve_chart(curve: Curve, columns: Sequence[Runs], pages: Mapping[str, str]) -> Markup:
    """The curve's metric against its setting, with a line for each combination of the other settings."""
    runs = [with_users(run) for column in columns for run in column.runs if run.summary]
    series: dict[str, list[Dot]] = {}
    for run, name in zip(runs, _line_names(runs, curve.path), strict=True):
        series.setdefault(name, []).append(_dot(run, curve, pages))
    settings = {dot.setting for dots in series.values() for dot in dots}
    values = sorted(settings, key=lambda text: (natural_order(text.partition("..")[0]), text))
    title = h("h2", f"{title_of(curve.metric)} against {last_word(curve.path)}")
    return h("div", title, sweep_chart(curve.metric, curve.path, values, series), id="curve")


def _settings(run: StoredRun) -> dict[str, Any]:
    return run.plan.params | run.plan.matrix


def _line_names(runs: Sequence[StoredRun], path: str) -> list[str]:
    """For each run, the words that distinguish its line. Variants name lines unless they set the curve's setting."""
    is_axis = all(path in run.plan.matrix for run in runs)
    names = [(run.plan.variant or "") * is_axis for run in runs]
    for other in dict.fromkeys(key for run in runs for key in (*run.plan.matrix, *run.plan.params) if key != path):
        texts = short_values([_settings(run).get(other, "-") for run in runs])
        finer = [f"{name} {last_word(other)}={text}" for name, text in zip(names, texts, strict=True)]
        names = finer if len(set(finer)) > len(set(names)) else names
    return [name.strip() or "median" for name in names]


def _dot(run: StoredRun, curve: Curve, pages: Mapping[str, str]) -> Dot:
    assert run.summary
    value = value_in(curve.metric, run.summary.metrics) if run.state == "complete" else None
    return Dot(
        plain_text(_settings(run).get(curve.path)),
        value,
        f"run {run.origin.run}, seed {run.plan.seed}: {format_metric(curve.metric, value)}",
        pages.get(run.origin.run, ""),
        is_failed=not run.summary.ok,
        is_bound=is_lower_bound(curve.metric, run.summary.metrics),
    )
