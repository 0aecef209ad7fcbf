"""The steps of a transaction, and the micro-operations by which a history records them."""

from typing import Any, TypeAlias

Step: TypeAlias = tuple[str, Any, Any]
"""(f, key, value): a step sent to the store, or a micro-operation of the history."""


def is_tuple_of(length: int, value: Any) -> bool:
    """Whether a value is a tuple of this length."""
    return isinstance(value, tuple) and len(value) == length


def recorded(step: Step, found: Any) -> tuple[Step, ...]:
    """The micro-operations that record a step in the history.

    Args:
        found: what the store answered; None before it has.
    """
    f, key, _ = step
    if f in ("r", "lock"):
        return (("r", key, found),)
    if f == "range":
        return ((f, key, found),)
    if f == "add":
        before, after = found or (None, None)
        return (("r", key, before), *((("w", key, after),) if after != before else ()))
    return (step,)
