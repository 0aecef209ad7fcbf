"""Places the labels of a chart's dots so that none covers another or a dot, at any width of the chart.

A dot lies at a share of the width, and its label a number of pixels from it. So two of them move against each other
when the width changes, and a place counts as free only if it is free at all widths.
"""

from collections.abc import Iterable, Iterator
from math import hypot
from operator import le
from typing import NamedTuple

from splitbrain.experiments.views.report.tradeoff.plane import PLOT_PX, Spot

WIDTHS_PX = (280, 840)  # of the plotted area: on a phone, and at most
LINE_PX = 14
CHARACTER_PX = 7.4  # about that of a digit, in a wide font
DOT_RADIUS_PX = 6
GAP_PX = 9  # between a dot's centre and a label right beside it
DETOUR_PX = 48  # how far from its dot a label goes to avoid a line
OVERHANG_PX = 8  # how far a label may stand beyond a side of the plotted area


class Offset(NamedTuple):
    """From a dot to the middle of its label's nearer end. The label stands on the left if `right_px` is negative."""

    right_px: float
    down_px: float

    @property
    def is_beside_dot(self) -> bool:
        """Whether the label is near enough to need no line to its dot."""
        return abs(self.right_px) <= GAP_PX and abs(self.down_px) <= GAP_PX


class Box(NamedTuple):
    """A rectangle. Its sides are given in pixels at each of WIDTHS_PX."""

    lefts_px: tuple[float, ...]
    rights_px: tuple[float, ...]
    top_px: float
    bottom_px: float

    def may_overlap(self, other: Box) -> bool:
        """False only if one is above the other, or on the same side of it at all widths."""
        if self.bottom_px <= other.top_px or other.bottom_px <= self.top_px:
            return False
        return not self._is_left_of(other) and not other._is_left_of(self)

    def _is_left_of(self, other: Box) -> bool:
        return all(map(le, self.rights_px, other.lefts_px, strict=True))

    def is_inside(self) -> bool:
        """Whether it lies in the plotted area."""
        fits_across = min(self.lefts_px) >= -OVERHANG_PX and self.rights_px[0] <= WIDTHS_PX[0] + OVERHANG_PX
        return fits_across and self.top_px >= 0 and self.bottom_px <= PLOT_PX


class Label(NamedTuple):
    """A text at its place."""

    spot: Spot
    offset: Offset
    text: str

    def is_led_across(self, dot: Spot) -> bool:
        """Whether the line to the label crosses another dot at some width, and so seems to come from that one."""
        right_px, down_px = self.offset
        length_px = hypot(right_px, down_px)
        for width_px in WIDTHS_PX:
            dot_right_px, dot_down_px = (dot.across - self.spot.across) * width_px, dot.down_px - self.spot.down_px
            along_px = (dot_right_px * right_px + dot_down_px * down_px) / length_px
            aside_px = abs(dot_right_px * down_px - dot_down_px * right_px) / length_px
            if DOT_RADIUS_PX < along_px < length_px and aside_px < DOT_RADIUS_PX:
                return True
        return False

    def box(self) -> Box:
        spot, offset, text = self
        width_px = len(text) * CHARACTER_PX
        left_px = offset.right_px if offset.right_px > 0 else offset.right_px - width_px
        top_px = spot.down_px + offset.down_px - LINE_PX / 2
        return Box(_side(spot, left_px), _side(spot, left_px + width_px), top_px, top_px + LINE_PX)


def box_of_line(start: Spot, end: Spot, margin_px: float = 1) -> Box:
    """The room of a horizontal or vertical line, from its left or upper end."""
    return Box(_side(start, -margin_px), _side(end, margin_px), start.down_px - margin_px, end.down_px + margin_px)


def box_of_dot(spot: Spot) -> Box:
    return box_of_line(spot, spot, DOT_RADIUS_PX)


def _side(spot: Spot, right_px: float) -> tuple[float, ...]:
    return tuple(spot.across * width_px + right_px for width_px in WIDTHS_PX)


def _offsets_by_distance() -> list[Offset]:
    offsets = []
    for right_px in (GAP_PX, -GAP_PX, 24, -24, 60, -60):
        offsets.append(Offset(right_px, 0))
        for down_px in range(GAP_PX, 11 * LINE_PX, LINE_PX):
            offsets += Offset(right_px, -down_px), Offset(right_px, down_px)
    return sorted(offsets, key=lambda offset: hypot(*offset))


_OFFSETS = _offsets_by_distance()
_NEAR_OFFSETS = [offset for offset in _OFFSETS if hypot(*offset) <= DETOUR_PX]


class Room:
    """The plotted area, as it fills with labels."""

    def __init__(self, dots: Iterable[Spot], *, labels: Iterable[Label], lines: Iterable[Box]) -> None:
        """No label covers a dot or another label. It covers a line only if it would otherwise be far from its dot."""
        self._dots = set(dots)
        self._taken = [*map(box_of_dot, self._dots), *(label.box() for label in labels)]
        self._lines = list(lines)

    def place(self, spot: Spot, text: str) -> Label | None:
        """Take the best free place for a dot's label; None if there is none."""
        label = next(self._best_first(spot, text), None)
        if label:
            self._taken.append(label.box())
        return label

    def _best_first(self, spot: Spot, text: str) -> Iterator[Label]:
        for label in self._free(spot, text, _NEAR_OFFSETS):
            if self._has_clear_line(label) and not any(map(label.box().may_overlap, self._lines)):
                yield label
        yield from filter(self._has_clear_line, self._free(spot, text, _OFFSETS))
        yield from self._free(spot, text, _OFFSETS)

    def _free(self, spot: Spot, text: str, offsets: Iterable[Offset]) -> Iterator[Label]:
        for offset in offsets:
            label = Label(spot, offset, text)
            box = label.box()
            if box.is_inside() and not any(map(box.may_overlap, self._taken)):
                yield label

    def _has_clear_line(self, label: Label) -> bool:
        return not any(map(label.is_led_across, self._dots))
