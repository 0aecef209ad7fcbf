"""The text of one change for `replay --watch`: of a dict or a list, only the items that changed."""

from collections.abc import Iterator, Sequence
from typing import Any


def difference(old: Any, new: Any) -> str:
    """How a plain value changed, such as `1 -> 2`, `[k1] 1 -> 2; [k2] added 7` or `[3:] added [8, 9]`."""
    return "; ".join(_changes(old, new, "")) or f"{old} -> {new}"


def _changes(old: Any, new: Any, path: str) -> Iterator[str]:
    if old == new:
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for key in old | new:
            if key not in old:
                yield f"{path}[{key}] added {new[key]}"
            elif key not in new:
                yield f"{path}[{key}] removed {old[key]}"
            else:
                yield from _changes(old[key], new[key], f"{path}[{key}]")
    elif isinstance(old, list | tuple) and isinstance(new, list | tuple) and len(old) != len(new):
        start = _common_length(old, new)
        end = _common_length(old[start:][::-1], new[start:][::-1])
        parts = {"removed": old[start : len(old) - end], "added": new[start : len(new) - end]}
        yield f"{path}[{start}:] " + ", ".join(f"{verb} {list(items)}" for verb, items in parts.items() if items)
    elif isinstance(old, list) and isinstance(new, list):
        yield from _changes(dict(enumerate(old)), dict(enumerate(new)), path)
    else:
        yield f"{path} {old} -> {new}".lstrip()


def _common_length(one: Sequence[Any], other: Sequence[Any]) -> int:
    """The length of the longest common prefix."""
    pairs = enumerate(zip(one, other, strict=False))
    return next((index for index, (left, right) in pairs if left != right), min(len(one), len(other)))
