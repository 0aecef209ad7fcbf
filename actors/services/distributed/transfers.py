"""The format of transfers between accounts at several services, as all services of this package take them.

A transfer is `((account, amount), ...)`. The account `east/k1` is at the service `east`.
"""

from typing import Any, TypeAlias

from splitbrain.actors.flow import Refused

Change: TypeAlias = tuple[str, int]
"""(account, amount): a credit if positive, a debit if negative; 0 only reads the account."""

Changes: TypeAlias = tuple[Change, ...]


def changes_in(value: Any) -> Changes:
    """The changes in a request's value. Raises Refused if it is malformed."""
    if not isinstance(value, tuple) or not value or not all(map(_is_change, value)):
        raise Refused("no transfer")
    return value


def reads_in(value: Any) -> Changes:
    """The accounts that a request names, as changes of 0."""
    if not isinstance(value, tuple):
        raise Refused("no accounts")
    return changes_in(tuple((account, 0) for account in value))


def _is_change(item: Any) -> bool:
    return isinstance(item, tuple) and len(item) == 2 and isinstance(item[0], str) and type(item[1]) is int


def by_service(changes: Changes) -> dict[str, Changes]:
    """Group changes by the service that holds their account."""
    grouped: dict[str, Changes] = {}
    for account, change in changes:
        service = account.partition("/")[0]
        grouped[service] = (*grouped.get(service, ()), (account, change))
    return grouped
