"""A history as columns: a million operations in some tens of megabytes, each read as an `Operation`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, TypeAlias, overload

from splitbrain.actors.history import Operation, Outcome
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.transactions.store import Transactions, hashable

if TYPE_CHECKING:
    from numpy.typing import NDArray

Ints: TypeAlias = "NDArray[np.int64]"

NEVER_NS = (1 << 63) - 1
"""The return time of an operation that never returned."""
NIL = -1 << 63
"""None, in a column of plain integers."""
OUTCOMES: tuple[Outcome, ...] = ("ok", "fail", "info")
OK, FAIL, INFO = range(3)


class Values:
    """A column of values: the integers themselves if all are integers or None, else indexes into a table."""

    def __init__(self, codes: Ints, table: Sequence[Any] | None) -> None:
        self.codes = codes
        self.table = table

    def __getitem__(self, row: int) -> Any:
        code = int(self.codes[row])
        if self.table is not None:
            return self.table[code]
        return None if code == NIL else code

    def take(self, rows: Ints) -> Values:
        """The values of some rows, in that order."""
        return Values(self.codes[rows], self.table)

    def decode(self) -> list[Any]:
        """All values, decoded."""
        if isinstance(self.table, Transactions):
            return self.table.take(self.codes)
        codes = self.codes.tolist()
        if self.table is not None:
            table = self.table
            return [table[code] for code in codes]
        return [None if code == NIL else code for code in codes]

    def code_of(self, value: Any) -> int | None:
        """The code that stands for a value; None if it is not in the column."""
        if self.table is None:
            return NIL if value is None else value if _is_plain(value) else None
        return next((code for code, candidate in enumerate(self.table) if candidate == value), None)


def _is_plain(value: Any) -> bool:
    return type(value) is int and NIL < value <= NEVER_NS


class Numbering(dict[Any, int]):
    """Numbers its keys in the order of their first lookup."""

    def __missing__(self, key: Any) -> int:
        number = self[key] = len(self)
        return number


class ValueBuilder:
    """Collects values in chunks, for several columns that share one table."""

    def __init__(self) -> None:
        self._codes: Numbering | None = None  # None: plain integers so far, or transactions
        self._transactions: Transactions | None = None  # None: none so far
        self._columns: dict[str, list[Ints]] = {}

    def extend(self, column: str, values: Sequence[Any]) -> None:
        """Append values to a column. They must be hashable."""
        chunks = self._columns.setdefault(column, [])
        if self._codes is None:
            plain = _plain_codes(values) if self._transactions is None else self._transactions.add(values)
            if plain is None and self._hold_nothing():
                self._transactions = Transactions()
                plain = self._transactions.add(values)
            if plain is not None:
                chunks.append(plain)
                return
            self._intern_all()
        assert self._codes is not None
        try:
            chunks.append(_intern(self._codes, values))
        except TypeError:  # transactions, as a file had them, among other values
            chunks.append(_intern(self._codes, hashable(values)))

    def repeat(self, column: str, other: str) -> None:
        """Append the last chunk of another column to this column."""
        self._columns.setdefault(column, []).append(self._columns[other][-1])

    def build(self, column: str) -> Values:
        """The column as it is now."""
        chunks = self._columns.get(column, [])
        codes = np.concatenate(chunks) if chunks else np.empty(0, np.int64)
        return Values(codes, self._transactions if self._codes is None else list(self._codes))

    def _hold_nothing(self) -> bool:
        """Whether all values so far are None. If so, their code is changed to that of "no transaction"."""
        every = [chunk for chunks in self._columns.values() for chunk in chunks]
        if self._transactions is not None or any((chunk != NIL).any() for chunk in every):
            return False
        for chunk in every:
            chunk[:] = 0
        return True

    def _intern_all(self) -> None:
        self._codes = Numbering()
        for chunks in self._columns.values():
            chunks[:] = [_intern(self._codes, Values(chunk, self._transactions).decode()) for chunk in chunks]
        self._transactions = None


def _plain_codes(values: Sequence[Any]) -> Ints | None:
    kinds = set(map(type, values))
    if not kinds <= {int, type(None)}:
        return None
    try:
        if type(None) in kinds:
            return np.fromiter((NIL if value is None else value for value in values), np.int64, len(values))
        codes = np.fromiter(values, np.int64, len(values))
    except OverflowError:
        return None
    return None if (codes == NIL).any() else codes


def _intern(codes: Numbering, values: Iterable[Any]) -> Ints:
    return np.fromiter(map(codes.__getitem__, values), np.int64)


class Names:
    """Numbers strings in order of first appearance."""

    def __init__(self) -> None:
        self._codes = Numbering()

    def codes(self, names: Iterable[Any]) -> NDArray[np.int32]:
        """The number of each name; a new name gets the next free number."""
        return np.fromiter(map(self._codes.__getitem__, names), np.int32)

    def listed(self) -> tuple[Any, ...]:
        return tuple(self._codes)


@dataclass(frozen=True, slots=True, eq=False)
class Columns(Sequence[Operation]):
    """A history in order of invocation. The fields are those of `Operation`; times are ns."""

    process: Ints
    functions: tuple[str, ...]
    function: NDArray[np.int32]
    keys: tuple[str, ...]
    key: NDArray[np.int32]
    value: Values
    result: Values  # shares its table with `value`
    invoke_ns: Ints
    return_ns: Ints  # NEVER_NS where None
    outcome: NDArray[np.int8]  # an index into OUTCOMES
    errors: tuple[str | None, ...]
    error: NDArray[np.int32]
    node: NDArray[np.int32] | None = None  # None: node 0 for all rows
    workload: str = ""
    timed: bool = True  # False: the history had no times, so these are event numbers
    place: Ints | None = None  # each row's index in the whole history; None: its row number
    final: NDArray[np.bool_] | None = None  # marks final operations, as in Maelstrom's files; None: there are none
    servers: tuple[int | str | None, ...] = ()  # as a file names or numbers them
    server: NDArray[np.int32] | None = None  # an index into `servers`; None: unknown for all rows

    def server_ids(self) -> dict[int | str | None, int]:
        """The `Operation.server` of each of `servers`. Numbers stay, and names get the next ones: n1, n2, ..., n10."""
        ids: dict[int | str | None, int] = {server: server for server in self.servers if isinstance(server, int)}
        names = sorted((len(server), server) for server in self.servers if isinstance(server, str) and server)
        first = max(ids.values(), default=-1) + 1
        return ids | {name: number for number, (_, name) in enumerate(names, first)}

    def server_name(self, server: int) -> str:
        """An `Operation.server` as the file has it."""
        given = next(name for name, number in self.server_ids().items() if number == server)
        return given if isinstance(given, str) else f"server {given}"

    def places(self, rows: Ints) -> list[int]:
        """The indexes of these rows in the whole history."""
        places = rows if self.place is None else self.place[rows]
        return [int(place) for place in places]

    def __len__(self) -> int:
        return len(self.process)

    @overload
    def __getitem__(self, row: int) -> Operation: ...
    @overload
    def __getitem__(self, row: slice) -> list[Operation]: ...
    def __getitem__(self, row: int | slice) -> Operation | list[Operation]:
        if isinstance(row, slice):
            return list(self.take(np.arange(len(self))[row]))
        if not -len(self) <= row < len(self):
            raise IndexError(row)
        return next(iter(self.take(np.array([row]))))

    def __iter__(self) -> Iterator[Operation]:
        for begin in range(0, len(self), 65_536):
            yield from self._operations(slice(begin, begin + 65_536))

    def _operations(self, rows: slice) -> Iterator[Operation]:
        nodes = [0] * len(self.process[rows]) if self.node is None else self.node[rows].tolist()
        servers: list[int | None] = [None] * len(nodes)
        if self.server is not None:
            ids = self.server_ids()
            servers = [ids.get(self.servers[code]) for code in self.server[rows].tolist()]
        columns = zip(
            self.process[rows].tolist(),
            nodes,
            self.function[rows].tolist(),
            self.key[rows].tolist(),
            Values(self.value.codes[rows], self.value.table).decode(),
            Values(self.result.codes[rows], self.result.table).decode(),
            self.invoke_ns[rows].tolist(),
            self.return_ns[rows].tolist(),
            self.outcome[rows].tolist(),
            self.error[rows].tolist(),
            servers,
            strict=True,
        )
        for process, node, function, key, value, result, invoke_ns, return_ns, outcome, error, server in columns:
            end_ns = None if return_ns == NEVER_NS else return_ns
            yield Operation(
                process=process,
                node=node,
                workload=self.workload,
                function=self.functions[function],
                key=self.keys[key],
                value=value,
                intended_ns=invoke_ns,
                invoke_ns=invoke_ns,
                return_ns=end_ns,
                outcome=OUTCOMES[outcome],
                result=result,
                error=self.errors[error],
                ended_ns=end_ns,
                server=server,
            )

    def take(self, rows: Ints) -> Columns:
        """Some rows, in that order."""
        return Columns(
            process=self.process[rows],
            functions=self.functions,
            function=self.function[rows],
            keys=self.keys,
            key=self.key[rows],
            value=self.value.take(rows),
            result=self.result.take(rows),
            invoke_ns=self.invoke_ns[rows],
            return_ns=self.return_ns[rows],
            outcome=self.outcome[rows],
            errors=self.errors,
            error=self.error[rows],
            node=None if self.node is None else self.node[rows],
            workload=self.workload,
            timed=self.timed,
            place=None if self.place is None else self.place[rows],
            final=None if self.final is None else self.final[rows],
            servers=self.servers,
            server=None if self.server is None else self.server[rows],
        )


FIELDS = (
    *("process", "node", "workload", "function", "key", "value"),
    *("invoke_ns", "return_ns", "outcome", "result", "error"),
)
"""The fields of an operation that its columns are made of."""


def columns_of(history: Sequence[Operation], *, places: Sequence[int] | None = None) -> Columns:
    """Any history as columns. Values must be hashable.

    Args:
        places: the indexes of the operations in the whole history, if this is a part of it.
    """
    if isinstance(history, Columns):
        return history
    return columns_from({name: [getattr(operation, name) for operation in history] for name in FIELDS}, places=places)


def columns_from(fields: Mapping[str, Sequence[Any]], *, places: Sequence[int] | None = None) -> Columns:
    """Like `columns_of`, for operations that are given field by field, by the names in FIELDS."""
    values, functions, keys, errors = ValueBuilder(), Names(), Names(), Names()
    values.extend("value", fields["value"])
    values.extend("result", fields["result"])
    ends = zip(fields["outcome"], fields["return_ns"], strict=True)
    returns = [NEVER_NS if outcome == "info" or return_ns is None else return_ns for outcome, return_ns in ends]
    function, key, error = functions.codes(fields["function"]), keys.codes(fields["key"]), errors.codes(fields["error"])
    columns = Columns(
        process=np.array(fields["process"], dtype=np.int64),
        functions=functions.listed(),
        function=function,
        keys=keys.listed(),
        key=key,
        value=values.build("value"),
        result=values.build("result"),
        invoke_ns=np.array(fields["invoke_ns"], dtype=np.int64),
        return_ns=np.array(returns, dtype=np.int64),
        outcome=np.array([OUTCOMES.index(outcome) for outcome in fields["outcome"]], dtype=np.int8),
        errors=errors.listed() or (None,),
        error=error,
        node=np.array(fields["node"], dtype=np.int32),
        workload=next(iter(fields["workload"]), ""),
        place=None if places is None else np.array(places, dtype=np.int64),
    )
    order = np.argsort(columns.invoke_ns, kind="stable")
    return columns if (order == np.arange(len(order))).all() else columns.take(order)
