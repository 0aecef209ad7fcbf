"""The methods for histories of many clients agree with the general ones, which are tested against brute force."""

import math
from collections import Counter
from random import Random
from typing import Any

import pytest

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.history.causal_order import Order, contradiction
from splitbrain.experiments.measure.checkers.history.session_views import suspect_sessions
from splitbrain.experiments.measure.checkers.history.versions import accesses
from splitbrain.experiments.measure.checkers.linearizable import linearizable
from splitbrain.experiments.measure.checkers.linearizable.chains import by_chains
from splitbrain.experiments.measure.checkers.linearizable.models import KeyValue
from splitbrain.experiments.measure.checkers.linearizable.models.collections import Set
from splitbrain.experiments.measure.checkers.linearizable.objects import object_history
from splitbrain.experiments.measure.checkers.linearizable.search import Limits, Search

HISTORIES = 800


def operation(process: int, function: str, start_ns: int, end_ns: int | None, **fields: Any) -> Operation:
    fields = {"key": "k", "value": None, "outcome": "info" if end_ns is None else "ok"} | fields
    times: dict[str, Any] = {"intended_ns": start_ns, "invoke_ns": start_ns, "return_ns": end_ns}
    return Operation(process=process, node=0, workload="w", function=function, **times, **fields)


def register_history(rng: Random) -> list[Operation]:
    """Unique values, ties in time and unknown outcomes. Operations mostly see the latest value."""
    history, clocks, latest = [], [0] * 4, None
    for number in range(rng.randint(1, 10)):
        process = clocks.index(min(clocks))
        start_ns = clocks[process] + rng.randint(0, 2)
        end_ns = clocks[process] = start_ns + rng.randint(0, 5)
        seen = latest if rng.random() < 0.8 else rng.choice([None, *range(number + 2)])
        function = rng.choice(("read", "write", "cas", "failed"))
        if function == "read":
            history.append(operation(process, "read", start_ns, end_ns, result=seen))
        elif function == "failed":
            failure = {"outcome": "fail", "error": "compare-failed", "value": (rng.randint(0, 20), number)}
            history.append(operation(process, "cas", start_ns, end_ns, result=seen, **failure))
        else:
            value, latest = (seen, number) if function == "cas" else number, number
            history.append(operation(process, function, start_ns, end_ns if rng.random() < 0.8 else None, value=value))
    return sorted(history, key=lambda entry: entry.invoke_ns)


def set_history(rng: Random) -> list[Operation]:
    """Like `register_history`. Reads mostly show the elements that were added so far."""
    history, clocks, added = [], [0] * 4, []
    for number in range(rng.randint(1, 10)):
        process = clocks.index(min(clocks))
        start_ns = clocks[process] + rng.randint(0, 2)
        end_ns = clocks[process] = start_ns + rng.randint(0, 5)
        if rng.random() < 0.5:
            added.append(number)
            history.append(operation(process, "add", start_ns, end_ns if rng.random() < 0.8 else None, value=number))
        else:
            seen = [each for each in added if rng.random() < 0.85] + [rng.randint(0, 9)] * (rng.random() < 0.1)
            history.append(operation(process, "read", start_ns, end_ns, result=tuple(seen)))
    return sorted(history, key=lambda entry: entry.invoke_ns)


@pytest.mark.costly
@pytest.mark.parametrize("bound_ns", [0, 1])
@pytest.mark.parametrize(
    ("model", "generate"), [(KeyValue(), register_history), (Set(), set_history)], ids=["kv", "set"]
)
def test_chains_agree_with_the_search(model, generate, bound_ns: int) -> None:
    verdicts = Counter[bool | None]()
    for seed in range(HISTORIES):
        history = object_history("k", enumerate(generate(Random(seed))), model, bound_ns)
        verdict = by_chains(history, model)
        assert verdict in (None, Search(history, model).run(model.initial, Limits(math.inf, 10**6)).linearizable), seed
        verdicts[verdict] += 1
    assert min(verdicts[True], verdicts[False]) > verdicts[None]


def test_a_stale_read_after_sixty_concurrent_writes_is_found() -> None:
    history = [operation(process, "write", process, 100, value=process) for process in range(60)]
    history += [operation(0, "cas", 110, 120, value=(7, 100)), operation(0, "read", 130, 140, result=7)]
    assert linearizable(history).valid is False


def session_history(rng: Random, change: str) -> list[Operation]:
    """Each process sees the writes of two keys late, and sometimes in another order."""
    history, written = [], {"x": list[int](), "y": list[int]()}
    for number in range(rng.randint(4, 18)):
        process, key = rng.randrange(3), rng.choice("xy")
        if rng.random() < 0.5:
            written[key].append(number)
            end_ns = number if rng.random() < 0.85 else None
            history.append(operation(process, change, number, end_ns, key=key, value=number))
            continue
        seen = [value for value in written[key] if rng.random() < 0.8]
        seen.sort(key=lambda value: value + 4 * rng.random())
        result = tuple(seen) if change == "append" else next(reversed(seen), None)
        history.append(operation(process, "read", number, number, key=key, result=result))
    return history


@pytest.mark.costly
@pytest.mark.parametrize("is_causal", [False, True])
@pytest.mark.parametrize("change", ["write", "append"])
def test_the_suspect_sessions_are_those_with_a_contradiction(change: str, is_causal: bool) -> None:
    found = set()
    for seed in range(HISTORIES // 2):
        order = Order(accesses(session_history(Random(seed), change), initial=None))
        seen = {read: order.items.get(read) or [write] for read, write in order.reads() if write is not None}
        base = seen if is_causal else {}
        broken = [session for session in range(order.sessions) if contradiction(order, session, base) is not None]
        assert suspect_sessions(order, base) == broken, seed
        found.add(bool(broken))
    assert found == {False, True}
