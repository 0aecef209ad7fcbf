"""Sorts users into *crowds*, the groups who fare alike under every design and so can share a column, and names them."""

from collections.abc import Callable, Collection, Iterable
from typing import TypeAlias

from splitbrain.experiments.results.harms.cells.words import is_patchwork, short_whom, simple_parts, spaced, whom
from splitbrain.experiments.results.store.timeline import UserGroup

Crowd: TypeAlias = frozenset[UserGroup]

MOST_CROWDS = 6
LONGEST_NAME = 13  # characters
OTHERS = "others"


def named_crowds(
    everyone: Collection[UserGroup], are_alike: Callable[[UserGroup, UserGroup], bool]
) -> dict[str, Crowd] | None:
    """The crowds by their names, such as `ap reads`, `ap writes` and `others`; None if they are too many.

    A single crowd has an empty name.
    """
    crowds = _crowds(everyone, are_alike)
    if len(crowds) < 2:
        return {"": frozenset(everyone)}
    others = max((crowd for crowd in crowds if is_patchwork(crowd, everyone)), key=len, default=None)
    parts: list[Crowd] = []
    for crowd in crowds:
        if crowd is not others:
            parts += map(frozenset, simple_parts(crowd, everyone)) if is_patchwork(crowd, everyone) else [crowd]

    # The largest crowd with a long name is called after what it leaves: `other reads`, beside `eu reads`.
    named = {_name(part, everyone): part for part in parts}
    long_names = [name for name in named if len(name) > LONGEST_NAME]
    if others:
        named[OTHERS] = others
    elif long_names:
        rest = named.pop(max(long_names, key=lambda name: len(named[name])))
        requests, where = whom(rest, everyone, noun="")
        named[spaced("other", requests) if requests and where else requests or OTHERS] = rest
    is_complete = sum(map(len, named.values())) == len(everyone)  # false if two crowds have one name
    return named if is_complete and len(named) <= MOST_CROWDS else None


def _crowds(everyone: Iterable[UserGroup], are_alike: Callable[[UserGroup, UserGroup], bool]) -> list[Crowd]:
    """Each group joins the first crowd with all of whose members it is alike. The same requests stay neighbours."""
    crowds: list[list[UserGroup]] = []
    for group in sorted(everyone, key=lambda group: (group.workload, group.function, group.region)):
        for crowd in crowds:
            if all(are_alike(group, member) for member in crowd):
                crowd.append(group)
                break
        else:
            crowds.append([group])
    return [frozenset(crowd) for crowd in crowds]


def _name(users: Collection[UserGroup], everyone: Collection[UserGroup]) -> str:
    """Users who lack only the deliveries have no other name than `requests`."""
    return short_whom(users, everyone, noun="") or "requests"
