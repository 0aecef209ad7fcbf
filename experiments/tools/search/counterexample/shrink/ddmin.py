"""Delta debugging: the fewest items of a list with which something still holds.

Source: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE TSE 28(2), 2002, figure 5; only
its "reduce to complement" step is used here, because a block alone seldom fails.
"""

from collections.abc import Callable, Sequence
from typing import TypeVar

T = TypeVar("T")


def fewest(items: Sequence[T], holds: Callable[[list[T]], bool]) -> list[T]:
    """Leave out blocks of a half of the items, then of a quarter, ... then single ones, as long as `holds` allows.

    Args:
        holds: is called with a subsequence of the items; must be true for the whole list.

    Returns: a list from which no single item can be removed, provided that `holds` is deterministic.
    """
    kept = list(items)
    size = max(1, len(kept) // 2)
    while kept:
        shorter = _without_blocks(kept, size, holds)
        if size == 1 and len(shorter) == len(kept):
            break
        size = size if len(shorter) < len(kept) else size // 2
        kept, size = shorter, max(1, min(size, len(shorter) // 2))
    return kept


def _without_blocks(items: list[T], size: int, holds: Callable[[list[T]], bool]) -> list[T]:
    """Try to remove each block of this size, the last first, because earlier items don't depend on later ones."""
    kept, end = items, len(items)
    while end > 0:
        begin = max(0, end - size)
        shorter = kept[:begin] + kept[end:]
        if len(shorter) < len(kept) and holds(shorter):
            kept = shorter
        end = begin
    return kept
