"""Divides a workload's load and its clients among regions. Each region's clients form a pool, which is one node."""

from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from heapq import heapreplace

from splitbrain.actors.annotations import declaring_class
from splitbrain.actors.removed_settings import class_name
from splitbrain.actors.routing import routing_of
from splitbrain.actors.workload import Workload

WITH_USUAL_CLIENTS = ("actors.workload:Workload", "actors.programs.workload:ProgramWorkload")


def is_inherited(workload: Workload, field: str) -> bool:
    """Whether a field is that of all workloads, which this workload's class does not declare again."""
    return declaring_class(type(workload), field) is declaring_class(Workload, field)


def is_sizable(workload: Workload) -> bool:
    """Whether a workload gets as many clients as its rate needs, if a file gives no number.

    Where clients take turns, each is a party to a lock, so their number is part of the experiment.
    """
    is_open = workload.is_open and routing_of(workload) is not None
    has_usual_default = class_name(declaring_class(type(workload), "clients")) in WITH_USUAL_CLIENTS
    return is_open and not workload.takes_turns and has_usual_default


def given_regions(workload: Workload) -> Mapping[str, float]:
    """`client_regions` without its shares of 0; empty if it is not set, or is a field of the user's own."""
    if workload.client_regions is None or not is_inherited(workload, "client_regions"):
        return {}
    return {region: share for region, share in workload.client_regions.items() if share > 0}


def pool_shares(workload: Workload, server_regions: Iterable[str], clients: int) -> Mapping[str, float]:
    """Each pool's region -> its share of the load. By default the servers' regions, as far as there are clients."""
    regions = list(dict.fromkeys(server_regions))[:clients]
    return given_regions(workload) or {region: 1 / len(regions) for region in regions}


@lru_cache(maxsize=32)  # a hunt makes many plans with the same pools
def apportion(clients: int, shares: tuple[float, ...]) -> Sequence[int]:
    """The pool of each client: the one with the fewest for its share so far (Adams's method), so that none is empty."""
    queue = [(0.0, pool, 0) for pool in range(len(shares))]
    pools = []
    for _ in range(clients):
        _, pool, size = queue[0]
        heapreplace(queue, ((size + 1) / shares[pool], pool, size + 1))
        pools.append(pool)
    return tuple(pools)
