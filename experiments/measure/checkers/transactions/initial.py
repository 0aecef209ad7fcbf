"""The initial values of registers and lists, as the user gives them."""

from collections.abc import Mapping
from typing import Any


def by_key(initial: Any, *, lists: bool = False) -> Mapping[str, Any] | None:
    """The initial values by key name, if `initial` is a map or a list of pairs. None if it is a single value."""
    pairs = tuple(initial.items()) if isinstance(initial, Mapping) else initial
    if not isinstance(pairs, tuple | list) or not all(
        isinstance(pair, tuple | list) and len(pair) == 2 for pair in pairs
    ):
        return None
    if lists and not all(isinstance(value, tuple | list | None) for _, value in pairs):
        return None
    return {str(key): value for key, value in pairs}
