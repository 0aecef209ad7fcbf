"""The outline of a run: all that a page needs to move between its steps and to find their causes."""

from collections.abc import Sequence
from typing import Any

from splitbrain.experiments.tools.debug.debugger.checks import Check
from splitbrain.experiments.tools.debug.debugger.run import CapturedRun
from splitbrain.experiments.tools.debug.debugger.step_view import undelivered

KINDS = {"message": "m", "timer": "t", "start": "s", "crash": "c", "sync": "d", "fault": "f"}


def outline_of(run: CapturedRun, checks: Sequence[Check], notes: Sequence[str]) -> dict[str, Any]:
    """The outline. The lists from `kinds` to `undelivered` have an item for each step from `first` on."""
    capture, topology = run.capture, run.topology
    steps, first = capture.window, capture.first
    return {
        "title": run.plan.title,
        "seed": str(run.plan.seed),
        "names": [topology.name(node) for node in range(len(topology.regions))],
        "servers": topology.server_count,
        "total": capture.count,
        "first": first,
        "kinds": "".join(KINDS[step.kind] for step in steps),
        "nodes": [step.node for step in steps],
        "triggers": [0 if step.trigger is None else step.trigger + first for step in steps],
        "syncs": [step.received.sync + first if step.received and step.received.sync else 0 for step in steps],
        "undelivered": [len(undelivered(step)) for step in steps],
        "before": {node: step.index + first for node, step in capture.before.items()},
        "faults": capture.fault_steps,
        "spans": list(capture.faults.spans.values()),
        "statuses": capture.faults.statuses,
        "checks": checks,
        "notes": [*notes, *(f"{note[0].upper()}{note[1:]}." for note in run.loop.notes)],
    }
