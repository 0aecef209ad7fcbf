"""Whether a run has followed its file. A counterexample that passes without doing so says nothing about its bug."""

from collections import Counter

import msgspec

from splitbrain.chaos.target_resolver import plain_reason
from splitbrain.cluster.sim.order import Order
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec.order import written
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line


class Unfollowed(msgspec.Struct, frozen=True):
    """How much of an order or a schedule has happened."""

    taken: int  # steps of the order, or faults that were injected
    total: int
    reason: str  # these numbers, and the first that did not happen


def unfollowed(plan: Plan, order: Order | None, recording: Recording) -> Unfollowed | None:
    """What a finished run has left out; None if nothing. `order` is None if none began."""
    if plan.order is None:
        return _of_schedule(plan, recording)
    taken, total = 0 if order is None else order.followed, len(plan.order)
    if taken == total:
        return None
    if order is None:
        why = "the run ended before step `order_after`"
    elif order.skipped:
        keys = written(plan.order[order.skipped[0]], recording.topology)
        step = one_line(", ".join(f"{key}: {value}" for key, value in keys.items()))
        why = f"the first impossible one is step {order.skipped[0] + 1}, {{{step}}}"
    else:
        why = f"the run ended before step {taken + 1}"
    return Unfollowed(taken, total, f"it took {taken:,} of {counted(total, 'step')}; {why}")


def _of_schedule(plan: Plan, recording: Recording) -> Unfollowed | None:
    by_chance = {step.name for step in plan.chaos if step.probability < 1}
    missed = [
        f"{skipped.fault} at {skipped.planned_ns / 1e9:.3f} s was skipped ({plain_reason(skipped)})"
        for skipped in recording.skipped
        if skipped.error or skipped.fault not in by_chance
    ]
    # A stored run may have no record of a step that waited for its condition until the end.
    recorded = Counter(one.fault for one in recording.faults) + Counter(one.fault for one in recording.skipped)
    for step in sorted(plan.chaos, key=lambda step: step.when is not None):
        recorded[step.name] -= 1
        if step.fault and step.when and recorded[step.name] < 0:
            missed.append(f"{step.name} waited in vain for `{step.when}`")
    if not missed:
        return None
    taken = len(recording.faults)
    total = taken + len(missed)
    return Unfollowed(taken, total, f"it injected {taken:,} of {counted(total, 'fault')}; {one_line(missed[0])}")
