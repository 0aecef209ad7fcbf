"""The page of a comparison: what changed, by how much, with what confidence, and where in the distribution."""

from collections.abc import Callable, Sequence
from math import log

from splitbrain.experiments.compare import words as said
from splitbrain.experiments.compare.comparison import CHANGES, Comparison, JudgedRow, MetricRow, ShiftRow
from splitbrain.experiments.report import verdicts
from splitbrain.experiments.report.markup import Child, Markup, h
from splitbrain.experiments.report.page import Page, Section
from splitbrain.experiments.report.words import SIGNS, State, duration, table

STATES: dict[str, State] = {"worse": "bad", "better": "ok"}
FOREST_PX = 220
FOREST_EDGES = (1.05, 1.1, 1.25, 1.5, 2.0, 4.0, 10.0, 100.0)  # the ratios at which an axis may end
SHIFT_WIDTH, SHIFT_HEIGHT, SHIFT_LEFT, SHIFT_RIGHT = 800, 300, 84, 10

CLOSE = (0.7, 0.8, 0.9, 0.95, 0.98, 1.02, 1.05, 1.1, 1.2, 1.5, 3.0)
RATIOS = sorted({*CLOSE, *(digit * 10.0**power for power in range(-3, 4) for digit in (1, 2, 5))})
"""Where the shift function's axis may have a line."""


def comparison_page(comparison: Comparison, commands: dict[str, str]) -> Page:
    """The page of a comparison: the result, then the metrics with intervals, then what differs."""
    sections = [
        Section("changes", "Changes", _changes(comparison, commands)),
        *([Section("shift", "Shift", _shift(comparison))] if comparison.shift else []),
        Section("verdicts", "Verdicts", _judged(comparison)),
        Section("differences", "What differs", _differences(comparison)),
    ]
    names = [side.name for side in comparison.sides]
    title = f"{names[0]} against {', '.join(names[1:])}"
    sides = [[side.letter, said.side_text(side)] for side in comparison.sides]
    head = h(
        "header",
        h("div", h("span", "comparison"), h("span", f"{len(comparison.sides)} sides"), cls="eyebrow"),
        h("h1", _title(comparison)),
        h("dl", [[h("dt", letter), h("dd", text)] for letter, text in sides], cls="pairs sides"),
        _outcome(comparison),
        cls="head",
    )
    return Page(title=title, head=head, sections=sections, data={})


def _title(comparison: Comparison) -> str:
    """The two sides by their labels or, where those are the same, by the one setting that differs."""
    first = comparison.sides[0]
    settings = [one for one in comparison.differs if one.kind == "parameter"]
    if len({side.label for side in comparison.sides}) > 1 or len(settings) != 1:
        labels = [side.label.split() for side in comparison.sides]
        common = [word for word in labels[0] if all(word in label for label in labels)]
        own = [" ".join(word for word in label if word not in common) for label in labels]
        if not all(own):
            return f"{', '.join(side.label for side in comparison.sides[1:])} against {first.label}"
        return f"{' '.join(common)}{': ' if common else ''}{', '.join(own[1:])} against {own[0]}"
    values = [said.value_text(settings[0].path, settings[0].values.get(side.letter)) for side in comparison.sides]
    return f"{first.label}: {settings[0].path} {', '.join(values[1:])} against {values[0]}"


def _outcome(comparison: Comparison) -> Markup:
    lines = [f"{side.letter}: {said.headline(comparison, side.letter)}." for side in comparison.sides[1:]]
    rest = [h("p", line) for line in lines[1:]]
    if comparison.identical:
        return verdicts.banner("ok", "Identical", lines[0], rest)
    better = "better" in {row.word for row in comparison.shown} | {row.word for row in comparison.judged}
    if comparison.worse:
        return verdicts.banner("bad", "Better and worse" if better else "Worse", lines[0], rest)
    if comparison.changed:
        return verdicts.banner("ok", "Better" if better else "Changed", lines[0], rest)
    if all(row.word == "no noise estimate" for row in comparison.shown):
        return verdicts.banner("unsure", "One run against one: no noise estimate", lines[0], rest)
    surely = all(row.word in ("no detectable change", "identical") for row in comparison.shown)
    if surely and any(said.assessment(row) == said.SMALL for row in comparison.shown):
        return verdicts.banner("ok", "Only small changes", lines[0], rest)
    return verdicts.banner("ok" if surely else "unsure", "No change found" if surely else "Not known", lines[0], rest)


def _changes(comparison: Comparison, commands: dict[str, str]) -> Markup:
    """The changes of each side from the first: its metrics, grouped by their words."""
    parts: list[Child] = [h("h2", "Metrics")]
    for side in comparison.sides[1:]:
        rows = [row for row in comparison.shown if row.of == side.letter]
        if len(comparison.sides) > 2:
            parts.append(h("h3", f"{side.letter} against a", style="margin-top:24px"))
        parts.append(_metrics(rows, side.letter))
        note = said.footnote(comparison, side.letter)
        parts.append(h("p", note, cls="note") if note else None)
    parts += [h("p", f"Note: {note}", cls="note") for note in comparison.notes]
    others = [row for row in comparison.metrics if not row.shown and "[" not in row.name]
    if others:
        table_of = [
            _metrics([row for row in others if row.of == side.letter], side.letter) for side in comparison.sides[1:]
        ]
        parts.append(h("details", h("summary", f"All other metrics ({len(others)})"), table_of))
    return h("div", parts, verdicts.command_list(commands))


def _metrics(rows: Sequence[MetricRow], of: str) -> Markup:
    """The metrics with their intervals, drawn on one axis."""
    edge = _edge(rows)
    cells: list[list[Child]] = [
        [
            row.name,
            [_word(said.assessment(row)), h("span", said.remark(row), cls="more") if said.remark(row) else None],
            said.change(row),
            said.interval(row),
            _forest(row, edge),
            said.figure(row.a, row.unit),
            said.figure(row.b, row.unit),
        ]
        for row in rows
    ]
    head = ["metric", "", "change", "95% interval", f"{_round(1 / edge)} to {_round(edge)}", "a", of]
    return table(head, cells, figures=2)


def _word(text: str) -> Markup:
    state = STATES.get(text)
    if state is None:
        return h("span", text, cls="still")
    return h("span", h("span", SIGNS[state], aria_hidden="true"), " ", text, cls=f"word {state}")


def _edge(rows: Sequence[MetricRow]) -> float:
    """The ratio at the right edge of the axis, just large enough for the rows. The left edge is its inverse."""
    ratios = (value for row in rows for value in (row.ratio, row.low, row.high) if value is not None and value > 0)
    greatest = max((abs(log(value)) for value in ratios), default=0.0)
    return next((edge for edge in FOREST_EDGES if greatest <= log(edge)), FOREST_EDGES[-1])


def _forest(row: MetricRow, edge: float) -> Markup | str:
    """The ratio with its interval on a logarithmic axis; the line in the middle is no change."""
    if row.ratio is None or row.ratio <= 0:
        return ""

    def x(ratio: float) -> float:
        share = max(-1.0, min(1.0, log(max(ratio, 1e-9)) / log(edge)))
        return FOREST_PX / 2 * (1 + share * 0.94)

    middle = FOREST_PX / 2
    parts = [h("line", x1=middle, x2=middle, y1=0, y2=22, cls="middle-line")]
    if row.low is not None and row.high is not None:
        parts.append(h("line", x1=f"{x(row.low):.1f}", x2=f"{x(row.high):.1f}", y1=11, y2=11, cls="interval-line"))
    parts.append(h("circle", cx=f"{x(row.ratio):.1f}", cy=11, r=4.5))
    label = f"{said.change(row)} {said.interval(row)}".strip()
    state = STATES.get(row.word, "plain")
    return h("svg", parts, width=FOREST_PX, height=22, role="img", aria_label=label, cls=f"forest {state}")


def _shift(comparison: Comparison) -> Markup:
    """The shift function: the change at each percentile of the latencies (Rousselet and others, 2017)."""
    about = (
        "Each point is a percentile of the latency of answered operations: how much longer or shorter it is than on "
        "side a, with its 95% interval. On a level line all operations changed alike, on a rising one the slow ones."
    )
    pictures = []
    for side in comparison.sides[1:]:
        rows = [row for row in comparison.shift if row.of == side.letter]
        if rows:
            caption = h("figcaption", h("h3", f"{side.letter} against a"), h("span", said.side_text(side), cls="key"))
            pictures.append(h("figure", caption, _shift_picture(rows)))
    return h(
        "div",
        h("h2", "Shift of the latencies"),
        h("p", about, cls="lead"),
        pictures,
        h("details", h("summary", "The same in figures"), _shift_table(comparison.shift)),
    )


def _shift_picture(rows: Sequence[ShiftRow]) -> Markup:
    ends = [value for row in rows for value in (row.ratio, row.low, row.high) if value is not None and value > 0]
    low, high = min(log(min(ends)), -0.02), max(log(max(ends)), 0.02)
    room = (high - low) * 0.08
    low, high = low - room, high + room
    bottom = SHIFT_HEIGHT - 34

    def x(place: int) -> float:
        return SHIFT_LEFT + (place + 0.5) * (SHIFT_WIDTH - SHIFT_LEFT - SHIFT_RIGHT) / len(rows)

    def y(ratio: float) -> float:
        return 10 + (bottom - 10) * (1 - (log(max(ratio, 1e-9)) - low) / (high - low))

    parts: list[Child] = [_shift_axis(low, high, y)]
    line = "".join(f"{'L' if place else 'M'}{x(place):.1f} {y(row.ratio):.1f}" for place, row in enumerate(rows))
    for place, row in enumerate(rows):
        at = f"{x(place):.1f}"
        if row.low is not None and row.high is not None and row.low > 0:
            parts.append(h("line", x1=at, x2=at, y1=f"{y(row.low):.1f}", y2=f"{y(row.high):.1f}", cls="interval-line"))
        title = h("title", f"{_percentile(row.per_mille)}: {_ms(row.a)} to {_ms(row.b)}, {said.relative(row.ratio)}")
        parts.append(h("circle", title, cx=at, cy=f"{y(row.ratio):.1f}", r=5))
        parts.append(h("text", _percentile(row.per_mille), x=at, y=SHIFT_HEIGHT - 12, cls="middle"))
    parts.append(h("path", d=line, cls="line", style="stroke:var(--series-1)"))
    drawn = h(
        "svg",
        parts,
        viewBox=f"0 0 {SHIFT_WIDTH} {SHIFT_HEIGHT}",
        role="img",
        aria_label="Change of each percentile; the table below has the figures",
        cls="shift",
    )
    return h("div", drawn, cls="scroll", tabindex="0", role="region", aria_label="Shift function")


def _shift_axis(low: float, high: float, y: Callable[[float], float]) -> Markup:
    """Lines at round ratios, as far as there is room between them; the dotted one is no change."""
    inside = [ratio for ratio in RATIOS if low <= log(ratio) <= high]
    drawn, last = [], float("inf")
    for ratio in inside:
        at = y(ratio)
        if ratio != 1.0 and (last - at < 22 or abs(at - y(1.0)) < 22):
            continue
        last = at
        cls = "middle-line" if ratio == 1.0 else "grid-line"
        drawn.append(h("line", x1=SHIFT_LEFT, x2=SHIFT_WIDTH - SHIFT_RIGHT, y1=f"{at:.1f}", y2=f"{at:.1f}", cls=cls))
        text = "no change" if ratio == 1.0 else _round(ratio)
        drawn.append(h("text", text, x=SHIFT_LEFT - 8, y=f"{at + 4:.1f}", text_anchor="end"))
    return h("g", drawn)


def _round(ratio: float) -> str:
    """A ratio on an axis, as a change in whole per cent."""
    return said.relative(round(ratio, 2)).replace(".0%", "%")


def _percentile(per_mille: int) -> str:
    return f"p{per_mille / 10:g}"


def _ms(value: float) -> str:
    return str(duration(value * 1e6))


def _shift_table(rows: Sequence[ShiftRow]) -> Markup:
    cells: list[list[Child]] = [
        [
            _percentile(row.per_mille),
            row.of,
            _ms(row.a),
            _ms(row.b),
            said.relative(row.ratio),
            "" if row.low is None or row.high is None else f"{said.relative(row.low)} to {said.relative(row.high)}",
        ]
        for row in rows
    ]
    return table(["percentile", "side", "on a", "on the side", "change", "95% interval"], cells, figures=2)


def _judged(comparison: Comparison) -> Markup:
    """Verdicts and expectations, the changed ones first."""
    if not comparison.judged:
        return h("div", h("h2", "Verdicts"), h("p", "Nothing was checked or expected of these runs.", cls="empty"))
    others = [side.letter for side in comparison.sides[1:]]
    rows: list[list[Child]] = [_judgement(row, named=len(others) > 1) for row in comparison.judged]
    head = ["check or expectation", "", "a", others[0] if len(others) == 1 else "other side"]
    return h("div", h("h2", "Verdicts"), table(head, rows))


def _judgement(row: JudgedRow, *, named: bool) -> list[Child]:
    changed = _word(row.word) if row.word in CHANGES else row.word
    other = said.judgement(row, "b")
    return [row.name, changed, said.judgement(row, "a"), f"{row.of}: {other}" if named else other]


def _differences(comparison: Comparison) -> Markup:
    title = h("h2", "What differs")
    if not comparison.differs:
        text = "Nothing: the same settings, versions, machine and commit."
        return h("div", title, h("p", text, cls="empty"))
    letters = [side.letter for side in comparison.sides]
    rows: list[list[Child]] = [
        [one.path, one.kind, *(said.value_text(one.path, one.values.get(letter)) for letter in letters)]
        for one in comparison.differs
    ]
    return h("div", title, table(["setting", "kind", *letters], rows))
