"""Correct histories of a bank, of keys that are written once, and of a counter that only grows."""

import random
from collections.abc import Iterator
from typing import Any

from support.histories.planted_anomalies import OUTCOMES, History, in_order, made

ACCOUNTS, TOTAL = "abcd", 40
KEYS = "pqrstuvw"


def _calls(rng: random.Random, count: int) -> Iterator[tuple[int, tuple[int, int], str, bool]]:
    """The process, interval and outcome of overlapping calls, and whether each took effect, in the order of effects."""
    for process in range(count):
        now, outcome = 100 + 10 * process, rng.choice(OUTCOMES)
        span = now - rng.choice((1, 25)), now + rng.choice((1, 25))
        yield process, span, outcome, outcome == "ok" or (outcome == "info" and rng.random() < 0.5)


def bank_history(seed: int) -> History:
    """Transfers, and reads in each form: a map, micro-operations on all accounts, and on two. Some have fractions."""
    rng = random.Random(seed)
    held: dict[str, Any] = dict.fromkeys(ACCOUNTS, TOTAL // len(ACCOUNTS))
    unit, history = rng.choice((1, 0.1)), []
    for process, span, outcome, acts in _calls(rng, 40):
        source, target = rng.sample(ACCOUNTS, 2)
        amount = min(held[source], unit * rng.randint(1, 9))
        function, value, result = rng.choice(
            (
                ("transfer", (source, target, amount), None),
                ("read", None, tuple(held.items())),
                ("txn", None, tuple(("r", *pair) for pair in held.items())),
                ("txn", None, tuple(("r", name, held[name]) for name in (source, target))),
            )
        )
        if function == "transfer" and acts:
            held[source] -= amount
            held[target] += amount
        history.append(made(process, span, function, value, result if outcome == "ok" else None, outcome=outcome))
    return in_order(history)


def once_written_history(seed: int) -> tuple[History, Any]:
    """Reads of any keys, and one write of each, which may be a delete or be read back; and the initial value."""
    rng = random.Random(seed)
    initial = rng.choice((None, 0))
    held, unwritten, history = dict.fromkeys(KEYS, initial), rng.sample(KEYS, len(KEYS)), []
    for process, span, outcome, acts in _calls(rng, 40):
        own = {unwritten.pop(): rng.choice((1, 1 if initial is None else None))} if process % 5 == 2 else {}
        reads = [("r", key, (held | own)[key]) for key in rng.sample(KEYS, rng.randint(not own, 5))]
        steps = (*(("w", *pair) for pair in own.items()), *reads)
        held |= own if acts else {}
        asked = tuple((f, key, None if f == "r" else value) for f, key, value in steps)
        history.append(made(process, span, "txn", asked, steps if outcome == "ok" else None, outcome=outcome))
    return in_order(history), initial


def growing_history(seed: int) -> tuple[History, Any]:
    """Reads, additions, writes of larger values and increments with and without an answer; and the initial value."""
    rng = random.Random(seed)
    initial = rng.choice((None, 5))
    held, history = dict.fromkeys("kl", initial), []
    for process, span, outcome, acts in _calls(rng, 40):
        key, function = rng.choice("kl"), rng.choice(("read", "read", "inc", "add", "write"))
        now = held[key] if function == "read" else (held[key] or 0) + 1
        held[key] = now if acts else held[key]
        result = now if outcome == "ok" and (function == "read" or rng.random() < 0.5) else None
        value = {"add": 1, "write": now}.get(function)
        history.append(made(process, span, function, value, result, outcome=outcome, key=key))
    return in_order(history), initial
