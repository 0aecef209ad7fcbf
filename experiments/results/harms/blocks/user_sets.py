"""Sorts users into sets that fare alike under every design, and so can share a column. Each set gets a name."""

from collections.abc import Callable, Collection, Iterable
from typing import TypeAlias

from splitbrain.experiments.results.harms.cells.words import is_patchwork, short_whom, simple_parts, whom
from splitbrain.experiments.results.store.timeline import UserGroup

UserSet: TypeAlias = frozenset[UserGroup]

MOST_USER_SETS = 6
LONGEST_NAME = 13  # characters
OTHERS = "others"


def named_user_sets(
    everyone: Collection[UserGroup], are_alike: Callable[[UserGroup, UserGroup], bool]
) -> dict[str, UserSet] | None:
    """The sets by the heads of their columns, such as `ap reads` and `others`; None if they are too many.

    The only column needs no head, so a single set has an empty name.
    """
    user_sets = _user_sets(everyone, are_alike)
    if len(user_sets) < 2:
        return {"": frozenset(everyone)}

    # A patchwork, such as the writers in eu with the readers in us, has no short name. The largest one is called
    # `others`, and any other is split into parts that have one.
    patchworks = [users for users in user_sets if is_patchwork(users, everyone)]
    others = max(patchworks, key=len, default=None)
    named = {}
    for users in user_sets:
        if users not in patchworks:
            named[_name(users, everyone)] = users
        elif users != others:
            named |= {_name(part, everyone): frozenset(part) for part in simple_parts(users, everyone)}

    long_names = [name for name in named if len(name) > LONGEST_NAME]
    if others:
        named[OTHERS] = others
    elif long_names:
        rest = named.pop(max(long_names, key=lambda name: len(named[name])))
        named[_name_of_rest(rest, everyone)] = rest
    is_complete = sum(map(len, named.values())) == len(everyone)  # false if two sets have one name
    return named if is_complete and len(named) <= MOST_USER_SETS else None


def _name_of_rest(users: UserSet, everyone: Collection[UserGroup]) -> str:
    """A short name for the users whom the other columns leave: `other reads`, beside `eu reads`."""
    requests, where = whom(users, everyone, noun="")
    if not requests:
        return OTHERS
    return f"other {requests}" if where else requests


def _user_sets(everyone: Iterable[UserGroup], are_alike: Callable[[UserGroup, UserGroup], bool]) -> list[UserSet]:
    """Each group joins the first set with all of whose members it is alike. The same requests stay neighbours."""
    user_sets: list[list[UserGroup]] = []
    for group in sorted(everyone, key=lambda group: (group.workload, group.function, group.region)):
        for user_set in user_sets:
            if all(are_alike(group, member) for member in user_set):
                user_set.append(group)
                break
        else:
            user_sets.append([group])
    return [frozenset(user_set) for user_set in user_sets]


def _name(users: Collection[UserGroup], everyone: Collection[UserGroup]) -> str:
    """Users who lack only the deliveries have no other name than `requests`."""
    return short_whom(users, everyone, noun="") or "requests"
