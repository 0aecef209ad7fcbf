"""docs/reference/metrics.md, from METRICS."""

import textwrap
from collections.abc import Iterator

from splitbrain.actors.errors import PASSED_ON
from splitbrain.experiments.measure.metrics import METRICS, Metric
from splitbrain.experiments.views.reference.markup import code_list, escaped, fill_page, table

WIDTH = 118  # line width, in characters
_LABEL_SETS = {"clients": ("region", "op", "workload"), "phases": ("before", "during", "after", "phase")}
"""The page's short names for labels that many metrics share."""


def metrics_md() -> str:
    """The table of all metrics, and the longer explanations of some."""
    rows = (
        (_name(metric), metric.formula, _labels(metric), metric.better, _threshold(metric))
        for metric in METRICS.values()
    )
    return fill_page(
        "metrics",
        passed_on=code_list(sorted(error.removeprefix("refused: ") for error in PASSED_ON)),
        metrics=table(("metric", "meaning", "labels", "better", "threshold"), rows),
        details=_details(),
    )


def _name(metric: Metric) -> str:
    """The name, with the unit unless it is a count or the name already has it."""
    is_obvious = metric.unit == "count" or metric.unit.replace("/", "_") in metric.name
    return f"`{metric.name}`" if is_obvious else f"`{metric.name}` ({metric.unit.replace('share', 'fraction')})"


def _labels(metric: Metric) -> str:
    labels = ", ".join(metric.labels)
    for name, members in _LABEL_SETS.items():
        labels = labels.replace(", ".join(members), name)
    return labels


def _threshold(metric: Metric) -> str:
    if metric.is_anomaly:
        return "anomaly"
    if not metric.least:
        return ""
    return f"{metric.least:.3g}" if metric.least_is == "absolute" else f"{100 * metric.least:.3g}%"


def _details() -> Iterator[str]:
    """One paragraph for each longer explanation, with the metrics that share it."""
    for more in dict.fromkeys(metric.more for metric in METRICS.values() if metric.more):
        names = code_list(metric.name for metric in METRICS.values() if metric.more == more)
        yield escaped(textwrap.fill(f"**{names}.** {more}", WIDTH, break_on_hyphens=False))
