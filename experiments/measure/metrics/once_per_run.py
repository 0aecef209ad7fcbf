"""A cache that lets metrics share one pass over a run's events or its history."""

from collections.abc import Callable
from functools import wraps
from typing import TypeVar

from splitbrain.experiments.measure.recording import Recording, derived_from

T = TypeVar("T")


def once_per_run(compute: Callable[[Recording], T]) -> Callable[[Recording], T]:
    """Cache a function of a run's events. Called with a service's view, the function gets the whole run."""

    @wraps(compute)
    def cached(run: Recording) -> T:
        run = run.whole or run
        results, key = derived_from(run.events), (compute.__qualname__, run.warm_up_ns)
        if key not in results:
            results[key] = compute(run)
        result: T = results[key]
        return result

    return cached


def once_per_history(compute: Callable[[Recording], T]) -> Callable[[Recording], T]:
    """Cache a function of a run's history. A service's view has a result of its own."""

    @wraps(compute)
    def cached(run: Recording) -> T:
        results = derived_from(run.events)
        key = compute.__qualname__, run.warm_up_ns, id(run.history)
        if key not in results:
            results[key] = compute(run), run.history  # kept, so that no other history gets its id
        result: T = results[key][0]
        return result

    return cached
