"""Finds the intervals of time that overlap a given one, without a pass over all of them."""

from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator
from typing import Generic, TypeVar

T = TypeVar("T")


class Intervals(Generic[T]):
    """An index of items that each span a closed interval of time, such as faults."""

    def __init__(self, items: Iterable[T], bounds_ns: Callable[[T], tuple[int, int]]) -> None:
        self.items = sorted(items, key=lambda item: bounds_ns(item)[0])
        bounds = list(map(bounds_ns, self.items))
        self._begins_ns, self._ends_ns = [begin for begin, _ in bounds], [end for _, end in bounds]
        self._outlasting: list[int] = []  # for each item, the index of the last earlier one that ends later, or -1
        for index, end_ns in enumerate(self._ends_ns):
            self._outlasting.append(self._last_until(index - 1, end_ns + 1))

    def overlapping(self, begin_ns: int, end_ns: int) -> list[T]:
        """The items that overlap the closed interval, sorted by start; equal starts keep their given order."""
        return [self.items[index] for index in self._backwards(begin_ns, end_ns)][::-1]

    def overlap(self, begin_ns: int, end_ns: int) -> bool:
        """Whether any item overlaps the closed interval."""
        return self._last_until(bisect_right(self._begins_ns, end_ns) - 1, begin_ns) >= 0

    def _backwards(self, begin_ns: int, end_ns: int) -> Iterator[int]:
        index = bisect_right(self._begins_ns, end_ns)
        while (index := self._last_until(index - 1, begin_ns)) >= 0:
            yield index

    def _last_until(self, index: int, until_ns: int) -> int:
        """The last index up to this one whose item ends at `until_ns` or later, or -1.

        Each step moves to an enclosing interval, so the steps are bounded by how many items overlap at once.
        """
        while index >= 0 and self._ends_ns[index] < until_ns:
            index = self._outlasting[index]
        return index
