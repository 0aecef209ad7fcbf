"""The texts inside the trade-off chart: the limits, and the names or the numbers of the dots."""

from collections.abc import Iterator, Sequence
from itertools import batched, groupby

from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.text.amounts import share_text
from splitbrain.experiments.text.lists import listed
from splitbrain.experiments.views.report.tradeoff.measures import LimitLine, TradeOff
from splitbrain.experiments.views.report.tradeoff.plane import Dot, Plane, Spot, px_from_top
from splitbrain.experiments.views.report.tradeoff.room import LINE_PX, Label, Offset, Room, box_of_dot, box_of_line

MOST_NAMED, LONGEST_NAME = 10, 22  # with more designs, or more characters, the dots get numbers
RANGES_IN_LABEL = 4  # the most, of the numbers of dots that coincide
SAME_ACROSS, SAME_DOWN_PX = 0.012, 5  # dots that are nearer than both coincide
SIGNS = {"<=": "≤", ">=": "≥", "==": "=", "!=": "≠"}


def is_numbered(chart: TradeOff) -> bool:
    """Whether the dots have the designs' numbers, from 1, since their names would not fit."""
    return len(chart.names) > MOST_NAMED or any(len(name) > LONGEST_NAME for name in chart.names)


def limit_labels(plane: Plane, dots: Sequence[Dot]) -> Iterator[Label]:
    """That of a vertical line stands at its top, and that of a horizontal one at the end where it covers less."""
    for index, limit in enumerate(plane.x.limits):
        top = Spot(plane.x_scale.position(limit.bound), 0)
        offset = Offset(2 if top.across < 0.5 else -2, (index - 0.5) * LINE_PX)
        yield Label(top, offset, _limit_text(plane.x.metric, limit))

    marks = [box_of_dot(dot.spot) for dot in dots] + [box_of_line(*ends) for ends in plane.limit_lines()]
    for limit in plane.y.limits:
        down_px, text = px_from_top(plane.y_scale.position(limit.bound)), _limit_text(plane.y.metric, limit)
        has_room_above = down_px > 1.2 * LINE_PX
        beside_px = LINE_PX * (-0.6 if has_room_above else 0.6)
        on_left = Label(Spot(0, down_px), Offset(4, beside_px), text)
        on_right = Label(Spot(1, down_px), Offset(-4, beside_px), text)
        label = min(on_left, on_right, key=lambda label: sum(map(label.box().may_overlap, marks)))
        marks.append(label.box())
        yield label


def _limit_text(metric: str, limit: LimitLine) -> str:
    text = f"{SIGNS.get(limit.operator, limit.operator)} {precise_value(metric, limit.bound)}"
    if limit.share is not None:
        text += f" in {share_text(limit.share)} of runs" if limit.share else " in some run"
    return f"{listed(limit.variants)}: {text}" if limit.variants else text


def dot_labels(
    chart: TradeOff, plane: Plane, dots: Sequence[Dot], *, beside: Sequence[Label]
) -> list[tuple[Dot, Label | None]]:
    """The labels of the dots, each None if it finds no room. Earlier dots get the better places."""
    lines = [*plane.limit_lines(), *(bar for dot in dots for bar in plane.bars(dot))]
    # A horizontal line would strike a text through, while a vertical one leaves it legible.
    horizontal = [box_of_line(start, end) for start, end in lines if start.across != end.across]
    room = Room((dot.spot for dot in dots), labels=beside, lines=horizontal)
    return [(dot, room.place(dot.spot, text)) for dot, text in _texts(chart, dots)]


def _texts(chart: TradeOff, dots: Sequence[Dot]) -> Iterator[tuple[Dot, str]]:
    if not is_numbered(chart):
        yield from ((dot, chart.names[dot.design]) for dot in dots)
        return
    for group in _coinciding(chart, dots):
        for batch in batched(_ranges([dot.design + 1 for dot in group]), RANGES_IN_LABEL, strict=False):
            yield group[0], ", ".join(batch)


def _coinciding(chart: TradeOff, dots: Sequence[Dot]) -> list[list[Dot]]:
    """The dots in groups that look like one mark."""
    groups: list[list[Dot]] = []
    for dot in dots:
        for group in groups:
            first = group[0]
            is_near_across = abs(dot.spot.across - first.spot.across) < SAME_ACROSS
            is_near_down = abs(dot.spot.down_px - first.spot.down_px) < SAME_DOWN_PX
            if is_near_across and is_near_down and chart.meets[dot.design] == chart.meets[first.design]:
                group.append(dot)
                break
        else:
            groups.append([dot])
    return groups


def _ranges(numbers: Sequence[int]) -> Iterator[str]:
    """Ascending numbers, with three or more in a row as `4-7`."""
    for _, pairs in groupby(enumerate(numbers), key=lambda pair: pair[1] - pair[0]):
        in_a_row = [str(number) for _, number in pairs]
        if len(in_a_row) > 2:
            yield f"{in_a_row[0]}\N{EN DASH}{in_a_row[-1]}"
        else:
            yield from in_a_row
