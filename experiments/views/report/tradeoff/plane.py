"""The plotted area of the trade-off chart: where dots, bars and limits lie, and the SVG of such places.

Horizontal positions are shares of the width, so that texts keep their size on a phone.
"""

from collections.abc import Iterator
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.tradeoff.measures import Measure, Reading
from splitbrain.experiments.views.report.tradeoff.scale import Scale

PLOT_PX = 250  # the height of the plotted area


class Spot(NamedTuple):
    """A place in the plotted area."""

    across: float  # as a share of the width
    down_px: float


Segment: TypeAlias = tuple[Spot, Spot]  # from left to right, or downwards


class Dot(NamedTuple):
    """A design that has both values."""

    design: int  # its index
    x: Reading
    y: Reading
    spot: Spot


class Plane(NamedTuple):
    """The two axes."""

    x: Measure
    y: Measure
    x_scale: Scale
    y_scale: Scale

    def spot(self, x_value: float, y_value: float) -> Spot:
        return Spot(self.x_scale.position(x_value), px_from_top(self.y_scale.position(y_value)))

    def dots(self) -> Iterator[Dot]:
        for design, (x, y) in enumerate(zip(self.x.readings, self.y.readings, strict=True)):
            if x and y:
                yield Dot(design, x, y, self.spot(x.seeds.median, y.seeds.median))

    def bars(self, dot: Dot) -> tuple[Segment, Segment]:
        """A design's horizontal range and its vertical one."""
        x, y = dot.x.seeds, dot.y.seeds
        horizontal = self.spot(x.low, y.median), self.spot(x.high, y.median)
        vertical = self.spot(x.median, y.high), self.spot(x.median, y.low)
        return horizontal, vertical

    def limit_lines(self) -> Iterator[Segment]:
        for limit in self.x.limits:
            across = self.x_scale.position(limit.bound)
            yield Spot(across, 0), Spot(across, PLOT_PX)
        for limit in self.y.limits:
            down_px = px_from_top(self.y_scale.position(limit.bound))
            yield Spot(0, down_px), Spot(1, down_px)


def px_from_top(position: float) -> float:
    """Where a position on the vertical scale lies."""
    return round(PLOT_PX * (1 - position), 1)


def percent(share: float) -> str:
    """A share of the width as an SVG length."""
    return f"{100 * share:.2f}%"


def around(spot: Spot, *children: Child) -> Markup:
    """Elements whose coordinates are pixels from a spot."""
    return h("svg", children, x=percent(spot.across), y=spot.down_px, overflow="visible")


def line(start: Spot, end: Spot, *, dashes: str | None = None) -> Markup:
    x1, x2 = percent(start.across), percent(end.across)
    return h("line", x1=x1, y1=start.down_px, x2=x2, y2=end.down_px, stroke_dasharray=dashes)
