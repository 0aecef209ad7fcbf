"""No identifier is given out twice."""

from collections.abc import Mapping, Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording.programs import server_names


def unique_ids(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """No two operations return the same identifier, whatever their function. Sound and complete."""
    return _verdict(history, {})


def _verdict(history: Sequence[Operation], servers: Mapping[int, str]) -> Verdict:
    """`servers` has the server's name for each process that uses only one."""
    first: dict[Any, int] = {}
    twice = []
    answered = [
        (index, operation)
        for index, operation in enumerate(history)
        if operation.outcome == "ok" and operation.result is not None
    ]
    for index, operation in answered:
        other = first.setdefault(operation.result, index)
        if other != index:
            what = f"operations {other} and {index} both returned {operation.result!r}"
            pair = [one for one in (history[other], operation) if one.process in servers]
            if len(pair) == 2:
                answers = (f"{servers[one.process]} at {(one.return_ns or 0) / 1e9:.3f} s" for one in pair)
                what = f"{' and '.join(answers)} both returned {operation.result!r}"
            twice.append(
                {
                    "operations": [other, index],
                    "id": operation.result,
                    "what": what,
                    "about": {"values": (operation.result,), "nodes": [servers[one.process] for one in pair]},
                }
            )
    unknown = "" if len(answered) > 1 else f"{'only one' if answered else 'no'} identifier was given out"
    return verdict_of(
        {"duplicated": twice}, history=history, checked=len(answered), method="count of each", unknown=unknown, keys=1
    )


UNIQUE_IDS = Checker(
    "unique-ids",
    unique_ids,
    lambda run: _verdict(run.history, server_names(run)),
    reads_files=True,
    models=("unique-ids",),
    bytes_an_operation=200,
    finds=("duplicate-id",),
    any_order=True,
)
