"""Which keys of a plan are replaced during its run, and after how many writes.

Workloads that share a keyspace rotate together, at the lowest of their numbers, and not at all if one says `never` or
is a user's class. A store that repairs a key only when it is used would leave retired keys unrepaired.
"""

from collections.abc import Sequence
from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.chaos.key_rotation import KeyRotation, Keyspace
from splitbrain.experiments.define.plan.actors import _pools, topology_of, workload_of
from splitbrain.experiments.define.plan.plan import PartPlan, Plan, WorkloadPlan

ROTATING = ("append", "set")  # by name, since a subclass may choose its keys in another way
AUTO_WRITES_PER_KEY = 100
AUTO_FIRST_WRITES = 2_000  # a shorter run is cheap with its first keys


def rotation_of(plan: Plan) -> KeyRotation | None:
    """The rotation for one run of a plan; None if all its keys stay."""
    keyspaces = []
    for name in dict.fromkeys(part.effective_keyspace for part in plan.workloads):
        parts = [part for part in plan.workloads if part.effective_keyspace == name]
        if all(part.name in ROTATING for part in parts) and (keyspace := _keyspace(plan, parts)):
            keyspaces.append(keyspace)
    return KeyRotation(keyspaces) if keyspaces else None


def _keyspace(plan: Plan, parts: Sequence[WorkloadPlan]) -> Keyspace | None:
    """Among workloads that share keys, `never` wins over a number, and the lowest number over `auto`."""
    workloads: list[Any] = [workload_of(part) for part in parts]
    chosen = {workload.rotate_after for workload in workloads} - {"auto"}
    if "never" in chosen or not (chosen or _rotates_by_default(plan)):
        return None
    writes = max(workload.keys for workload in workloads) * min(chosen, default=AUTO_WRITES_PER_KEY)
    first_writes = writes if chosen else max(writes, AUTO_FIRST_WRITES)
    return Keyspace(_clients(plan, parts), writes_per_generation=writes, writes_left=first_writes)


def _clients(plan: Plan, parts: Sequence[WorkloadPlan]) -> tuple[NodeId, ...]:
    pools = zip(topology_of(plan).clients, _pools(plan), strict=True)
    return tuple(client for client, (workload, _) in pools if plan.workloads[workload] in parts)


def _rotates_by_default(plan: Plan) -> bool:
    """Whether new keys hide no loss, and fail no correct code.

    Only final reads see a loss in a retired key, and a user's code may know only the first keys.
    """
    has_own_code = plan.own_functions or any(part.name == "manual" for part in plan.workloads)
    return plan.final is not None and not has_own_code and all(_repairs_idle_keys(part.system) for part in plan.parts)


def _repairs_idle_keys(system: PartPlan) -> bool:
    """Whether this is a built-in store whose replicas catch up on keys that clients no longer use."""
    return system.name == "raft" or (system.name == "dynamo" and system.settings.get("anti_entropy") != "none")
