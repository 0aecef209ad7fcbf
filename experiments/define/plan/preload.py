"""Which keys the workloads of a plan preload, and which client pools write and read them.

Preloaded keys follow the highest key that their keyspace uses otherwise, so that no workload writes them again.
"""

import math
from collections.abc import Sequence

from splitbrain.actors.preload import KeyNumbers, PreloadSettings
from splitbrain.actors.workload import Workload, preload_of
from splitbrain.experiments.define.plan.plan import Plan
from splitbrain.experiments.define.spec.client_pools import pool_shares

WRITERS = 50  # of a workload; half of the connections that PostgreSQL allows by default
READ_SHARE = 0.5  # of a workload's reads; the others still test its recent writes


def preloaded_keys(plan: Plan, workloads: Sequence[Workload], index: int) -> KeyNumbers:
    """The keys that the workload with this index preloads."""
    sharing = _sharing_keys(plan, workloads, index)
    key_counts = (getattr(workload, "keys", None) for workload in sharing.values())
    highest = max((count for count in key_counts if isinstance(count, int)), default=0)
    first = highest + 1 + sum(preload_of(workload) for other, workload in sharing.items() if other < index)
    return KeyNumbers(first, first + preload_of(workloads[index]))


def preload_of_pool(plan: Plan, workloads: Sequence[Workload], index: int, *, region: str) -> PreloadSettings | None:
    """The settings for a pool of the workload with this index; None if its keyspace has no preloaded keys."""
    workload, sharing = workloads[index], _sharing_keys(plan, workloads, index)
    count = sum(map(preload_of, sharing.values()))
    if not count or workload._preload_functions is None or plan.begins_with_order:
        return None
    regions = list(pool_shares(workload, plan.cluster.regions, workload.clients))
    keys = preloaded_keys(plan, workloads, index)
    first_of_keyspace = preloaded_keys(plan, workloads, min(sharing)).first
    return PreloadSettings(
        write_function=workload._preload_functions.write,
        read_function=workload._preload_functions.read,
        written=KeyNumbers(keys.first + regions.index(region), keys.stop, len(regions)),
        read=KeyNumbers(first_of_keyspace, first_of_keyspace + count),
        read_finally=keys,
        read_share=1.0 if all(map(_only_reads, sharing.values())) else READ_SHARE,
        writers=math.ceil(WRITERS / len(regions)),
        within_ns=plan.warm_up_ns,
    )


def _sharing_keys(plan: Plan, workloads: Sequence[Workload], index: int) -> dict[int, Workload]:
    """The workloads in the keyspace of one, by their indexes."""
    keyspace = plan.workloads[index].effective_keyspace
    return {other: workloads[other] for other, part in enumerate(plan.workloads) if part.effective_keyspace == keyspace}


def _only_reads(workload: Workload) -> bool:
    functions, mix = workload._preload_functions, getattr(workload, "mix", None)
    if functions is None or not mix:
        return False
    return all(function == functions.read for function, share in mix.items() if share)
