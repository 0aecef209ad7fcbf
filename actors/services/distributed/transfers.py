"""The format of transfers between accounts at several services, as all services of this package take them.

A transfer is `((account, change), ...)`. The account `east/k1` is at the service `east`.
"""

from typing import Any, TypeAlias

from splitbrain.actors.flow import Refused

Change: TypeAlias = tuple[str, int]
"""(account, the money that it gets, or gives if that is below 0); 0 only reads it."""

Changes: TypeAlias = tuple[Change, ...]


def changes_in(value: Any) -> Changes:
    """The changes that a request names."""
    if not isinstance(value, tuple) or not value or not all(map(_is_change, value)):
        raise Refused("no transfer")
    return value


def reads_in(value: Any) -> Changes:
    """The accounts that a request names, as changes of 0."""
    if not isinstance(value, tuple):
        raise Refused("no accounts")
    return changes_in(tuple((account, 0) for account in value))


def _is_change(one: Any) -> bool:
    return isinstance(one, tuple) and len(one) == 2 and isinstance(one[0], str) and type(one[1]) is int


def by_place(changes: Changes) -> dict[str, Changes]:
    """The changes at each service."""
    found: dict[str, Changes] = {}
    for account, change in changes:
        place = account.partition("/")[0]
        found[place] = (*found.get(place, ()), (account, change))
    return found
