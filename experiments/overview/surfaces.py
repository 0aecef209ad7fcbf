"""Metrics over a matrix of two settings, with the values that claims give for them."""

from collections.abc import Iterator, Mapping, Sequence
from statistics import median
from typing import NamedTuple, TypeAlias

from splitbrain.experiments import expect
from splitbrain.experiments.metrics import trusted
from splitbrain.experiments.overview.formatting import format_metric
from splitbrain.experiments.overview.measured import references
from splitbrain.experiments.overview.readings import Metrics, metric_text
from splitbrain.experiments.plan import Plan, plain_text
from splitbrain.experiments.store import Summary

AxisValues: TypeAlias = tuple[str, str]
"""A value of the first setting, and one of the second."""


class Surface(NamedTuple):
    """One metric of one variant."""

    metric: str
    variant: str | None
    axes: tuple[str, str]
    cells: Mapping[AxisValues, Sequence[float]]  # a value for each run, sorted
    figures: tuple[float, ...]  # the claimed values, sorted
    runs: Mapping[AxisValues, Sequence[Metrics]] = {}  # also those without a value; by default, only those of `cells`

    @property
    def title(self) -> str:
        """The variant and the metric."""
        return f"{self.variant + ': ' if self.variant else ''}{self.metric}"

    def values(self, axis: int) -> list[str]:
        """The values of a setting, in the order of the file."""
        return list(dict.fromkeys(cell[axis] for cell in self.cells))

    def words(self, place: AxisValues) -> str:
        """The median over the runs, and their range if they differ."""
        runs = self.runs.get(place) or [{self.metric: value} for value in self.cells.get(place, ())]
        return metric_text(self.metric, runs, format_metric)

    def passed(self, place: AxisValues) -> int:
        """How many of the claimed values the cell's median reaches."""
        values = self.cells.get(place)
        return sum(median(values) >= claimed for claimed in self.figures) if values else 0


def surfaces(runs: Sequence[tuple[Plan, Summary]]) -> Iterator[Surface]:
    """A surface for each variant and each metric that the file uses; none unless its matrix has two settings."""
    axes = tuple(dict.fromkeys(path for plan, _ in runs for path in plan.matrix))
    if len(axes) != 2 or any(len(plan.matrix) != 2 for plan, _ in runs):
        return
    claims = dict.fromkeys(claim for plan, _ in runs for claim in plan.claims if claim.metric)
    lines = dict.fromkeys(text for plan, _ in runs for text in (*plan.expect, *plan.group_expect))
    claimed = [
        (expect.reference(claim.metric), expect.quantity(text).value) for claim in claims for text in claim.figures
    ]
    named = [metric for metric, _ in claimed] + [metric for text in lines for metric in references(text)]
    variants = dict.fromkeys(plan.variant for plan, _ in runs) if named else {}
    by_variant = {variant: _by_cell([run for run in runs if run[0].variant == variant], axes) for variant in variants}
    for name in dict.fromkeys(metric.name + metric.labels for metric in named):
        matching = [(metric, value) for metric, value in claimed if metric.name + metric.labels == name]
        for variant, by_cell in by_variant.items():
            cells = {
                cell: values
                for cell, measured in by_cell.items()
                if (values := sorted(metrics[name] for metrics in measured if name in metrics))
            }
            thresholds = sorted(
                {value / metric.in_base_units(1.0) for metric, value in matching if metric.variant in (None, variant)}
            )
            if len({median(values) for values in cells.values()}) > 1:
                yield Surface(name, variant, (axes[0], axes[1]), cells, tuple(thresholds), by_cell)


def _by_cell(runs: Sequence[tuple[Plan, Summary]], axes: Sequence[str]) -> dict[AxisValues, list[Metrics]]:
    by_cell: dict[AxisValues, list[Metrics]] = {}
    for plan, summary in runs:
        cell = (plain_text(plan.matrix[axes[0]]), plain_text(plan.matrix[axes[1]]))
        metrics = trusted(summary.metrics, too_small=summary.too_small)
        by_cell.setdefault(cell, []).append({name: value for name, value in metrics.items() if value is not None})
    return by_cell
