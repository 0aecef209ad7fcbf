"""A history as arrays, one for each field that metrics need. It is built once per run and shared by all labels.

Times are ns since the start of the run; NEVER marks a missing time.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from splitbrain.actors.errors import PASSED_ON, is_answered, meaning_of
from splitbrain.actors.history import Operation
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.long_history import LongHistory

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

NEVER = 1 << 62  # larger than any time or position in the history
MOST = 400_000
"""The most operations kept as columns: about 16 MB, and several times that for parts and sorting.

DuckDB counts longer histories.
"""
MOST_EXACT = 200_000  # operations that the table of users keeps one by one
MOST_STEPS = 24_000  # of time in the table of a longer history, summed over its client nodes

OUTCOMES = ("ok", "fail", "info")


@dataclass(frozen=True)
class Columns:
    """Operations in the order of their history."""

    functions: tuple[str, ...]
    node: NDArray[np.int32]  # the client node
    function: NDArray[np.int16]  # index into `functions`
    outcome: NDArray[np.int8]  # index into OUTCOMES
    intended_ns: NDArray[np.int64]
    invoke_ns: NDArray[np.int64]
    return_ns: NDArray[np.int64]
    ended_ns: NDArray[np.int64]
    answered: NDArray[np.bool_]
    rejected: NDArray[np.bool_]  # a server refused it

    def __len__(self) -> int:
        return len(self.node)

    def where(self, chosen: NDArray[np.bool_]) -> Columns:
        """The operations that the mask selects."""
        if chosen.all():
            return self
        return Columns(self.functions, *(getattr(self, name)[chosen] for name in ARRAYS))

    def of(self, topology: Topology, region: str | None, function: str | None) -> Columns:
        """The operations of the clients of one region, of one function, of both or of all."""
        import numpy as np

        chosen = np.ones(len(self), dtype=np.bool_)
        if region is not None:
            chosen &= np.isin(
                self.node, [node for node, node_region in enumerate(topology.regions) if node_region == region]
            )
        if function is not None:
            number = self.functions.index(function) if function in self.functions else -1
            chosen &= self.function == number
        return self.where(chosen)

    def since(self, begin_ns: int) -> Columns:
        """The operations whose intended start is at or after `begin_ns`."""
        return self.where(self.intended_ns >= begin_ns)


KINDS = {
    "node": "int32",
    "function": "int16",
    "outcome": "int8",
    "intended_ns": "int64",
    "invoke_ns": "int64",
    "return_ns": "int64",
    "ended_ns": "int64",
    "answered": "bool",
    "rejected": "bool",
}
ARRAYS = tuple(KINDS)


def resolution_ns(run: Recording) -> int:
    """The step to which the table of users rounds due times: 1 ns, or a second times a power of 2 in a long run."""
    if not isinstance(run.history, LongHistory) or len(run.history) <= MOST_EXACT:
        return 1
    step_ns, steps = SECOND // 512, max(MOST_STEPS // max(1, len(run.topology.clients)), 1_000)
    while step_ns * steps < run.asked_until_ns:
        step_ns *= 2
    return step_ns


def columns_of(history: Sequence[Operation], answered: Sequence[bool] | None = None) -> Columns | None:
    """The columns of a history; None if it is too long for them.

    Args:
        answered: for each operation of a history in memory; by default `is_answered`.
    """
    if isinstance(history, LongHistory):
        return _of_file(history) if len(history) <= MOST else None
    return _of_list(history, list(map(is_answered, history)) if answered is None else answered)


def _of_list(history: Sequence[Operation], answered: Sequence[bool]) -> Columns:
    functions = tuple(sorted({operation.function for operation in history}))
    numbers = {name: number for number, name in enumerate(functions)}
    outcomes = {name: number for number, name in enumerate(OUTCOMES)}
    return _build_columns(
        functions,
        node=[operation.node for operation in history],
        function=[numbers[operation.function] for operation in history],
        outcome=[outcomes[operation.outcome] for operation in history],
        intended_ns=[operation.intended_ns for operation in history],
        invoke_ns=[operation.invoke_ns for operation in history],
        return_ns=[NEVER if operation.return_ns is None else operation.return_ns for operation in history],
        ended_ns=[NEVER if operation.ended_ns is None else operation.ended_ns for operation in history],
        answered=answered,
        rejected=[operation.outcome == "fail" and is_rejection(operation.error) for operation in history],
    )


def _of_file(history: LongHistory) -> Columns:
    functions = tuple(sorted(name for (name,) in history.ask("SELECT DISTINCT function FROM history")))
    errors = [error for (error,) in history.ask("SELECT DISTINCT error FROM history WHERE outcome = 'fail'")]
    arrays = history.arrays(
        f"""SELECT node, (list_position(?::VARCHAR[], function) - 1)::SMALLINT AS function,
                   (list_position({list(OUTCOMES)}, outcome) - 1)::TINYINT AS outcome,
                   intended_ns, invoke_ns, coalesce(return_ns, {NEVER}) AS return_ns,
                   coalesce(ended_ns, {NEVER}) AS ended_ns, answered,
                   outcome = 'fail' AND coalesce(list_contains(?::VARCHAR[], error), false) AS rejected
            FROM history""",
        list(functions),
        [error for error in errors if is_rejection(error)],
    )
    return _build_columns(functions, **arrays)


def _build_columns(functions: tuple[str, ...], **columns: Any) -> Columns:
    import numpy as np

    return Columns(functions, *(np.asarray(columns[name], dtype=kind) for name, kind in KINDS.items()))


def is_rejection(error: str | None) -> bool:
    """Whether this error means that a server refused the operation, which then shows nothing about the state."""
    meaning = meaning_of(error)
    return meaning is not None and (not meaning.answered or error in PASSED_ON)
