"""Histories of a correct queue. Each call takes effect at one moment; one of unknown outcome perhaps never."""

import random
from collections import deque

from support.histories.planted_anomalies import OUTCOMES, History, around, in_order, made

INITIAL = ("first", "second")


def correct_history(seed: int) -> History:
    """The queue begins with INITIAL, gets some elements several times, and is drained in the end."""
    rng, elements, history = random.Random(seed), deque[object](INITIAL), []
    for number in range(40):
        function = rng.choice(("enqueue",) * 10 + ("dequeue",) * 9 + ("drain",))
        outcome = rng.choice(OUTCOMES)
        value, result = rng.choice((number,) * 9 + (0,)) if function == "enqueue" else None, None
        if outcome == "ok" or (outcome == "info" and rng.random() < 0.5):
            if function == "enqueue":
                elements.append(value)
            elif function == "dequeue":
                result = elements.popleft() if elements else None
            else:
                result, elements = tuple(elements), deque()
        span = around(rng, 1_000 + 10 * number, outcome)
        history.append(made(number, span, function, value, result if outcome == "ok" else None, outcome=outcome))
    return in_order([*history, made(99, (2_000, 2_005), "drain", None, tuple(elements))])


def certain_history(seed: int) -> History:
    """A correct history in which all dequeues have a known outcome."""
    candidates = (correct_history(1_000 * seed + attempt) for attempt in range(1_000))
    return next(one for one in candidates if all(op.outcome != "info" or op.function == "enqueue" for op in one))
