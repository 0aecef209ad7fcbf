"""Metrics over a matrix of two settings, with the values that claims give for them."""

from collections.abc import Iterator, Mapping, Sequence
from statistics import median
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.define.plan import Plan, plain_text
from splitbrain.experiments.measure import expect
from splitbrain.experiments.results.overview.expectations import references
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.results.overview.readings import Metrics, metric_text
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.lag import exact_metrics

AxisValues: TypeAlias = tuple[str, str]
"""A value of the first setting, and one of the second."""

_RunsByCell: TypeAlias = dict[AxisValues, list[Metrics]]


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
        return f"{self.variant}: {self.metric}" if self.variant else self.metric

    def values(self, axis: int) -> list[str]:
        """The values of a setting, in the order of the file."""
        return list(dict.fromkeys(cell[axis] for cell in self.cells))

    def words(self, place: AxisValues) -> str:
        """The median over the runs, and their range if they differ."""
        runs = self.runs.get(place) or [{self.metric: value} for value in self.cells.get(place, ())]
        return metric_text(self.metric, runs, precise_value)

    def passed(self, place: AxisValues) -> int:
        """How many of the claimed values the cell's median reaches."""
        values = self.cells.get(place)
        return sum(median(values) >= claimed for claimed in self.figures) if values else 0


def surfaces(runs: Sequence[tuple[Plan, Summary]]) -> Iterator[Surface]:
    """A surface for each variant and each metric that the file uses; none unless its matrix has two settings.

    A surface whose cells all have the same median is left out.
    """
    plans = [plan for plan, _ in runs]
    axes = tuple(dict.fromkeys(path for plan in plans for path in plan.matrix))
    if len(axes) != 2 or any(len(plan.matrix) != 2 for plan in plans):
        return
    claimed = _claimed_values(plans)
    named = [metric for metric, _ in claimed]
    for text in dict.fromkeys(text for plan in plans for text in (*plan.expect, *plan.group_expect)):
        named += references(text)
    if not named:
        return
    by_variant = _by_variant_and_cell(runs, axes)
    for name in dict.fromkeys(metric.name + metric.labels for metric in named):
        for variant, by_cell in by_variant.items():
            cells = _values_by_cell(name, by_cell)
            if len({median(values) for values in cells.values()}) > 1:
                yield Surface(name, variant, axes, cells, _figures(name, variant, claimed), by_cell)


def _claimed_values(plans: Sequence[Plan]) -> list[tuple[expect.Reference, float]]:
    """Each value that a claim of these plans gives for a metric, in base units."""
    claimed = []
    for claim in dict.fromkeys(claim for plan in plans for claim in plan.claims):
        if claim.metric:
            for figure in claim.figures:
                claimed.append((expect.reference(claim.metric), expect.quantity(figure).value))
    return claimed


def _figures(name: str, variant: str | None, claimed: Sequence[tuple[expect.Reference, float]]) -> tuple[float, ...]:
    """The values that are claimed for one metric of one variant, sorted, in the metric's unit."""
    figures = set()
    for metric, value in claimed:
        if metric.name + metric.labels == name and metric.variant in (None, variant):
            figures.add(value / metric.in_base_units(1.0))
    return tuple(sorted(figures))


def _values_by_cell(name: str, by_cell: _RunsByCell) -> dict[AxisValues, list[float]]:
    """The sorted values of a metric in each cell that has any."""
    cells = {}
    for cell, runs in by_cell.items():
        if values := sorted(metrics[name] for metrics in runs if name in metrics):
            cells[cell] = values
    return cells


def _by_variant_and_cell(runs: Sequence[tuple[Plan, Summary]], axes: Sequence[str]) -> dict[str | None, _RunsByCell]:
    """The metrics of each run, without those that the lag of too small a machine leaves open."""
    by_variant: dict[str | None, _RunsByCell] = {}
    for plan, summary in runs:
        cell = (plain_text(plan.matrix[axes[0]]), plain_text(plan.matrix[axes[1]]))
        by_variant.setdefault(plan.variant, {}).setdefault(cell, []).append(exact_metrics(summary))
    return by_variant
