"""Gets that show a value beside one that had taken its place."""

from support.histories.made import MS

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Value
from splitbrain.experiments.measure.metrics.false_conflicts import false_conflicts


def one(at_ms: int, function: str, value: Value = None, result: Value = None) -> Operation:
    return Operation(
        process=at_ms, node=3, workload="siblings", function=function, key="k1", value=value, result=result,
        intended_ns=at_ms * MS, invoke_ns=at_ms * MS, return_ns=(at_ms + 1) * MS, outcome="ok",
    )  # fmt: skip


CHAIN = [one(0, "put", (1,)), one(10, "put", (2, 1)), one(20, "put", (3, 2)), one(21, "put", (4, 2))]


def count(*results: Value) -> int | None:
    return false_conflicts([*CHAIN, *(one(30 + place, "get", None, result) for place, result in enumerate(results))])


def test_a_value_beside_one_whose_writer_had_seen_it_itself_or_by_what_it_had_seen():
    assert count((1, 2)) == 1
    assert count((3, 1), (3, 1), (3, 4)) == 2


def test_values_whose_writers_knew_nothing_of_each_other_are_true_siblings():
    assert count((3, 4)) == 0


def test_without_siblings_there_is_nothing_to_count():
    assert count((3,), ()) is None
