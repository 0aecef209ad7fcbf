"""Joins groups of users who fare alike into *crowds*, each of which gets one row, and names those.

Distances between values are in levels (`measures.py`).
"""

from collections.abc import Callable, Sequence
from itertools import chain
from math import inf

from splitbrain.experiments.compare.users.cell_values import Crowd, UserGroup
from splitbrain.experiments.compare.users.measures import (
    BY_FUNCTION,
    Measure,
)
from splitbrain.experiments.compare.users.user_changes import UserRow
from splitbrain.experiments.compare.words import listed
from splitbrain.experiments.results.harms.cells.user_names import requests_text

MOST_ROWS = 6  # of a section, unless their changes or values are too far apart
TOLERANCES = (1.0, 2.0, 4.0)  # levels between the regions of one row; each is tried while there are too many rows
FUNCTION_TOLERANCE = 0.5  # levels between the latencies, or the stale reads, of the functions of one row


def alike_crowds(groups: Sequence[UserGroup], measure: Measure, row_of: Callable[[Crowd], UserRow]) -> list[Crowd]:
    """Join the alike functions of each region, and then the alike regions that have the same functions."""

    def distance(first: Crowd, second: Crowd) -> float:
        return _distance(measure, row_of(first), row_of(second))

    single_groups: list[Crowd] = [(users,) for users in groups]
    for tolerance in TOLERANCES:
        # The functions of a region fail together, and differ in their waits.
        in_region = FUNCTION_TOLERANCE if measure in BY_FUNCTION else 2 * tolerance
        regions = _joined(single_groups, key=_origin, distance=distance, tolerance=in_region)
        crowds = _joined(regions, key=_activities, distance=distance, tolerance=tolerance)
        if len(crowds) <= MOST_ROWS:
            break
    return crowds


def _joined(
    crowds: Sequence[Crowd],
    *,
    key: Callable[[Crowd], object],
    distance: Callable[[Crowd, Crowd], float],
    tolerance: float,
) -> list[Crowd]:
    """Each crowd joins the first cluster that has its key, and all of whose members are near it."""
    clusters: list[list[Crowd]] = []
    for crowd in crowds:
        for cluster in clusters:
            if key(cluster[0]) == key(crowd) and all(distance(member, crowd) < tolerance for member in cluster):
                cluster.append(crowd)
                break
        else:
            clusters.append([crowd])
    return [tuple(chain.from_iterable(cluster)) for cluster in clusters]


def _origin(crowd: Crowd) -> tuple[str | None, str | None, bool]:
    first = crowd[0]
    return first.region, first.workload, first.is_delivery


def _activities(crowd: Crowd) -> set[tuple[str | None, str | None]]:
    return {users.activity for users in crowd}


def _kinds(row: UserRow) -> list[tuple[str, bool] | None]:
    return [change.kind if change else None for change in row.changes]


def _distance(measure: Measure, first: UserRow, second: UserRow) -> float:
    """The most levels between two rows on any side; infinite if their changes differ, or only one has a value."""
    if _kinds(first) != _kinds(second):
        return inf
    distances = []
    for spread, other in zip(first.spreads, second.spreads, strict=True):
        if spread and other:
            if spread.median != other.median:  # both may be infinite
                distances.append(abs(measure.level(spread.median) - measure.level(other.median)))
        elif spread or other:
            distances.append(inf)
    return max(distances, default=0)


def crowd_title(crowd: Crowd, groups: Sequence[UserGroup]) -> str:
    """What sets a crowd apart from the other `groups` of its workload: `all users`, or `reads from eu-west-1`."""
    workload = crowd[0].workload
    regions = sorted({users.region or "" for users in crowd})
    in_workload = [users for users in groups if users.workload == workload]
    in_regions = [users for users in in_workload if (users.region or "") in regions]
    requests = _requests_text(crowd, in_regions)
    of_workload = f" of {workload}" if workload else ""
    if len(in_regions) == len(in_workload):
        return (requests or "all users") + of_workload
    if requests:
        return f"{requests}{of_workload} from {listed(regions, most=2)}"
    return f"users{of_workload} in {listed(regions, most=2)}"


def _requests_text(crowd: Crowd, in_regions: Sequence[UserGroup]) -> str:
    """Which requests of its regions a crowd has, such as `reads`; empty if it has all."""
    if len(crowd) >= len(in_regions) and not crowd[0].is_delivery:
        return ""
    functions = sorted({users.function or "" for users in crowd})
    with_same_functions = [users for users in in_regions if (users.function or "") in functions]
    if len(crowd) < len(with_same_functions):
        return "some requests"
    return listed([requests_text(name, "operations") for name in functions])
