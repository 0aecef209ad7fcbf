"""Pictures of recorded runs for notebooks: SVG made here, so that no plotting library is needed.

Texts and axes take the colour of the page around them, so that a picture is readable on a light page and on a dark one.
Shaded bands are faults.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.whole_files import write_output
from splitbrain.experiments.measure.over_seeds import bounded, over_seeds
from splitbrain.experiments.measure.percentiles import percentile, sorted_ns
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.answers import answered_in
from splitbrain.experiments.measure.recording.command_outcomes import command_ends_ns
from splitbrain.experiments.text.node_ranges import short_lists
from splitbrain.experiments.views.axes import Axis, linear_ticks, round_step, round_width_ns
from splitbrain.experiments.views.exporters.guard import guard_output
from splitbrain.experiments.views.report.lanes import lanes
from splitbrain.experiments.views.report.markup import Markup, h

SECOND = 1_000_000_000
WIDTH, HEIGHT, LEFT, RIGHT, TOP, BOTTOM = 900, 240, 64, 16, 30, 30
BINS = 120  # the most time bins in a run
LANE = 20  # height of a node's lane
COLOURS = {"ok": "#2a9d6f", "fail": "#8a8f98", "info": "#e0912f", "p50": "#3b7dd8", "p99": "#c2452d"}
ROLES = {"leader": "#3b7dd8", "candidate": "#e0912f", "follower": "#8a8f9855", "up": "#8a8f9855", "down": "none"}


class Plot(NamedTuple):
    """An SVG picture. A notebook displays it automatically; `save` writes it to a file."""

    title: str
    svg: str

    def _repr_html_(self) -> str:
        return f'<div style="max-width: {WIDTH}px">{self.svg}</div>'

    def save(self, path: str | Path) -> None:
        """Write it as an SVG file.

        Raises: BadRequest for another format's ending, such as `.png`, for an existing file that is not SVG, and for a
            place inside a stored run.
        """
        guard_output(Path(path), "svg")
        write_output(Path(path), [self.svg.encode()])


class Frame:
    """Maps values to pixels: time from left to right, values from the bottom up to `most`."""

    def __init__(self, end_ns: int, most: float, height: int = HEIGHT) -> None:
        self.end_ns = max(1, end_ns)
        self.most = most or 1.0
        self.height = height

    def x(self, time_ns: float) -> float:
        return Axis(0, self.end_ns, start=LEFT, end=WIDTH - RIGHT).px(time_ns)

    def y(self, value: float) -> float:
        return Axis(0, self.most, start=self.height - BOTTOM, end=TOP).px(value)


def latency(run: Recording) -> Plot:
    """Median and 99th percentile latency of answered operations in ms, binned by their intended start."""
    width_ns = _bin_ns(run)
    bins: dict[int, list[int]] = {}
    for operation, answered in zip(run.history, answered_in(run), strict=True):
        if answered and operation.return_ns is not None:
            bins.setdefault(operation.intended_ns // width_ns, []).append(operation.return_ns - operation.intended_ns)
    curves: dict[str, list[tuple[int, float]]] = {"p50": [], "p99": []}
    for index in sorted(bins):
        values = sorted_ns(bins[index])
        for name, per_mille in (("p50", 500), ("p99", 990)):
            value_ns = percentile(values, per_mille)
            assert value_ns is not None
            curves[name].append((index * width_ns + width_ns // 2, value_ns / 1e6))
    most = max((value for curve in curves.values() for _, value in curve), default=1.0)
    frame = Frame(run.end_ns, linear_ticks(0, most)[-1])
    lines = [_curve(frame, curve, COLOURS[name], gap_ns=width_ns) for name, curve in curves.items()]
    return _plot("Latency, ms", frame, [*_bands(frame, run), *lines], key=tuple(curves))


def throughput(run: Recording) -> Plot:
    """Operations per second over time, stacked by outcome."""
    width_ns = _bin_ns(run)
    names = ("ok", "fail", "info")
    bins: list[Counter[str]] = [Counter() for _ in range(run.end_ns // width_ns + 1)]
    for operation in run.history:
        ended_ns = run.end_ns if operation.ended_ns is None else min(operation.ended_ns, run.end_ns)
        bins[ended_ns // width_ns][operation.outcome] += 1
    frame = Frame(run.end_ns, linear_ticks(0, max(counts.total() for counts in bins) * SECOND / width_ns)[-1])
    boxes = []
    for index, counts in enumerate(bins):
        below, where = 0.0, (index * width_ns, min(run.end_ns, (index + 1) * width_ns))
        for name in names:
            if value := counts[name] * SECOND / width_ns:
                boxes.append(_box(frame, where, (below, below + value), COLOURS[name]))
                below += value
    return _plot("Operations a second", frame, [*_bands(frame, run), *boxes], key=names)


def roles(run: Recording) -> Plot:
    """The role and state of each server over time, one lane per server."""
    rows = lanes(run)["lanes"]
    frame = Frame(run.end_ns, 1, TOP + BOTTOM + LANE * len(rows))
    drawn: list[Markup] = list(_bands(frame, run))
    for number, row in enumerate(rows):
        top = TOP + LANE * number
        drawn.append(_text(LEFT - 6, top + 13, row["name"], anchor="end"))
        for start_ns, end_ns, role, term in row["spans"]:
            about = f"{row['name']} {role}{f', term {term}' if term is not None else ''}"
            drawn.append(_lane(frame, (start_ns, end_ns), top, ROLES.get(role, "none"), about))
        for start_ns, end_ns in row["pauses"]:
            drawn.append(_lane(frame, (start_ns, end_ns), top, "#9b59b6", f"{row['name']} paused"))
    present = {span[2] for row in rows for span in row["spans"]}
    key = tuple(name for name in ("leader", "candidate", "down") if name in present)
    return _plot("Roles", frame, drawn, key=key, values=False)


def spread(
    title: str, groups: Mapping[str, Sequence[float | None]], *, bounds: Mapping[str, Sequence[bool]] | None = None
) -> Plot:
    """Values by group, a dot each, with each group's median and range. A group without values has an empty row.

    Args:
        groups: a value, or None, for each run of each group.
        bounds: for each of these values, whether it is a lower bound.
    """
    all_values = [value for values in groups.values() for value in values if value is not None]
    ticks = linear_ticks(min(all_values, default=0), max(all_values, default=0))
    axis = Axis(ticks[0], ticks[-1], start=LEFT, end=WIDTH - RIGHT)
    height = TOP + BOTTOM + 2 * LANE * max(1, len(groups))
    drawn = []
    for number, (name, values) in enumerate(groups.items()):
        middle = TOP + 2 * LANE * number + LANE
        are_bounds = bounds[name] if bounds else [False] * len(values)
        over = over_seeds(values, are_bounds)
        statistic = f": median {over.text('{:,.4g}'.format)}" if over and len(values) > 1 else ""
        drawn.append(_text(LEFT + 4, middle - 10, name + statistic))
        for value, is_bound in zip(values, are_bounds, strict=True):
            if value is not None:
                about = h("title", f"{name}: {bounded(f'{value:,.4g}', is_bound=is_bound)}")
                drawn.append(
                    h("circle", about, cx=axis.px(value), cy=middle, r=4, fill=COLOURS["p50"], fill_opacity=0.6)
                )
        if over:
            x = axis.px(over.median)
            drawn.append(h("path", d=f"M{x} {middle - 9}V{middle + 9}", stroke=COLOURS["p99"], stroke_width=2))
    for tick in ticks:
        drawn.append(_text(axis.px(tick), height - 10, f"{tick:,.4g}", anchor="end" if tick == axis.high else "middle"))
    return Plot(title, picture(height, [_text(LEFT, 16, title, weight="bold"), *drawn]))


PLOTS: dict[str, Callable[[Recording], Plot]] = {"latency": latency, "throughput": throughput, "roles": roles}


def _bin_ns(run: Recording) -> int:
    """The smallest round bin width, of a millisecond or more, that divides the run into at most BINS bins."""
    return max(1_000_000, round_width_ns(run.end_ns, BINS))


def _plot(title: str, frame: Frame, drawn: Sequence[Markup], *, key: Sequence[str], values: bool = True) -> Plot:
    parts = [_text(LEFT, 16, title, weight="bold"), *_key(key), *drawn, *_time_axis(frame)]
    return Plot(title, picture(frame.height, [*parts, *(_value_axis(frame) if values else ())]))


def picture(height: int, parts: Sequence[Markup]) -> str:
    """An SVG document with these parts."""
    svg = h(
        "svg",
        parts,
        xmlns="http://www.w3.org/2000/svg",
        viewBox=f"0 0 {WIDTH} {height}",
        role="img",
        fill="currentColor",
        font_family="sans-serif",
        font_size=12,
    )
    return str(svg)  # markup would escape what a user adds to it or replaces in it


def _bands(frame: Frame, run: Recording) -> Iterator[Markup]:
    """A shaded band for each fault, to be drawn behind everything else."""
    ends_ns = command_ends_ns(run)
    for fault in run.faults:
        end_ns = ends_ns.get(fault.number, run.fault_end_ns(fault))
        left, right = frame.x(fault.injected_ns), frame.x(end_ns)
        about = h("title", f"{fault.fault} {short_lists(fault.detail)}")
        height = frame.height - TOP - BOTTOM
        width = max(1.0, round(right - left, 1))
        yield h("rect", about, x=left, y=TOP, width=width, height=height, fill="#c2452d", fill_opacity=0.13)


def _curve(frame: Frame, points: Sequence[tuple[int, float]], colour: str, *, gap_ns: int) -> Markup:
    """A line that breaks where bins are empty."""
    path, last_ns = "", None
    for time_ns, value in points:
        joined = last_ns is not None and time_ns - last_ns <= gap_ns
        path += f"{'L' if joined else 'M'}{frame.x(time_ns)} {frame.y(value)}"
        path += "" if joined else "h0.1"  # makes an isolated point visible
        last_ns = time_ns
    return h("path", d=path, fill="none", stroke=colour, stroke_width=2, stroke_linecap="round")


def _box(frame: Frame, times_ns: tuple[int, int], values: tuple[float, float], colour: str) -> Markup:
    left, right = map(frame.x, times_ns)
    bottom, top = map(frame.y, values)
    return h("rect", x=left, y=top, width=round(right - left, 1), height=round(max(0.0, bottom - top), 1), fill=colour)


def _lane(frame: Frame, times_ns: tuple[int, int], top: int, colour: str, about: str) -> Markup:
    left, right = map(frame.x, times_ns)
    width = max(0.5, round(right - left, 1))
    border = "#c2452d" if colour == "none" else "none"
    return h(
        "rect", h("title", about), x=left, y=top + 2, width=width, height=LANE - 5, fill=colour, stroke=border, rx=2
    )


def _time_axis(frame: Frame) -> Iterator[Markup]:
    bottom = frame.height - BOTTOM
    yield h("path", d=f"M{LEFT} {bottom}H{WIDTH - RIGHT}", stroke="currentColor", stroke_opacity=0.5)
    step_ns = max(1, int(round_step(frame.end_ns)))
    for time_ns in range(0, frame.end_ns + 1, step_ns):
        at_end = time_ns > frame.end_ns - step_ns // 4
        yield _text(frame.x(time_ns), bottom + 18, f"{time_ns / SECOND:g} s", anchor="end" if at_end else "middle")


def _value_axis(frame: Frame) -> Iterator[Markup]:
    for value in linear_ticks(0, frame.most):
        y = frame.y(value)
        yield h("path", d=f"M{LEFT} {y}H{WIDTH - RIGHT}", stroke="currentColor", stroke_opacity=0.12)
        yield _text(LEFT - 6, y + 4, f"{value:,.4g}", anchor="end")


def _key(names: Sequence[str]) -> Iterator[Markup]:
    """The legend, at the top right."""
    words = {"fail": "failed", "info": "unknown", "leader": "leads", "candidate": "is candidate"}
    right = WIDTH - RIGHT
    for name in reversed(names):
        text = words.get(name, name)
        right -= 8 * len(text) + 24
        border = "#c2452d" if name == "down" else None
        fill = COLOURS.get(name, ROLES.get(name, "none"))
        yield h("rect", x=right, y=7, width=10, height=10, fill=fill, stroke=border)
        yield _text(right + 15, 16, text)


def _text(x: float, y: float, text: str, *, anchor: str = "start", weight: str | None = None) -> Markup:
    return h("text", text, x=x, y=y, text_anchor=anchor, font_weight=weight)
