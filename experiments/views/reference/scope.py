"""The part of the reference that applies to one experiment or system, for `list metrics NAME` and `explain --for`."""

import os
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from splitbrain.actors.message import Event
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import Workload
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec.catalogue import CATALOG, experiment_file, names_of_experiments
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.fitted import every_step, schedule_of
from splitbrain.experiments.define.spec.load import load_spec, spec_of
from splitbrain.experiments.define.spec.models import ExperimentFile, checks_of
from splitbrain.experiments.define.spec.parts import chosen, systems_of, workloads_of
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.define.spec.systems import recorded_events
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import comes_near
from splitbrain.experiments.views.reference import glossary
from splitbrain.experiments.views.reference.glossary import Term


class Scope(NamedTuple):
    """The built-in names that apply to an experiment or a system, by their kind."""

    systems: set[str]
    workloads: set[str]
    metrics: set[str]

    def narrow(self, entries: Iterable[Term]) -> list[Term]:
        """Drop the other systems, workloads and metrics, and the meanings that a key has only in those."""
        names = {"system": self.systems, "workload": self.workloads, "metric": self.metrics}
        others = (SYSTEMS.keys() | WORKLOADS.keys()) - self.systems - self.workloads
        kept: list[Term] = []
        for entry in entries:
            if entry.kind == "key":
                kept += glossary.keys([entry.name], without=others)
            elif entry.kind not in names or entry.name in names[entry.kind]:
                kept.append(entry)
        return kept


def scope_of(name: str) -> Scope:
    """The scope of a built-in system, a built-in experiment or a file. Raises BadRequest or InvalidFile.

    A few names, such as `outbox`, belong to both a system and an experiment. The scope then covers both.
    """
    scope = _of_system(name) if name in SYSTEMS else Scope(set(), set(), set())
    # A user's file that is named like a system, such as the program `etcd`, is not meant.
    path = CATALOG / f"{name}.yaml" if name in SYSTEMS else experiment_file(Path(name))
    if os.path.isfile(path):
        _add_files(scope, _files_of(path))
    elif name not in SYSTEMS:
        near = comes_near(name, [*SYSTEMS, *names_of_experiments()])
        advice = f"did you mean {' or '.join(near)}?" if near else "see `splitbrain list systems` or `list experiments`"
        raise BadRequest(f"{name} is not a system, an experiment or a file; {advice}")
    return scope


def parts_of(path: Path) -> list[Term]:
    """The built-in systems, workloads, faults and checkers that an experiment uses. Raises InvalidFile."""
    systems: set[str] = set()
    workloads: set[str] = set()
    faults: set[str] = set()
    checkers: set[str] = set()
    for file in _files_of(path):
        systems.update(system.name for system in systems_of(file).values())
        workloads.update(workload.name for workload in workloads_of(file))
        for _, step in every_step(schedule_of(file)):
            faults.update(chosen(step, FAULTS))
        checkers.update(split_check_name(check)[0] for check in checks_of(file))
    return [
        *glossary.systems(systems),
        *glossary.workloads(workloads),
        *glossary.faults(faults),
        *glossary.checkers(checkers),
    ]


def _files_of(path: Path) -> list[ExperimentFile]:
    """An experiment as each of its designs and scenarios sees it."""
    return [point.file for point in load_spec(path).points]


def _add_files(scope: Scope, files: Iterable[ExperimentFile]) -> None:
    for file in files:
        systems, workloads = systems_of(file).values(), workloads_of(file)
        events = {event for system in systems for event in recorded_events(system.kind, file.record)}
        model = checks_of(file).get("linearizable", {}).get("model")
        scope.systems.update(system.name for system in systems)
        scope.workloads.update(workload.name for workload in workloads)
        scope.metrics.update(_metrics(events, [workload.kind for workload in workloads], model))


def _of_system(name: str) -> Scope:
    # A workload that declares no functions, such as `manual`, would make every metric apply.
    workloads = {workload: kind for workload, kind in WORKLOADS.items() if kind.functions and _accepts(name, workload)}
    metrics = _metrics(set(SYSTEMS[name].events), list(workloads.values()))
    return Scope(systems={name}, workloads=set(workloads), metrics=set(metrics))


def _accepts(system: str, workload: str) -> bool:
    """Whether the validator has no objection to this workload. It may still miss the system's required settings."""
    document = {"name": "trial", "cluster": {"nodes": 3}, "system": system, "workload": workload, "duration": "10s"}
    try:
        spec_of(tree_of(document, system), Path(system), {})
    except InvalidFile as error:
        return not any(problem.path.startswith("workload") for problem in error.problems)
    return True


def _metrics(events: set[type[Event]], workloads: list[type[Workload]], model: str | None = None) -> Iterator[str]:
    """The metrics that can have a value with these events and workloads. `model` replaces those of the workloads."""
    for metric in METRICS.values():
        needs_workload = metric.models or metric.functions
        has_workload = any(metric.fits(model or workload.model, workload.functions) for workload in workloads)
        if metric.is_told(events) and (has_workload or not needs_workload):
            yield metric.name
