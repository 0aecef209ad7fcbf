"""The trade-off chart on a page. Each pair of its measures is drawn here, and the script only shows the chosen one."""

from collections.abc import Sequence
from itertools import permutations

from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.results.overview.readings import STALE
from splitbrain.experiments.views.overview.tradeoff import LATENCY
from splitbrain.experiments.views.report.elements import hint, note, titled
from splitbrain.experiments.views.report.first_screen import judged_runs
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.page import Section
from splitbrain.experiments.views.report.tradeoff.drawing import (
    BELOW_PX,
    LOOKS,
    MEANINGS,
    UNLABELLED,
    drawing,
    explanation,
    symbol,
)
from splitbrain.experiments.views.report.tradeoff.labels import is_numbered
from splitbrain.experiments.views.report.tradeoff.measures import Measure, TradeOff, trade_off
from splitbrain.experiments.views.report.tradeoff.plane import PLOT_PX

TITLE = "Latency against staleness"
MOST_MEASURES = 8  # in the menus
MOST_DOTS = 1_700  # in the drawings of all pairs together, each of about 700 bytes; 30 designs still get all measures


def staleness_section(sides: Sequence[Runs]) -> list[Section]:
    """The section of a page without a decision; none unless its sides differ in stale reads."""
    chart = trade_off(judged_runs(sides), {}, metrics=(STALE, LATENCY))
    stale, latency, *_ = chart.measures
    if not stale.tells_designs_apart or not any(latency.readings):
        return []
    chart = chart._replace(measures=(stale, latency))
    return [Section("staleness", "Staleness", titled(TITLE, tradeoff_figure(chart)))]


def overview_figure(sides: Sequence[Runs]) -> Markup | None:
    """The picture that follows a table of designs without a decision; None if they don't differ in any metric."""
    chart = trade_off(judged_runs(sides), {})
    return tradeoff_figure(chart) if any(measure.tells_designs_apart for measure in chart.measures) else None


def tradeoff_figure(chart: TradeOff) -> Markup | None:
    """The chart of the first two measures, with menus for the others; None if there are fewer than two."""
    measures = _offered(chart)
    if len(measures) < 2:
        return None
    pairs = {(x, y): _pair(chart, measures[x], measures[y]) for x, y in permutations(range(len(measures)), 2)}
    menus = _menu("Horizontal", "x", measures, chosen=0), _menu("Vertical", "y", measures, chosen=1)
    return h(
        "figure",
        h("figcaption", menus, hidden=True) if len(measures) > 2 else None,  # hidden until the script runs
        h("div", pairs.pop((0, 1)), data_pair="0 1", cls="shown-pair"),
        [h("template", pair, data_pair=f"{x} {y}") for (x, y), pair in pairs.items()],
        _legend(chart),
        _numbers(chart) if is_numbered(chart) else None,
        cls="tradeoff",
    )


def _offered(chart: TradeOff) -> list[Measure]:
    """The measures of the menus. Those with limits are the last to be left out."""
    first_two, others = chart.measures[:2], chart.measures[2:]
    limited = [measure for measure in others if measure.limits]
    differing = [measure for measure in others if not measure.limits and measure.tells_designs_apart]
    measures = [*first_two, *limited, *differing][:MOST_MEASURES]
    while len(measures) > 2 and len(measures) * (len(measures) - 1) * len(chart.names) > MOST_DOTS:
        measures.pop()
    return measures


def _pair(chart: TradeOff, x: Measure, y: Measure) -> Child:
    title, marks, remarks = drawing(chart, x, y)
    notes = [note(hint(remark) if remark == UNLABELLED else remark) for remark in remarks]
    return h("svg", marks, height=PLOT_PX + BELOW_PX, role="img", aria_label=title, cls="sweep"), notes


def _menu(label: str, axis: str, measures: Sequence[Measure], *, chosen: int) -> Markup:
    options = [
        h("option", measure.title, value=index, selected=index == chosen) for index, measure in enumerate(measures)
    ]
    # Without `autocomplete`, a browser may restore the menus on reloading, but not the chart.
    return h("label", label, " ", h("select", options, data_axis=axis, autocomplete="off"), data_part="tools")


def _numbers(chart: TradeOff) -> Markup:
    """The numbers are part of the text, since a saved chart would lack those of an ordered list."""
    return h("ul", [h("li", f"{number}: {name}") for number, name in enumerate(chart.names, start=1)], cls="numbered")


def _legend(chart: TradeOff) -> Markup:
    keys = []
    for meets, meaning in MEANINGS.items():
        if meets in chart.meets:
            icon = h("svg", h("g", symbol(LOOKS[meets]), transform="translate(6 6)"), width=12, height=12)
            keys.append((h("span", icon, meaning, cls="key"), " "))
    return h("p", keys, explanation(chart), cls="note")
