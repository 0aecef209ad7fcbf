"""Finds expectations on the phase of a fault that the schedule lacks.

They are warnings, because `--set` and searches replace a file's schedule, and keep its expectations.
"""

from collections.abc import Iterator

from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec.fitted import every_step, schedule_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import chosen
from splitbrain.experiments.define.spec.problem import Finding
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metrics.phases import MEASURED, PHASES, phase_of

REPEATS = [str(number) for number in range(1, MEASURED + 1)]


def unknown_phases(file: ExperimentFile, variant: str | None) -> Iterator[Finding]:
    """A warning for each label of a phase that can have no value in this variant of a valid file."""
    for number, line in enumerate(map(expect.parse, file.expect)):
        if line.variants and variant not in line.variants:
            continue
        for reference in line.references:
            parts = phase_of(reference.name + reference.labels)
            if parts is None or parts.phase not in PHASES or reference.variant not in (None, variant):
                continue
            if problem := _problem(parts.fault, file):
                yield ("expect", number), f"{parts.name} has no value: {problem}"


def _problem(label: str, file: ExperimentFile) -> str:
    name, sign, repeat = label.partition("#")
    names = dict.fromkeys(name for name, _ in fault_labels(file))
    if name not in names:
        return f"no fault is called {name!r}; the schedule has {', '.join(names) or 'none'}"
    if sign and repeat not in REPEATS:
        return f"write {name} for all injections, or one of {name}#1 to {name}#{MEASURED}"
    return ""


def fault_labels(file: ExperimentFile) -> Iterator[tuple[str, str]]:
    """The name and the kind of each fault of a valid file, as the labels of metrics have them."""
    for _, step in every_step(schedule_of(file)):
        for kind in [short_name(step.fault)] if step.fault else chosen(step, FAULTS):
            yield step.name or kind, kind
