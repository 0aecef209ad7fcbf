"""Chooses the places at which a scenario is tried under `max_places`."""

from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby


def sampled_places(designs: Sequence[Mapping[str, int]], limit: int) -> set[str]:
    """The names of the places to try, each in all designs that have it.

    A place is skipped if it would take some design over the limit, unless another design has no place yet.

    Args:
        designs: for each, the priorities of its places by name, in the file's order.
    """
    chosen: set[str] = set()
    for name in _ranked(designs):
        counts = [len(places.keys() & chosen) for places in designs if name in places]
        if max(counts) < limit or min(counts) == 0:
            chosen.add(name)
    return chosen


def _ranked(designs: Sequence[Mapping[str, int]]) -> Iterator[str]:
    """All places by their priority, and then by the number of designs that have them."""

    def rank(name: str) -> tuple[int, int]:
        priorities = [places[name] for places in designs if name in places]
        return -max(priorities), -len(priorities)

    names = dict.fromkeys(name for places in designs for name in places)
    for _, tied in groupby(sorted(names, key=rank), rank):
        yield from _spread(list(tied))


def _spread(names: Sequence[str]) -> Iterator[str]:
    """The first, the middle, the quarters and so on, since neighbours in a file tend to be alike."""
    yield names[0]
    gaps = deque([names[1:]])
    while gaps:
        if gap := gaps.popleft():
            middle = len(gap) // 2
            yield gap[middle]
            gaps += gap[:middle], gap[middle + 1 :]
