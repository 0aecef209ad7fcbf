"""A comparison on a page: its verdict, and what changed by how much, with what confidence, and at which percentile."""

from collections.abc import Callable, Sequence
from math import log

from splitbrain.experiments.compare import words as wording
from splitbrain.experiments.compare.answer import verdict as answer
from splitbrain.experiments.compare.answer.fabrics import compared_fabrics
from splitbrain.experiments.compare.answer.outcome import Outcome, verdicts_of
from splitbrain.experiments.compare.comparison import Comparison, MetricRow, ShiftRow
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.text.amounts import PRECISE, time_text
from splitbrain.experiments.views.axes import Axis
from splitbrain.experiments.views.report import verdicts
from splitbrain.experiments.views.report.elements import caveat, folded, note, remark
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


def sides_text(comparison: Comparison) -> str:
    """Such as `dynamo against raft`."""
    first, *others = (comparison.title(side.letter) for side in comparison.sides)
    return f"{', '.join(others) if len(others) < NAMED_SIDES else f'{len(others)} sides'} against {first}"


def verdict(comparison: Comparison) -> Child:
    """The result in a word and in sentences, and why the values may describe the clients."""
    state, words = _state(comparison)
    first, *others = answer.verdict_sentences(comparison)
    sign = "±" if words == TRADE_OFF else ""
    return verdicts.banner(state, words, first, [h("p", line) for line in others], sign=sign), warnings(comparison)


def warnings(comparison: Comparison) -> list[Markup]:
    """Why the values may describe the clients."""
    return [caveat(as_sentence(text)) for text in comparison.warnings]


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


def _changes(comparison: Comparison) -> Markup:
    """The section with each side's metrics against those of the baseline."""
    parts: list[Child] = [h("p", MEDIANS, cls="lead")]
    if len(comparison.sides) > MOST_DETAILED:
        parts.append(note(f"These are the first {MOST_DETAILED} of {len(comparison.sides)} sides."))
    parts += requested(comparison)
    footnotes = dict.fromkeys(wording.footnote(part, of) for part, of in comparison.tables)
    parts += map(note, footnotes)
    parts += [note(f"Note: {text}") for text in comparison.notes]
    if others := {row.name for row in _others(comparison)}:
        tables = _headed(comparison, lambda part, of: _metrics(part, _others(part), of, _plans(comparison)))
        parts.append(folded(f"All other metrics ({len(others)})", tables))
    return h("div", parts)


def _others(comparison: Comparison) -> list[MetricRow]:
    return [row for row in comparison.metrics if not row.shown and not MetricName.parse(row.name).labels]


def _plans(comparison: Comparison) -> list[Plan]:
    return [runs[0].plan for runs in comparison.runs.values()]


def _metrics(comparison: Comparison, among: Sequence[MetricRow], of: str, plans: Sequence[Plan]) -> Markup:
    """One side's metrics with their intervals, drawn on one axis."""
    rows = [row for row in among if row.of == of]
    edge = _edge(rows)
    cells: list[list[Child]] = []
    for row in rows:
        name = with_margin(title_of(row.name), row.name, plans), remark(wording.remark(row))
        change, interval = wording.change(row), wording.interval(row)
        forest = _forest(row, edge, change=change, interval=interval, state=STATES.get(row.word, "plain"))
        values = [(cell.value, remark(cell.range)) for cell in wording.cells(row)]
        cells.append([name, _word(wording.assessment(row)), *values, change, interval, forest])
    head = ["metric", "", comparison.title("a"), comparison.title(of), "change", "95% interval", ""]
    return table(head, cells, figures=2, stack=True)


def _word(text: str) -> Markup:
    return word(STATES[text] == "ok", yes=text, no=text) if text in STATES else h("span", text, cls="still")


def _edge(rows: Sequence[MetricRow | ShiftRow]) -> float:
    """The ratio at the right edge of the axis, just large enough for the rows. The left edge is its inverse."""
    ratios = (value for row in rows for value in (row.ratio, row.low, row.high) if value is not None and value > 0)
    greatest = max((abs(log(value)) for value in ratios), default=0.0)
    return next((edge for edge in FOREST_EDGES if greatest <= log(edge)), FOREST_EDGES[-1])


def _forest(row: MetricRow | ShiftRow, edge: float, *, change: str, interval: str, state: str) -> Markup | str:
    """The ratio with its interval on a logarithmic axis; the line in the middle is no change.

    `change` and `interval` are the texts beside it. What has no text is not drawn.
    """
    if row.ratio is None or row.ratio <= 0 or not change:
        return ""
    x = Axis(1 / edge, edge, start=0.03 * FOREST_PX, end=0.97 * FOREST_PX, is_logarithmic=True)
    middle = FOREST_PX / 2
    parts = [h("line", x1=middle, x2=middle, y1=0, y2=22, cls="middle-line")]
    if row.low is not None and row.high is not None and interval:
        parts.append(h("line", x1=x.px(row.low), x2=x.px(row.high), y1=11, y2=11, cls="interval-line"))
    parts.append(h("circle", cx=x.px(row.ratio), cy=11, r=4.5))
    label = f"{change} {interval}".strip()
    return h("svg", parts, width=FOREST_PX, height=22, role="img", aria_label=label, cls=f"forest {state}")


def _shift(comparison: Comparison) -> Markup:
    """The shift function: the change at each percentile of the latencies (Rousselet and others, 2017)."""
    introduction = (
        "Each row is a percentile of the latency of answered operations: how much longer or shorter it is than in "
        f"{comparison.title('a')}, with its own 95% interval. The dotted line is no change, and right is slower. "
        "If the dots lie below each other, all operations changed alike."
    )
    return h("div", h("p", introduction, cls="lead"), _headed(comparison, _shift_table))


def _shift_table(comparison: Comparison, of: str) -> Markup | None:
    """One side's percentiles with their intervals, drawn on one axis."""
    rows = wording.shown_shift(comparison, of)
    edge = _edge(rows)
    cells: list[list[Child]] = []
    for row in rows:
        values = (spread.text(_ms) if spread else "" for spread in (row.spread_a, row.spread_b))
        change, interval = wording.relative(row.ratio), ""
        if row.low is not None and row.high is not None:
            interval = f"{wording.relative(row.low)} to {wording.relative(row.high)}"
        forest = _forest(row, edge, change=change, interval=interval, state="plain")
        cells.append([f"p{row.per_mille / 10:g}", *values, change, interval, forest])
    head = ["percentile", comparison.title("a"), comparison.title(of), "change", "95% interval", ""]
    return table(head, cells, figures=1, stack=True) if cells else None


def _ms(value: float) -> str:
    return time_text(value, PRECISE)


def _differences(comparison: Comparison) -> Markup:
    if not comparison.differs:
        return h("p", "Nothing: the same settings, versions, machine and commit.", cls="empty")
    letters = [side.letter for side in comparison.sides]
    rows: list[list[Child]] = []
    for difference in comparison.differs:
        values = (wording.value_text(difference.path, difference.values.get(letter)) for letter in letters)
        rows.append([difference.path, difference.kind, *values])
    return table(["setting", "kind", *map(comparison.title, letters)], rows, stack=True)
