"""A checker judges what it has a word for, by any of its usual names, and refuses all else."""

import pytest
from support.histories.small import operation

from splitbrain.experiments.measure.checkers.columns import columns_of
from splitbrain.experiments.measure.checkers.foreign import INVARIANTS, Options, assumed, judge
from splitbrain.experiments.measure.checkers.linearizable.models import MODELS, BadOperation, UnknownFunction

OF_ALL_FUNCTIONS = ("convergence", "unique-ids")  # what is no read is a write; every answer is an identifier


def one_after_another(*done):
    """Operations (function, value, result) of one process."""
    return columns_of(
        [
            operation(place, 1, place * 10, place * 10 + 5, "ok", function=function, value=value, result=result)
            for place, (function, value, result) in enumerate(done)
        ]
    )


@pytest.mark.parametrize("model", sorted({*MODELS, *INVARIANTS} - {*OF_ALL_FUNCTIONS}))
def test_a_function_that_a_checker_does_not_know_is_refused(model):
    with pytest.raises(UnknownFunction, match="no 'defenestrate'") as caught:
        judge(one_after_another(("defenestrate", 1, None)), model, Options())
    assert caught.value.place == 0


@pytest.mark.parametrize(
    ("model", "function", "value"),
    [
        ("queue", "send", (("send", "9", 1),)),  # to a log, of which several clients poll the same
        ("fifo-queue", "poll", (("poll",),)),
        ("register", "read", (("r", 0, None), ("r", 1, None))),
        ("kv", "append", (("append", 0, 1),)),
    ],
)
def test_a_transaction_is_no_plain_value(model, function, value):
    with pytest.raises(BadOperation, match=f"{model} knows no transactions") as caught:
        judge(one_after_another((function, 1, 1), (function, value, value)), model, Options())
    assert caught.value.place == 1


@pytest.mark.parametrize(
    ("model", "done", "valid"),
    [
        ("queue", [("publish", 1, None), ("publish", 2, None), ("consume", None, 2), ("consume", None, None)], False),
        ("queue", [("publish", 1, None), ("consume", None, 1), ("consume", None, None)], True),
        ("fifo-queue", [("send", 1, None), ("receive", None, None)], False),
        ("set-full", [("broadcast", 0, None), ("read", None, (0,))], True),
        ("set", [("broadcast", 0, None), ("read", None, ())], False),
        ("read-your-writes", [("set", 1, None), ("set", 2, None), ("get", None, 1)], False),
        ("cas-register", [("Write", 1, None), ("compareAndSet", (1, 2), None), ("READ", None, 1)], False),
        ("register", [("store", 1, None), ("load", None, 1)], True),
        ("counter", [("subtract", 2, None), ("read", None, 0)], False),
    ],
)
def test_usual_names_are_known(model, done, valid):
    assert judge(one_after_another(*done), model, Options()).valid is valid


@pytest.mark.parametrize(("read", "option"), [(7, "7"), ("7", "'\"7\"'"), ("nil", "'\"nil\"'"), ("x y", "'x y'")])
def test_the_initial_value_that_is_proposed_is_the_one_that_was_read(read, option):
    history = one_after_another(("read", None, read))
    notes = assumed(history, judge(history, "register", Options()), "register", Options())
    assert notes[-1].endswith(f"give --initial {option}")
