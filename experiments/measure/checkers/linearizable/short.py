"""Shows that a short history is linearizable, without the columns whose set-up would take most of the time."""

import math

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.linearizable.models import MODELS
from splitbrain.experiments.measure.checkers.linearizable.objects import object_history
from splitbrain.experiments.measure.checkers.linearizable.search import Limits, search
from splitbrain.experiments.measure.recording import Recording

MOST_OPERATIONS = 40  # zones are faster for more
LIMITS = Limits(deadline_s=math.inf, configurations=200)


def has_linearization(run: Recording) -> bool:
    """Whether a short search finds a linearization. If not, the checker must decide."""
    names = set(run.models.values())
    is_simple = len(names) == 1 and len(run.topology.services) == 1 and len(run.history) <= MOST_OPERATIONS
    if not is_simple or (name := names.pop()) not in MODELS:
        return False
    model = MODELS[name]()
    by_key: dict[str, list[tuple[int, Operation]]] = {}
    for index, operation in enumerate(run.history):
        if not model.known(operation.function):
            return False
        by_key.setdefault("" if model.together else operation.key, []).append((index, operation))
    try:
        objects = (object_history(key, operations, model, run.clock_bound_ns) for key, operations in by_key.items())
        return all(search(one, model, LIMITS).linearizable for one in objects if one.definite)
    except TypeError, ValueError, LookupError, AttributeError:  # the checker explains what it can't read
        return False
