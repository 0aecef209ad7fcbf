"""Saves a failing order as an experiment file, with its story in the header."""

import textwrap
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from splitbrain.actors.settings import SECOND
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.define.spec.finding_header import WIDTH
from splitbrain.experiments.define.spec.order import written
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.run.trial import Trial, plan_of, try_plan
from splitbrain.experiments.tools.search.counterexample.explanation import TO_REPLAY, command_row, explained
from splitbrain.experiments.tools.search.counterexample.finding import (
    write_finding,
)
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject

ORDER = "Each step of `order` below is a delivery, a timer, a request or a fault. Other messages are late or lost."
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
    order = [written(run.order.by_function(step), subject.topology) for step in steps]
    return head | {"seed": seed, "duration": duration, "order": order}


def duration_ns_for(end_ns: int) -> int:
    """A `duration` in whole seconds that does not cut off an order which ends at this time."""
    return (end_ns // SECOND + 2) * SECOND


def timed_path(path: Path) -> Path:
    """Where a hunt keeps the timed run that it has turned into the order at `path`."""
    return path.parent / "timed" / path.name


def save_order(document: Mapping[str, Any], path: Path, *, violation: str, origin: str) -> Trial:
    """Run a document with an order as `splitbrain run` would, and save it if it shows the violation.

    Args:
        origin: sentences for the header that say how it was found and shrunk.

    Raises: OSError.
    """
    trial = try_plan(plan_of(document))
    if violation in trial.violated:
        header = explained(
            dict(document),
            violation,
            trial.reasons[violation],
            notes=(ORDER, TO_REPLAY, command_row("replay", path), "", *textwrap.wrap(origin, WIDTH)),
            violations=trial.violations.get(violation, ()),
            digest=trial.digest,
        )
        write_finding(path, header, document)
    return trial
