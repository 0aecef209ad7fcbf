"""A cache that lets metrics share one pass over a run's events: a long run rereads its journal for every pass."""

from collections.abc import Callable
from functools import wraps
from typing import TypeVar

from splitbrain.experiments.recording import HeldEvents, LazyEvents, Recording

T = TypeVar("T")


def once_per_run(compute: Callable[[Recording], T]) -> Callable[[Recording], T]:
    """Cache a function of a run's events. Called with a service's view, the function gets the whole run."""

    @wraps(compute)
    def cached(run: Recording) -> T:
        run = run.whole or run
        if not isinstance(run.events, HeldEvents | LazyEvents):
            return compute(run)
        results, key = vars(run.events).setdefault("_results", {}), (compute.__qualname__, run.warm_up_ns)
        if key not in results:
            results[key] = compute(run)
        result: T = results[key]
        return result

    return cached
