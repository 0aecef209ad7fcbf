"""Histories of correct systems whose last read shows the effects of messages, or orders and their events."""

import random
from collections.abc import Callable
from typing import Any

from support.histories.planted_anomalies import OUTCOMES, History, around, in_order, made

from splitbrain.actors.settings import SECOND


def messages_history(seed: int) -> History:
    return _history(seed, "send", lambda _, effects: effects)


def orders_history(seed: int) -> History:
    return _history(seed, "add", lambda accepted, effects: (accepted, effects))


def _history(seed: int, function: str, result: Callable[[tuple[int, ...], tuple[int, ...]], Any]) -> History:
    """Effects come late and in any order. The last read is long after all others; one more write overlaps it."""
    rng, history = random.Random(seed), []
    accepted, pending, effects = list[int](), list[int](), list[int]()
    for number in range(1, 30):
        outcome = rng.choice(OUTCOMES)
        span = around(rng, 1_000 + 10 * number, outcome)
        if rng.random() < 0.2:
            shown = result(tuple(accepted), tuple(effects)) if outcome == "ok" else None
            history.append(made(number, span, "read", None, shown, outcome=outcome))
            continue
        history.append(made(number, span, function, number, outcome=outcome))
        if outcome == "ok" or (outcome == "info" and rng.random() < 0.5):
            accepted.append(number)
            pending.insert(rng.randint(0, len(pending)), number)
        if pending and rng.random() < 0.6:
            effects.append(pending.pop())
    end_ns, last = 60 * SECOND, rng.choice(((), (98,)))
    history.append(made(98, (end_ns - 1, end_ns + 9), function, 98))
    history.append(
        made(99, (end_ns, end_ns + 5), "read", None, result((*accepted, *last), (*effects, *pending, *last)))
    )
    return in_order(history)


def values_with(history: History, outcome: str) -> list[Any]:
    """What the writes with an outcome wrote, but for the one that overlaps the last read."""
    return [one.value for one in history[:-2] if one.function != "read" and one.outcome == outcome]
