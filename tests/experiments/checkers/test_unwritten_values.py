"""Whatever the model, a history does not pass if somebody reads a value that nobody wrote."""

import pytest
from support.histories.planted_anomalies import made

from splitbrain.experiments.measure.checkers import foreign
from splitbrain.experiments.measure.checkers.columns import columns_of

SECOND = 1_000_000_000
WRITTEN, UNWRITTEN = 2, 999


def of_a_register(last):
    return [("write", 1, None), ("read", None, 1), ("write", WRITTEN, None), ("read", None, last)]


def of_a_set(last):
    return [("add", 1, None), ("read", None, (1,)), ("add", WRITTEN, None), ("read", None, (1, last))]


def of_a_queue(last):
    return [("enqueue", 1, None), ("enqueue", WRITTEN, None), ("dequeue", None, 1), ("dequeue", None, last)]


def of_transactions(last):
    steps = [
        (("w", "x", 1),),
        (("r", "x", 1), ("r", "y", None)),
        (("w", "y", WRITTEN),),
        (("r", "x", 1), ("r", "y", last)),
    ]
    return [("txn", one, one) for one in steps]


def passing_models(calls):
    """The models that pass these calls, which one client makes a minute apart."""
    spans = [(number * 60 * SECOND, number * 60 * SECOND + 1) for number in range(len(calls))]
    history = columns_of([made(0, span, *call) for span, call in zip(spans, calls, strict=True)])
    passing = set()
    for model in foreign.NAMES:
        try:
            verdict = foreign.judge(history, model, foreign.Options())
        except ValueError:  # the model does not know these functions
            continue
        if verdict.valid is True:
            passing.add(model)
    return passing


@pytest.mark.costly
@pytest.mark.parametrize(
    ("calls", "models", "blind"),
    [
        (of_a_register, {"register", "monotonic", "causal", "sequential"}, set()),
        (of_a_set, {"set", "set-full", "linearizable-set"}, {"monotonic"}),
        (of_a_queue, {"queue", "fifo-queue"}, set()),
        (of_transactions, {"rw-register", "read-uncommitted", "long-fork", "multi-register"}, set()),
    ],
)
def test_no_model_passes_a_value_that_nobody_wrote(calls, models, blind):
    """The `blind` models take these calls for those of a counter. Nobody writes its values, or unique ids."""
    assert passing_models(calls(WRITTEN)) >= models
    assert passing_models(calls(UNWRITTEN)) <= blind | {"unique-ids"}
