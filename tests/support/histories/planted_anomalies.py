"""What the tests of logs, queues and event stores share: histories to edit, and the two assertions on a checker."""

import random
from collections.abc import Callable, Iterable, Iterator
from functools import cache
from itertools import islice
from typing import Any, NamedTuple

from msgspec.structs import replace
from support.histories.small import operation

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.verdict import Verdict

History = list[Operation]
OUTCOMES = ("ok",) * 8 + ("fail", "info")


class Planter(NamedTuple):
    """One way to break a correct history."""

    kind: str  # as the checker's evidence counts it
    anomaly: str  # as `Checker.finds` names it; "": it has no name there
    plant: Callable[[History], Iterator[History]]  # the history with that anomaly, once for each possible site

    def __str__(self) -> str:
        return self.plant.__name__


def made(process: int, span: tuple[int, int], function: str, value: Any, result: Any = None, **more: Any) -> Operation:
    """An operation; it succeeded unless `outcome` is given."""
    outcome = more.pop("outcome", "ok")
    return operation(span[0], process, *span, outcome, function=function, value=value, result=result, **more)


def in_order(operations: Iterable[Operation]) -> History:
    return sorted(operations, key=lambda one: one.invoke_ns)


def edited(history: History, index: int, **fields: Any) -> History:
    return [*history[:index], replace(history[index], **fields), *history[index + 1 :]]


def followed(history: History, *calls: tuple[Any, ...], key: str = "k", process: int = 10_000) -> History:
    """A history, and after its end the calls (function, value, result, and perhaps an outcome) of a new process."""
    now = max(max(one.invoke_ns, one.return_ns or 0) for one in history)
    more = [
        made(process, (now + 10 * step, now + 10 * step + 5), *call[:3], outcome=(*call, "ok")[3], key=key)
        for step, call in enumerate(calls, 1)
    ]
    return history + more


def around(rng: random.Random, at_ns: int, outcome: str = "ok") -> tuple[int, int]:
    """The interval of an operation that takes effect at a moment. One of unknown outcome may have begun long before."""
    return at_ns - rng.randint(0, 200 if outcome == "info" else 25), at_ns + rng.randint(0, 25)


def assert_found(judge: Callable[[History], Verdict], correct: Callable[[int], History], planter: Planter) -> None:
    """A planted anomaly is found by its name, at a few sites of each of some histories."""
    planted = 0
    for seed in range(12):
        sites = list(islice(planter.plant(_history(correct, seed)), 40))
        for history in random.Random(seed).sample(sites, min(3, len(sites))):
            verdict = judge(history)
            assert verdict.valid is False, (seed, verdict.reason)
            assert planter.kind in verdict.evidence["counts"], (seed, verdict.reason)
            planted += 1
    assert planted >= 6, "too few histories have a site for this anomaly"


@cache
def _history(correct: Callable[[int], History], seed: int) -> History:
    return correct(seed)
