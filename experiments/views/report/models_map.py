"""The consistency models that an experiment's variants satisfy: a table, and a map of which implies which."""

from collections.abc import Iterable, Mapping

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.judge.models import LINEARIZABLE, implications, rows_of
from splitbrain.experiments.views.report.call_graph import Box, picture
from splitbrain.experiments.views.report.elements import titled
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.words import table, word

SIGNS = {True: "✓", False: "✗", None: "?"}
SHORT = {
    "strict-serializable": "strict",
    "strong-snapshot-isolation": "strong snapshot",
    "strong-session-serializable": "session serial.",
    "strong-session-snapshot-isolation": "session snapshot",
    "snapshot-isolation": "snapshot",
    "parallel-snapshot-isolation": "parallel snap.",
}
"""Names that fit into a box."""


def models_map(systems: Mapping[str, Iterable[Mapping[str, Verdict]]]) -> Markup | None:
    """The result for each variant and model; None if there are no results."""
    rows = rows_of(systems)
    if not rows:
        return None
    cells: list[list[Child]] = []
    boxes = []
    for model, outcomes in rows:
        words = (word(outcome, yes="kept", no="ruled out", unknown="unknown") for outcome in outcomes)
        cells.append([f"{model}, each key" if model == LINEARIZABLE else model, *words])
        boxes.append(Box(model, SHORT.get(model, model), "  ".join(SIGNS[outcome] for outcome in outcomes)))
    arrows = [(source, target, ("", "", "")) for source, target in implications()]
    about = f"In each box, from left to right: {', '.join(systems)}. An arrow leads to what a model implies."
    return titled(
        "Models of consistency",
        table(["model", *systems], cells),
        h("p", about),
        picture(boxes, arrows, "Which model implies which"),
    )
