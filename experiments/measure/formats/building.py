"""Builds a history: rows come in chunks, are checked against each other, and become columns."""

from collections.abc import Callable, Iterable, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.measure.checkers.columns import FAIL, INFO, NEVER_NS, Columns, Ints, Names, ValueBuilder
from splitbrain.experiments.measure.checkers.functions import COMPARES, plain
from splitbrain.experiments.measure.checkers.linearizable.models import COMPARE_DIFFERED
from splitbrain.experiments.measure.formats.errors import HistoryError, skip_or_raise
from splitbrain.experiments.measure.formats.times import LIMIT_NS, to_ns, unit_of
from splitbrain.experiments.measure.formats.times import column as times_column
from splitbrain.experiments.measure.formats.values import with_python_booleans

CAS = COMPARES
TIMES = ("called", "ended")


class Rows:
    """A chunk of operations as parallel lists, with one item per operation."""

    __slots__ = (
        "called", "client", "ended", "error", "final", "function", "key", "line", "outcome", "result", "server",
        "timed", "value",
    )  # fmt: skip

    def __init__(self) -> None:
        self.client: Sequence[Any] = []
        self.function: Sequence[str] = []
        self.key: Sequence[Any] = []
        self.value: Sequence[Any] = []
        self.result: Sequence[Any] = []
        self.called: Sequence[int | float] | NDArray[Any] = []  # times may be fractional: see `times.py`
        self.ended: Sequence[int | float] | NDArray[Any] = []  # NEVER_NS: the operation never returned
        self.outcome: Sequence[int] = []
        self.error: Sequence[Any] = []
        self.line: Sequence[int] = []
        self.final: Sequence[bool] = []  # see `Columns.final`; empty if no operation is final
        self.server: Sequence[Any] = []  # names or numbers; may be empty if there are none
        self.timed = True  # False: the times are only positions in the file's order of events

    def only(self, rows: Sequence[int]) -> Rows:
        """Keep only the rows with these indexes, in place. Returns self."""
        if len(rows) < len(self.line):
            for name in set(self.__slots__) - {"timed"}:
                if not len(column := getattr(self, name)):
                    continue
                kept = (
                    column[np.array(rows, np.int64)]
                    if isinstance(column, np.ndarray)
                    else [column[row] for row in rows]
                )
                setattr(self, name, kept)
        return self


class HistoryBuilder:
    """Collects rows. It needs no more memory per row than the columns do."""

    def __init__(self) -> None:
        self._values = ValueBuilder()
        self._functions, self._keys, self._errors, self._clients = Names(), Names(), Names(), Names()
        self._servers = Names()
        self._chunks: dict[str, list[NDArray[Any]]] = {}
        self.timed = True
        self.unit = "ns"  # of the times in the file; set by `finish`
        self.lines: Ints = np.empty(0, np.int64)  # the line on which each operation begins; set by `finish`

    def add(self, rows: Rows) -> None:
        """Append a chunk, whose values must be frozen. Raises HistoryError if a time is out of range."""
        if not len(rows.line):
            return
        try:
            times = {name: times_column(getattr(rows, name)) for name in TIMES}
        except (OverflowError, ValueError) as error:
            raise HistoryError("a time does not fit into 62 bits of nanoseconds") from error
        self.timed = self.timed and rows.timed
        self._values.extend("value", rows.value)
        if rows.result is rows.value:
            self._values.repeat("result", "value")
        else:
            self._values.extend("result", rows.result)
        chunk: dict[str, NDArray[Any]] = {
            **times,
            "line": _numbers(rows.line),
            "client": self._clients_of(rows.client),
            "function": self._functions.codes(rows.function),
            "key": self._keys.codes(_key_texts(rows.key)),
            "outcome": np.array(rows.outcome, dtype=np.int8),
            "error": self._errors.codes(rows.error),
            "server": self._servers_of(rows),
            "final": np.array(rows.final, np.bool_) if len(rows.final) else np.zeros(len(rows.line), np.bool_),
        }
        for name, column in chunk.items():
            self._chunks.setdefault(name, []).append(column)

    def _servers_of(self, rows: Rows) -> NDArray[np.int32]:
        """Codes of the servers. No verdict depends on them, so what is no name or number counts as none."""
        if rows.server.count(None) == len(rows.server):
            return np.broadcast_to(self._servers.codes([None]), len(rows.line))
        return self._servers.codes(server if isinstance(server, int | str) else None for server in rows.server)

    def _clients_of(self, clients: Sequence[Any]) -> Ints:
        """Client ids as integers: an integer is kept, and any other name is mapped to a negative one."""
        if set(map(type, clients)) <= {int}:
            try:
                return np.array(clients, dtype=np.int64)
            except OverflowError:
                pass
        named = self._clients.codes(client for client in clients if not _is_number(client))
        codes = iter((-1 - named.astype(np.int64)).tolist())
        return np.array([client if _is_number(client) else next(codes) for client in clients], dtype=np.int64)

    def finish(self, *, failed: str, skip: Callable[[HistoryError], None] | None = None) -> Columns:
        """Build the history. Raises HistoryError with the line if it contradicts itself, or has no operation.

        Args:
            skip: called for each operation that contradicts others, which is then left out.
            failed: "observed" if a failed compare-and-set means that the state differed, else "dropped".
        """
        if not self._chunks:
            raise HistoryError("no operation in it")
        self.unit = unit_of([chunk for name in TIMES for chunk in self._chunks[name]])
        column: dict[str, NDArray[Any]] = {name: to_ns(self._chunks.pop(name), self.unit) for name in TIMES}
        column |= {name: np.concatenate(self._chunks.pop(name)) for name in list(self._chunks)}
        column["at"] = np.arange(len(column["called"]))
        while True:
            try:
                check_times(column)
                break
            except Contradiction as error:
                skip_or_raise(error, skip)
                column = {name: np.delete(values, error.row) for name, values in column.items()}
        called, ended, outcome = column["called"], column["ended"], column["outcome"]
        values, results = self._values.build("value"), self._values.build("result")
        for built in (values, results):
            built.table = with_python_booleans(built.table) if isinstance(built.table, list) else built.table
        if len(called) < len(values.codes):
            kept = column["at"]
            values, results = values.take(kept), results.take(kept)
        returns = np.where(outcome == INFO, NEVER_NS, ended)
        order: Ints | None = None
        if len(called) > 1 and (np.diff(called) < 0).any():
            order = np.argsort(called, kind="stable")
        functions, errors = self._functions.listed(), self._errors.listed()
        history = Columns(
            process=column["client"],
            functions=functions,
            function=column["function"],
            keys=self._keys.listed(),
            key=column["key"],
            value=values,
            result=results,
            invoke_ns=called,
            return_ns=returns,
            outcome=outcome,
            errors=(*errors, COMPARE_DIFFERED),
            error=observed(column, functions, errors) if failed == "observed" else column["error"],
            workload="history",
            timed=self.timed,
            final=column["final"] if column["final"].any() else None,
            servers=self._servers.listed(),
            server=None if self._servers.listed() == (None,) else column["server"],
        )
        self.lines = column["line"] if order is None else column["line"][order]
        return history if order is None else history.take(order)


def _numbers(lines: Sequence[int]) -> Ints:
    if isinstance(lines, range):  # np.array would iterate over the range in Python
        return np.arange(lines.start, lines.stop, lines.step, dtype=np.int64)
    return np.array(lines, dtype=np.int64)


class Contradiction(HistoryError):
    """An operation that contradicts itself or another one."""

    def __init__(self, message: str, *, line: int, row: int) -> None:
        super().__init__(message, line=line)
        self.row = row


def _is_number(client: Any) -> bool:
    return type(client) is int and abs(client) < LIMIT_NS


def _key_texts(keys: Sequence[Any]) -> Iterable[Any]:
    return keys if set(map(type, keys)) <= {str} else map(key_text, keys)


def key_text(key: Any) -> str:
    """A key as text. None becomes "", the key in histories of one object."""
    if type(key) is str:
        return key
    return "" if key is None else str(key)


def observed(column: dict[str, NDArray[Any]], functions: Sequence[str], errors: Sequence[Any]) -> NDArray[np.int32]:
    """The error codes, with COMPARE_DIFFERED for each failed compare-and-set that has no error."""
    compares = np.isin(column["function"], [code for code, name in enumerate(functions) if plain(name) in CAS])
    kept = np.isin(column["error"], [code for code, error in enumerate(errors) if error is not None])
    differed = (column["outcome"] == FAIL) & compares & ~kept
    error: NDArray[np.int32] = np.where(differed, np.int32(len(errors)), column["error"]).astype(np.int32)
    return error


def check_times(column: dict[str, NDArray[Any]]) -> None:
    """Raises Contradiction where an operation ends before it begins, or a client has two open at once."""
    called, ended, line, client = column["called"], column["ended"], column["line"], column["client"]
    _refuse(np.abs(called) > LIMIT_NS, line, lambda row: f"call {called[row]} is out of range")
    _refuse((ended != NEVER_NS) & (np.abs(ended) > LIMIT_NS), line, lambda row: f"return {ended[row]} is out of range")
    _refuse(ended < called, line, lambda row: f"it returns at {ended[row]}, before its call at {called[row]}")
    # Sort each client's operations by call time. Ties: those that never returned come first, the others by return time.
    order = np.lexsort((np.where(ended == NEVER_NS, -NEVER_NS, ended), called, client))
    same = client[order][1:] == client[order][:-1]
    returned = ended[order][:-1] != NEVER_NS  # after an operation that never returned, its client id may be reused
    overlap = np.flatnonzero(same & returned & (ended[order][:-1] > called[order][1:]))
    if len(overlap):
        first = overlap[np.argmin(line[order][1:][overlap])]
        earlier, later = order[first], order[first + 1]
        raise Contradiction(
            f"client {client[later]} calls at {called[later]} while its operation of line {line[earlier]} is open "
            f"({called[earlier]} to {ended[earlier]})",
            line=int(line[later]),
            row=int(later),
        )


def _refuse(invalid: NDArray[np.bool_], line: Ints, message_of: Any) -> None:
    rows = np.flatnonzero(invalid)
    if len(rows):
        raise Contradiction(message_of(rows[0]), line=int(line[rows[0]]), row=int(rows[0]))
