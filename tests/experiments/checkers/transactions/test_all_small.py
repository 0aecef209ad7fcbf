"""All histories of a few short transactions, each judged as by brute force."""

from collections.abc import Callable, Sequence

import pytest
from support.histories.all_small import Answers, all_small, list_answers, register_answers
from support.histories.transactions import any_order, has_an_order, history_of, real_time

from splitbrain.actors.history import Outcome
from splitbrain.experiments.measure.checkers.transactions.levels import certain
from splitbrain.experiments.measure.checkers.transactions.list_append import list_append
from splitbrain.experiments.measure.checkers.transactions.predicate import predicate
from splitbrain.experiments.measure.checkers.transactions.rw_register import rw_register
from splitbrain.experiments.measure.checkers.verdict import Verdict

LISTS = list_append, ("append", "r"), list_answers
REGISTERS = rw_register, ("w", "r"), register_answers
PREDICATES = predicate, ("w", "r", "range"), register_answers
ALL: tuple[Outcome, ...] = ("ok", "info", "fail")
slow = pytest.mark.slow


@pytest.mark.costly
@pytest.mark.parametrize(
    ("model", "steps", "outcomes", "count"),
    [
        (LISTS, (2, 1), ("ok",), 195),
        (LISTS, (1, 1, 1), ("ok",), 437),
        (REGISTERS, (2, 1), ("ok",), 177),
        (REGISTERS, (1, 1, 1), ("ok",), 399),
        (PREDICATES, (1, 1), ("ok",), 78),
        pytest.param(PREDICATES, (1, 1), ALL, 702, marks=slow),
        pytest.param(LISTS, (2, 1, 1), ("ok",), 7068, marks=slow),
        pytest.param(LISTS, (1, 1, 1), ALL, 11799, marks=slow),
        pytest.param(REGISTERS, (2, 1, 1), ("ok",), 4636, marks=slow),
        pytest.param(REGISTERS, (1, 1, 1), ALL, 10773, marks=slow),
        pytest.param(PREDICATES, (2, 2), ("ok",), 7836, marks=slow),
        pytest.param(PREDICATES, (1, 1, 1), ("ok",), 2014, marks=slow),
        pytest.param(PREDICATES, (2, 1), ALL, 11907, marks=slow),
    ],
)
@pytest.mark.sampled(every=4)
def test_all_small_histories_are_judged_as_by_brute_force(
    model: tuple[Callable[..., Verdict], Sequence[str], Answers],
    steps: Sequence[int],
    outcomes: Sequence[Outcome],
    count: int,
) -> None:
    check, kinds, answers = model
    judged = 0
    for txns in all_small(steps, kinds, answers, outcomes):
        verdict = check(history_of(txns))
        kept = certain(verdict.evidence["keeps"])
        if not verdict.checked:  # no transaction succeeded
            assert (verdict.valid, kept) == ("unknown", set()), txns
            judged += 1
            continue
        is_strict = has_an_order(txns, real_time)
        assert ("strict-serializable" in kept) is is_strict, txns
        assert ("serializable" in kept) is (is_strict or has_an_order(txns, any_order)), txns
        judged += 1
    assert judged == count
