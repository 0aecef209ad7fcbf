"""Metrics over a matrix of two settings, as a table with one setting in the rows and the other in the columns.

If a claim gives a value for the metric, a line through the table separates the cells below it from those that reach it.
This shows when a claim holds only for some settings.
"""

import math
from statistics import median

from splitbrain.experiments.define.plan.plan import last_word
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.views.overview.surfaces import AxisValues, Surface
from splitbrain.experiments.views.report.elements import scrollable
from splitbrain.experiments.views.report.markup import Markup, h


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
    lines = " and ".join(precise_value(surface.metric, claimed) for claimed in surface.figures)
    about = f" A line marks where it passes {lines}, as claimed." if lines else ""
    return scrollable(
        f"{surface.title} over {surface.axes[0]} and {surface.axes[1]}",
        h("h3", surface.title),
        h("p", f"The median over the runs, and their range.{about}", cls="lead"),
        h("table", h("thead", h("tr", h("th", "", scope="col"), heads)), h("tbody", body), cls="matrix"),
    )


def _shade(surface: Surface, cell: AxisValues) -> int:
    """How dark a cell is, in percent."""
    medians = {key: median(values) for key, values in surface.cells.items()}
    if cell not in medians:
        return 0
    low, high, value = min(medians.values()), max(medians.values()), medians[cell]
    if low > 0 and high >= 10 * low:
        low, high, value = math.log(low), math.log(high), math.log(value)
    return round(100 * (value - low) / (high - low))
