"""What the transactions of a history did, as columns with a row for each micro-operation."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.columns import FAIL, OK, Columns, columns_of
from splitbrain.experiments.checkers.functions import plain
from splitbrain.experiments.checkers.linearizable.models import BadOperation, UnknownFunction
from splitbrain.experiments.checkers.transactions.store import KINDS, NOTHING, READ, Ints, Transactions, ranges

if TYPE_CHECKING:
    from numpy.typing import NDArray

NAMES = ("txn", "transaction")


class Acts(NamedTuple):
    """Rows are micro-operations, in the order of the history; those of one transaction are adjacent."""

    history: Columns
    store: Transactions
    node: Ints  # the transaction: a row of the history
    outcome: NDArray[np.int8]  # of the transaction
    kind: NDArray[np.int8]
    key: Ints  # from 0, without gaps
    keys: int  # how many there are
    length: Ints  # of a list that was read; else ALONE or NOTHING
    begin: Ints  # of its values among all
    place: Ints  # in the store

    @property
    def values(self) -> Ints:
        """The codes of all values."""
        return self.store.steps().values

    def step(self, row: int | np.integer[Any]) -> tuple[str, Any, Any]:
        """A micro-operation, decoded."""
        return self.store.step(int(self.place[row]))

    def of(self, node: int) -> tuple[tuple[str, Any, Any], ...]:
        """All that a transaction did."""
        begin, end = np.searchsorted(self.node, (node, node + 1))
        return tuple(self.step(row) for row in range(int(begin), int(end)))


def acts_of(history: Sequence[Operation], kinds: Sequence[str], checker: str) -> Acts:
    """The micro-operations of a history's transactions: from their results, or else from their requests.

    A failed transaction may have done writes that its result lacks, so both count. The reads of one that succeeded
    without a result are left out.

    Raises: UnknownFunction; BadOperation for a value that is not a transaction of these kinds of micro-operations.
    """
    columns = columns_of(history)
    _refuse_others(columns, checker)
    table, asked, answered = columns.value.table, columns.value.codes, columns.result.codes
    if not isinstance(table, Transactions):
        _refuse_values(columns, kinds, checker)
        table, asked, answered = Transactions(), np.zeros_like(asked), np.zeros_like(answered)
    steps = table.steps()
    partly = np.flatnonzero((columns.outcome == FAIL) & (answered != 0))
    chosen = np.concatenate((np.where(answered != 0, answered, asked), asked[partly]))
    counts = steps.first[chosen + 1] - steps.first[chosen]
    place = ranges(steps.first[chosen], counts)
    node = np.repeat(np.concatenate((np.arange(len(columns)), partly)), counts)
    if len(partly):
        order = np.argsort(node, kind="stable")
        place, node = place[order], node[order]
    silent = (columns.outcome == OK) & (answered == 0)
    if silent.any():
        known = ~silent[node] | (steps.kind[place] != READ) | (steps.length[place] != NOTHING)
        place, node = place[known], node[known]
    kind = steps.kind[place]
    wrong = np.flatnonzero(~np.isin(kind, [KINDS.index(name) for name in kinds]))
    if len(wrong):
        shown = table.step(int(place[wrong[0]]))
        raise BadOperation(f"{checker} knows {', '.join(kinds)}, but no {shown!r}", place=int(node[wrong[0]]))
    names, key = np.unique(steps.key[place], return_inverse=True)
    return Acts(
        history=columns,
        store=table,
        node=node,
        outcome=columns.outcome[node],
        kind=kind,
        key=key,
        keys=len(names),
        length=steps.length[place],
        begin=steps.begin[place],
        place=place,
    )


def _refuse_others(history: Columns, checker: str) -> None:
    codes = [code for code, name in enumerate(history.functions) if plain(name) not in NAMES]
    rows = np.flatnonzero(np.isin(history.function, codes))
    if len(rows):
        function = history.functions[history.function[rows[0]]]
        raise UnknownFunction(f"{checker} knows txn, but no {function!r}", place=int(rows[0]))


def _refuse_values(history: Columns, kinds: Sequence[str], checker: str) -> None:
    """Raises BadOperation for the first value that is no transaction."""
    for row, value in enumerate(history.value.decode()):
        if value is not None and Transactions().add([value]) is None:
            what = f"{checker} knows micro-operations [f, key, value] with f {' or '.join(kinds)}"
            raise BadOperation(f"{what}, but no {str(value)[:60]}", place=row)
