"""Saves a failing order as an experiment file, with its story in the header."""

import textwrap
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from splitbrain.actors.settings import SECOND
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.counterexample import file
from splitbrain.experiments.counterexample.causal_story import causal_story
from splitbrain.experiments.orders.run import OrderRun, Subject
from splitbrain.experiments.run.trial import Trial, plan_of, try_plan
from splitbrain.experiments.spec.order import written
from splitbrain.experiments.spec.setting_text import duration_text

TIMED_KEYS = ("chaos", "warm_up", "crash_points", "expect", "metrics", "hunt", "variants", "matrix", "repeat", "claim")
"""The keys of a file that an order replaces, or that make no sense with one."""


def ordered(document: Mapping[str, Any], checks: Sequence[Any]) -> dict[str, Any]:
    """A document with an empty order in place of its faults, and with these entries under `check`."""
    kept = {key: value for key, value in document.items() if key not in TIMED_KEYS}
    return kept | {"check": list(checks), "order": []}


def document_of(base: Mapping[str, Any], subject: Subject, seed: int, steps: Sequence[OrderStep]) -> dict[str, Any]:
    """The document of one run. `base` comes from `ordered`, and `subject` is made of it."""
    end_ns = 0
    with OrderRun(subject, seed) as run:
        try:
            run.start()
            run.follow(steps)
        finally:
            end_ns = run.loop.now_ns
    duration = duration_text(duration_ns_for(end_ns))
    head = {key: value for key, value in base.items() if key != "order"}
    return head | {"seed": seed, "duration": duration, "order": [written(step, subject.topology) for step in steps]}


def duration_ns_for(end_ns: int) -> int:
    """A `duration` in whole seconds that does not cut off an order which ends at this time."""
    return (end_ns // SECOND + 2) * SECOND


def save_order(document: Mapping[str, Any], path: Path, *, violation: str, origin: str) -> Trial:
    """Run a document with an order as `splitbrain run` would, and save it if it shows the violation.

    Args:
        origin: sentences for the header that say how it was found and shrunk.

    Raises: OSError.
    """
    trial = try_plan(plan_of(document))
    if violation in trial.violated:
        head = file.comments_of(_head(document, trial, path, violation, origin))
        path.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(path, (head + file.finding_yaml(document)).encode())
    return trial


def _head(document: Mapping[str, Any], trial: Trial, path: Path, violation: str, origin: str) -> Iterator[str]:
    yield from file.verdict_lines(dict(document), violation, trial.reasons[violation])
    yield file.STORY
    yield from causal_story(plan_of(document), trial.violations.get(violation, ()))
    yield ""
    yield "Each step of `order` below is a delivery, a timer, a request or a fault. Other messages are late or lost."
    yield "To replay it (exit code 1 if it still fails, 0 if it passes):"
    yield f"  splitbrain replay {path.name}"
    yield ""
    yield from textwrap.wrap(origin, file.WIDTH)
    yield from file.mark_lines(violation, trial.digest or "")
