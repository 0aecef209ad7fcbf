"""Builds the step records of a recording whose events name faults, but lack the keys of their steps."""

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.judge.expanded_steps import ExpandedStep, expanded_steps
from splitbrain.experiments.results.judge.shortfalls import of_skip
from splitbrain.experiments.results.judge.unreached_steps import why_unreached
from splitbrain.experiments.results.store.summary import StepRecord


def unkeyed_records(plan: Plan, recording: Recording) -> tuple[StepRecord, ...]:
    """A record for each skip, and for each step whose fault no event names."""
    steps = expanded_steps(plan)
    optional_faults = {expanded.step.name for expanded in steps if _may_fall_short(expanded)}
    records = []
    for skip in recording.skipped:
        is_optional = skip.fault in optional_faults and not skip.error
        records.append(of_skip(skip).as_record("", skip.fault, written=1, injected=0, is_optional=is_optional))
    named = {fault.fault for fault in recording.faults} | {skip.fault for skip in recording.skipped}
    for expanded in steps:
        fault, is_optional = expanded.step.name, _may_fall_short(expanded)
        if expanded.step.fault and fault not in named:
            why = why_unreached(expanded, plan, recording, missed={}, awaited={}, is_undrawn=expanded.is_by_chance)
            records.append(
                why.as_record(expanded.place, fault, written=expanded.due, injected=0, is_optional=is_optional)
            )
    return tuple(records)


def _may_fall_short(expanded: ExpandedStep) -> bool:
    """By the schedule alone, since the events don't show which turns were this step's."""
    return expanded.is_by_chance or expanded.step.allow_empty
