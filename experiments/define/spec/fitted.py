"""Builds a file's fault schedule, fitting its mixes to the cluster and to the systems' fault models.

A step of a mix that exceeds the system's fault model is left out, or its numbers are clipped. So is a step whose target
the cluster lacks, such as the minority of two servers. The file's own steps are never changed.
"""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from splitbrain.actors.settings import targets_in
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.targets import is_known
from splitbrain.chaos.tolerance import Tolerance
from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.spec.file_model import FileModel
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import (
    ChosenSystem,
    chosen,
    fault_of_step,
    model_of,
    settings_of,
    systems_of,
    topology_of,
)
from splitbrain.experiments.define.spec.problem import Path

ALL = ("all", "majority", "random majority")  # targets that always mean more than a minority
ON = " on "
NO_TARGET = "since the cluster has no such servers (a minority needs a service of 3 or more)"


class Fitted(NamedTuple):
    """A step of a mix, fitted to a system."""

    step: Any  # None: it is left out
    clipped: tuple[str, ...] = ()  # descriptions of the values that were reduced


def fit(step: Any, systems: Iterable[ChosenSystem], *, beyond: bool = False) -> Fitted:
    """Limit a step of a mix to what each of these systems with its settings claims to survive.

    Args:
        beyond: leave out only faults that a system does not support at all.
    """
    names = chosen(step, FAULTS)
    if not names:
        return Fitted(step, ())
    clipped: list[str] = []
    for system in systems:
        fitted = _fit(step, names[0], system.tolerance(beyond=beyond))
        if fitted.step is None:
            return fitted
        step = fitted.step
        clipped += fitted.clipped
    return Fitted(step, tuple(clipped))


def _fit(step: Any, name: str, tolerance: Tolerance) -> Fitted:
    model: FileModel = getattr(step, f"{name}_")
    fault = settings_of(FAULTS[name], model)
    if not tolerance.admits(name, fault):
        return Fitted(None)
    clipped = []
    for bound in tolerance.bounds(name):
        value = getattr(model, bound.field)
        if abs(value) > bound.most:
            most = type(value)(bound.most if value > 0 else -bound.most)
            model = model.model_copy(update={bound.field: most})
            clipped.append(f"{name} {bound.field} from {value:g} to {most:g}, since {bound.because}")
    step = step.model_copy(update={f"{name}_": model})
    most_down = tolerance.most_down()
    if most_down is None or not fault.takes_down:
        return Fitted(step, tuple(clipped))
    if most_down < 1 or set(getattr(model, "nodes", None) or ()) & set(ALL):
        return Fitted(None)
    if not isinstance(step.max_affected, int) or step.max_affected > most_down:
        step = step.model_copy(update={"max_affected": most_down})
        clipped.append(f"{name} to {most_down} down at once, since it claims to survive no more")
    return Fitted(step, tuple(clipped))


def missing_target(step: Any, topology: Topology | None) -> str | None:
    """A step of a mix as "FAULT on TARGET", if no server of this cluster can be that target; else None."""
    for name in chosen(step, FAULTS):
        for _, word in targets_in(settings_of(FAULTS[name], model_of(step, name))):
            if topology is not None and not is_known(word, topology):
                return f"{name}{ON}{word}"
    return None


class Schedule(NamedTuple):
    """A file's `chaos` in one form, whether it is written as a list, a mapping or the name of a mix."""

    steps: list[tuple[Path, Any]]  # (its path in the file, the step)
    steady: Any  # a SteadyFile, or None
    stop_when: list[str]
    left_out: list[
        str
    ]  # faults of mixes that don't fit the system or the fabric, and those that `missing_target` names
    clipped: list[str]  # descriptions of the values that were reduced to fit the system


def schedule_of(file: ExperimentFile, fabric: str = SIMULATOR) -> Schedule:
    """The chaos of a file: its own steps, then those of its mixes. Raises LookupError for an unknown mix."""
    if isinstance(file.chaos, list):
        return Schedule([(("chaos", index), step) for index, step in enumerate(file.chaos)], None, [], [], [])
    steps: list[tuple[Path, Any]] = [(("chaos", "steps", index), step) for index, step in enumerate(file.chaos.steps)]
    systems, beyond = valid_systems(file), file.chaos.beyond_fault_model
    schedule = Schedule(steps, file.chaos.steady_state, file.chaos.stop_when, [], [])
    topology = topology_of(file) if file.chaos.mixes else None
    for name in file.chaos.mixes:
        from splitbrain.experiments.define.spec import mixes  # lazy: few files name one

        for index, step in enumerate(mixes.load(name)):
            fitted = fit(step, systems, beyond=beyond)
            if fitted.step is None or any(map(FABRIC_TABLE[fabric].why_unsupported, chosen(step, FAULTS))):
                schedule.left_out.extend(chosen(step, FAULTS))
            elif (missing := missing_target(step, topology)) is not None:
                schedule.left_out.append(missing)
            else:
                # A target may still match no node at times, such as the leader during an election.
                steps.append((("chaos", name, index), fitted.step.model_copy(update={"allow_empty": True})))
                schedule.clipped.extend(fitted.clipped)
    return schedule


def why_left_out(left_out: Iterable[str], systems: str, fabric: str = SIMULATOR) -> Iterator[str]:
    """Explain `Schedule.left_out` in up to three lines. `systems`: the systems' names, as text."""
    faults = list(dict.fromkeys(left_out))
    row = FABRIC_TABLE[fabric]
    if refused := [fault for fault in faults if ON not in fault and row.why_unsupported(fault) is not None]:
        yield f"left out, since it can't be injected on {row.title}: {', '.join(refused)}"
    if beyond := [fault for fault in faults if ON not in fault and fault not in refused]:
        yield f"left out, since {systems} can't do it or does not claim to survive it: {', '.join(beyond)}"
    if missing := [fault for fault in faults if ON in fault]:
        yield f"left out, {NO_TARGET}: {', '.join(missing)}"


def every_step(schedule: Schedule) -> Iterator[tuple[Path, Any]]:
    """All steps with their paths, those inside blocks too."""
    for path, step in schedule.steps:
        yield from steps_within(path, step)


def steps_within(path: Path, step: Any) -> Iterator[tuple[Path, Any]]:
    """A step and those inside it, with their paths."""
    stack = [(path, step)]
    while stack:
        path, step = stack.pop()
        yield path, step
        for block in ("together", "sequence", "one_of"):
            children = enumerate(getattr(step, block) or ())
            stack += reversed([((*path, block, index), child) for index, child in children])


def has_endless_fault(step: Any) -> bool:
    """Whether a valid step is or contains a fault that has no `for` or `until`, and does not end by itself."""
    for _, inner in steps_within((), step):
        if (inner.fault or chosen(inner, FAULTS)) and inner.for_ is None and inner.until is None:
            fault = fault_of_step(inner)
            if not (fault.is_momentary or fault.ends_with_its_moves):
                return True
    return False


def valid_systems(file: ExperimentFile) -> tuple[ChosenSystem, ...]:
    """The systems that a file's chaos is fitted to; () if a system is invalid, which other checks report."""
    try:
        return tuple(systems_of(file).values())
    except AttributeError, ValueError:
        return ()
