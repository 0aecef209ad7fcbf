"""Metrics over a matrix of two settings, as a table with one setting in the rows and the other in the columns.

If a claim gives a value for the metric, a line through the table separates the cells below it from those that reach it.
This shows when a claim holds only for some settings.
"""

import math
from collections.abc import Iterator, Mapping, Sequence
from statistics import median
from typing import Any, NamedTuple, TypeAlias

from splitbrain.experiments import expect
from splitbrain.experiments.metrics import trusted
from splitbrain.experiments.plan import Plan, plain_text
from splitbrain.experiments.plan.plan import last_word
from splitbrain.experiments.report.markup import Markup, h
from splitbrain.experiments.report.words import format_metric, references
from splitbrain.experiments.store import Summary

Cell: TypeAlias = tuple[str, str]
"""A value of the first setting, and one of the second."""


class Surface(NamedTuple):
    """One metric of one variant."""

    metric: str
    variant: str | None
    axes: tuple[str, str]
    cells: Mapping[Cell, Sequence[float]]  # a value for each run, sorted
    figures: tuple[float, ...]  # the claimed values, sorted

    @property
    def title(self) -> str:
        """The variant and the metric."""
        return f"{self.variant + ': ' if self.variant else ''}{self.metric}"

    def values(self, axis: int) -> list[str]:
        """The values of a setting, in the order of the file."""
        return list(dict.fromkeys(cell[axis] for cell in self.cells))

    def words(self, place: Cell) -> str:
        """The median over the runs, and their range if they differ."""
        values = self.cells.get(place)
        if not values:
            return ""
        low, middle, high = (
            str(format_metric(self.metric, value)) for value in (values[0], median(values), values[-1])
        )
        return middle if low == high else f"{middle} ({low} to {high})"

    def passed(self, place: Cell) -> int:
        """How many of the claimed values the cell's median reaches."""
        values = self.cells.get(place)
        return sum(median(values) >= claimed for claimed in self.figures) if values else 0


def surfaces(runs: Sequence[tuple[Plan, Summary]]) -> Iterator[Surface]:
    """A surface for each variant and each metric that the file uses; none unless its matrix has two settings."""
    axes = tuple(dict.fromkeys(path for plan, _ in runs for path in plan.matrix))
    if len(axes) != 2:
        return
    claims = dict.fromkeys(claim for plan, _ in runs for claim in plan.claims if claim.metric)
    lines = dict.fromkeys(text for plan, _ in runs for text in (*plan.expect, *plan.group_expect))
    claimed = [
        (expect.reference(claim.metric), expect.quantity(text).value) for claim in claims for text in claim.figures
    ]
    named = [metric for metric, _ in claimed] + [metric for text in lines for metric in references(text)]
    for name in dict.fromkeys(metric.name + metric.labels for metric in named):
        matching = [(metric, value) for metric, value in claimed if metric.name + metric.labels == name]
        for variant in dict.fromkeys(plan.variant for plan, _ in runs):
            cells: dict[Cell, list[float]] = {}
            for plan, summary in runs:
                value = trusted(summary.metrics, too_small=summary.too_small).get(name)
                if plan.variant == variant and value is not None:
                    cell: Any = tuple(plain_text(plan.matrix[path]) for path in axes)
                    cells.setdefault(cell, []).append(value)
            thresholds = sorted(
                {value / metric.in_base_units(1.0) for metric, value in matching if metric.variant in (None, variant)}
            )
            if len({median(values) for values in cells.values()}) > 1:
                ordered = {cell: sorted(values) for cell, values in cells.items()}
                yield Surface(name, variant, (axes[0], axes[1]), ordered, tuple(thresholds))


def drawn(surface: Surface) -> Markup:
    """Render a surface as a heat map. Shading is logarithmic if the values span an order of magnitude or more."""
    rows, columns = surface.values(0), surface.values(1)
    body = []
    for number, row in enumerate(rows):
        cells = []
        for column_number, column in enumerate(columns):
            cell, passed = (row, column), surface.passed((row, column))
            above = number and surface.passed((rows[number - 1], column)) != passed
            before = column_number and surface.passed((row, columns[column_number - 1])) != passed
            cls = f"figure heat{' edge-above' if above else ''}{' edge-before' if before else ''}"
            cells.append(h("td", surface.words(cell), cls=cls, style=f"--heat:{_shade(surface, cell)}%"))
        body.append(h("tr", h("th", f"{last_word(surface.axes[0])} {row}", scope="row"), cells))
    heads = [h("th", f"{last_word(surface.axes[1])} {column}", scope="col", cls="figure") for column in columns]
    lines = " and ".join(str(format_metric(surface.metric, claimed)) for claimed in surface.figures)
    about = f" A line marks where it passes {lines}, as claimed in a text." if lines else ""
    return h(
        "div",
        h("h3", surface.title),
        h("p", f"The median over the runs, and their range.{about}", cls="lead"),
        h("table", h("thead", h("tr", h("th", "", scope="col"), heads)), h("tbody", body), cls="matrix"),
        cls="scroll",
        tabindex="0",
        role="region",
        aria_label=f"{surface.title} over {surface.axes[0]} and {surface.axes[1]}",
    )


def _shade(surface: Surface, cell: Cell) -> int:
    """How dark a cell is, in percent."""
    medians = {key: median(values) for key, values in surface.cells.items()}
    if cell not in medians:
        return 0
    low, high, value = min(medians.values()), max(medians.values()), medians[cell]
    if low > 0 and high >= 10 * low:
        low, high, value = math.log(low), math.log(high), math.log(value)
    return round(100 * (value - low) / (high - low))
