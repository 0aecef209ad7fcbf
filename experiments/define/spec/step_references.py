"""Checks the references of steps to one another: `after`, and the target `hit by NAME`."""

from collections.abc import Collection, Iterator, Mapping
from graphlib import CycleError, TopologicalSorter
from typing import Any

from splitbrain.actors.settings import file_key, targets_in
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.load_fault import LoadFault
from splitbrain.chaos.schedule import names_in
from splitbrain.chaos.step_hits import goes_to_all, step_named_in
from splitbrain.chaos.targets import clients_named, is_known
from splitbrain.cluster.topology import Topology
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.define.spec.fitted import Schedule, every_step, steps_within
from splitbrain.experiments.define.spec.parts import WrongSettings, chosen, fault_of_step
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.define.spec.schedule import first_time_ns
from splitbrain.experiments.text.near_words import did_you_mean


def check_references(schedule: Schedule) -> Iterator[Finding]:
    """Find references to steps that don't exist, or that can't come first."""
    steps = dict(every_step(schedule))
    named = {step.name: path for path, step in steps.items() if step.name}
    for path, step in schedule.steps:
        for name in names_in(step.after):
            if name not in named:
                yield (*path, "after"), no_such_step(name, named)
    yield from _cycle(steps, named)
    for path, step in steps.items():
        for target_path, name in hit_references(path, step):
            if name not in named:
                yield target_path, no_such_step(name, named)
            elif not any(_hits_servers(inner) for _, inner in steps_within((), steps[named[name]])):
                yield target_path, f"{name} hits no server; name a step with a fault such as kill or partition"
            elif reason := _why_not_earlier(named[name], path, steps):
                yield target_path, f"{name} {reason}"


def no_such_step(name: str, names: Collection[str]) -> str:
    hint = did_you_mean(name, names) if names else "none of them has a name: ..."
    if name in FAULTS:
        hint = f"that is a kind of fault, so add name: {name} to the step that you mean"
    return f"no step is called {name!r}; {hint}"


def hit_references(path: Path, step: Any) -> Iterator[tuple[Path, str]]:
    """The place and the NAME of each `hit by NAME` in a step's own fault."""
    for target_path, word in _targets(path, step):
        if name := step_named_in(word):
            yield target_path, name


def bare_step_names(path: Path, step: Any, names: Collection[str], topology: Topology | None) -> Iterator[Finding]:
    """Better messages for the unknown targets in a step or a block that are names of steps."""
    if not names or topology is None:
        return
    for inner_path, inner in steps_within(path, step):
        for target_path, word in _targets(inner_path, inner):
            if word in names and not is_known(word, topology) and not clients_named(word, topology):
                yield target_path, f"{word!r} is a step; for its servers write hit by {word}"


def _targets(path: Path, step: Any) -> Iterator[tuple[Path, str]]:
    faults = chosen(step, FAULTS)
    if len(faults) != (0 if step.fault else 1):
        return
    try:
        fault = fault_of_step(step)
    except NoSuchClass, WrongSettings:  # other checks report these
        return
    for field, word in targets_in(fault):
        yield (*path, faults[0] if faults else "with", file_key(field)), word


def _cycle(steps: Mapping[Path, Any], named: Mapping[str, Path]) -> Iterator[Finding]:
    awaited = {name: names_in(steps[path].after) for name, path in named.items()}
    try:
        TopologicalSorter(awaited).prepare()
    except CycleError as error:
        first, *chain = reversed(error.args[1])
        cycle = " after ".join([*chain, chain[0]])
        yield (*named[first], "after"), f"this never begins: steps wait for one another, {cycle}"


def _hits_servers(step: Any) -> bool:
    for name in chosen(step, FAULTS):
        return name != "request" and not issubclass(FAULTS[name], LoadFault) and not goes_to_all(FAULTS[name])
    return step.fault is not None


def _why_not_earlier(source: Path, path: Path, steps: Mapping[Path, Any]) -> str | None:
    """Why the step at `source` can't have begun before the one at `path`; None if it may have."""
    if path[: len(source)] == source:
        return "is this step, or a block around it; name an earlier step"
    fork = next(index for index, part in enumerate(path) if part != source[index])
    if path[fork - 1] == "sequence" and source > path:
        return "comes later in the sequence; move this step after it"
    if path[: fork - 1] in steps:  # in one block
        return None
    source_ns, at_ns = first_time_ns(steps[source[: fork + 1]]), steps[path].at
    if source_ns is not None and at_ns is not None and (source_ns, source) > (at_ns, path):
        return f"has not begun by then; write a later time, or after: {steps[source].name}"
    return None
