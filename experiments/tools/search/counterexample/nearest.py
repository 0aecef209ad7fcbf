"""Finds the passing run that is nearest to a failing one, and the point where the two diverge."""

import contextlib
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import msgspec

from splitbrain.cluster.sim.trace import first_divergence
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.trial import SeveralRuns, plan_of, try_document
from splitbrain.experiments.tools.search.counterexample.causal_story import comparable_events
from splitbrain.experiments.tools.search.counterexample.fault_words import noun_of
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, replaced, without
from splitbrain.experiments.tools.search.counterexample.shrink.schedule import begins_ns, fault_of
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import TryDocument
from splitbrain.experiments.tools.search.counterexample.step_capture import execution_of
from splitbrain.experiments.tools.search.counterexample.steps import StoryLine

MS = 1_000_000
NUDGES_MS = (1, 2, 5, 10, 20, 50, 100, 200, 500)
SHIFTS = {"at": ("starting", "later", "earlier"), "for": ("lasting", "longer", "less")}
MOST_SHIFTED = 4  # steps; each costs 36 runs, so more would take longer than the shrinking that was cut short
OTHER_SEEDS = 20
NTH = ("first", "second", "third", "fourth", "fifth")


class Nearest(msgspec.Struct, frozen=True, kw_only=True):
    """A run that passes, and how it differs."""

    change: str  # in words: with the crash of n1 starting 5 ms later
    document: dict[str, Any]
    shared: int  # steps that the two runs have in common
    here: str  # the first notable event that only the failing run has; "" if there is none
    there: str  # the same for the passing run


def nearest(
    document: Document, violations: Sequence[Violation], *, try_document: TryDocument = try_document
) -> Nearest | None:
    """The smallest change found that makes a failing document pass; None if no change that was tried does."""
    for change, other in neighbours(document):
        if _passes(other, try_document):
            return _compared(document, other, change, violations)
    return None


def needed(document: Document, *, try_document: TryDocument = try_document) -> list[str]:
    """The faults that the failure needs, in words: the document passes if any one of them is removed."""
    steps = document.get("chaos") or []
    return [
        named(steps, index) for index in range(len(steps)) if _passes(without(document, ("chaos", index)), try_document)
    ]


def _shifted(document: Document, nudge_ms: int) -> Iterator[tuple[str, Document]]:
    """The document with each time of its schedule moved by this much, in both directions."""
    steps = document.get("chaos") or []
    for index, step in enumerate(steps):
        for key, (verb, more, less) in SHIFTS.items():
            if key not in step or ".." in step[key]:
                continue
            for sign, direction in ((1, more), (-1, less)):
                moved_ns = duration_ns(step[key]) + sign * nudge_ms * MS
                if moved_ns >= (key == "for"):
                    change = f"with {named(steps, index)} {verb} {nudge_ms} ms {direction}"
                    yield change, replaced(document, ("chaos", index, key), duration_text(moved_ns))


def neighbours(document: Document) -> Iterator[tuple[str, Document]]:
    """Yield (description, changed document): growing shifts of a short schedule, removed faults, other seeds."""
    steps = document.get("chaos") or []
    if len(steps) <= MOST_SHIFTED:
        for nudge_ms in NUDGES_MS:
            yield from _shifted(document, nudge_ms)
    for index in range(len(steps)):
        yield f"without {named(steps, index)}", without(document, ("chaos", index))
    for seed in range(1, OTHER_SEEDS + 1):
        if seed != document["seed"]:
            yield f"with seed {seed} instead of {document['seed']}", {**document, "seed": seed}


def named(steps: list[dict[str, Any]], place: int) -> str:
    """A step in words: "the partition". If ambiguous, with its time: "the crash of n1 at 20.5 ms"."""
    step, fault = steps[place], _name(steps[place])
    if fault_of(step) is None and "name" in step:
        return f"the step {step['name']}"
    settings = step.get("with" if "fault" in step else fault)
    nodes = settings.get("nodes") if isinstance(settings, dict) else None
    noun = f"{noun_of(fault)} of {' and '.join(nodes)}" if isinstance(nodes, list) else noun_of(fault)
    alike = [other for other in range(len(steps)) if _name(steps[other]) == fault]
    if len(alike) == 1:
        return f"the {noun}"
    if "at" in step and sum(begins_ns(steps[other]) == begins_ns(step) for other in alike) == 1:
        return f"the {noun} at {begins_ns(step) / MS:.1f} ms"
    return f"the {noun} in the {NTH[place]} step" if place < len(NTH) else f"the {noun} in step {place + 1}"


def _name(step: dict[str, Any]) -> str:
    """A step's name: that of its fault, or the class name of a user's fault."""
    return short_name(step["fault"]) if "fault" in step else fault_of(step) or "block"


def _passes(document: Document, judge: TryDocument) -> bool:
    try:
        return not judge(document, with_digest=False).violated
    except InvalidFile, SeveralRuns:
        return False


def _compared(document: Document, other: Document, change: str, violations: Sequence[Violation]) -> Nearest:
    failing, passing = plan_of(document), plan_of(other)
    execution = execution_of(failing)
    failing_events, passing_events = comparable_events(execution, execution_of(passing), violations)
    return Nearest(
        change=change,
        document=other,
        shared=shared_steps(failing, passing),
        here=first_missing(failing_events, passing_events),
        there=first_missing(passing_events, failing_events),
    )


def first_missing(told: list[StoryLine], other: list[StoryLine]) -> str:
    """The first line of one run that the other run lacks; "" if there is none."""
    texts = {line.text for line in other}
    return next((f"{line.time_ns / MS:.1f} ms  {line.text}" for line in told if line.text not in texts), "")


def shared_steps(here: Plan, there: Plan) -> int:
    """How many steps and calls of nodes two runs have in common before they diverge."""
    with tempfile.TemporaryDirectory(prefix="splitbrain-parting-") as name:
        paths = []
        for index, plan in enumerate((here, there)):
            folder = Path(name) / str(index)
            folder.mkdir()
            with contextlib.suppress(Exception):  # an exception in a node ends the run and its trace
                runner.run_plan(plan, folder, watch=lambda _: None, trace=folder / "trace")
            paths.append(folder / "trace")
        divergence = first_divergence(*paths)
    return 0 if divergence is None else divergence.number
