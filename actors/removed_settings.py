"""The settings that were removed, each with the value that it now always has.

Stored plans and files may have either value. In a user's file, they are unknown keys.
"""

from functools import cache
from typing import Annotated, Any, Union, get_args, get_origin

import msgspec

from splitbrain.actors.annotations import field_types

_OF_PROCESSES = ("distant_exceptions", "pause_interrupts_waits", "plain_logs", "unnamed_exceptions")


def _always_true(*names: str) -> dict[str, bool]:
    return dict.fromkeys(names, True)


REMOVED: dict[str, dict[str, bool]] = {
    "actors.routing:Routing": {"heeds_late_errors": False},
    "actors.protocols.raft.settings:RaftSettings": _always_true("etcd_transfers", "renew_staleness", "strict_etcd"),
    "actors.protocols.multi_raft.settings:MultiRaftSettings": _always_true("refer_clients"),
    "actors.protocols.dynamo.settings:DynamoSettings": _always_true(
        "ask_seeds", "poll_first", "resume_syncs", "return_ends_probe"
    ),
    "actors.programs.program:ProgramSettings": _always_true(*_OF_PROCESSES, "shuffle_threads", "strict_messages"),
    "actors.programs.workload:ProgramWorkload": _always_true("maelstrom_errors"),
    "actors.real.server:RealSettings": _always_true(
        *_OF_PROCESSES,
        "counts_deletes",
        "error_texts",
        "lean_agents",
        "limits_backlog",
        "quote_exceptions",
        "service_names",
        "strict_fsync",
        "strict_http",
        "strict_roles",
        "whole_redirects",
    ),
    "actors.real.server:ServerSettings": _always_true("ready_without_role", "writable_workdir"),
    "actors.real.redis:RedisSettings": _always_true("asks_role"),
    "chaos.faults.bursty_loss:BurstyLoss": _always_true("keeps_share"),
    "chaos.faults.partition:Partition": _always_true("spares_bystanders"),
    "chaos.faults.region_outage:RegionOutage": _always_true("whole"),
    "chaos.rollout:Rollout": _always_true("in_order"),
    "chaos.schedule:Step": _always_true("redraw"),
    "experiments.measure.workloads.transactions:ListAppend": _always_true("final_read"),
    "experiments.measure.workloads.transactions:ReadWriteRegister": _always_true("final_read"),
    "experiments.measure.workloads.programs.counters:PnCounter": _always_true("wide_deltas"),
    "experiments.measure.workloads.programs.keys:KeyedWorkload": _always_true("values_per_key"),
    "experiments.measure.workloads.programs.transactions:_Transactions": _always_true("final_read"),
}
"""By the class that had them, which passes them on to its subclasses."""

ALWAYS = {name: value for settings in REMOVED.values() for name, value in settings.items()}
"""The same for all classes together."""


def class_name(kind: type) -> str:
    """A class as tables name it, such as `chaos.rollout:Rollout`."""
    return f"{kind.__module__.removeprefix('splitbrain.')}:{kind.__name__}"


@cache
def _removed_from(kind: type[msgspec.Struct]) -> dict[str, bool]:
    """The removed settings of a class, except those whose names a user's subclass gives to its own fields."""
    removed: dict[str, bool] = {}
    for base in kind.__mro__:
        removed |= REMOVED.get(class_name(base), {})
    return {name: value for name, value in removed.items() if name not in kind.__struct_fields__}


def without_removed(value: Any, annotation: Any) -> Any:
    """A stored value of this type without its removed settings, at any depth."""
    origin, parts = get_origin(annotation), get_args(annotation)
    if origin in (Annotated, Union):
        for part in parts:
            value = without_removed(value, part)
        return value
    if isinstance(value, list) and parts:
        return [without_removed(item, parts[0]) for item in value]
    if isinstance(value, dict) and isinstance(annotation, msgspec.StructMeta):
        return _without_removed_fields(value, annotation)
    return value


def _without_removed_fields(values: dict[str, Any], kind: Any) -> dict[str, Any]:
    removed, types = _removed_from(kind), field_types(kind)
    return {name: without_removed(value, types.get(name)) for name, value in values.items() if name not in removed}
