"""The call graph for narrow screens: a list of the boxes, each with its calls as lines of text."""

from collections.abc import Mapping, Sequence

from splitbrain.experiments.views.report.call_graph import Arrow, Box
from splitbrain.experiments.views.report.markup import Markup, h


def steps(boxes: Sequence[Box], arrows: Sequence[Arrow], saturated: Mapping[str, str]) -> Markup:
    """Render the boxes as a list. Saturated services get a thick border and a note."""
    return h("ol", [_step(box, arrows, saturated.get(box.key)) for box in boxes], cls="call-steps")


def _step(box: Box, arrows: Sequence[Arrow], mark: str | None) -> Markup:
    calls = [
        h("li", f"→ {target}: {', '.join(filter(None, words))}")
        for source, target, words in arrows
        if source == box.key
    ]
    about = mark or box.about
    return h("li", h("strong", box.name), f" {about}", h("ul", calls) if calls else None, cls=mark and "saturated")
