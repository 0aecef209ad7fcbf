"""Latency against staleness, with a dot for each variant or point of a sweep: what a faster answer costs."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.results.overview.readings import STALE
from splitbrain.experiments.views.axes import Axis, linear_ticks
from splitbrain.experiments.views.overview.tradeoff import LATENCY, Point, chart_points
from splitbrain.experiments.views.report.elements import grid_line, note, titled
from splitbrain.experiments.views.report.markup import Markup, h
from splitbrain.experiments.views.report.page import Section
from splitbrain.experiments.views.report.sweep_chart import HEIGHT_PX, vertical_axis

TITLE = "Latency against staleness"
LINE_PX = 15
MOST_NAMES = HEIGHT_PX // LINE_PX


def tradeoff_section(sides: Sequence[Runs]) -> list[Section]:
    """The section of a comparison's page; none unless its sides differ in stale reads."""
    points = chart_points({name: [run.summary for run in runs if run.summary] for name, runs in sides})
    return [Section("staleness", "Staleness", titled(TITLE, tradeoff_chart(points)))] if points else []


def tradeoff_chart(points: Sequence[Point]) -> Markup:
    """The chart of points that are sorted by latency."""
    shares = linear_ticks(0, max(point.stale_share for point in points))
    x = Axis(0, shares[-1], start=2, end=94)
    latencies_ms, y = vertical_axis([0, points[-1].latency_ms])
    marks = (
        [grid_line(y.px(tick), precise_value(LATENCY, tick)) for tick in latencies_ms],
        [h("text", precise_value(STALE, tick), x=x.percent(tick), y=HEIGHT_PX + 20, cls="middle") for tick in shares],
        h("text", "stale reads", x="50%", y=HEIGHT_PX + 42, cls="middle strong"),
        h("g", [_dot(point, x, y) for point in points], style="color:var(--kind-0)"),
        _names(points, x, y) if len(points) <= MOST_NAMES else None,
    )
    about = "A dot is the median over the seeds of one setting; point at it for its figures. Lower left is better."
    svg = h("svg", marks, height=HEIGHT_PX + 48, role="img", aria_label=TITLE, cls="sweep")
    return h("figure", h("figcaption", "mean latency"), svg, note(about))


def _dot(point: Point, x: Axis, y: Axis) -> Markup:
    title = f"{point.name}: {precise_value(LATENCY, point.latency_ms)}, {precise_value(STALE, point.stale_share)} stale"
    return h("circle", h("title", title), cx=x.percent(point.stale_share), cy=y.px(point.latency_ms), r=5)


def _names(points: Sequence[Point], x: Axis, y: Axis) -> Iterator[Markup]:
    """Each name on a line of its own, so that none overlap at any width, and joined to its dot."""
    top_px = float(HEIGHT_PX + LINE_PX // 2)
    for index, point in enumerate(points):
        dot_px, position = y.px(point.latency_ms), x.position(point.stale_share)
        top_px = max(min(dot_px, top_px - LINE_PX), (len(points) - index - 1) * LINE_PX)
        side, anchor = (1, "start") if position < 50 else (-1, "end")
        left = f"{position + 3 * side:.2f}%"
        yield h("line", x1=x.percent(point.stale_share), y1=dot_px, x2=left, y2=top_px, stroke="var(--faint)")
        yield h("text", point.name, x=left, dx=3 * side, y=top_px + 4, text_anchor=anchor, cls="strong")
