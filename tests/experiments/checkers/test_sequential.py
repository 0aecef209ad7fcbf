"""Sequential consistency against its definition, tried out in every order."""

import random
from collections import Counter
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from support.histories.replicated_registers import lagging
from support.histories.small import operation
from support.search import sized

import splitbrain
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.linearizable import linearizable
from splitbrain.experiments.measure.checkers.linearizable.models import COMPARE_DIFFERED, BadOperation
from splitbrain.experiments.measure.checkers.sequential import checker, search
from splitbrain.experiments.measure.checkers.sequential.checker import sequential


def after(one: Operation, value: Any) -> list[Any]:
    """What a register may hold after an operation that found this value in it."""
    if one.function == "read":
        return [value] if one.outcome != "ok" or one.result == value else []
    expected, new = one.value if one.function == "cas" else (value, one.value)  # type: ignore[misc]
    if one.outcome == "fail":
        possible = {None: True, COMPARE_DIFFERED: value != expected, "compare-failed": expected != value == one.result}
        return [value] if possible[one.error] else []
    done = [new] if value == expected else []
    return [value, *done] if one.outcome == "info" else done


def has_an_order(history: list[Operation], initial: Any) -> bool:
    """Whether some interleaving of the processes is legal. Nothing waits for an operation of unknown outcome."""

    @cache
    def goes_on(left: tuple[int, ...], state: frozenset[tuple[str, Any]]) -> bool:
        held = set()
        for index in left:
            one = history[index]
            if one.process not in held:
                rest = tuple(other for other in left if other != index)
                values = after(one, dict(state).get(one.key, initial))
                if any(goes_on(rest, frozenset((dict(state) | {one.key: value}).items())) for value in values):
                    return True
            if one.outcome != "info":
                held.add(one.process)
        return not left

    return goes_on(tuple(range(len(history))), frozenset())


def drawn(seed: int, longest: int) -> tuple[list[Operation], Any]:
    """A correct history and its initial value; mostly with some reads changed, or its processes shifted in time."""
    rng = random.Random(seed)
    initial = rng.choice((None, None, 0, 1))
    history = lagging(
        seed,
        rng.randint(3, longest),
        functions=rng.choice((("read", "write"), ("read", "read", "write", "cas", "cas", "delete"))),
        initial=initial,
        processes=rng.randint(2, 4),
        keys=rng.randint(1, 3),
        values=rng.choice((None, None, 2, 3)),
    )
    shift_ns = [rng.choice((0, 0, 50, 1_000)) for _ in range(4)]
    changed = []
    for one in history:
        written = [other.value for other in history if other.function == "write" and other.key == one.key]
        is_wrong = one.function == "read" and rng.random() < 0.4
        what = {"function": one.function, "key": one.key, "value": one.value, "error": one.error}
        what["result"] = rng.choice((initial, *written)) if is_wrong else one.result
        start_ns, end_ns = (shift_ns[one.process] + (time_ns or 0) for time_ns in (one.invoke_ns, one.return_ns))
        changed.append(operation(0, one.process, start_ns, end_ns, one.outcome, **what))
    return sorted(changed, key=lambda one: one.invoke_ns), initial


@pytest.mark.costly
@pytest.mark.parametrize(
    ("seeds", "longest"), [(1_200, 11), pytest.param(sized(4_000, search=30_000), 16, marks=pytest.mark.slow)]
)
def test_a_history_is_valid_iff_some_interleaving_explains_it(seeds: int, longest: int) -> None:
    seen = Counter[Any]()
    for seed in range(seeds):
        history, initial = drawn(seed, longest)
        verdict = sequential(history, initial=initial)
        truth = has_an_order(history, initial)
        assert verdict.valid is truth or (truth and verdict.reason == "nobody read anything"), seed
        seen.update(verdict.evidence["counts"] or [verdict.valid])
    assert min(seen[True], seen["no-order"]) > seeds / 20, seen


@pytest.fixture
def _narrow_searches_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each search takes one step a turn, so that the narrower ones run on small histories too."""
    monkeypatch.setattr(checker, "FIRST_S", -1)
    monkeypatch.setattr(search, "TURN_S", -1)
    monkeypatch.setattr(search, "CHECK_CLOCK_EVERY", 2)


@pytest.mark.costly
@pytest.mark.usefixtures("_narrow_searches_at_once")
def test_the_narrower_searches_change_no_verdict() -> None:
    for seed in range(300):
        history, initial = drawn(seed, 11)
        assert (sequential(history, initial=initial).valid is not False) == has_an_order(history, initial), seed


@pytest.mark.usefixtures("_narrow_searches_at_once")
def test_operations_that_touch_may_be_linearizable_but_not_sequential() -> None:
    history = [
        operation(0, process, start_ns, start_ns + 5, "ok", function=function, key=key, value=value)
        for process, start_ns, function, key, value in (
            (0, 0, "write", "x", 1),
            (1, 0, "write", "y", 1),
            (0, 5, "read", "y", None),
            (1, 5, "read", "x", None),
        )
    ]
    assert (linearizable(history).valid, sequential(history).valid) == (True, False)


def in_turn(*done: tuple[int, str, str, Any]) -> list[Operation]:
    """Operations (process, function, key, value), one after another."""
    return [
        operation(number, process, 10 * number, 10 * number + 5, "ok", function=f, key=key, value=value, result=value)
        for number, (process, f, key, value) in enumerate(done)
    ]


def test_each_key_may_be_sequential_while_both_together_are_not() -> None:
    history = in_turn((0, "write", "x", 1), (1, "write", "y", 1), (0, "read", "y", None), (1, "read", "x", None))
    assert all(sequential([one for one in history if one.key == key]).valid is True for key in "xy")
    verdict = sequential(history)
    assert verdict.valid is False
    assert "process 0 wrote 1 in x (operation 0), then read nothing in y (operation 2)" in verdict.reason


def test_a_read_may_return_what_is_written_later() -> None:
    assert sequential(in_turn((0, "read", "x", 1), (1, "write", "x", 1))).valid is True


@pytest.mark.costly
@pytest.mark.parametrize(("lag", "values"), [(20, None), (0, 5)], ids=["stale", "values-repeat"])
def test_a_long_history_of_many_processes_is_decided(lag: int, values: int | None) -> None:
    assert sequential(lagging(1, 3_000, lag=lag, processes=12, keys=5, values=values)).valid is True


def test_without_time_the_verdict_is_unknown() -> None:
    verdict = sequential(lagging(1, 1_000), timeout_s=0)
    assert (verdict.valid, "ran out of time" in verdict.reason) == ("unknown", True)


def test_a_compare_without_a_pair_is_refused() -> None:
    with pytest.raises(BadOperation, match="not a pair"):
        sequential(in_turn((0, "cas", "x", 1)))


def test_an_experiment_can_name_it(tmp_path: Path) -> None:
    file = {
        "name": "in-order",
        "cluster": {"nodes": 3},
        "system": "raft",
        "workload": {"register": {"clients": 5, "rate": "200/s", "mix": {"read": "50%", "write": "30%", "cas": "20%"}}},
        "duration": "3s",
        "chaos": [{"at": "1s", "crash": {"nodes": "leader"}, "for": "500ms"}],
        "check": ["sequential"],
    }
    verdict = splitbrain.run(file, store=tmp_path).runs[0].verdicts["sequential"]
    assert (verdict.valid, verdict.checked > 100) == (True, True)
