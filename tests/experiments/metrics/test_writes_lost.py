"""Which last reads let the checkers of siblings judge, as in a history file. Their metrics need final reads."""

import pytest
from msgspec.structs import replace
from support.histories.timelines import with_final_reads

from splitbrain.actors.history import Operation, Retried
from splitbrain.actors.message import Value
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.metrics import METRICS, Sample
from splitbrain.experiments.measure.recording import Observed, record

MS = 1_000_000
LATE = {"intended_ns": 10_000 * MS, "invoke_ns": 10_000 * MS, "return_ns": 10_010 * MS, "ended_ns": 10_010 * MS}


def operation(function: str, key: str, at_ms: int, *, value: Value = None, result: Value = None) -> Operation:
    """A successful operation that takes 10 ms."""
    end_ns = (at_ms + 10) * MS
    return Operation(
        process=at_ms,
        node=3,
        workload="siblings",
        function=function,
        key=key,
        value=value,
        intended_ns=at_ms * MS,
        invoke_ns=at_ms * MS,
        return_ns=end_ns,
        outcome="ok",
        result=result,
        ended_ns=end_ns,
    )


def put_and_get(key: str, *, after_ms: int, finds: bool) -> list[Operation]:
    """A put, and a get that begins `after_ms` after the put has ended."""
    get = operation("get", key, 10 + after_ms, result=(1,) if finds else ())
    return [operation("put", key, 0, value=(1,)), get]


LOST = put_and_get("k1", after_ms=1_000, finds=False)
TOO_SOON = put_and_get("k2", after_ms=999, finds=False)
KEPT = put_and_get("k3", after_ms=100, finds=True)


@pytest.mark.parametrize(
    ("history", "valid"),
    [
        (KEPT, True),
        (LOST, False),
        (TOO_SOON, "unknown"),
        (KEPT + TOO_SOON, "unknown"),
        (LOST + TOO_SOON, False),
        (KEPT[:1], "unknown"),  # no last read
    ],
)
def test_only_a_late_read_lets_the_checker_be_sure_and_none_gives_a_count(history, valid) -> None:
    empty = record(Topology(("lan",) * 4, 1), 2_000 * MS, 0, ())  # with one server, no copy can lag
    run = replace(empty, models={"siblings": "siblings"}, history=sorted(history, key=lambda one: one.invoke_ns))
    assert CHECKERS["writes-kept"](run).valid == valid
    assert METRICS["writes_lost"].of(Sample(run, run.history)) is None


@pytest.mark.parametrize(("is_resent", "count"), [(False, 1), (True, 0)])
@pytest.mark.parametrize(
    ("function", "checker", "metric"),
    [("put", "no-false-siblings", "siblings_false"), ("delete", "deletes-final", "resurrected")],
)
def test_a_put_that_was_sent_twice_may_show_again_as_for_the_checker(function, checker, metric, is_resent, count):
    history = [
        operation("put", "k1", 0, value=(1,)),
        operation(function, "k1", 100, value=(2, 1)),
        operation("get", "k1", 1_500, result=(1, 2) if function == "put" else (1,)),
    ]
    events = [Observed(5 * MS, 3, Retried(process=0, attempt=2))] if is_resent else []
    run = replace(record(Topology(("lan",) * 4, 3), 2_000 * MS, 0, ()), history=history, events=events)
    assert CHECKERS[checker](run).valid is is_resent

    final = with_final_reads([*history[:2], replace(history[2], **LATE)], model="siblings")
    final = replace(final, events=[*events, *final.events])
    assert METRICS[metric].of(Sample(final, final.history)) == count
