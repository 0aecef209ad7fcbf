"""Turns a fault that a caller injects into a step of the plan, with the checks that a file's steps get."""

from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

import msgspec

from splitbrain.actors.settings import file_key, settings_from, targets_in
from splitbrain.chaos.cluster_view import ClusterView
from splitbrain.chaos.conditions import is_about_logs
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.schedule import Step, every_step, fault_of
from splitbrain.chaos.target_resolver import TargetResolver
from splitbrain.chaos.targets import HOTTEST, service_named
from splitbrain.cluster.control import Control
from splitbrain.cluster.user_class import short_name
from splitbrain.experiments.define.plan import PartPlan, Plan
from splitbrain.experiments.define.plan import actors as plan_actors
from splitbrain.experiments.define.plan.partition_clients import with_partition_clients
from splitbrain.experiments.define.plan.schedule import plan_of
from splitbrain.experiments.define.spec.condition_checks import conditions_in, never_true
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.fault_support import FaultSupport
from splitbrain.experiments.define.spec.file_model import Unreadable
from splitbrain.experiments.define.spec.fitted import Schedule
from splitbrain.experiments.define.spec.limits import check_step_limits
from splitbrain.experiments.define.spec.name_checks import functions_of
from splitbrain.experiments.define.spec.parts import ChosenSystem
from splitbrain.experiments.define.spec.problem import Finding, InvalidFile
from splitbrain.experiments.define.spec.relative_paths import resolve_paths
from splitbrain.experiments.define.spec.schedule import step_model
from splitbrain.experiments.define.spec.schedule_checks import check_step
from splitbrain.experiments.define.spec.step_references import hit_references, no_such_step
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean

STEP_KEYS = ("for", "until", "name", "max_affected", "allow_empty", "with")
"""The keys of a step that a caller may give. All other keys are the fault's."""


def written_step(fault: str, target: object, keys: Mapping[str, Any]) -> dict[str, Any]:
    """A step without its time, as a file would write it. Raises BadRequest.

    Args:
        fault: its name, or path/to/file.py:ClassName.
        target: the value of the fault's first key; None: there is none.
        keys: an underscore at the end of one is dropped, because Python has no argument called `for`.
    """
    if not isinstance(fault, str):
        raise BadRequest(
            f"{fault!r} is not the name of a fault; write one such as 'crash', or 'path/to/file.py:ClassName'"
        )
    if fault not in FAULTS and ":" not in fault:
        raise BadRequest(f"there is no fault {fault!r}; {did_you_mean(fault, FAULTS)}")
    given = {key.removesuffix("_"): value for key, value in keys.items()}
    if "duration" in given and fault in FAULTS:
        raise BadRequest(f"{fault} has no key 'duration'; write for_={given['duration']!r}, as `for` in a file")
    step = {key: value for key, value in given.items() if key in STEP_KEYS}
    settings = {key: value for key, value in given.items() if key not in STEP_KEYS}
    if target is not None:
        key = _first_key(fault)
        if key in settings:
            raise BadRequest(f"{short_name(fault)} got {key} twice: {target!r} and {key}={settings[key]!r}; drop one")
        settings[key] = target
    if fault in FAULTS:
        return {fault: settings, **step}
    return {**step, "fault": fault, "with": {**step.get("with", {}), **settings}}


def _first_key(fault: str) -> str:
    """The key that a positional target sets: `isolate` of a partition, `nodes` of most faults."""
    fields = FAULTS[fault].__struct_fields__ if fault in FAULTS else ("nodes",)
    if not fields:
        raise BadRequest(f"{fault} takes no target; leave it out")
    return "nodes" if "nodes" in fields else file_key(fields[0])


def planned_step(written: Mapping[str, Any], plan: Plan, *, now_ns: int, folder: Path) -> Step:
    """The step that a plan gets for a fault which begins now. Raises InvalidFile, with the messages of a file.

    Args:
        folder: where a user-defined fault's file is looked for first.
    """
    tree = resolve_paths(tree_of({**written, "at": f"{now_ns}ns"}, "<simulation>"), folder)
    try:
        step = step_model().model_validate(tree.plain())
    except Unreadable as error:
        raise InvalidFile(tree.problem(mistake.path, mistake.message) for mistake in error.mistakes) from None
    if problems := [tree.problem(path, message) for path, message in _findings(step, plan)]:
        raise InvalidFile(problems)
    planned = plan_of(step, key=str(len(plan.chaos)), servers=len(plan.cluster.regions))
    return with_partition_clients(planned, partial(plan_actors.topology_of, plan))


def _findings(step: Any, plan: Plan) -> Iterator[Finding]:
    by_service, topology = {part.name: _system(part.system) for part in plan.parts}, plan_actors.topology_of(plan)
    systems, schedule = tuple(by_service.values()), Schedule([((), step)], None, [], [], [])
    findings = [
        *check_step((), step, plan.duration_ns, topology, systems),
        *never_true(schedule, systems, by_service),
    ]
    if not findings:  # servers report only the lines that the file names
        why = "a run that has begun can't wait for another log line; put this step into the file"
        findings = [(path, why) for path, text in conditions_in(schedule) if is_about_logs(text)]
    yield from findings
    if not findings:
        sized = zip(systems, (part.servers for part in plan.parts), strict=True)
        yield from check_step_limits((), step, sized, plan.duration_ns)
        yield from FaultSupport(plan.fabric, by_service, topology).refusals((), step)
    names = [other.label for other in every_step(plan.chaos) if other.label]
    for path, name in hit_references((), step):
        if name not in names:
            yield path, no_such_step(name, names)
    if step.name in names:
        yield ("name",), f"two steps are called {step.name}"


def check_function(plan: Plan, to: object, function: object) -> None:
    """Raise BadRequest if no service that a target may mean has this function."""
    named = service_named(to, plan_actors.topology_of(plan)) if isinstance(to, str) else None
    offers = [functions_of(_system(part.system)) for part in plan.parts if named in (None, part.name)]
    functions = list(dict.fromkeys(name for offered in offers for name in offered or ()))
    if all(offers) and function not in functions:
        raise BadRequest(f"{to} has no function {function!r}; {did_you_mean(str(function), functions)}")


def _system(system: PartPlan) -> ChosenSystem:
    kind = plan_actors.class_of(system)
    return ChosenSystem(system.name, kind, settings_from(system.settings, kind.settings_type), ())


def hottest_words(step: Step) -> list[tuple[str, str]]:
    """The targets of a step that name the hottest server, each with its field."""
    fault = fault_of(step)
    assert fault is not None
    return [(field, word) for field, word in targets_in(fault) if HOTTEST in word.split()]


def with_hottest_named(step: Step, control: Control, view: ClusterView) -> Step:
    """The step with the name of the server that is the hottest now. Raises NobodyToHit.

    A controller counts events only if its schedule has that target from the start, and counting can move other steps.
    """

    def named(value: Any, word: str, name: str) -> Any:
        if isinstance(value, str):
            return word.replace(HOTTEST, name, 1) if value == word else value
        return type(value)(named(item, word, name) for item in value)

    settings = dict(step.settings)
    for field, word in hottest_words(step):
        (node,) = TargetResolver(control, view, Random(0))((word[word.index(HOTTEST) :],))
        settings[field] = named(settings[field], word, control.topology.name(node))
    return msgspec.structs.replace(step, settings=settings)
