"""The micro-operations of a history's transactions, as columns."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import FAIL, OK, Columns, columns_of
from splitbrain.experiments.measure.checkers.functions import plain
from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation, UnknownFunction
from splitbrain.experiments.measure.checkers.transactions.store import KINDS, NOTHING, READ, Ints, Transactions, ranges

if TYPE_CHECKING:
    from numpy.typing import NDArray

NAMES = ("txn", "transaction")


class MicroOps(NamedTuple):
    """One row per micro-operation, in history order. The rows of a transaction are adjacent."""

    history: Columns
    store: Transactions
    node: Ints  # the transaction: its row in the history, and its node in the dependency graph
    outcome: NDArray[np.int8]  # of the transaction
    kind: NDArray[np.int8]
    key: Ints  # keys are numbered from 0, without gaps
    keys: int  # number of distinct keys
    length: Ints  # length of the list that was read, or ALONE or NOTHING
    begin: Ints  # index of its first value in `values`
    place: Ints  # its index in the store

    @property
    def values(self) -> Ints:
        """The codes of all values."""
        return self.store.steps().values

    def step(self, row: int | np.integer[Any]) -> tuple[str, Any, Any]:
        """Decode one row into (f, key, value)."""
        return self.store.step(int(self.place[row]))

    def of(self, node: int) -> tuple[tuple[str, Any, Any], ...]:
        """Decode all micro-operations of a transaction."""
        begin, end = np.searchsorted(self.node, (node, node + 1))
        return tuple(self.step(row) for row in range(int(begin), int(end)))


def micro_ops_of(history: Sequence[Operation], kinds: Sequence[str], checker: str) -> MicroOps:
    """Extract the micro-operations of each transaction from its result, or from its request if it has no result.

    A failed transaction may have done writes that its result lacks, so both are used. If a transaction succeeded
    without a result, its reads are left out.

    Raises: UnknownFunction; BadOperation for a value that is not a transaction of micro-operations of these `kinds`.
    """
    columns = columns_of(history)
    _refuse_others(columns, checker)
    table, requests, results = columns.value.table, columns.value.codes, columns.result.codes
    if not isinstance(table, Transactions):
        _refuse_values(columns, kinds, checker)
        table, requests, results = Transactions(), np.zeros_like(requests), np.zeros_like(results)
    steps = table.steps()
    failed_with_result = np.flatnonzero((columns.outcome == FAIL) & (results != 0))
    chosen = np.concatenate((np.where(results != 0, results, requests), requests[failed_with_result]))
    counts = steps.first[chosen + 1] - steps.first[chosen]
    index = ranges(steps.first[chosen], counts)
    node = np.repeat(np.concatenate((np.arange(len(columns)), failed_with_result)), counts)
    if len(failed_with_result):
        order = np.argsort(node, kind="stable")
        index, node = index[order], node[order]
    without_result = (columns.outcome == OK) & (results == 0)
    if without_result.any():
        keep = ~without_result[node] | (steps.kind[index] != READ) | (steps.length[index] != NOTHING)
        index, node = index[keep], node[keep]
    kind = steps.kind[index]
    wrong = np.flatnonzero(~np.isin(kind, [KINDS.index(name) for name in kinds]))
    if len(wrong):
        step = table.step(int(index[wrong[0]]))
        raise BadOperation(f"{checker} knows {', '.join(kinds)}, but no {step!r}", place=int(node[wrong[0]]))
    names, key = np.unique(steps.key[index], return_inverse=True)
    return MicroOps(
        history=columns,
        store=table,
        node=node,
        outcome=columns.outcome[node],
        kind=kind,
        key=key,
        keys=len(names),
        length=steps.length[index],
        begin=steps.begin[index],
        place=index,
    )


def _refuse_others(history: Columns, checker: str) -> None:
    codes = [code for code, name in enumerate(history.functions) if plain(name) not in NAMES]
    rows = np.flatnonzero(np.isin(history.function, codes))
    if len(rows):
        function = history.functions[history.function[rows[0]]]
        raise UnknownFunction(f"{checker} knows txn, but no {function!r}", place=int(rows[0]))


def _refuse_values(history: Columns, kinds: Sequence[str], checker: str) -> None:
    """Raises BadOperation for the first value that is not a transaction."""
    for row, value in enumerate(history.value.decode()):
        if value is not None and Transactions().add([value]) is None:
            expected = f"{checker} knows micro-operations [f, key, value] with f {' or '.join(kinds)}"
            raise BadOperation(f"{expected}, but no {str(value)[:60]}", place=row)
