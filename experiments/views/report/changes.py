"""A comparison on a page: its verdict, and what changed by how much, with what confidence, and at which percentile."""

from collections.abc import Callable, Sequence
from math import exp, log

from splitbrain.experiments.compare import words as wording
from splitbrain.experiments.compare.answer import verdict as answer
from splitbrain.experiments.compare.answer.fabrics import compared_fabrics
from splitbrain.experiments.compare.answer.outcome import Outcome, verdicts_of
from splitbrain.experiments.compare.comparison import Comparison, MetricRow, ShiftRow
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.text.amounts import PRECISE, time_text
from splitbrain.experiments.views.axes import Axis, category_axis
from splitbrain.experiments.views.report import verdicts
from splitbrain.experiments.views.report.elements import caveat, folded, grid_line, note, remark, scrollable
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.page import collapsed
from splitbrain.experiments.views.report.users_view import every_user
from splitbrain.experiments.views.report.words import State, as_sentence, table, word

STATES: dict[str, State] = {"worse": "bad", "better": "ok"}
MOST_DETAILED = 40  # sides that get tables of their own changes
NAMED_SIDES = 4  # the most in a page's header
MEDIANS = "Values are medians over the seeds, with their range."
TRADE_OFF = "Trade-off"
BANNERS: dict[Outcome, tuple[State, str]] = {
    "worse": ("bad", "Worse"),
    "trade": ("unsure", TRADE_OFF),
    "undecided": ("unsure", "Not known"),
    "better": ("ok", "Better"),
    "different": ("ok", "Changed"),
    "same": ("ok", "No change found"),
    "identical": ("ok", "Identical"),
}  # of several sides' outcomes, the first is shown
FOREST_PX = 220
FOREST_EDGES = (1.05, 1.1, 1.25, 1.5, 2.0, 4.0, 10.0, 100.0)  # the ratios at which an axis may end
SHIFT_WIDTH, SHIFT_HEIGHT, SHIFT_LEFT, SHIFT_RIGHT = 800, 300, 84, 10

CLOSE = (0.7, 0.8, 0.9, 0.95, 0.98, 1.02, 1.05, 1.1, 1.2, 1.5, 3.0)
RATIOS = sorted({*CLOSE, *(digit * 10.0**power for power in range(-3, 4) for digit in (1, 2, 5))})
"""Candidate ratios for the grid lines of the shift function's axis."""


def sides_text(comparison: Comparison) -> str:
    """Such as `dynamo against raft`."""
    first, *others = (comparison.title(side.letter) for side in comparison.sides)
    return f"{', '.join(others) if len(others) < NAMED_SIDES else f'{len(others)} designs'} against {first}"


def verdict(comparison: Comparison) -> Child:
    """The result in a word and in sentences, with its caveats."""
    state, words = _state(comparison)
    first, *others = answer.verdict_sentences(comparison)
    sign = "±" if words == TRADE_OFF else ""
    return verdicts.banner(state, words, first, [h("p", line) for line in others], sign=sign), warnings(comparison)


def warnings(comparison: Comparison) -> list[Markup]:
    """The warnings and the notes, which can change what the verdict means."""
    return [caveat(as_sentence(text)) for text in (*comparison.warnings, *comparison.notes)]


def requested(comparison: Comparison) -> list[Child]:
    """The metrics that are compared, with their intervals."""
    return _headed(comparison, lambda part, of: [_metrics(part, part.shown, of, _plans(comparison))])


def details(comparison: Comparison) -> list[Markup]:
    """The details of a comparison, collapsed."""
    users = every_user(comparison)
    has_shift = any(wording.shown_shift(part, of) for part, of in comparison.tables)
    return [
        *([collapsed("groups", "All users", users)] if users else []),
        collapsed("changes", "Changes, with their intervals", _changes(comparison)),
        *([collapsed("shift", "Change in latency by percentile", _shift(comparison))] if has_shift else []),
        what_differs(comparison),
    ]


def what_differs(comparison: Comparison) -> Markup:
    """The settings in which the sides differ, collapsed."""
    return collapsed("differences", "What differs", _differences(comparison))


def _state(comparison: Comparison) -> tuple[State, str]:
    """The state and the short title of the result banner."""
    if compared_fabrics(comparison):
        return "ok", "Two fabrics"
    outcomes = {side.outcome for side in verdicts_of(comparison)}
    if len(outcomes & {"better", "worse", "trade"}) > 1:
        return "unsure", "Better and worse"
    return next(banner for outcome, banner in BANNERS.items() if outcome in outcomes)


def _against(comparison: Comparison, of: str) -> str:
    return ": ".join(filter(None, (comparison.point_title, f"{comparison.title(of)} against {comparison.title('a')}")))


def _headed(comparison: Comparison, content: Callable[[Comparison, str], Child]) -> list[Child]:
    """The content for each point and side that has any, under a heading if there are several."""
    detailed = {side.letter for side in comparison.sides[:MOST_DETAILED]}
    contents = [(_against(part, of), content(part, of)) for part, of in comparison.tables if of in detailed]
    if len(contents) == 1:
        return [body for _, body in contents if body]
    return [[h("h3", title, style="margin-top:24px"), body] for title, body in contents if body]


def _values(row: MetricRow) -> list[Child]:
    """Each side's median, above its range."""
    spreads = row.spread_a, row.spread_b
    return [(wording.median_text(side, row.unit), remark(wording.range_text(side, row.unit))) for side in spreads]


def _changes(comparison: Comparison) -> Markup:
    """The section with each side's metrics against those of the baseline."""
    parts: list[Child] = [h("p", MEDIANS, cls="lead")]
    if len(comparison.sides) > MOST_DETAILED:
        parts.append(note(f"These are the first {MOST_DETAILED} of {len(comparison.sides)} designs."))
    parts += requested(comparison)
    footnotes = dict.fromkeys(wording.footnote(part, of) for part, of in comparison.tables)
    parts += map(note, footnotes)
    if others := {row.name for part in comparison.parts for row in _others(part)}:
        tables = _headed(comparison, lambda part, of: _metrics(part, _others(part), of, _plans(comparison)))
        parts.append(folded(f"All other metrics ({len(others)})", tables))
    return h("div", parts)


def _others(comparison: Comparison) -> list[MetricRow]:
    return [row for row in comparison.metrics if not row.shown]


def _plans(comparison: Comparison) -> list[Plan]:
    return [runs[0].plan for runs in comparison.runs.values()]


def _metrics(comparison: Comparison, among: Sequence[MetricRow], of: str, plans: Sequence[Plan]) -> Markup:
    """One side's metrics with their intervals, drawn on one axis."""
    rows = [row for row in among if row.of == of]
    edge = _edge(rows)
    cells: list[list[Child]] = []
    for row in rows:
        name = with_margin(title_of(row.name), row.name, plans), remark(wording.remark(row))
        change = wording.change(row), wording.interval(row), _forest(row, edge)
        cells.append([name, _word(wording.assessment(row)), *_values(row), *change])
    head = ["metric", "", comparison.title("a"), comparison.title(of), "change", "95% interval", ""]
    return table(head, cells, figures=2, stack=True)


def _word(text: str) -> Markup:
    return word(STATES[text] == "ok", yes=text, no=text) if text in STATES else h("span", text, cls="still")


def _edge(rows: Sequence[MetricRow]) -> float:
    """The ratio at the right edge of the axis, just large enough for the rows. The left edge is its inverse."""
    ratios = (value for row in rows for value in (row.ratio, row.low, row.high) if value is not None and value > 0)
    greatest = max((abs(log(value)) for value in ratios), default=0.0)
    return next((edge for edge in FOREST_EDGES if greatest <= log(edge)), FOREST_EDGES[-1])


def _forest(row: MetricRow, edge: float) -> Markup | str:
    """The ratio with its interval on a logarithmic axis; the line in the middle is no change."""
    if row.ratio is None or row.ratio <= 0 or not wording.change(row):
        return ""
    x = Axis(1 / edge, edge, start=0.03 * FOREST_PX, end=0.97 * FOREST_PX, is_logarithmic=True)
    middle = FOREST_PX / 2
    parts = [h("line", x1=middle, x2=middle, y1=0, y2=22, cls="middle-line")]
    if row.low is not None and row.high is not None and wording.interval(row):
        parts.append(h("line", x1=x.px(row.low), x2=x.px(row.high), y1=11, y2=11, cls="interval-line"))
    parts.append(h("circle", cx=x.px(row.ratio), cy=11, r=4.5))
    label = f"{wording.change(row)} {wording.interval(row)}".strip()
    state = STATES.get(row.word, "plain")
    return h("svg", parts, width=FOREST_PX, height=22, role="img", aria_label=label, cls=f"forest {state}")


def _shift(comparison: Comparison) -> Markup:
    """The shift function: the change at each percentile of the latencies (Rousselet and others, 2017)."""
    introduction = (
        "Each point is a percentile of the latency of answered operations: how much longer or shorter it is than in "
        f"{comparison.title('a')}, with its own 95% interval. A level line means that all operations changed "
        "equally. A rising line means that the slow ones changed more."
    )
    pictures = [
        h("figure", h("figcaption", h("h3", _against(part, of))), _shift_picture(rows))
        for part, of in comparison.tables
        if (rows := wording.shown_shift(part, of))
    ]
    if len(comparison.tables) >= NAMED_SIDES:  # so many would fill the screen
        pictures = [folded("The chart of each design", pictures)]
    as_table = folded("The same as a table", _headed(comparison, _shift_table))
    return h("div", h("p", introduction, cls="lead"), pictures, as_table)


def _shift_picture(rows: Sequence[ShiftRow]) -> Markup:
    ends = [value for row in rows for value in (row.ratio, row.low, row.high) if value is not None and value > 0]
    low, high = min(log(min(ends)), -0.02), max(log(max(ends)), 0.02)
    padding = (high - low) * 0.08
    x = category_axis(len(rows), start=SHIFT_LEFT, end=SHIFT_WIDTH - SHIFT_RIGHT)
    y = Axis(exp(low - padding), exp(high + padding), start=SHIFT_HEIGHT - 34, end=10, is_logarithmic=True)
    parts: list[Child] = [_shift_grid(y)]
    line = "".join(f"{'L' if index else 'M'}{x.px(index)} {y.px(row.ratio)}" for index, row in enumerate(rows))
    for index, row in enumerate(rows):
        at = x.px(index)
        if row.low is not None and row.high is not None and row.low > 0:
            parts.append(h("line", x1=at, x2=at, y1=y.px(row.low), y2=y.px(row.high), cls="interval-line"))
        title = h("title", f"{_percentile(row.per_mille)}: {_ms(row.a)} to {_ms(row.b)}, {wording.relative(row.ratio)}")
        parts.append(h("circle", title, cx=at, cy=y.px(row.ratio), r=5))
        parts.append(h("text", _percentile(row.per_mille), x=at, y=SHIFT_HEIGHT - 12, cls="middle"))
    parts.append(h("path", d=line, cls="line", style="stroke:var(--series-1)"))
    label = "Change of each percentile; the table below has the values"
    svg = h("svg", parts, viewBox=f"0 0 {SHIFT_WIDTH} {SHIFT_HEIGHT}", role="img", aria_label=label, cls="shift")
    return scrollable("Change in latency by percentile", svg)


def _shift_grid(y: Axis) -> Markup:
    """Grid lines at round ratios, skipping those that would be too close. The dotted line marks no change."""
    inside = [ratio for ratio in RATIOS if y.low <= ratio <= y.high]
    elements, last = [], float("inf")
    for ratio in inside:
        at = y.position(ratio)
        if ratio != 1.0 and (last - at < 22 or abs(at - y.position(1.0)) < 22):
            continue
        last = at
        cls = "middle-line" if ratio == 1.0 else "grid-line"
        text = "no change" if ratio == 1.0 else _round(ratio)
        elements.append(grid_line(y.px(ratio), text, left=SHIFT_LEFT, right=SHIFT_WIDTH - SHIFT_RIGHT, cls=cls))
    return h("g", elements)


def _round(ratio: float) -> str:
    """A ratio on an axis, as a change in whole per cent."""
    return wording.relative(round(ratio, 2)).replace(".0%", "%")


def _percentile(per_mille: int) -> str:
    return f"p{per_mille / 10:g}"


def _ms(value: float) -> str:
    return time_text(value, PRECISE)


def _shift_table(comparison: Comparison, of: str) -> Child:
    cells: list[list[Child]] = []
    for row in wording.shown_shift(comparison, of):
        values = (spread.text(_ms) if spread else "" for spread in (row.spread_a, row.spread_b))
        interval = ""
        if row.low is not None and row.high is not None:
            interval = f"{wording.relative(row.low)} to {wording.relative(row.high)}"
        cells.append([_percentile(row.per_mille), *values, wording.relative(row.ratio), interval])
    head = ["percentile", comparison.title("a"), comparison.title(of), "change", "95% interval"]
    return table(head, cells, figures=1) if cells else None


def _differences(comparison: Comparison) -> Markup:
    if not comparison.differs:
        return h("p", "Nothing: the same settings, versions, machine and commit.", cls="empty")
    letters = [side.letter for side in comparison.sides]
    rows: list[list[Child]] = []
    for difference in comparison.differs:
        values = (wording.value_text(difference.path, difference.values.get(letter)) for letter in letters)
        rows.append([difference.path, difference.kind, *values])
    return table(["setting", "kind", *map(comparison.title, letters)], rows, stack=True)
