"""Sizes the clients of an open loop, so that no operation waits for one even if the system answers nothing.

By Little's law, rate x time-out operations are then open on average. Their number has a Poisson distribution.
"""

import math
from collections.abc import Collection, Sequence
from itertools import accumulate

from splitbrain.actors.settings import SECOND
from splitbrain.actors.workload import MAX_CLIENTS, Workload
from splitbrain.chaos.schedule import Step
from splitbrain.chaos.targets import clients_named
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.plan.plan import Plan

DEVIATIONS, SPARE = 5, 4  # with this margin, fewer than one arrival in a million finds a pool busy


def enough_clients(workload: Workload, shares: Collection[float], plan: Plan) -> int:
    """The clients with which each pool of these shares has enough: from the workload's default to MAX_CLIENTS."""
    rate = workload.rate or max(phase.rate for phase in workload.phases)
    growth = math.exp(min(_peak_growth(plan.chaos, workload, plan), math.log(MAX_CLIENTS)))
    busy = rate * growth * _busy_ns(workload) / SECOND
    total = max((busy * share + DEVIATIONS * math.sqrt(busy * share) + SPARE) / share for share in shares)
    total = round(min(total, MAX_CLIENTS), 3)  # a logarithm's last bit differs by machine
    return min(MAX_CLIENTS, max(workload.clients, sum(math.ceil(total * share) for share in shares)))


def _busy_ns(workload: Workload) -> int:
    """How long one arrival can occupy a client."""
    if "txn" in workload.functions:
        from splitbrain.actors.services.transactions.client import TransactionWorkload  # late: few plans need it

        if isinstance(workload, TransactionWorkload):
            return workload.tries * (workload.timeout_ns + workload.try_again_ns * (workload.tries - 1))
    return workload.timeout_ns


def _peak_growth(steps: Sequence[Step], workload: Workload, plan: Plan) -> float:
    """The largest sum of `_growth` over steps that may be active together."""
    changes = []
    for step in steps:
        if growth := _growth(step, workload, plan):
            changes.append((step.at_ns or 0, growth))
            if step.at_ns is not None and step.for_ns is not None:
                changes.append((step.at_ns + step.jitter_ns + step.for_ns * step.repeat, -growth))
    return max(accumulate(growth for _, growth in sorted(changes)), default=0)


def _growth(step: Step, workload: Workload, plan: Plan) -> float:
    """The logarithm of the factor by which a step multiplies the busy clients."""
    length_ns = step.for_ns or plan.duration_ns
    match step.fault:
        case "surge":
            growth = math.log(max(1, step.settings["factor"]))
        case "slow_client":
            growth = math.log1p(step.settings["time_ns"] / workload.timeout_ns)
        case "pause" if _names_clients(step.settings["nodes"], plan):  # all that came due start when it ends
            return math.log1p(length_ns / workload.timeout_ns)
        case _:
            in_turn = max((_growth(inner, workload, plan) for inner in step.sequence or step.one_of), default=0)
            return in_turn + sum(_growth(inner, workload, plan) for inner in step.together)
    if step.every_ns is None:
        return growth
    overlapping = math.ceil(length_ns / step.every_ns)
    return growth * min(overlapping, step.count or overlapping)


def _names_clients(words: Sequence[str], plan: Plan) -> bool:
    topology = topology_of(plan)
    return any(clients_named(word, topology) for word in words)
