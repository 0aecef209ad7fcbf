"""A pool of processes that lasts over the rounds of a search."""

from collections import deque
from collections.abc import Callable, Generator, Iterator, Sequence
from typing import Any

from splitbrain.experiments.run.pool import in_pools


class Workers:
    """Applies one function to the items of each round. The processes start with the first item."""

    def __init__(self, function: Callable[[Any], Any], count: int) -> None:
        self._waiting = _Queue()
        self._done = 0  # the items of earlier rounds
        self._outcomes = in_pools(function, self._waiting, count)

    def outcomes(self, items: Sequence[Any]) -> Iterator[tuple[int, Any | Exception]]:
        """One round. It yields and raises as `in_pools` does; if it is not finished, no other may follow."""
        self._waiting.items.extend(items)
        for _ in items:
            index, outcome = next(self._outcomes)
            yield index - self._done, outcome
        self._done += len(items)

    def finish(self) -> None:
        """End after the last round. Raises KeyboardInterrupt if one came while that round ended."""
        next(self._outcomes, None)

    def close(self) -> None:
        """End the processes."""
        assert isinstance(self._outcomes, Generator)
        self._outcomes.close()


class _Queue(Iterator[Any]):
    """An iterator that, unlike a generator, goes on if it gets more items after its end."""

    def __init__(self) -> None:
        self.items = deque[Any]()

    def __next__(self) -> Any:
        if not self.items:
            raise StopIteration
        return self.items.popleft()
