"""`counter`, `g-counter`, `pn-counter` and `counts-kept` from both sides."""

import random
from collections.abc import Callable
from itertools import product
from typing import Any

import pytest
from support.histories import objects
from support.histories.planting import Do, judged, kinds_named, planted, read

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.final_state.counts_kept import counts_kept
from splitbrain.experiments.measure.checkers.history.final_counter import pn_counter
from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation
from splitbrain.experiments.measure.checkers.verdict import Verdict

MUCH = 10_000  # more than all amounts of a correct history together
KINDS = {"counter": "out-of-bounds", "g-counter": "wrong-sum", "pn-counter": "wrong-sum", "counts-kept": "wrong-sum"}


def correct(checker: str, seed: int) -> tuple[list[Operation], int, Callable[[list[Operation]], Verdict]]:
    """A history, the sum of its counter k0, and its checker; to that, the last read of each counter is final."""
    if checker == "counts-kept":
        history, sums = objects.changes(seed)
        return history, sums["k0"], counts_kept
    initial = 7 * (seed % 2)
    history, sums = objects.counters(
        seed, initial, least=0 if checker == "g-counter" else -5, stale=checker != "counter"
    )

    def judge(some: list[Operation]) -> Verdict:
        final = {one.key: index for index, one in enumerate(some) if one.function == "read"}.values()
        return CHECKERS[checker].function(some, initial=initial, **({} if checker == "counter" else {"final": final}))

    return history, sums["k0"], judge


def add(checker: str, amount: int, outcome: Any = "ok") -> Do:
    function, value = ("change", ("add", amount)) if checker == "counts-kept" else ("add", amount)
    return Do(0, function, "k0", value, None, outcome)


@pytest.mark.parametrize("checker", KINDS)
def test_a_correct_history_is_valid(checker: str) -> None:
    for seed in range(40):
        history, _, judge = correct(checker, seed)
        assert judge(history).valid is True, seed


@pytest.mark.parametrize("checker", KINDS)
def test_each_kind_is_found_where_it_is_planted(checker: str) -> None:
    for seed in range(6):
        history, total, judge = correct(checker, seed)
        assert kinds_named(checker, lambda: judge(history)) == {KINDS[checker]}  # noqa: B023
        assert judge(planted(history, [add(checker, MUCH), read(1, "k0", total + MUCH)])).valid is not False
        for done in (
            [add(checker, MUCH), read(1, "k0", total)],
            [add(checker, MUCH), read(1, "k0", total + 2 * MUCH)],
            [add(checker, MUCH, "fail"), read(1, "k0", total + MUCH)],
            [add(checker, MUCH, "info"), read(1, "k0", total + 2 * MUCH)],
            [add(checker, MUCH), read(1, "k0", None)],
            [read(1, "k0", "many")],
        ):
            assert judge(planted(history, done)).evidence["counts"] == {KINDS[checker]: 1}, (seed, done)


@pytest.mark.parametrize("checker", ["counter", "counts-kept"])
def test_a_read_does_not_show_an_add_that_begins_later(checker: str) -> None:
    history, total, judge = correct(checker, 0)
    assert judge(planted(history, [read(1, "k0", total + MUCH), add(checker, MUCH)])).valid is False


@pytest.mark.parametrize("scale", [1, 10**12], ids=["small amounts", "huge amounts"])
def test_a_final_read_is_valid_iff_some_choice_of_the_unanswered_adds_gives_it(scale: int) -> None:
    for seed in range(30):
        rng = random.Random(seed)
        amounts = [scale * rng.choice((-4, -1, 0, 3, 3, 3, 7)) for _ in range(rng.randrange(8))]
        sums = {5 + sum(choice) for choice in product(*((0, amount) for amount in amounts))}
        adds = [add("", 5), add("", 100, "fail"), *(add("", amount, "info") for amount in amounts)]
        values = [5 + scale * step for step in range(-12, 25)]
        history = planted([], [*adds, *(read(1, "k0", value) for value in values)])
        for index, value in rng.sample(list(enumerate(values, len(adds))), 12):
            assert pn_counter(history, final=[index]).valid is (value in sums), (seed, value)


def test_with_too_many_possible_sums_the_verdict_is_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("splitbrain.experiments.measure.checkers.history.final_counter.MOST_SUMS", 100)
    history = planted([], [*(add("", 10**12 + 2**power, "info") for power in range(10)), read(1, "k0", 5)])
    assert "possible sums" in pn_counter(history, final=[10]).reason


def test_with_nothing_to_judge_the_verdict_is_unknown() -> None:
    unanswered = planted([], [add("", 1), read(1, "k0", 1)._replace(outcome="info")])
    other_key = planted([], [add("", 1), read(1, "k1", 0)])
    verdicts = [
        judged(planted([], [add("", 1), read(1, "k0", 1)]), "g-counter"),  # no read is marked
        pn_counter(unanswered, final=[1]),
        pn_counter(other_key, final=[1]),
        judged(unanswered, "counter"),
        judged(planted([], [Do(0, "add", "k0", "one"), read(1, "k0", 0)]), "counter"),
        counts_kept(planted([], [add("counts-kept", 1), read(1, "k1", 0)])),
    ]
    assert [verdict.valid for verdict in verdicts] == ["unknown"] * len(verdicts)


def test_an_amount_that_is_no_integer_is_refused() -> None:
    with pytest.raises(BadOperation, match="not an integer"):
        pn_counter(planted([], [Do(0, "add", "k0", 0.5), read(1, "k0", 0)]), final=[1])
