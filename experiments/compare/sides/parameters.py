"""The settings of runs as dotted paths of an experiment file, and the differences between sides."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import chain
from typing import Any, Literal

import msgspec

from splitbrain.actors.routing import routing_of
from splitbrain.actors.workload import MAX_CLIENTS, Workload
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.define.plan.enough_clients import enough_clients
from splitbrain.experiments.define.plan.parameters import default_parameters_of, parameters_of
from splitbrain.experiments.define.plan.setting_texts import LATENCY, latency_text
from splitbrain.experiments.define.spec.client_pools import pool_shares
from splitbrain.experiments.results.store import StoredRun

DERIVED = "enough"  # stands for a number of clients that follows from the other settings
NO_SETTINGS = ("seed", "variant", "experiment")  # paths that identify runs, but don't change the system

Kind = Literal["parameter", "environment", "code"]


class Difference(msgspec.Struct, frozen=True, kw_only=True):
    """Something that differs between the sides: a setting, a version, the machine, the commit."""

    path: str  # a dotted path of the experiment file, versions.NAME, machine.NAME or commit
    kind: Kind
    values: dict[str, Any]  # side -> value; a list where its runs differ; None where it has none


def differences(sides: Mapping[str, Sequence[StoredRun]]) -> tuple[Difference, ...]:
    """The settings that differ between sides. Where the runs of one side differ too, its value is a list."""
    differing: list[Difference] = []
    for kind in SETTINGS_BY_KIND:
        differing += _differences_of_kind(kind, sides)
    return _without_inherited(differing, [run.plan for runs in sides.values() for run in runs])


def _differences_of_kind(kind: Kind, sides: Mapping[str, Sequence[StoredRun]]) -> Iterator[Difference]:
    settings_by_side: dict[str, list[dict[str, Any]]] = {}
    of_all_runs: list[dict[str, Any]] = []
    for letter, runs in sides.items():
        settings_by_side[letter] = [SETTINGS_BY_KIND[kind](run) for run in runs]
        of_all_runs += settings_by_side[letter]
    components_by_run = [set(map(_component_of, settings)) for settings in of_all_runs]
    common_components = set.intersection(*components_by_run)

    for path in dict.fromkeys(chain.from_iterable(of_all_runs)):
        component = _component_of(path)
        if component is not None and component not in common_components:
            continue  # if runs have different systems or workloads, only the names of those are compared
        values = {}
        for letter, of_each_run in settings_by_side.items():
            values[letter] = _value_of_side([settings.get(path) for settings in of_each_run])
        first, *others = values.values()
        if any(value != first for value in others):
            yield Difference(path=path, kind=kind, values=values)


def replaced_settings(before: Sequence[StoredRun], after: Sequence[StoredRun]) -> tuple[Difference, ...]:
    """The settings in which no run before (side `a`) has the value of any run after (side `b`).

    So a setting that a sweep varies counts only if all its values are new.
    """
    old = [_parameters_with_regions(run) for run in before]
    new = [_parameters_with_regions(run) for run in after]
    replaced = []
    for path in dict.fromkeys(chain(*old, *new)):
        old_values, new_values = _values_of_setting(path, old), _values_of_setting(path, new)
        if old_values and new_values and not any(value in old_values for value in new_values):
            values = {"a": _value_of_side(old_values), "b": _value_of_side(new_values)}
            replaced.append(Difference(path=path, kind="parameter", values=values))
    return _without_inherited(replaced, [run.plan for run in (*before, *after)])


def _parameters_with_regions(run: StoredRun) -> dict[str, Any]:
    """A run's parameters, with its latency as one text, and its regions in their order."""
    cluster = run.plan.cluster
    regions = ",".join(dict.fromkeys(cluster.regions))
    return parameters(run) | {LATENCY: latency_text(cluster.latency), "cluster.regions": regions}


def _values_of_setting(path: str, of_each_run: Sequence[Mapping[str, Any]]) -> list[Any]:
    """The values of a setting in the runs that have its system or workload."""
    component = _component_of(path)
    values = []
    for settings in of_each_run:
        if component is None or path in settings or component in map(_component_of, settings):
            values.append(settings.get(path))
    return values


def _without_inherited(differing: Sequence[Difference], plans: Sequence[Plan]) -> tuple[Difference, ...]:
    """Leave out the settings that a difference in `like` explains.

    `like` names a product, which is a preset of settings. It explains a setting if each run either inherits that from
    its product, or has the default.
    """
    differing_paths = {difference.path for difference in differing}
    inherited_by_plan = [_inherited_through(differing_paths, plan) for plan in plans]
    explained: set[str] = set().union(*inherited_by_plan)
    for plan, inherited in zip(plans, inherited_by_plan, strict=True):
        if not_inherited := explained - inherited:
            values, defaults = parameters_of(plan), default_parameters_of(plan)
            explained -= {path for path in not_inherited if values.get(path) != defaults.get(path)}
    return tuple(difference for difference in differing if difference.path not in explained)


def _inherited_through(like_paths: set[str], plan: Plan) -> set[str]:
    """The settings that a plan takes from a product, through a `like` at one of these paths."""
    inherited: set[str] = set()
    for like in plan.likes or ():
        if like.path in like_paths:
            inherited.update(like.inherited)
    return inherited


def _component_of(path: str) -> str | None:
    """The system or workload that a setting belongs to: `system.raft` for `system.raft.pre_vote`; None for others."""
    words = path.split(".")
    if words[0] == "services" and len(words) > 3:
        return ".".join(words[:3])
    if words[0] in ("system", "workload") and len(words) > 2:
        return ".".join(words[:2])
    return None


def parameters(run: StoredRun) -> dict[str, Any]:
    """The settings in the run's plan. A number of clients that follows from the others is DERIVED."""
    return parameters_of(run.plan) | derived_clients(run.plan)


def derived_clients(plan: Plan) -> dict[str, str]:
    """DERIVED for the path of each number of clients that follows from the other settings."""
    derived = {}
    with suppress(KeyError, NoSuchClass, msgspec.ValidationError):  # a workload of another version is shown as stored
        for part, workload in zip(plan.workloads, workloads_of(plan), strict=True):
            path = f"workload.{part.called}.clients"
            if path not in plan.params and _has_derived_clients(workload, plan):
                derived[path] = DERIVED
    return derived


def _has_derived_clients(workload: Workload, plan: Plan) -> bool:
    if not workload.is_open or routing_of(workload) is None:
        return False
    shares = pool_shares(workload, plan.cluster.regions, MAX_CLIENTS).values()
    return workload.clients == enough_clients(msgspec.structs.replace(workload, clients=1), shares, plan)


def environment(run: StoredRun) -> dict[str, Any]:
    """The package versions and the machine of a run."""
    return run.origin.environment()


def code(run: StoredRun) -> dict[str, Any]:
    """The commit of splitbrain."""
    return {"commit": run.origin.commit}


SETTINGS_BY_KIND: Mapping[Kind, Callable[[StoredRun], dict[str, Any]]] = {
    "parameter": parameters,
    "environment": environment,
    "code": code,
}


def _value_of_side(values: Sequence[Any]) -> Any:
    """The value that all runs of a side share, or else the sorted list of their distinct values."""
    distinct: list[Any] = []
    for value in values:
        if value not in distinct:
            distinct.append(value)
    if len(distinct) == 1:
        return distinct[0]
    numbers = [value for value in distinct if isinstance(value, int | float)]
    others = [value for value in distinct if not isinstance(value, int | float)]
    return sorted(numbers) + sorted(others, key=str)
