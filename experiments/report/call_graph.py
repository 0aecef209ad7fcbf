"""A picture of the calls between services: boxes in columns from left to right, and arrows with labels.

An arrow over several columns gets its own slot in each, so that it crosses no box; one that leads back
goes below (Sugiyama, Tagawa and Toda, "Methods for visual understanding of hierarchical system structures", 1981).
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.report.markup import Markup, h

WIDE, TALL = 148, 50  # px, of a box
APART, BELOW = 178, 46  # between columns, and between rows
MARGIN = 12
LETTERS = 16  # of a name that fits into a box
AT_LINE = (-6, 16, 31)  # px: offsets of an arrow's label lines; the first is above it

Words: TypeAlias = tuple[str, str, str]
"""Two lines at an arrow, and a third on what went wrong, if anything."""
Arrow: TypeAlias = tuple[str, str, Words]
Point: TypeAlias = tuple[float, float]


class Box(NamedTuple):
    """A service, or a workload of clients."""

    key: str
    name: str
    about: str
    mark: str = ""  # highlights the box: replaces the second line, and thickens the frame


def picture(boxes: Sequence[Box], arrows: Sequence[Arrow], about: str = "Calls between services") -> Markup:
    """The whole picture; every name and word in it is text."""
    columns = columns_of([box.key for box in boxes], [(source, target) for source, target, _ in arrows])
    rows, ways = _rows(columns, [(source, target) for source, target, _ in arrows])
    tallest = max(map(len, rows), default=1)
    places = {
        key: (MARGIN + column * (WIDE + APART), MARGIN + (row + (tallest - len(keys)) / 2) * (TALL + BELOW))
        for column, keys in enumerate(rows)
        for row, key in enumerate(keys)
    }
    width = 2 * MARGIN + len(rows) * (WIDE + APART) - APART
    bottom = MARGIN + tallest * (TALL + BELOW) - BELOW
    drawn = [_arrow(places, way, words, bottom) for way, (_, _, words) in zip(ways, arrows, strict=True)]
    back = any(columns[source] >= columns[target] for source, target, _ in arrows)
    height = bottom + MARGIN + (TALL + AT_LINE[-1] if back else AT_LINE[0] + TALL / 2)
    tip = h("path", d="M0 0L8 4L0 8z")
    marker = h("marker", tip, id="tip", viewBox="0 0 8 8", refX=8, refY=4, markerWidth=7, markerHeight=7, orient="auto")
    return h(
        "div",
        h(
            "svg",
            h("defs", marker),
            [line for line, _ in drawn],
            [_box(box, places[box.key]) for box in boxes],
            [words for _, words in drawn],
            viewBox=f"0 0 {width} {height:.0f}",
            style=f"max-width:{width}px;min-width:{min(width, 640)}px",
            role="img",
            aria_label=f"{about}; the tables have the figures",
            cls="calls",
        ),
        cls="scroll",
        tabindex="0",
        role="region",
        aria_label=about,
    )


def columns_of(keys: Sequence[str], arrows: Sequence[tuple[str, str]]) -> dict[str, int]:
    """The column of each box: to the right of all its callers, except where calls form a circle."""
    asked = defaultdict[str, list[str]](list)
    for source, target in arrows:
        asked[source].append(target)
    order: list[str] = []  # callers last
    seen: set[str] = set()
    back: set[tuple[str, str]] = set()

    def visit(key: str, above: tuple[str, ...]) -> None:
        seen.add(key)
        for target in asked[key]:
            if target in (*above, key):
                back.add((key, target))
            elif target not in seen:
                visit(target, (*above, key))
        order.append(key)

    for key in keys:
        if key not in seen:
            visit(key, ())
    columns = dict.fromkeys(keys, 0)
    for key in reversed(order):
        for target in asked[key]:
            if (key, target) not in back:
                columns[target] = max(columns[target], columns[key] + 1)
    return columns


def _rows(columns: Mapping[str, int], arrows: Sequence[tuple[str, str]]) -> tuple[list[list[str]], list[list[str]]]:
    """The boxes of each column from top to bottom, and the way of each arrow through the columns."""
    rows: list[list[str]] = [[] for _ in range(max(columns.values(), default=0) + 1)]
    for key, column in columns.items():
        rows[column].append(key)
    ways = []
    for number, (source, target) in enumerate(arrows):
        between = range(columns[source] + 1, columns[target])
        way = [source, *(f"{number} {column}" for column in between), target]
        for column, key in zip(between, way[1:-1], strict=True):
            rows[column].append(key)
        ways.append(way)
    before = defaultdict[str, list[str]](list)
    for way in ways:
        for source, target in pairwise(way):
            before[target].append(source)
    for column in range(1, len(rows)):  # sort by the mean height of the predecessors
        height = {key: (place + 0.5) / len(rows[column - 1]) for place, key in enumerate(rows[column - 1])}
        middle = {}
        for key in rows[column]:
            known = [height[one] for one in before[key] if one in height]
            middle[key] = sum(known) / len(known) if known else 0.5
        rows[column].sort(key=lambda key: middle[key])
    return rows, ways


def _box(box: Box, place: Point) -> Markup:
    x, y = place
    name = box.name if len(box.name) <= LETTERS else f"{box.name[: LETTERS - 1]}…"
    middle = f"{x + WIDE / 2:.0f}"
    return h(
        "g",
        h("title", f"{box.name}: {', '.join(filter(None, (box.about, box.mark)))}"),
        h("rect", x=f"{x:.0f}", y=f"{y:.0f}", width=WIDE, height=TALL, rx=8, stroke_width=4 if box.mark else None),
        h("text", name, x=middle, y=f"{y + 22:.0f}", cls="middle strong"),
        h("text", box.mark.partition(":")[0] or box.about, x=middle, y=f"{y + 39:.0f}", cls="middle"),
        cls="box clients" if box.key != box.name else "box",
    )


def _arrow(places: Mapping[str, Point], way: Sequence[str], words: Words, bottom: float) -> tuple[Markup, Markup]:
    """An arrow and its label."""
    (left, top), (right, end) = places[way[0]], places[way[-1]]
    if right > left:
        path, spot = _onward([places[key] for key in way])
    else:  # back, or to itself: below all boxes
        itself = way[0] == way[-1]
        from_x, to_x, low = left + WIDE * 0.65, right + WIDE * 0.35, top + TALL * 1.8 if itself else bottom + TALL
        path = f"M{from_x:.0f} {top + TALL:.0f}C{from_x:.0f} {low:.0f} {to_x:.0f} {low:.0f} {to_x:.0f} {end + TALL:.0f}"
        spot = ((from_x + to_x) / 2, (top + end) / 8 + TALL / 4 + low * 0.75)
    wrong = bool(words[2])
    line = h("path", d=path, marker_end="url(#tip)", cls="call wrong" if wrong else "call")
    x, y = spot
    lines = [
        h("text", text, x=f"{x:.0f}", y=f"{y + AT_LINE[row]:.0f}", cls="middle bad" if row == 2 else "middle")
        for row, text in enumerate(words)
        if text
    ]
    return line, h("g", lines, cls="said-here")


def _onward(points: Sequence[Point]) -> tuple[str, Point]:
    """A path from box to box through the slots between, and the position of its label: in the first gap."""
    x, y = points[0][0] + WIDE, points[0][1] + TALL / 2
    path = f"M{x:.0f} {y:.0f}"
    spot = (x, y)
    for place, (left, top) in enumerate(points[1:], 2):
        to_x, to_y, bend = left, top + TALL / 2, APART / 2
        path += f"C{x + bend:.0f} {y:.0f} {to_x - bend:.0f} {to_y:.0f} {to_x:.0f} {to_y:.0f}"
        if place == 2:
            spot = ((x + to_x) / 2, (y + to_y) / 2)
        x, y = to_x, to_y
        if place < len(points):
            x += WIDE
            path += f"H{x:.0f}"
    return path, spot
