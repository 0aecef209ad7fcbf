"""The steps of a transaction, and the micro-operations by which a history records them."""

from typing import Any, TypeAlias

Step: TypeAlias = tuple[str, Any, Any]
"""(f, key, value): a step sent to the store, or a micro-operation of the history."""


def is_tuple_of(length: int, value: Any) -> bool:
    """Whether a value has so many parts."""
    return isinstance(value, tuple) and len(value) == length


def recorded(step: Step, found: Any) -> tuple[Step, ...]:
    """A step as the history has it.

    Args:
        found: what the store answered; None before it has.
    """
    f, key, _ = step
    if f in ("r", "lock"):
        return (("r", key, found),)
    if f == "range":
        return ((f, key, found),)
    if f == "add":
        was, now = found or (None, None)
        return (("r", key, was), *((("w", key, now),) if now != was else ()))
    return (step,)
