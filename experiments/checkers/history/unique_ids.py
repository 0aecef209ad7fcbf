"""No identifier is given out twice."""

from collections.abc import Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.anomalies import verdict_of
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.verdict import Verdict


def unique_ids(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """No two operations are answered with the same identifier, whatever their function. Sound and complete."""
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
            twice.append(
                {
                    "operations": [other, index],
                    "id": operation.result,
                    "what": what,
                    "about": {"values": (operation.result,)},
                }
            )
    unknown = "" if len(answered) > 1 else f"{'only one' if answered else 'no'} identifier was given out"
    return verdict_of(
        {"duplicated": twice}, history=history, checked=len(answered), method="count of each", unknown=unknown, keys=1
    )


UNIQUE_IDS = Checker("unique-ids", unique_ids, models=("unique-ids",), bytes_an_operation=200, finds=("duplicate-id",))
