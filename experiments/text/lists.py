"""Lists of names for messages. A long one is cut short, and ends with the number of the rest."""

from collections.abc import Sequence


def listed(names: Sequence[str], *, most: int = 3, joint: str = "and") -> str:
    """Names as in a sentence: `a, b and c`, or the first `most` of too many: `a, b, c and 4 more`."""
    if len(names) < 2:
        return "".join(names)
    if _are_too_many(names, most):
        names = [*names[:most], f"{len(names) - most} more"]
    return f"{', '.join(names[:-1])} {joint} {names[-1]}"


def joined(names: Sequence[str], *, most: int, separator: str = ", ") -> str:
    """Like `listed`, but a whole list has no `and`: `a, b, c`."""
    if _are_too_many(names, most):
        return f"{separator.join(names[:most])} and {len(names) - most} more"
    return separator.join(names)


def _are_too_many(names: Sequence[str], most: int) -> bool:
    return len(names) > most + 1  # `1 more` would be no shorter than the name
