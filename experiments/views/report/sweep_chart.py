"""A metric against a setting: a dot for each run, and a line through the medians of each series.

Positions are shares of the width, so that the chart is legible on a phone too.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise
from math import ceil
from typing import NamedTuple

from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.views.axes import Axis, category_axis, is_wide, linear_ticks, logarithmic_ticks
from splitbrain.experiments.views.report.elements import folded, grid_line, note
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.words import table

HEIGHT_PX = 240
DASHES = (None, "6 4", "2 4", "9 4 2 4", "4 3", "12 4")  # as in overlay.js
MOST_LINES = len(DASHES)
LABELS = 12  # the most values named on the horizontal axis
LONGEST_LABEL = 22  # characters
SLANTED_PX = 3.2  # the height of a character of a slanted label
CHARACTERS_PER_PX = 0.25  # of the chart's height: so many fit side by side, since higher charts are wider


class Dot(NamedTuple):
    """One run."""

    setting: str
    value: float | None  # None: the run lacks the metric
    title: str
    page: str
    is_failed: bool
    is_bound: bool = False  # its value is a lower bound


class Line(NamedTuple):
    """The runs of designs that differ only in the setting."""

    dots: Sequence[Dot]
    through: Mapping[str, float]  # by the value of the setting


def sweep_chart(
    metric: str, setting: str, values: Sequence[str], series: Mapping[str, Sequence[Dot]], *, title: str = ""
) -> Markup:
    """The chart through the medians, with its legend and the same as a table.

    Args:
        values: of the setting, in the order of the axis, on which they are evenly spaced.
        title: of the metric, if it is not the usual one.
    """
    names = list(series)[:MOST_LINES]
    lines = []
    for name in names:
        medians = {value: spread.median for value, spread in _by_setting(series[name]).items()}
        lines.append(Line(series[name], medians))
    about = "A dot is a run, a cross one that did not pass, and a line joins medians."
    if len(names) < len(series):
        about += f" Only {len(names)} of {len(series)} series are drawn; the table has all."
    return h(
        "figure",
        h("figcaption", legend(names)),
        plot(metric, values, lines, label=f"{title or title_of(metric)} against {setting}"),
        note(about),
        folded("The medians and ranges as a table", _table(metric, setting, values, series)),
    )


def plot(
    metric: str, values: Sequence[str], lines: Sequence[Line], *, label: str, height_px: int = HEIGHT_PX
) -> Markup:
    """At most MOST_LINES lines with their axes. `metric` gives the unit, and `label` is for screen readers."""
    numbers = [dot.value for line in lines for dot in line.dots if dot.value is not None]
    numbers += [number for line in lines for number in line.through.values()]
    is_share = metric_definition(metric).unit == "share"
    ticks, y = vertical_axis(numbers or [0], height_px=height_px, is_share=is_share)
    x = {value: category_axis(len(values)).percent(index) for index, value in enumerate(values)}
    labels, labels_px = _labels(x, height_px)
    marks = (
        [grid_line(y.px(tick), precise_value(metric, tick)) for tick in ticks],
        h("text", "logarithmic", x="100%", y=-4, text_anchor="end") if y.is_logarithmic else None,
        labels,
        [h("g", _marks(line, x, y, index), style=_colour(index)) for index, line in enumerate(lines)],
    )
    return h("svg", marks, height=height_px + labels_px, role="img", aria_label=label, cls="sweep")


def legend(names: Sequence[str]) -> list[Markup]:
    """The key of each line of a `plot`."""
    return [_key(name, index) for index, name in enumerate(names)]


def vertical_axis(
    values: Sequence[float], *, height_px: int = HEIGHT_PX, is_share: bool = False
) -> tuple[list[float], Axis]:
    """Round ticks that span the values, and the axis from the first tick to the last.

    It begins at zero, except that shares near 100%, which differ in what they lack, hang from there.
    """
    low, high = min(values), max(values)
    is_logarithmic = is_wide(low, high)
    if is_logarithmic:
        ticks = logarithmic_ticks(low, high)
    elif is_share and 0.5 < low < 1 and high <= 1:
        ticks = [1 - tick for tick in reversed(linear_ticks(0, 1 - low))]
    else:
        ticks = linear_ticks(low, high)
    return ticks, Axis(ticks[0], ticks[-1], start=height_px, end=0, is_logarithmic=is_logarithmic)


def _labels(x: Mapping[str, str], height_px: int) -> tuple[list[Markup], int]:
    """The values below the axis, and their height. They are slanted if they may not fit side by side."""
    texts = {}
    for value in list(x)[:: ceil(len(x) / LABELS)]:
        texts[x[value]] = value if len(value) <= LONGEST_LABEL else f"{value[: LONGEST_LABEL - 1]}…"
    longest = max(map(len, texts.values()))
    if (longest + 1) * len(texts) <= CHARACTERS_PER_PX * height_px:
        return [h("text", text, x=left, y=height_px + 20, cls="middle") for left, text in texts.items()], 28
    labels = [h("svg", h("text", text, cls="slanted"), x=left, y=height_px + 16) for left, text in texts.items()]
    return labels, 24 + ceil(longest * SLANTED_PX)


def _marks(line: Line, x: Mapping[str, str], y: Axis, index: int) -> Iterator[Markup]:
    corners = ((x[value], y.px(line.through[value])) for value in x if value in line.through)
    for (x1, y1), (x2, y2) in pairwise(corners):
        yield h("line", x1=x1, y1=y1, x2=x2, y2=y2, stroke_dasharray=DASHES[index], cls="trend")
    for dot in line.dots:
        if dot.value is not None:
            yield dot_mark(dot, x[dot.setting], y.px(dot.value))


def dot_mark(dot: Dot, left: str, top: float | str) -> Markup:
    """A circle or a cross that links to its run."""
    mark = h("text", "✕", x=left, y=top, dy=5, cls="middle") if dot.is_failed else h("circle", cx=left, cy=top, r=4)
    return h("a", h("title", dot.title), mark, href=dot.page or None, tabindex="-1")


def _by_setting(dots: Sequence[Dot]) -> dict[str, OverSeeds]:
    by_setting: dict[str, list[Dot]] = {}
    for dot in dots:
        by_setting.setdefault(dot.setting, []).append(dot)
    return {
        setting: values
        for setting, runs in by_setting.items()
        if (values := over_seeds((dot.value for dot in runs), (dot.is_bound for dot in runs)))
    }


def _colour(index: int) -> str:
    return f"color:var(--kind-{index})"


def _key(name: str, index: int) -> Markup:
    line = h("path", d="M0 6h28", stroke_dasharray=DASHES[index], cls="trend")
    return h("span", h("svg", line, width=28, height=12, aria_hidden="true", style=_colour(index)), name, cls="key")


def _table(metric: str, setting: str, values: Sequence[str], series: Mapping[str, Sequence[Dot]]) -> Markup:
    def cell(over: OverSeeds | None) -> str:
        return over.text(lambda value: precise_value(metric, value)) if over else precise_value(metric, None)

    rows: list[list[Child]] = [
        [name, *(cell(by_setting.get(value)) for value in values)]
        for name, by_setting in zip(series, map(_by_setting, series.values()), strict=True)
    ]
    return table([setting, *values], rows, figures=1)
