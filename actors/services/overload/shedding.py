"""Load shedding by priority: when not all requests can be served, the least important are refused first.

The queue is open to all requests while it is short. Once it is half full, the rest is kept for important ones. So the
other requests wait for half of the queue at most, and important ones find room unless they alone are too many.

Source: "Handling Overload" in "Site Reliability Engineering", O'Reilly, 2016: criticality.
"""

from collections.abc import Callable

from splitbrain.actors.service_caller import Asked
from splitbrain.actors.services.overload.cure import Cure


class Shedding(Cure):
    """Reserves half of the queue, rounded up, for important requests."""

    def __init__(self, queue: int, is_important: Callable[[Asked], bool], *, workers: int | None = None) -> None:
        """Create a shedder for a service with these settings.

        Args:
            queue: how many requests may wait.
            workers: how many requests may run; without it, an empty queue is open to all, since a worker may be free.
        """
        self.half = queue // 2
        self.workers = workers
        self.is_important = is_important

    def admits(self, asked: Asked, working: int, waiting: int, now_ns: int) -> bool:
        starts_now = not waiting and (self.workers is None or working < self.workers)
        return starts_now or waiting < self.half or self.is_important(asked)
