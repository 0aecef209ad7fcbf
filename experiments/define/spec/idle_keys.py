"""Finds the keys of a step that its fault or its block ignores. Each is a warning."""

from collections.abc import Iterator
from typing import Any

from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.rollout import Rollout
from splitbrain.chaos.schedule import names_in
from splitbrain.experiments.define.spec.fitted import every_step, has_endless_fault, schedule_of, steps_within
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import chosen
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.define.spec.warning_table import Named, Warn


def idle_keys(file: ExperimentFile) -> Iterator[Named]:
    """The warnings for the steps that a valid file has itself, without those of its mixes."""
    steps = {path: step for path, step in every_step(schedule_of(file)) if not _is_in_mix(path)}
    awaited = {name for step in steps.values() for name in names_in(step.after)}
    is_hunted = "hunt" in file.model_fields_set  # a hunt draws its own times and lengths
    for path, step in steps.items():
        yield from Warn.IDLE_STEP.of(_of_other_steps(path, step))
        if not is_hunted:
            yield from Warn.STEP_TIMES.of(_of_heal(path, step))
            if step.every and step.start is not None and step.count == 1:
                yield Warn.STEP_TIMES.at(path, "with count: 1 it begins only at its start; write at, or a higher count")
            if not _is_awaited(path, steps, awaited):
                yield from Warn.STEP_TIMES.of(_of_delay(path, step))


def _is_in_mix(path: Path) -> bool:
    return isinstance(path[1], str) and path[1] != "steps"


def _is_fault(step: Any) -> bool:
    return bool(step.fault or chosen(step, FAULTS))


def _has_fault(step: Any) -> bool:
    return any(_is_fault(inner) for _, inner in steps_within((), step))


def _of_other_steps(path: Path, step: Any) -> Iterator[Finding]:
    """Find keys that only another kind of step reads."""
    if step.with_ and not _is_fault(step):
        yield (*path, "with"), "it has no effect on a block or a wait; write it beside the fault"
    if step.allow_empty and not _has_fault(step):
        yield (*path, "allow_empty"), "it has no effect on a wait; write it beside the fault"
    for name in chosen(step, FAULTS):
        if isinstance(step.max_affected, int) and not (FAULTS[name].takes_down or issubclass(FAULTS[name], Rollout)):
            yield (*path, "max_affected"), f"the limit on servers that are down never skips {name}; leave this out"


def _of_heal(path: Path, step: Any) -> Iterator[Finding]:
    if step.random is None or step.random.heal is None:
        return
    heal_path = (*path, "random", "heal")
    if _is_fault(step):
        if isinstance(step.until, int):
            yield (*path, "until"), "random: {heal: ...} already sets the length; to stop the injections, write end"
    elif not has_endless_fault(step):
        yield heal_path, "each step here has its own end, so heal only lengthens the gaps; leave out heal, or the ends"


def _is_awaited(path: Path, steps: dict[Path, Any], awaited: set[str]) -> bool:
    """Whether anything waits for a step's end: another step, or its own next turn."""
    while path in steps:
        step = steps[path]
        is_repeated = step.repeat > 1 or (step.when and (step.count or 1) > 1)
        if step.name in awaited or (is_repeated and _has_fault(step)):
            return True
        if path[-2] == "sequence" and (*path[:-1], int(path[-1]) + 1) in steps:
            return True
        path = path[:-2]
    return False


def _of_delay(path: Path, step: Any) -> Iterator[Finding]:
    """Find the times of a step that could only delay another. In `one_of`, a wait is the choice of no fault."""
    if not _has_fault(step) and not (path[-2] == "one_of" and step.wait is not None):
        yield path, "no step waits for this one, so it delays nothing; put it before a step in a sequence"
    for name in chosen(step, FAULTS):
        ends = {("for",): step.for_, ("until",): step.until, ("random", "heal"): step.random and step.random.heal}
        for keys, value in ends.items():
            if value is not None and FAULTS[name].is_momentary:
                yield (*path, *keys), f"{name} happens at once, and is not undone; leave {keys[-1]} out"
