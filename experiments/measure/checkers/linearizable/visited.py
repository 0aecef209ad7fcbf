"""The search's cache of visited configurations, kept per window.

Windows are separated by *quiescent points*, at which no definite operation is open. After such a point only the state
matters, and which operations of unknown outcome took effect. Windows far behind are evicted, so that memory does not
grow with the length of the history. That loses no linearization: if the search backtracks so far, it only repeats work.
"""

from collections import deque
from collections.abc import Hashable, Sequence

KEPT_WINDOWS = 64
KEPT_CONFIGURATIONS = 200_000  # no window is evicted while at most this many are cached


def windows(invoke_ns: Sequence[int], return_ns: Sequence[int]) -> list[int]:
    """The window in which each operation lies, in order of invocation; one more for the end."""
    numbers, window, last_ns = [], 0, None
    for call, end in zip(invoke_ns, return_ns, strict=True):
        if last_ns is not None and last_ns < call:
            window += 1
        last_ns = end if last_ns is None else max(last_ns, end)
        numbers.append(window)
    return [*numbers, window + 1]


class Visited:
    """Visited configurations, each with the minimal masks of unknown operations that had taken effect."""

    def __init__(self, window_of: Sequence[int]) -> None:
        self.held = 0  # configurations remembered
        self._window_of = window_of
        self._seen: dict[int, dict[Hashable, tuple[int, ...]]] = {}
        self._kept: deque[int] = deque()  # windows in the order in which they were entered

    def is_new(self, lowest: int, configuration: Hashable, unknown: int) -> bool:
        """Store the configuration and return True, unless it was visited with a subset of these unknown operations.

        Args:
            lowest: the first definite operation that has not taken effect; it determines the window.
        """
        window = self._window_of[lowest]
        seen = self._seen.get(window)
        if seen is None:
            seen = self._seen[window] = {}
            self._kept.append(window)
            if self.held > KEPT_CONFIGURATIONS and len(self._kept) > KEPT_WINDOWS:
                self.held -= len(self._seen.pop(self._kept.popleft()))
        masks = seen.get(configuration, ())
        for mask in masks:
            if mask & unknown == mask:
                return False
        self.held += not masks
        seen[configuration] = (*(mask for mask in masks if mask & unknown != unknown), unknown)
        return True
