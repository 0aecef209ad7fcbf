"""One pass over a run's events for several metrics: those of a long run are read from the journal each time."""

from collections.abc import Callable
from functools import wraps
from typing import TypeVar

from splitbrain.experiments.recording import HeldEvents, Recording, Reread

T = TypeVar("T")


def once_per_run(compute: Callable[[Recording], T]) -> Callable[[Recording], T]:
    """Cache a function of a whole run's events. Given a service's view, it gets the run of all services."""

    @wraps(compute)
    def cached(run: Recording) -> T:
        run = run.whole or run
        if not isinstance(run.events, HeldEvents | Reread):
            return compute(run)
        results, key = vars(run.events).setdefault("_results", {}), (compute.__qualname__, run.warm_up_ns)
        if key not in results:
            results[key] = compute(run)
        found: T = results[key]
        return found

    return cached
