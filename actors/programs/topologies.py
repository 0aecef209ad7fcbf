"""The neighbours that the `topology` message of `broadcast` suggests. They don't restrict the network."""

import math
from collections.abc import Sequence
from typing import Literal, TypeAlias

Shape: TypeAlias = Literal["grid", "line", "total", "tree", "tree2", "tree3", "tree4"]


def neighbours(shape: Shape, names: Sequence[str]) -> dict[str, list[str]]:
    """The neighbours of each node, by name."""
    return {
        name: [
            other for j, other in enumerate(names) if i != j and _are_linked(shape, min(i, j), max(i, j), len(names))
        ]
        for i, name in enumerate(names)
    }


def _are_linked(shape: Shape, low: int, high: int, count: int) -> bool:
    if shape == "total":
        return True
    if shape.startswith("tree"):
        return (high - 1) // int(shape.removeprefix("tree") or 2) == low
    width = math.isqrt(count - 1) + 1 if shape == "grid" else count
    return high - low == width or (high - low == 1 and high % width != 0)
