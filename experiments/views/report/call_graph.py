"""A picture of the calls between services: boxes in columns from left to right, and arrows with labels.

An arrow over several columns gets its own slot in each, so that it crosses no box; one that leads back
goes below (Sugiyama, Tagawa and Toda, "Methods for visual understanding of hierarchical system structures", 1981).
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.views.report.elements import scrollable
from splitbrain.experiments.views.report.markup import Markup, h

WIDE, TALL = 148, 50  # width and height of a box, in px
APART, BELOW = 178, 46  # gap between columns, and between rows, in px
LEVEL = 116  # px: the level part of an arrow, along which its label stands
MARGIN = 12
NAME_CHARS = 16  # characters of a name that fit into a box
AT_LINE = (-6, 16, 31)  # px: offsets of an arrow's label lines; the first is above it

Words: TypeAlias = tuple[str, str, str]
"""An arrow's label: two lines, and a third with errors (empty if there are none)."""
Arrow: TypeAlias = tuple[str, str, Words]
Point: TypeAlias = tuple[float, float]


class Box(NamedTuple):
    """A service, or a workload of clients."""

    key: str
    name: str
    about: str
    mark: str = ""  # highlights the box: replaces the second line, and thickens the frame


def picture(boxes: Sequence[Box], arrows: Sequence[Arrow], about: str = "Calls between services") -> Markup:
    """Draw the graph as SVG. Names and labels are text elements, so they can be searched and selected."""
    columns = columns_of([box.key for box in boxes], [(source, target) for source, target, _ in arrows])
    rows, routes = _rows(columns, [(source, target) for source, target, _ in arrows])
    tallest = max(map(len, rows), default=1)
    positions = {
        key: (MARGIN + column * (WIDE + APART), MARGIN + (row + (tallest - len(keys)) / 2) * (TALL + BELOW))
        for column, keys in enumerate(rows)
        for row, key in enumerate(keys)
    }
    width = 2 * MARGIN + len(rows) * (WIDE + APART) - APART
    bottom = MARGIN + tallest * (TALL + BELOW) - BELOW
    edges = [
        _arrow(positions, route, words, bottom=bottom, routes=routes)
        for route, (_, _, words) in zip(routes, arrows, strict=True)
    ]
    has_back_edge = any(columns[source] >= columns[target] for source, target, _ in arrows)
    height = bottom + MARGIN + (TALL + AT_LINE[-1] if has_back_edge else AT_LINE[0] + TALL / 2)
    arrowhead = h("path", d="M0 0L8 4L0 8z")
    marker = h(
        "marker", arrowhead, id="tip", viewBox="0 0 8 8", refX=8, refY=4, markerWidth=7, markerHeight=7, orient="auto"
    )
    svg = h(
        "svg",
        h("defs", marker),
        [line for line, _ in edges],
        [_box(box, positions[box.key]) for box in boxes],
        [words for _, words in edges],
        viewBox=f"0 0 {width} {height:.0f}",
        style=f"max-width:{width}px;min-width:{min(width, 640)}px",
        role="img",
        aria_label=f"{about}; the tables have the values",
        cls="calls",
    )
    return scrollable(about, svg)


def columns_of(keys: Sequence[str], arrows: Sequence[tuple[str, str]]) -> dict[str, int]:
    """Assign each box a column to the right of all its callers, ignoring the back edges of cycles."""
    callees = defaultdict[str, list[str]](list)
    for source, target in arrows:
        callees[source].append(target)
    order: list[str] = []  # callers last
    seen: set[str] = set()
    back_edges: set[tuple[str, str]] = set()

    def visit(key: str, ancestors: tuple[str, ...]) -> None:
        seen.add(key)
        for target in callees[key]:
            if target in (*ancestors, key):
                back_edges.add((key, target))
            elif target not in seen:
                visit(target, (*ancestors, key))
        order.append(key)

    for key in keys:
        if key not in seen:
            visit(key, ())
    columns = dict.fromkeys(keys, 0)
    for key in reversed(order):
        for target in callees[key]:
            if (key, target) not in back_edges:
                columns[target] = max(columns[target], columns[key] + 1)
    return columns


def _rows(columns: Mapping[str, int], arrows: Sequence[tuple[str, str]]) -> tuple[list[list[str]], list[list[str]]]:
    """The boxes of each column from top to bottom, and the route of each arrow through the columns."""
    rows: list[list[str]] = [[] for _ in range(max(columns.values(), default=0) + 1)]
    for key, column in columns.items():
        rows[column].append(key)
    routes = []
    for number, (source, target) in enumerate(arrows):
        between = range(columns[source] + 1, columns[target])
        route = [source, *(f"{number} {column}" for column in between), target]
        for column, key in zip(between, route[1:-1], strict=True):
            rows[column].append(key)
        routes.append(route)
    predecessors = defaultdict[str, list[str]](list)
    for route in routes:
        for source, target in pairwise(route):
            predecessors[target].append(source)
    for column in range(1, len(rows)):  # sort by the mean height of the predecessors
        height = {key: (index + 0.5) / len(rows[column - 1]) for index, key in enumerate(rows[column - 1])}
        middle = {}
        for key in rows[column]:
            heights = [height[other] for other in predecessors[key] if other in height]
            middle[key] = sum(heights) / len(heights) if heights else 0.5
        rows[column].sort(key=lambda key: middle[key])
    return rows, routes


def _box(box: Box, position: Point) -> Markup:
    x, y = position
    name = box.name if len(box.name) <= NAME_CHARS else f"{box.name[: NAME_CHARS - 1]}…"
    middle = f"{x + WIDE / 2:.0f}"
    return h(
        "g",
        h("title", f"{box.name}: {', '.join(filter(None, (box.about, box.mark)))}"),
        h("rect", x=f"{x:.0f}", y=f"{y:.0f}", width=WIDE, height=TALL, rx=8, stroke_width=4 if box.mark else None),
        h("text", name, x=middle, y=f"{y + 22:.0f}", cls="middle strong"),
        h("text", box.mark.partition(":")[0] or box.about, x=middle, y=f"{y + 39:.0f}", cls="middle"),
        cls="box clients" if box.key != box.name else "box",
    )


def _arrow(
    positions: Mapping[str, Point],
    route: Sequence[str],
    words: Words,
    *,
    bottom: float,
    routes: Sequence[Sequence[str]],
) -> tuple[Markup, Markup]:
    """An arrow and its label."""
    (left, top), (right, end) = positions[route[0]], positions[route[-1]]
    if right > left:
        path, label_at = _forward_path([positions[key] for key in route], _level_parts(route, routes))
    else:  # a back edge or a self-loop: below all boxes
        is_loop = route[0] == route[-1]
        from_x, to_x, low = left + WIDE * 0.65, right + WIDE * 0.35, top + TALL * 1.8 if is_loop else bottom + TALL
        path = f"M{from_x:.0f} {top + TALL:.0f}C{from_x:.0f} {low:.0f} {to_x:.0f} {low:.0f} {to_x:.0f} {end + TALL:.0f}"
        label_at = ((from_x + to_x) / 2, (top + end) / 8 + TALL / 4 + low * 0.75)
    has_errors = bool(words[2])
    line = h("path", d=path, marker_end="url(#tip)", cls="call wrong" if has_errors else "call")
    x, y = label_at
    lines = [
        h("text", text, x=f"{x:.0f}", y=f"{y + AT_LINE[row]:.0f}", cls="middle bad" if row == 2 else "middle")
        for row, text in enumerate(words)
        if text
    ]
    return line, h("g", lines, cls="said-here")


def _level_parts(route: Sequence[str], routes: Sequence[Sequence[str]]) -> tuple[int, int]:
    """How far an arrow is level at the start and the end of its first gap. It is so at an end that no other shares."""
    if sum(route[1] in other[1:] for other in routes) == 1:
        return 0, LEVEL
    return (LEVEL, 0) if sum(route[0] == other[0] for other in routes) == 1 else (0, 0)


def _forward_path(points: Sequence[Point], level: tuple[int, int]) -> tuple[str, Point]:
    """The path of a forward edge through its slots, and the position of its label in the first gap."""
    gaps = [(left + WIDE, top + TALL / 2, right, end + TALL / 2) for (left, top), (right, end) in pairwise(points)]
    path = f"M{gaps[0][0]:.0f} {gaps[0][1]:.0f}"
    for index, (x, y, to_x, to_y) in enumerate(gaps):
        start, end = (x, to_x) if index else (x + level[0], to_x - level[1])
        middle = (start + end) / 2
        path += f"H{start:.0f}C{middle:.0f} {y:.0f} {middle:.0f} {to_y:.0f} {end:.0f} {to_y:.0f}H{to_x:.0f}"
    x, y, to_x, to_y = gaps[0]
    if not any(level):
        return path, ((x + to_x) / 2, (y + to_y) / 2)
    return path, (x + LEVEL / 2, y) if level[0] else (to_x - LEVEL / 2, to_y)
