"""Draws two measures of some designs as SVG.

Attributes give the look that a notebook shows. On a page, the style sheet replaces their colours by those of its theme.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from math import inf
from typing import NamedTuple

from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.text.lists import listed
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.tradeoff.labels import dot_labels, is_numbered, limit_labels
from splitbrain.experiments.views.report.tradeoff.measures import LimitLine, Measure, Reading, TradeOff
from splitbrain.experiments.views.report.tradeoff.plane import (
    PLOT_PX,
    Dot,
    Plane,
    Spot,
    around,
    line,
    percent,
    px_from_top,
)
from splitbrain.experiments.views.report.tradeoff.room import LINE_PX, Label
from splitbrain.experiments.views.report.tradeoff.scale import Scale, scale_of

TICK_LABEL_PX = 64  # left of the plotted area
UNLABELLED = "Some marks have no room for a label; point at a mark for its name."
BELOW_PX = 40  # for the labels and the title of the horizontal axis
NO_ANSWER = "no response"
LIMIT_COLOUR = "#b0421e"


class Look(NamedTuple):
    """How a design is drawn. The shapes differ, so that a print without colours tells them apart."""

    cls: str
    colour: str
    path: str  # around its place


_DISC = "M-4 0a4 4 0 1 0 8 0a4 4 0 1 0 -8 0"
LOOKS = {
    True: Look("meets", "#1f8f63", _DISC),
    False: Look("misses", "#7a828c", "M-5 -5L5 5M-5 5L5 -5"),
    None: Look("undecided", "#3b7dd8", _DISC),
}
"""By whether a design meets the expectations."""
MEANINGS = {True: "meets the expectations", False: "rejected"}


class Drawing(NamedTuple):
    """A chart of two measures."""

    title: str
    marks: Markup  # for an SVG that is as wide as the plotted area, begins at its top, and shows what overflows
    remarks: Sequence[str]  # sentences on the designs that it shows only in part


def drawing(chart: TradeOff, x: Measure, y: Measure) -> Drawing:
    """The chart with `x` from left to right, and `y` upwards."""
    plane = Plane(x, y, scale_of(x), scale_of(y))
    # Designs that meet the expectations get the best places for their labels, and are drawn over the others.
    dots = sorted(plane.dots(), key=lambda dot: not chart.meets[dot.design])
    of_limits = list(limit_labels(plane, dots))
    of_dots = dot_labels(chart, plane, dots, beside=of_limits)
    marks = (
        _axes(plane),
        _limits(plane),
        [_leader(label) for _, label in of_dots if label and not label.offset.is_beside_dot],
        [_design(chart, plane, dot) for dot in reversed(dots)],
        [_text(label, colour=LIMIT_COLOUR, cls="limit") for label in of_limits],
        [_name(label, meets=chart.meets[dot.design]) for dot, label in of_dots if label],
    )
    remarks = list(_lacking_values(chart, dots))
    if not all(label for _, label in of_dots):
        remarks.append(UNLABELLED)
    return Drawing(f"{y.title} against {x.title}", h("g", marks), remarks)


def explanation(chart: TradeOff) -> str:
    """What the marks mean."""
    text = "A mark is a design, with its number" if is_numbered(chart) else "A mark is a design"
    if any(reading.scenario for reading in chart.readings):
        text += ", in its worst scenario for each metric"
    text += "."
    if any(reading.seeds.runs > 1 for reading in chart.readings):
        text += " It lies at the median over the seeds, and its bars are their range."
    if any(measure.limits for measure in chart.measures):
        text += " Dashed lines are limits, and the area that misses a limit is shaded."
    return text


def symbol(look: Look) -> Markup:
    """The mark of a design, around the origin."""
    return h("path", d=look.path, fill=look.colour, stroke=look.colour, stroke_width=2, cls=f"mark {look.cls}")


def _lacking_values(chart: TradeOff, dots: Sequence[Dot]) -> Iterator[str]:
    drawn = {dot.design for dot in dots}
    if absent := [name for design, name in enumerate(chart.names) if design not in drawn]:
        yield f"Not drawn, for lack of a value: {listed(absent)}."
    if incomplete := [chart.names[dot.design] for dot in dots if dot.x.lacks_seeds or dot.y.lacks_seeds]:
        yield f"Drawn without the seeds that lack a value: {listed(incomplete)}."


def _value_text(metric: str, value: float) -> str:
    return NO_ANSWER if value == inf else precise_value(metric, value)


def _axes(plane: Plane) -> Iterator[Markup]:
    grid = []
    for tick in plane.x_scale.ticks:
        across = percent(plane.x_scale.position(tick))
        grid.append(h("line", x1=across, x2=across, y2=PLOT_PX, stroke_dasharray="2 3" if tick == inf else None))
        yield h("text", _value_text(plane.x.metric, tick), x=across, y=PLOT_PX + 16, text_anchor="middle")
    for tick in plane.y_scale.ticks:
        down_px = px_from_top(plane.y_scale.position(tick))
        grid.append(h("line", x2="100%", y1=down_px, y2=down_px, stroke_dasharray="2 3" if tick == inf else None))
        yield h("text", _value_text(plane.y.metric, tick), x=-6, y=down_px + 4, text_anchor="end")
    yield h("g", grid, stroke="currentColor", stroke_opacity=0.14)
    yield h("rect", width="100%", height=PLOT_PX, fill="none", stroke="currentColor", stroke_opacity=0.3)
    yield h("text", _axis_title(plane.x, plane.x_scale), x="50%", y=PLOT_PX + 34, text_anchor="middle", cls="strong")
    yield h("text", _axis_title(plane.y, plane.y_scale), x=-TICK_LABEL_PX, y=-6 - LINE_PX, cls="strong")


def _axis_title(measure: Measure, scale: Scale) -> str:
    return f"{measure.title} (logarithmic)" if scale.axis.is_logarithmic else measure.title


def _limits(plane: Plane) -> Iterator[Markup]:
    """The lines of the limits. What a limit rejects is shaded."""
    shades = []
    for limit in plane.x.limits:
        if rejected := _rejected(limit, plane.x_scale):
            start, end = rejected
            shades.append(h("rect", x=percent(start), width=percent(end - start), height=PLOT_PX))
    for limit in plane.y.limits:
        if rejected := _rejected(limit, plane.y_scale):
            start, end = rejected
            shades.append(h("rect", y=px_from_top(end), width="100%", height=round(PLOT_PX * (end - start), 1)))
    yield h("g", shades, fill=LIMIT_COLOUR, fill_opacity=0.06, cls="rejected")
    yield h("g", [line(*ends, dashes="6 3") for ends in plane.limit_lines()], stroke=LIMIT_COLOUR, cls="limits")


def _rejected(limit: LimitLine, scale: Scale) -> tuple[float, float] | None:
    """The part of the axis in which no design meets a limit; None if that is not one part, or not so for all."""
    if limit.variants or limit.operator in ("==", "!="):
        return None
    position = scale.position(limit.bound)
    return (position, 1) if limit.operator in ("<", "<=") else (0, position)


def _design(chart: TradeOff, plane: Plane, dot: Dot) -> Markup:
    """A design's mark and bars, with its figures as a tooltip."""
    look = LOOKS[chart.meets[dot.design]]
    (left, right), (top, bottom) = plane.bars(dot)
    bars = [_bar(left, right, cap="M0 -3V3"), _bar(top, bottom, cap="M-3 0H3")]
    # The true value of a lower bound may lie anywhere beyond it, and so beyond a limit.
    if dot.x.seeds.high_is_bound:
        bars.append(line(right, right._replace(across=1), dashes="1 3"))
    if dot.y.seeds.high_is_bound:
        bars.append(line(top, top._replace(down_px=0), dashes="1 3"))
    figures = f"{_reading_text(plane.x, dot.x)}; {_reading_text(plane.y, dot.y)}"
    return h(
        "g",
        h("title", f"{chart.names[dot.design]}: {figures}"),
        h("g", bars, stroke=look.colour, cls=f"bars {look.cls}"),
        around(dot.spot, symbol(look)),
        cls="design",
    )


def _bar(start: Spot, end: Spot, *, cap: str) -> Child:
    return None if start == end else [line(start, end), around(start, h("path", d=cap)), around(end, h("path", d=cap))]


def _reading_text(measure: Measure, reading: Reading) -> str:
    text = f"{measure.title} {reading.seeds.text(partial(_value_text, measure.metric))}"
    return f"{text} under {reading.scenario}" if reading.scenario else text


def _leader(label: Label) -> Markup:
    """The line from a dot to a label that stands apart from it."""
    right_px, down_px = label.offset
    return around(label.spot, h("line", x2=right_px, y2=down_px, stroke="currentColor", stroke_opacity=0.3))


def _name(label: Label, *, meets: bool | None) -> Markup:
    look = LOOKS[meets]
    return _text(label, colour=look.colour if meets else None, cls=f"name {look.cls}")


def _text(label: Label, *, colour: str | None, cls: str) -> Markup:
    spot, offset, text = label
    anchor = "start" if offset.right_px > 0 else "end"
    down_px = round(spot.down_px + offset.down_px + 4, 1)  # of the baseline
    across = percent(spot.across)
    return h("text", text, x=across, dx=offset.right_px, y=down_px, text_anchor=anchor, fill=colour, cls=cls)
