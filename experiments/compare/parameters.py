"""The settings of runs as dotted paths of an experiment file, and the differences between sides."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import Any

import msgspec

from splitbrain.actors.routing import routing_of
from splitbrain.actors.workload import MAX_CLIENTS, Workload
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.compare.comparison import Difference, Kind
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.actors import workloads_of
from splitbrain.experiments.plan.enough_clients import enough_clients
from splitbrain.experiments.plan.parameters import default_parameters_of, parameters_of
from splitbrain.experiments.spec.client_pools import pool_shares
from splitbrain.experiments.store import StoredRun

DERIVED = "enough"
NO_SETTINGS = ("seed", "variant", "experiment")  # paths that identify runs, but don't change the system


def differences(sides: Mapping[str, Sequence[StoredRun]]) -> tuple[Difference, ...]:
    """The settings that differ between sides. Where the runs of one side differ too, its value is a list."""
    differing = []
    for kind, settings_of in SETTINGS_BY_KIND.items():
        by_side = {letter: [settings_of(run) for run in runs] for letter, runs in sides.items()}
        everywhere = set.intersection(*(set(map(_part_of, run)) for runs in by_side.values() for run in runs))
        for path in dict.fromkeys(path for runs in by_side.values() for run in runs for path in run):
            values = {letter: _value([run.get(path) for run in runs]) for letter, runs in by_side.items()}
            differs = any(value != values["a"] for value in values.values())
            if differs and (_part_of(path) is None or _part_of(path) in everywhere):
                differing.append(Difference(path=path, kind=kind, values=values))
    return _without_inherited(differing, [run.plan for runs in sides.values() for run in runs])


def _without_inherited(differing: Sequence[Difference], plans: Sequence[Plan]) -> tuple[Difference, ...]:
    """Leave out the settings that a difference in `like` explains: each run has a product's value, or the default."""
    paths = {difference.path for difference in differing}
    by_plan = [{path for like in plan.likes or () if like.path in paths for path in like.inherited} for plan in plans]
    explained: set[str] = set().union(*by_plan)
    for plan, inherited in zip(plans, by_plan, strict=True):
        if own := explained - inherited:
            values, defaults = parameters_of(plan), default_parameters_of(plan)
            explained -= {path for path in own if values.get(path) != defaults.get(path)}
    return tuple(difference for difference in differing if difference.path not in explained)


def _part_of(path: str) -> str | None:
    """The system or workload that a setting belongs to. If sides run different ones, only their names are compared."""
    parts = path.split(".")
    if parts[0] == "services":
        return ".".join(parts[:3]) if len(parts) > 3 else None
    return ".".join(parts[:2]) if parts[0] in ("system", "workload") and len(parts) > 2 else None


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


def _value(values: Sequence[Any]) -> Any:
    """The value that all runs of a side share, or else the sorted list of their distinct values."""
    distinct: list[Any] = []
    for value in values:
        if value not in distinct:
            distinct.append(value)
    if len(distinct) == 1:
        return distinct[0]
    return sorted(distinct, key=lambda value: (0, value, "") if isinstance(value, int | float) else (1, 0, str(value)))
