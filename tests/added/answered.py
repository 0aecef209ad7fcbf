"""A checker: whether everybody was answered."""

from collections.abc import Sequence
from typing import Any

from splitbrain.checks import Checker, Operation, Verdict


def all_answered(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """Every operation has an answer, whatever it says."""
    open_ = sum(1 for one in history if one.outcome == "info")
    return Verdict(valid=not open_ if history else "unknown", checked=len(history), reason=f"{open_} have none")


ALL_ANSWERED = Checker("all-answered", all_answered, bytes_an_operation=0)
