"""Hints for finding a mistake, from the most general to almost the answer."""

from collections.abc import Iterator

from splitbrain.cluster.streams import stream
from splitbrain.experiments.run.trial import Trial
from splitbrain.experiments.tools.learn.teaching.suspects import Suspects
from splitbrain.experiments.tools.search.counterexample.explanation import rule_of
from splitbrain.experiments.tools.search.counterexample.nearest import nearest, needed
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document

ENOUGH = 3  # suspects; with fewer, a short list would give the answer away


def hints_of(document: Document, trial: Trial, suspects: Suspects) -> Iterator[str]:
    """Hints, from the weakest to the strongest.

    Args:
        document: the failing run; variations of it are run to see which faults it needs.
        trial: its result.
    """
    violation = min(trial.violated)
    if rule := rule_of(violation):
        yield f"{violation} failed. Its rule is: {rule}"
    if document.get("order") is None:
        yield from _of_faults(document, trial, violation)
    else:
        yield "Look for a message that is late, duplicated or not delivered, and for what a restart loses."
    if len(suspects.named) >= ENOUGH:
        innocent = [name for name in suspects.named if name not in suspects.guilty]
        stream(document["seed"], "hints").shuffle(innocent)
        left = sorted([*suspects.guilty, *innocent[: max(1, len(innocent) // 3)]])
        yield f"It is one of these: {', '.join(left)}."


def _of_faults(document: Document, trial: Trial, violation: str) -> Iterator[str]:
    if not document.get("chaos"):
        yield "The failure needs no fault at all."
    elif names := needed(document):
        steps = "this fault" if len(names) == 1 else "any one of these faults"
        yield f"The run passes if {steps} is removed: {', '.join(names)}."
    near = nearest(document, trial.violations.get(violation, ()))
    if near is not None:
        yield f"A similar run passes: the one {near.change}."
        if near.here:
            yield f"This happens in the failing run, but not in the similar run that passes: {near.here}"
