"""Where a plan's servers and users are."""

from collections import Counter
from collections.abc import Sequence

from splitbrain.actors.workload import Workload
from splitbrain.experiments.define.plan.actors import divided_pools, workloads_of
from splitbrain.experiments.define.plan.plan import Plan


def servers_by_region(plan: Plan) -> dict[str, int]:
    """The number of servers in each region, of all services."""
    return dict(Counter(plan.cluster.regions))


def users_by_region(plan: Plan) -> dict[str, float]:
    """Each region's share of the load of all workloads."""
    workloads = [workload for workload in workloads_of(plan) if not workload.is_manual]
    weights = _weights(workloads, plan.duration_ns)
    shares: dict[str, float] = {}
    for workload, weight in zip(workloads, weights, strict=True):
        for region, share in shares_of(plan, workload).items():
            shares[region] = shares.get(region, 0.0) + share * weight / sum(weights)
    return shares


def shares_of(plan: Plan, workload: Workload) -> dict[str, float]:
    """Each region's share of one workload: of its rate, or in a closed loop of its clients."""
    return {
        region: share if share is not None and workload.is_open else len(processes) / workload.clients
        for region, share, processes in divided_pools(plan, workload, 0)
    }


def _weights(workloads: Sequence[Workload], duration_ns: int) -> list[float]:
    """The workloads' relative sizes. A rate can't be compared with a closed loop, so a mix of both counts equally."""
    if all(workload.is_open for workload in workloads):
        rates = [_mean_rate(workload, duration_ns) for workload in workloads]
        if any(rates):
            return rates
    if any(workload.is_open for workload in workloads):
        return [1.0] * len(workloads)
    return [workload.clients for workload in workloads]


def _mean_rate(workload: Workload, duration_ns: int) -> float:
    mean, since_ns = 0.0, 0
    while since_ns < duration_ns:
        rate, end_ns = workload.rate_at(since_ns)
        until_ns = min(end_ns or duration_ns, duration_ns)
        mean += rate * (until_ns - since_ns) / duration_ns
        since_ns = until_ns
    return mean
