"""Joins groups of users who fare alike into *crowds*, each of which gets one row, and names those.

A *group* is the users of one region, workload and function. Two groups fare alike if they changed in the same way, and
their values are near on every side. Distances are in *levels* (`measures.py`): a p50 of 150 ms is one level from
100 ms. So regions with 100, 140 and 160 ms get two rows: one for the first two, and one for the third.

A row describes the requests of its groups together, but its downtime is that of the worst group.
"""

from collections.abc import Callable, Sequence
from math import inf

from splitbrain.experiments.compare.users.cell_values import Crowd, UserGroup
from splitbrain.experiments.compare.users.measures import BY_FUNCTION, Measure
from splitbrain.experiments.compare.users.user_changes import UserRow
from splitbrain.experiments.results.alike import merged_rows
from splitbrain.experiments.results.harms.cells.user_names import requests_text
from splitbrain.experiments.text.lists import listed

MOST_ROWS = 6  # of a section, unless their changes or values are too far apart
# The regions of a row are less than so many levels apart. The next value is tried while there are too many rows.
REGION_TOLERANCES = (1.0, 2.0, 4.0)
# The functions of a region differ in their latencies and stale reads (the measures `BY_FUNCTION`). In these, they share
# a row only if they are less than so many levels apart.
FUNCTION_TOLERANCE = 0.5
# In all other measures they tend to fail together, so they may be this many times as far apart as regions.
FUNCTION_FACTOR = 2


def alike_crowds(groups: Sequence[UserGroup], measure: Measure, row_of: Callable[[Crowd], UserRow]) -> list[Crowd]:
    """Join the alike functions of each region, and then the alike regions that have the same functions.

    Args:
        row_of: gives a crowd's values and changes on all sides.
    """

    def closer_than(tolerance: float) -> Callable[[Crowd, Crowd], bool]:
        return lambda first, second: _distance(measure, row_of(first), row_of(second)) < tolerance

    single_groups: list[Crowd] = [(users,) for users in groups]
    for region_tolerance in REGION_TOLERANCES:
        function_tolerance = FUNCTION_TOLERANCE if measure in BY_FUNCTION else FUNCTION_FACTOR * region_tolerance
        in_regions = merged_rows(single_groups, key=_origin, are_alike=closer_than(function_tolerance))
        crowds = merged_rows(in_regions, key=_activities, are_alike=closer_than(region_tolerance))
        if len(crowds) <= MOST_ROWS:
            break
    return crowds


def _origin(crowd: Crowd) -> tuple[str | None, str | None, bool]:
    """A key that is equal for the functions of one workload in one region. Deliveries never join requests."""
    first = crowd[0]
    return first.region, first.workload, first.is_delivery


def _activities(crowd: Crowd) -> set[tuple[str | None, str | None]]:
    """A key that is equal for crowds that do the same in different regions."""
    return {users.activity for users in crowd}


def _change_on_each_side(row: UserRow) -> list[tuple[str, bool] | None]:
    """A key that is equal for rows whose changes differ at most in their size."""
    return [(change.word, change.is_confirmed) if change else None for change in row.changes]


def _distance(measure: Measure, first: UserRow, second: UserRow) -> float:
    """The most levels between two rows on any side; infinite if their changes differ, or only one has a value."""
    if _change_on_each_side(first) != _change_on_each_side(second):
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
