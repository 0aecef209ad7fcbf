"""The functions that a checker knows. Unknown ones are refused: skipping them would make the verdict wrong."""

from collections.abc import Collection, Sequence
from functools import lru_cache
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import Columns
from splitbrain.experiments.measure.checkers.linearizable.models import UnknownFunction
from splitbrain.experiments.measure.checkers.linearizable.models.base import elements_of
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import COMPARES, READS, WRITES
from splitbrain.experiments.measure.recording.long_history import LongHistory

APPENDS = ("append",)
ONLY_READS = frozenset((*READS, "r", "dequeue"))
ONLY_WRITES = frozenset((*WRITES, "w", "append", "add", "broadcast", "delete", "enqueue"))

__all__ = ["APPENDS", "COMPARES", "READS", "WRITES", "elements_of", "is_number", "plain", "refuse_unknown"]


def refuse_unknown(
    history: Sequence[Operation], known: Sequence[Sequence[str]], checker: str, *, instead: str = ""
) -> None:
    """Raises UnknownFunction for the first operation whose function the checker does not know.

    Args:
        known: the names of each function, the main name first.
        instead: a model that may know the function, if there is one.
    """
    unknown = _first_unknown(history, {name for names in known for name in names})
    if unknown is not None:
        index, function = unknown
        words = ", ".join(names[0] for names in known)
        more = f"; {instead} may know it" if instead else ""
        raise UnknownFunction(f"{checker} knows {words}, but no {function!r}{more}", place=index)


def _first_unknown(history: Sequence[Operation], known: Collection[str]) -> tuple[int, str] | None:
    if isinstance(history, LongHistory):
        first_uses = history.ask("SELECT min(place) AS first, function FROM history GROUP BY function ORDER BY first")
        return next(((int(index), str(function)) for index, function in first_uses if function not in known), None)
    if isinstance(history, Columns):
        codes = [code for code, function in enumerate(history.functions) if function not in known]
        rows = np.flatnonzero(np.isin(history.function, codes))
        return (int(rows[0]), history.functions[history.function[rows[0]]]) if len(rows) else None
    return next(
        ((index, operation.function) for index, operation in enumerate(history) if operation.function not in known),
        None,
    )


def is_number(value: Any) -> bool:
    """Whether a value is a number; true and false are not."""
    return isinstance(value, int | float) and not isinstance(value, bool)


@lru_cache(maxsize=1024)  # called for each event of a history, which has few functions
def plain(function: str) -> str:
    """Normalise a function name: `Compare_And_Set` and `compareAndSet` both become `compare-and-set`."""
    hyphenated = "".join(
        f"-{char}" if char.isupper() and index and function[index - 1].islower() else char
        for index, char in enumerate(function)
    )
    return hyphenated.lower().replace("_", "-").replace(" ", "-")
