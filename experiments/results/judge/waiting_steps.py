"""Finds the steps that waited for a stuck server (see `failed_starts.py`) when the run ended."""

from collections.abc import Mapping

from splitbrain.chaos.schedule import names_in
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.judge.expanded_steps import ExpandedStep, expanded_steps
from splitbrain.experiments.results.judge.failed_starts import NOT_BACK, Stuck
from splitbrain.experiments.results.judge.shortfalls import SettingsByKey, awaited_by


def awaited_by_steps(plan: Plan, recording: Recording, settings: SettingsByKey, stuck: Stuck) -> dict[str, Stuck]:
    """By key, the stuck servers for which a step waited at the run's end, itself or behind other steps."""
    steps = {expanded.key: expanded for expanded in expanded_steps(plan)}
    awaited: dict[str, Stuck] = {}
    for fault in recording.faults:
        is_unfinished = recording.fault_end_ns(fault) >= recording.asked_until_ns
        if is_unfinished and (servers := awaited_by(fault, recording, settings.get(fault.key, {}), stuck)):
            awaited[fault.key] = servers
    begun = {fault.key for fault in recording.faults} | {skip.key for skip in recording.skipped}
    for key, expanded in steps.items():
        is_due = expanded.step.at_ns is not None and expanded.step.at_ns < plan.duration_ns
        if is_due and expanded.step.fault and key not in begun:  # a fault may wait until no server is starting
            awaited[key] = {node: what for node, what in stuck.items() if what == NOT_BACK}
    return _with_steps_behind(awaited, steps)


def _with_steps_behind(directly: Mapping[str, Stuck], steps: Mapping[str, ExpandedStep]) -> dict[str, Stuck]:
    """Add the steps that wait for a waiting step, each with the servers that hold up that one."""
    awaited = dict(directly)
    unvisited = [key for key in awaited if awaited[key]]
    while unvisited:
        held = unvisited.pop()
        for key, expanded in steps.items():
            if key not in awaited and _waits_for(expanded, steps[held], steps):
                awaited[key] = awaited[held]
                unvisited.append(key)
    return awaited


def _waits_for(expanded: ExpandedStep, other: ExpandedStep, steps: Mapping[str, ExpandedStep]) -> bool:
    """Whether a step can't end before another: it is `after` that one, a block around it, or in a sequence with it."""
    if other.step.label in names_in(expanded.top.after):
        return True
    shared = [key for key in expanded.keys if key in other.keys]
    if not shared:
        return False
    innermost = shared[-1]
    if innermost == other.key:  # it is inside the other
        return False
    return innermost == expanded.key or not steps[innermost].step.together
