"""The checkers of queues on runs that end with a drain."""

import pytest
from msgspec.structs import replace
from support.controls import as_class
from support.histories.final_reads import of_queue, operation

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.run.trial import try_document

DRAINED, STUCK = ("ok", "ok", "ok"), ("ok", "ok", "info")
IN_DOUBT = None
CHECKS = ["queue", "total-queue"]


@pytest.mark.parametrize(
    ("dequeued", "drain", "verdicts"),
    [
        ((1, 2), DRAINED, [True, True]),
        ((2, 1), DRAINED, [False, True]),
        ((1, 1, 2), DRAINED, [False, True]),
        ((1,), DRAINED, [False, False]),
        ((1, IN_DOUBT), DRAINED, [True, True]),
        ((IN_DOUBT,), DRAINED, [False, False]),
        ((), STUCK, ["unknown", "unknown"]),
        ((1, 2), STUCK, ["unknown", "unknown"]),
        ((1, 2, 3), STUCK, [False, False]),
    ],
)
def test_the_verdicts_on_two_enqueued_elements(dequeued, drain, verdicts):
    dequeues = [
        operation(at, "dequeue", 10 * at, 10 * at + 1, "info" if element is IN_DOUBT else "ok", result=element)
        for at, element in enumerate(dequeued, 1)
    ]
    run = of_queue([1, 2], drain, *dequeues)
    assert [CHECKERS[name](run).valid for name in CHECKS] == verdicts


def test_total_queue_needs_a_drain():
    verdict = CHECKERS["total-queue"](replace(of_queue([1], DRAINED), final=None))
    assert verdict.valid == "unknown"
    assert "no final drain" in verdict.reason


@pytest.mark.costly
@pytest.mark.parametrize(("timeout", "unknown"), [("1s", []), ("3ms", CHECKS)])
def test_a_drain_goes_on_until_the_queue_is_empty_or_its_time_is_over(timeout, unknown):
    document = {
        "name": "drain",
        "cluster": {"nodes": 2},
        "system": {"use": f"{as_class.__file__}:Server", "with": {"store": "Queues"}},
        "workload": {"queue": {"mix": {"enqueue": "100%"}}},
        "duration": "30ms",
        "final": {"timeout": timeout},
        "check": CHECKS,
    }
    trial = try_document(document, 1, with_digest=False)
    assert (trial.violated, sorted(trial.unknown)) == (set(), unknown)
