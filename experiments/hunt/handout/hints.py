"""Hints for finding a mistake, from the most general to almost the answer."""

from collections.abc import Iterator

from splitbrain.cluster.streams import stream
from splitbrain.experiments.hunt.handout.suspects import Suspects
from splitbrain.experiments.hunt.nearest import nearest, needed
from splitbrain.experiments.hunt.shrink.paths import Document
from splitbrain.experiments.hunt.trial import Trial
from splitbrain.experiments.reference import glossary

ENOUGH = 3  # suspects; with fewer, to name some of them would be the answer


def hints_of(document: Document, trial: Trial, suspects: Suspects) -> Iterator[str]:
    """Hints, each of more help than the one before it.

    Args:
        document: the failing run; variations of it are run to see which faults it needs.
        trial: its result.
    """
    violation = min(trial.violated)
    for term in glossary.find(violation):
        if term.kind == "checker":
            yield f"{violation} failed. Its rule is: {term.line}"
    if not document.get("chaos"):
        yield "The failure needs no fault at all."
    elif names := needed(document):
        steps = "this step" if len(names) == 1 else "any one of these steps"
        yield f"The run passes without {steps}: {', '.join(names)}."
    if (near := nearest(document, trial.reasons[violation])) is not None:
        yield f"A run passes that is almost the same: {near.change}."
        if near.here:
            yield f"This happens here, and not in that run: {near.here}"
    if len(suspects.named) >= ENOUGH:
        innocent = [name for name in suspects.named if name not in suspects.guilty]
        stream(document["seed"], "hints").shuffle(innocent)
        left = sorted([*suspects.guilty, *innocent[: max(1, len(innocent) // 3)]])
        yield f"It is one of these: {', '.join(left)}."
