"""Sorts users into sets that fare alike under every design, and so can share a column. Each set gets a name."""

from collections.abc import Callable, Collection, Iterable
from typing import TypeAlias

from splitbrain.experiments.results.alike import clustered
from splitbrain.experiments.results.harms.cells.words import is_patchwork, short_whom, simple_parts, whom
from splitbrain.experiments.results.store.timeline import UserGroup

UserSet: TypeAlias = frozenset[UserGroup]

MOST_USER_SETS = 6  # more columns would be too wide
LONGEST_NAME = 13  # characters; a set with a longer name may be called `others`
OTHERS = "others"


def named_user_sets(
    everyone: Collection[UserGroup], are_alike: Callable[[UserGroup, UserGroup], bool]
) -> dict[str, UserSet] | None:
    """The sets by the heads of their columns, such as `ap reads` and `others`.

    A single column needs no head, so a single set has an empty name.
    Returns None if the sets are too many, or if two of them would have the same name.
    """
    user_sets = _user_sets(everyone, are_alike)
    if len(user_sets) < 2:
        return {"": frozenset(everyone)}
    named = _by_name(user_sets, everyone)
    has_everyone = sum(map(len, named.values())) == len(everyone)  # of two sets with one name, one is missing
    return named if has_everyone and len(named) <= MOST_USER_SETS else None


def _by_name(user_sets: Collection[UserSet], everyone: Collection[UserGroup]) -> dict[str, UserSet]:
    """Name each set. At most one is named as the rest, like `others`, and it comes last.

    A *patchwork*, such as the writers in eu with the readers in us, has no short name. The largest one is the rest, and
    any other is split into parts that have a name. Without a patchwork, the rest is the largest set with a long name.
    """
    patchworks = [users for users in user_sets if is_patchwork(users, everyone)]
    largest_patchwork = max(patchworks, key=len, default=None)
    named = {}
    for users in user_sets:
        if users not in patchworks:
            named[_name(users, everyone)] = users
        elif users != largest_patchwork:
            named |= {_name(part, everyone): frozenset(part) for part in simple_parts(users, everyone)}

    long_names = [name for name in named if len(name) > LONGEST_NAME]
    if largest_patchwork:
        named[OTHERS] = largest_patchwork
    elif long_names:
        rest = named.pop(max(long_names, key=lambda name: len(named[name])))
        named[_name_of_rest(rest, everyone)] = rest
    return named


def _name_of_rest(users: UserSet, everyone: Collection[UserGroup]) -> str:
    """A short name for the users whom the other columns leave: `other reads`, beside `eu reads`."""
    requests, where = whom(users, everyone, noun="")
    if not requests:
        return OTHERS
    return f"other {requests}" if where else requests


def _user_sets(everyone: Iterable[UserGroup], are_alike: Callable[[UserGroup, UserGroup], bool]) -> list[UserSet]:
    """Each group of users joins the first set with all of whose members it is alike, or else begins a new one.

    The groups are sorted so that the columns for one kind of request stand side by side.
    """
    in_order = sorted(everyone, key=lambda group: (group.workload, group.function, group.region))
    user_sets = clustered(in_order, lambda group, members: all(are_alike(group, member) for member in members))
    return [frozenset(user_set) for user_set in user_sets]


def _name(users: Collection[UserGroup], everyone: Collection[UserGroup]) -> str:
    """Users who lack only the deliveries have no other name than `requests`."""
    return short_whom(users, everyone, noun="") or "requests"
