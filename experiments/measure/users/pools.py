"""Joins the groups of an open loop whose shares of served requests differ only by chance.

All groups of a workload begin in one pool. A region, a function or a group leaves it if, in some stretch of time, its
share differs from that of the rest by more than chance would explain.

Source: the G-test (Sokal and Rohlf, "Biometry"), over stretches of all sizes as in Kulldorff's scan statistic, 1997.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import cache, partial
from itertools import combinations
from typing import TypeAlias

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.measure.users.requests import Group, Groups, Requests

APART = 8.5  # the evidence from which groups differ; equal groups reach it in a few runs of 100
LEAST_UNSERVED = 2  # a single failure sets no group apart
STEPS = (
    128  # stretches begin and end at this many even times from the first failure to the last, and at as many failures
)
SIZES = 13  # of stretches, beyond the smallest

_Sides: TypeAlias = tuple[Groups, Groups]
_Counts: TypeAlias = Mapping[Group, NDArray[np.int64]]  # (2, stretches): the requests not served, and those served


def pooled(requests: Mapping[Group, Requests]) -> list[Groups]:
    """A partition of one workload's groups."""
    failures_ns = np.sort(np.concatenate([each.due_ns[~each.served] for each in requests.values()]))
    if len(failures_ns) < LEAST_UNSERVED or len(requests) == 1:
        return [tuple(requests)]
    # The edges depend only on the failures, so the length of the run does not matter.
    even_ns = np.linspace(failures_ns[0], failures_ns[-1] + 1, STEPS + 1).astype(np.int64)
    edges_ns = np.union1d(even_ns, failures_ns[:: 1 + len(failures_ns) // STEPS])
    counts = {group: _counts(each, edges_ns) for group, each in requests.items()}
    has_failures = sum(each[0] for each in counts.values()) >= LEAST_UNSERVED
    counts = {group: each.compress(has_failures, axis=1) for group, each in counts.items()}
    evidence = cache(partial(_evidence, counts, len(requests) * min(len(failures_ns), STEPS)))
    # The order breaks ties, so it must not be that of the names.
    groups = tuple(sorted(requests, key=lambda group: requests[group].due_ns[:STEPS].tolist()))
    return sorted(tuple(sorted(pool)) for pool in _rejoined(list(_split(groups, evidence)), evidence))


def _counts(requests: Requests, edges_ns: NDArray[np.int64]) -> NDArray[np.int64]:
    places = requests.due_ns.searchsorted(edges_ns)
    before = np.array(
        [np.r_[0, requests.sizes * mask].cumsum()[places] for mask in (~requests.served, requests.served)]
    )
    sizes = sorted({round((len(edges_ns) - 1) ** (power / SIZES)) for power in range(SIZES + 1)})
    return np.concatenate([before[:, size:] - before[:, :-size] for size in sizes], axis=1)


def _split(groups: Groups, evidence: Callable[[_Sides], float]) -> Iterator[Groups]:
    regions = (tuple(other for other in groups if other.region == group.region) for group in groups)
    functions = (tuple(other for other in groups if other.function == group.function) for group in groups)
    parts = dict.fromkeys([*regions, *functions, *((group,) for group in groups)])
    cuts = [(part, tuple(group for group in groups if group not in part)) for part in parts if part != groups]
    if not cuts or evidence(sides := max(cuts, key=evidence)) < APART:
        yield groups
        return
    for side in sides:
        yield from _split(side, evidence)


def _rejoined(pools: list[Groups], evidence: Callable[[_Sides], float]) -> list[Groups]:
    """Two regions that failed together have left the rest one by one."""
    while len(pools) > 2 and evidence(pair := min(combinations(pools, 2), key=evidence)) < APART:
        pools = [*(pool for pool in pools if pool not in pair), pair[0] + pair[1]]
    return pools


def _evidence(counts: _Counts, tests: int, sides: _Sides) -> float:
    """The largest G statistic of any stretch, less what the best of so many tests gains by chance."""
    seen = np.array([sum(counts[group] for group in side) for side in sides], float)  # (sides, 2, stretches)
    is_worse = seen[:, 0] * seen[::-1, 1] > seen[::-1, 0] * seen[:, 1]
    seen = seen.compress((is_worse & (seen[:, 0] >= LEAST_UNSERVED)).any(0), axis=2)
    expected = seen.sum(0) * seen.sum(1, keepdims=True) / seen.sum((0, 1))
    return float(2 * (seen * np.log(seen.clip(1) / expected)).sum((0, 1)).max(initial=0) - 2 * np.log(tests))
