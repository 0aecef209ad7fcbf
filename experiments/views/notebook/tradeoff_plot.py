"""The trade-off chart of a page, as a picture that is complete by itself."""

from collections.abc import Iterator
from textwrap import wrap

from splitbrain.experiments.views.notebook.plots import RIGHT, WIDTH, Plot, picture
from splitbrain.experiments.views.report.markup import Markup, h
from splitbrain.experiments.views.report.tradeoff.drawing import BELOW_PX, LOOKS, MEANINGS, drawing, explanation, symbol
from splitbrain.experiments.views.report.tradeoff.labels import is_numbered
from splitbrain.experiments.views.report.tradeoff.measures import TradeOff
from splitbrain.experiments.views.report.tradeoff.plane import PLOT_PX

ABOVE_PX = 36  # for the title of the vertical axis, and the label of a limit
LINE_PX = 16
KEY_PX = 190  # the width of an entry of the legend
CHARACTER_PX = 7
LEFT_PX = 76  # for the labels of the vertical axis
PLOT_WIDTH_PX = WIDTH - LEFT_PX - RIGHT


def tradeoff_plot(chart: TradeOff) -> Plot:
    """The first measure from left to right and the second upwards, above the legend and the notes."""
    chart = chart._replace(measures=chart.measures[:2])  # the notes are only about these
    title, marks, remarks = drawing(chart, *chart.measures)
    plotted = h("svg", marks, x=LEFT_PX, y=ABOVE_PX, width=PLOT_WIDTH_PX, height=PLOT_PX, overflow="visible")
    lines: list[list[Markup]] = [list(_legend(chart))] if any(meets is not None for meets in chart.meets) else []
    for text in wrap(" ".join((explanation(chart), *remarks)), PLOT_WIDTH_PX // CHARACTER_PX):
        lines.append([h("text", text)])
    if is_numbered(chart):
        lines += _numbers(chart)
    top_px = ABOVE_PX + PLOT_PX + BELOW_PX + LINE_PX
    below = [h("g", line, transform=f"translate({LEFT_PX} {top_px + row * LINE_PX})") for row, line in enumerate(lines)]
    return Plot(title, picture(top_px + len(lines) * LINE_PX, [plotted, *below]))


def _legend(chart: TradeOff) -> Iterator[Markup]:
    shown = [meets for meets in MEANINGS if meets in chart.meets]
    for index, meets in enumerate(shown):
        meaning = h("text", MEANINGS[meets], x=12, y=4)
        yield h("g", symbol(LOOKS[meets]), meaning, transform=f"translate({index * KEY_PX + 5} -4)")


def _numbers(chart: TradeOff) -> list[list[Markup]]:
    """Lines that give each number's design, in as many columns as fit."""
    entries = [f"{number}: {name}" for number, name in enumerate(chart.names, start=1)]
    column_px = (max(map(len, entries)) + 2) * CHARACTER_PX
    columns = max(1, PLOT_WIDTH_PX // column_px)
    lines: list[list[Markup]] = [[] for _ in entries[::columns]]
    for index, entry in enumerate(entries):
        column, row = divmod(index, len(lines))
        lines[row].append(h("text", entry, x=column * column_px))
    return lines
