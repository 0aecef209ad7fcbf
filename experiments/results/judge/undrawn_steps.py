"""Finds the steps that chance has passed over. A run need not have them, unless it ended before their draw."""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from splitbrain.chaos.schedule import Step, every_step
from splitbrain.cluster.journal import FaultSkipped
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.judge.expanded_steps import ExpandedStep
from splitbrain.experiments.results.judge.unreached_steps import WHOLE_SCHEDULE


def undrawn_keys(
    steps: Sequence[ExpandedStep], plan: Plan, recording: Recording, missed: Mapping[str, FaultSkipped]
) -> set[str]:
    """The keys of the steps against which a draw has gone.

    Args:
        steps: all of the plan, blocks too.
        missed: the run's `missed_turns`.
    """
    children: dict[str, set[str]] = defaultdict(set)
    for expanded in steps:
        if expanded.step is not expanded.top:
            children[expanded.keys[-2]].add(expanded.key)
    recorded = {fault.key for fault in recording.faults}
    recorded |= {skip.key for skip in recording.skipped if skip.cause != "unseen"}
    begun = {key for expanded in steps if expanded.key in recorded for key in expanded.keys}
    passed_over: set[str] = set()
    for expanded in steps:
        step, key = expanded.step, expanded.key
        if key in missed and missed[key].cause == "chance" and step.probability > 0:
            passed_over.add(key)
        is_random_top = step is expanded.top and expanded.is_at_random_times
        if is_random_top and key not in begun and _may_have_no_turn(step, plan, recording):
            passed_over.add(key)
        if step.one_of:
            may_have_waited = not all(map(_has_fault, step.one_of)) and _may_have_begun(expanded, plan, missed)
            if key in begun or may_have_waited:
                passed_over |= children[key] - begun
    return {expanded.key for expanded in steps if not passed_over.isdisjoint(expanded.keys)}


def _may_have_no_turn(top: Step, plan: Plan, recording: Recording) -> bool:
    """Whether only bad luck has kept a step at random times from beginning.

    With `random`, its mean time must fit into the run, and the run must have tested some other fault.
    """
    if top.between_ns is None:  # it comes after a step that chance decides
        return True
    end_ns = min(plan.duration_ns, top.end_ns or plan.duration_ns)
    return bool(recording.faults) and (top.start_ns or 0) + top.between_ns <= end_ns


def _has_fault(step: Step) -> bool:
    return any(inner.fault for inner in every_step([step]))


def _may_have_begun(expanded: ExpandedStep, plan: Plan, missed: Mapping[str, FaultSkipped]) -> bool:
    """Whether the outermost block of a step may have begun. A wait that it has drawn leaves no record."""
    top = expanded.top
    first_ns = next((time_ns for time_ns in (top.at_ns, top.start_ns, top.every_ns) if time_ns is not None), 0)
    return first_ns < plan.duration_ns and WHOLE_SCHEDULE not in missed and expanded.top_key not in missed
