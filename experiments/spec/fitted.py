"""The chaos of a file, with its mixes fitted to the faults that its system claims to survive.

A step of a mix that exceeds the system's fault model is left out, or its numbers are clipped. The file's own steps are
never changed.
"""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.spec import mixes
from splitbrain.experiments.spec.file_model import FileModel
from splitbrain.experiments.spec.models import ExperimentFile
from splitbrain.experiments.spec.parts import ChosenSystem, chosen, settings_of, systems_of
from splitbrain.experiments.spec.problem import Path

ALL = ("all", "majority", "random majority")  # targets that always mean more than a minority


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
    clipped: list[str] = []
    for system in systems if names else ():
        fitted = _fit(step, names[0], system, beyond=beyond)
        if fitted.step is None:
            return fitted
        step = fitted.step
        clipped += fitted.clipped
    return Fitted(step, tuple(clipped))


def _fit(step: Any, name: str, system: ChosenSystem, *, beyond: bool) -> Fitted:
    kind, settings = system.kind, system.settings
    model: FileModel = getattr(step, f"{name}_")
    fault = settings_of(FAULTS[name], model)
    if fault.lacks(kind) is not None or (name in kind.beyond_model and not beyond):
        return Fitted(None)
    if beyond:
        return Fitted(step)
    clipped = []
    for bound in kind.bounds(settings):
        value = getattr(model, bound.field) if bound.fault == name else 0
        if abs(value) > bound.most:
            most = type(value)(bound.most if value > 0 else -bound.most)
            model = model.model_copy(update={bound.field: most})
            clipped.append(f"{name} {bound.field} from {value:g} to {most:g}, since {bound.because}")
    step = step.model_copy(update={f"{name}_": model})
    most_down = kind.most_down(settings)
    if most_down is None or not fault.takes_down:
        return Fitted(step, tuple(clipped))
    if most_down < 1 or set(getattr(model, "nodes", None) or ()) & set(ALL):
        return Fitted(None)
    if step.max_affected is None or step.max_affected == "all" or step.max_affected > most_down:
        step = step.model_copy(update={"max_affected": most_down})
        clipped.append(f"{name} to {most_down} down at once, since it claims to survive no more")
    return Fitted(step, tuple(clipped))


class Schedule(NamedTuple):
    """The chaos of a file, however it is written."""

    steps: list[tuple[Path, Any]]  # (its path in the file, the step)
    steady: Any  # a SteadyFile, or None
    stop_when: list[str]
    left_out: list[str]  # faults of mixes that the system can't do or does not claim to survive
    clipped: list[str]  # descriptions of the values that were reduced to fit the system


def schedule_of(file: ExperimentFile) -> Schedule:
    """The chaos of a file: its own steps, then those of its mixes. Raises LookupError for an unknown mix."""
    if isinstance(file.chaos, list):
        return Schedule([(("chaos", place), step) for place, step in enumerate(file.chaos)], None, [], [], [])
    steps: list[tuple[Path, Any]] = [(("chaos", "steps", place), step) for place, step in enumerate(file.chaos.steps)]
    systems, beyond = bearing(file), file.chaos.beyond_fault_model
    found = Schedule(steps, file.chaos.steady_state, file.chaos.stop_when, [], [])
    for name in file.chaos.mixes:
        for place, step in enumerate(mixes.load(name)):
            fitted = fit(step, systems, beyond=beyond)
            if fitted.step is None:
                found.left_out.extend(chosen(step, FAULTS))
            else:
                # A mix is for any cluster: its targets may not exist in this one, such as another region.
                steps.append((("chaos", name, place), fitted.step.model_copy(update={"allow_empty": True})))
                found.clipped.extend(fitted.clipped)
    return found


def every_step(schedule: Schedule) -> Iterator[tuple[Path, Any]]:
    """All steps with their paths, those inside blocks too."""
    waiting = list(reversed(schedule.steps))
    while waiting:
        path, step = waiting.pop()
        yield path, step
        for block in ("together", "sequence", "one_of"):
            children = enumerate(getattr(step, block) or ())
            waiting += reversed([((*path, block, place), child) for place, child in children])


def bearing(file: ExperimentFile) -> tuple[ChosenSystem, ...]:
    """The systems that a file's chaos is fitted to; () if a system is invalid, which other checks report."""
    try:
        return tuple(systems_of(file).values())
    except (AttributeError, ValueError):
        return ()
