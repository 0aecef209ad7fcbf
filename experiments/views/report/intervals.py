"""Operations as intervals, one lane per client process. Only overlapping operations may have happened in either order.

They are drawn by order, not to scale, so an operation of 1 ms is as legible as a gap of a second.
"""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.results.anomalies.contradictions import Contradiction, Interval
from splitbrain.experiments.results.overview.formatting import precise_time
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.report.elements import scrollable
from splitbrain.experiments.views.report.markup import Markup, h

LETTER_PX, LANE_PX, BAR_PX, TOP_PX, FOOT_PX = 7.2, 46, 26, 10, 34
PAD_PX, STEP_PX, MARGIN_PX = 10, 22, 40
FITTING_PX = 860  # width available to the bars, beside the lane names
LABEL_ROOM_PX = 96  # minimum distance between two time labels
SHOWN = 44  # the most characters of a bar's label


class Bar(NamedTuple):
    """An interval with its position, in px from the left of the lanes."""

    interval: Interval
    left: float
    right: float


def picture(found: Contradiction) -> Markup:
    """The intervals of one contradiction as SVG. The lane names are a separate SVG, so that they don't scroll away."""
    intervals = _fitting(found)
    owners = list(dict.fromkeys(interval.owner for interval in intervals))
    bars, marks = laid_out(intervals)
    width = MARGIN_PX + max(bar.right for bar in bars) + 3 * STEP_PX
    bottom = TOP_PX + LANE_PX * len(owners)
    height = bottom + FOOT_PX
    names_px = round(20 + LETTER_PX * max(len(owner) for owner in owners))
    elements = [
        [_rail(lane, width) for lane in range(len(owners))],
        _times(marks, found.focus_ns, bottom),
        [_bar(bar, owners.index(bar.interval.owner), width) for bar in bars],
    ]
    about = f"{counted(len(bars), 'operation')} of {counted(len(owners), 'client')} as intervals"
    size: dict[str, str | int] = {"height": height, "role": "img"}
    return scrollable(
        f"Operations around: {found.words}",
        h("svg", map(_name, owners, range(len(owners))), width=names_px, aria_label="Processes", cls="owners", **size),
        h("svg", elements, width=round(width), aria_label=about, **size),
        cls="scroll intervals",
    )


def _fitting(contradiction: Contradiction) -> list[Interval]:
    """The intervals that fit into the picture. Those marked "beside" are dropped as needed, the farthest first."""
    kept = list(contradiction.intervals)
    while max(bar.right for bar in laid_out(kept)[0]) > FITTING_PX:
        beside = [interval for interval in kept if interval.mark == "beside"]
        if not beside:
            break
        kept.remove(max(beside, key=lambda interval: abs(interval.from_ns - contradiction.focus_ns)))
    return kept


def laid_out(intervals: Sequence[Interval]) -> tuple[list[Bar], dict[int, float]]:
    """Lay out the bars, keeping the order of all starts and ends and leaving room for each text.

    Returns the bars and the position of each time. At equal times starts come before ends, because intervals that touch
    are concurrent. But a process's interval ends where its next one begins, so that neither covers the other.
    """
    last_ns = max(time for interval in intervals for time in (interval.from_ns, interval.to_ns or interval.from_ns))
    begun = {(interval.owner, interval.from_ns) for interval in intervals}
    ends = []
    for interval in intervals:
        to_ns = last_ns + 1 if interval.to_ns is None else interval.to_ns
        is_followed = interval.from_ns < to_ns and (interval.owner, to_ns) in begun
        ends.append((to_ns, 0 if is_followed else 1))
    moments = sorted({*((interval.from_ns, 0) for interval in intervals), *ends})
    x_of: dict[tuple[int, int], float] = {}
    at = 0.0
    for number, moment in enumerate(moments):
        at += STEP_PX if number else 0
        for interval, end in zip(intervals, ends, strict=True):
            if end == moment:
                at = max(at, x_of[interval.from_ns, 0] + _width_px(interval))
        x_of[moment] = at
    bars = [Bar(interval, x_of[interval.from_ns, 0], x_of[end]) for interval, end in zip(intervals, ends, strict=True)]
    return bars, {time_ns: x for (time_ns, _), x in x_of.items() if time_ns <= last_ns}


def _width_px(interval: Interval) -> float:
    return LETTER_PX * len(_short(interval.text)) + 2 * PAD_PX


def _short(text: str) -> str:
    return text if len(text) <= SHOWN else f"{text[: SHOWN // 2]}…{text[-SHOWN // 2 :]}"


def _name(owner: str, lane: int) -> Markup:
    return h("text", owner, x=10, y=TOP_PX + LANE_PX * lane + LANE_PX // 2 + 4, cls="strong")


def _rail(lane: int, width: float) -> Markup:
    y = TOP_PX + LANE_PX * lane + LANE_PX // 2
    return h("line", x1=0, x2=f"{width:.0f}", y1=y, y2=y, cls="rail")


def _bar(bar: Bar, lane: int, width: float) -> Markup:
    interval, y = bar.interval, TOP_PX + LANE_PX * lane + (LANE_PX - BAR_PX) / 2
    left, right = MARGIN_PX + bar.left, MARGIN_PX + bar.right if interval.to_ns is not None else width
    ending = "never answered" if interval.to_ns is None else f"took {precise_time(interval.to_ns - interval.from_ns)}"
    return h(
        "g",
        h("title", f"{interval.text} ({interval.owner}), from {interval.from_ns / 1e9:.6f} s, {ending}"),
        h("rect", x=f"{left:.1f}", y=y, width=f"{right - left:.1f}", height=BAR_PX, rx=5),
        h("text", _short(interval.text), x=f"{left + PAD_PX:.1f}", y=y + 17, font_size=12),
        cls=f"interval {interval.mark}{'' if interval.to_ns is not None else ' open'}",
    )


def _times(marks: dict[int, float], focus_ns: int, bottom: float) -> list[Markup]:
    """Thin lines at every start and end, labelled with the time relative to `focus_ns` where there is room."""
    elements: list[Markup] = []
    last_label_x = float(-LABEL_ROOM_PX)
    for time_ns, x in sorted(marks.items()):
        at = f"{MARGIN_PX + x:.1f}"
        elements.append(h("line", x1=at, x2=at, y1=TOP_PX, y2=f"{bottom:.0f}", cls="moment"))
        if time_ns == focus_ns:
            elements.append(h("text", f"{time_ns / 1e9:.6f} s", x=at, y=f"{bottom + 29:.0f}", cls="strong middle"))
        elif x - last_label_x >= LABEL_ROOM_PX:
            elements.append(h("text", _offset_text(time_ns - focus_ns), x=at, y=f"{bottom + 14:.0f}", cls="middle"))
            last_label_x = x
    return elements


def _offset_text(time_ns: int) -> str:
    return f"{'−' if time_ns < 0 else '+'}{precise_time(abs(time_ns))}"  # noqa: RUF001  # a true minus sign
