"""The map on the page of a search: bars across the trigger's sizes, and their axis."""

from collections.abc import Mapping, Sequence

from splitbrain.experiments.tools.capacity.tip.outcome import BACK, GONE, LATE, UNSETTLED, is_round
from splitbrain.experiments.views.axes import Axis
from splitbrain.experiments.views.report.markup import Child, Markup, h

BAR_PX = 18
COLOURS = {BACK: "--share-ok", LATE: "--share-info", UNSETTLED: "--faint", GONE: "--bad"}


def size_bar(
    sizes: Sequence[str],
    signs: Mapping[int, str],
    meanings: Mapping[str, str],
    *,
    name: str,
    words: str,
    dots: Mapping[int, str],
) -> Markup:
    """A name and its result in words, above a bar from the first size to the last.

    Args:
        signs: the result of each size that was tried, by its index.
        dots: the sizes that get a dot, each with its explanation.
    """
    x = Axis(0, len(sizes))
    parts: list[Child] = [h("rect", width="100%", height=BAR_PX, cls="untried")]
    for index, sign in signs.items():
        title, fill = h("title", f"{sizes[index]}: {meanings[sign]}"), f"fill:var({COLOURS[sign]})"
        parts.append(h("rect", title, x=x.percent(index), width=x.percent(1), height=BAR_PX, style=fill))
    for index, explanation in dots.items():
        parts.append(h("circle", h("title", explanation), cx=x.percent(index + 0.5), cy=BAR_PX / 2, r=4))
    svg = h("svg", parts, height=BAR_PX, role="img", aria_label=f"{name}: {words}")
    return h("div", h("div", h("span", name), h("strong", words)), svg)


def size_axis(sizes: Sequence[str]) -> Markup:
    """The axis, with a label at each round size."""
    x = Axis(0, len(sizes))
    marks = [h("text", size, x=x.percent(index), y=12) for index, size in enumerate(sizes) if is_round(size)]
    return h("svg", marks, height=BAR_PX, aria_hidden="true")
