"""Ranges of keys: which anomalies of predicates transactions show, and how often."""

import random
from typing import Any

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.histories.transactions import Txn, any_order, drawn, has_an_order, history_of, real_time

from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation
from splitbrain.experiments.measure.checkers.transactions.predicate import predicate

ALL = ("a", "z")
SKEW = (("x", "y", 1), ("y", "x", 2))


def of(*steps: Any) -> Txn:
    return Txn(steps)


def read(*pairs: Any, between: tuple[str, str] = ALL) -> Any:
    return "range", between, pairs


@pytest.mark.parametrize(
    ("txns", "counts", "keeps"),
    [
        ([Txn((("w", "b", 1),), "fail"), of(read(("b", 1)))], {"P1": 1}, ["read-uncommitted"]),
        (
            [of(("w", "b", 1)), of(("r", "b", 1), ("w", "b", 2)), of(("r", "b", 1), ("r", "b", 2))],
            {"P2": 1, "G-single": 1},
            ["read-committed"],
        ),
        (
            [of(("w", "b", 1)), of(read(), read(("b", 1)))],
            {"P3": 1},
            ["repeatable-read"],
        ),
        (
            [of(("w", "b", 1)), of(read(), read(("b", 1), between=("a", "c")))],
            {"predicate-many-preceders": 1},
            ["repeatable-read"],
        ),
        (
            [of(("w", "b", 1), ("w", "y", 2)), of(read(between=("a", "c")), ("r", "y", 2))],
            {"predicate-many-preceders": 1},
            ["repeatable-read"],
        ),
        (
            [of(read(), ("w", "b", 1)), of(read(), ("w", "c", 2))],
            {"predicate-G2": 1},
            ["repeatable-read", "strong-snapshot-isolation"],
        ),
        (
            [of(("r", "b", None), ("w", "b", 1)), of(("r", "b", None), ("w", "b", 2))],
            {"G2-item": 1, "lost-update": 1},
            ["read-committed"],
        ),
        (  # two readers that each miss in a range what the other one saw
            [of(("w", "b", 1)), of(("w", "m", 2)), of(read(("b", 1))), of(read(("m", 2)))],
            {"predicate-G-nonadjacent": 1},
            ["parallel-snapshot-isolation", "repeatable-read"],
        ),
        (  # a cycle that ranges show is counted beside those of single keys
            [
                *(of(read(between=("a", "d")), ("r", key, None), ("w", other, number)) for key, other, number in SKEW),
                *(of(read(between=("a", "d")), ("w", key, 3)) for key in "bc"),
            ],
            {"G2-item": 1, "predicate-G2": 1},
            ["strong-snapshot-isolation"],
        ),
        ([of(("r", "b", 1), ("w", "b", 1))], {"future-read": 1}, ["read-uncommitted"]),
        ([of(read(), ("w", "b", 1), read(("b", 1))), of(read(("b", 1)), ("w", "c", 2))], {}, ["strict-serializable"]),
    ],
)
def test_anomalies_of_predicates_are_counted(txns: list[Txn], counts: dict[str, int], keeps: list[str]) -> None:
    verdict = predicate(history_of(txns))
    assert verdict.evidence["counts"] == counts
    assert verdict.evidence["keeps"] == keeps
    assert verdict.valid is (not counts)


def test_what_a_range_returned_was_read_as_any_other_key() -> None:
    reader = of(read(("b", 1), between=("a", "c")), ("r", "x", 2))
    writer = of(("r", "b", 1), ("w", "b", 2), ("w", "x", 2))
    verdict = predicate(history_of([reader, writer]), initial={"b": 1})
    assert verdict.valid is False
    assert (verdict.evidence["counts"], verdict.evidence["keeps"]) == ({"G-single": 1}, ["read-committed"])


def test_a_range_whose_answer_is_missing_lacks_nothing() -> None:
    asked = of(("r", "b", None), ("range", ALL, None))
    history = history_of([of(("w", "b", 1)), asked._replace(begin=2_000, end=3_000)])
    assert predicate(history).valid is False
    assert predicate([history[0], msgspec.structs.replace(history[1], result=None)]).valid is True


def test_a_range_ends_before_its_upper_key() -> None:
    assert predicate(history_of([of(("w", "c", 1)), of(("r", "c", 1), read(between=("a", "c")))])).valid is True


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("seed", range(40))
def test_a_store_that_runs_one_transaction_after_another_is_right(seed: int) -> None:
    rng, state, txns = random.Random(seed), {}, []
    for number in range(30):
        steps: list[Any] = []
        for key in rng.sample("bcdef", rng.randint(1, 3)):
            if rng.random() < 0.4:
                low, high = sorted(rng.sample("abcdefg", 2))
                steps.append(read(*((at, state[at]) for at in sorted(state) if low <= at < high), between=(low, high)))
            steps.append(("r", key, state.get(key)))
            if rng.random() < 0.5:
                state[key] = 10 * number + len(steps)
                steps.append(("w", key, state[key]))
        txns.append(Txn(tuple(steps), begin=10 * number, end=10 * number + rng.choice((5, 30))))
    assert predicate(history_of(txns)).valid is True


def test_other_micro_operations_are_refused() -> None:
    with pytest.raises(BadOperation, match="predicate knows"):
        predicate(history_of([of(("append", "b", 1))]))


@pytest.mark.costly
@given(st.integers(0, 2**32), st.sampled_from((0.0, 0.25, 0.5)))
@settings(max_examples=500)
def test_histories_are_judged_as_by_brute_force(seed: int, mistakes: float) -> None:
    txns = drawn(seed, mistakes=mistakes, lists=False, ranges=True)
    assert (predicate(history_of(txns)).valid is not False) is has_an_order(txns, real_time)
    assert (predicate(history_of(txns), consistency="serializable").valid is not False) is has_an_order(txns, any_order)
