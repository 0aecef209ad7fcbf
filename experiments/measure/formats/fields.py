"""Maps the field names that tools commonly use to their meanings, and holds records as columns."""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

import msgspec

from splitbrain.experiments.measure.formats.errors import HistoryError, skip_or_raise
from splitbrain.experiments.measure.formats.notes import Notes
from splitbrain.experiments.measure.formats.values import freeze

NAMES: dict[str, tuple[str, ...]] = {
    "client": ("client", "process", "clientid", "processid", "proc", "worker", "thread", "threadid", "session"),
    "f": ("f", "function", "fn", "func", "op", "operation", "method", "action", "command", "cmd"),
    "key": ("key", "k", "object", "register"),
    "value": ("value", "val", "v"),
    "input": ("input", "arg", "args", "argument", "arguments"),
    "result": ("result", "output", "response", "returnvalue", "answer", "found"),
    "call": ("call", "callns", "invoke", "invokens", "invoked", "start", "startns", "starttime", "begin", "called"),
    "return": ("return", "returnns", "ret", "end", "endns", "endtime", "returned", "finish", "finished", "completed"),
    "time": ("time", "timens", "timestamp", "ts"),
    "type": ("type", "outcome", "status", "event", "kind", "phase", "ok", "success"),
    "error": ("error", "err", "exception"),
    "server": ("server",),
    "final": ("final",),
    "run": ("run",),
    "seeks": ("seektobeginning",),
}
"""Meaning of a field -> its names in order of precedence, in lower case and without punctuation."""
MEANING = {name: meaning for meaning, names in NAMES.items() for name in names}
IGNORED_FIELDS = frozenset(
    ("index", "id", "node", "region", "workload", "intendedns", "answered", "endedns", "place", "link", "")
)
"""Names of fields that are recognised but ignored, since no verdict depends on them."""
UNSET: Any = msgspec.UNSET
"""Marks a missing result, which differs from a result of None. For other fields, missing means None."""


def meaning_of(name: str) -> str | None:
    """The meaning of a field, as a key of NAMES; None if it is unknown, or matters to no verdict."""
    return MEANING.get(_bare(name))


def unknown(names: Iterable[str]) -> list[str]:
    """The names with an unknown meaning."""
    return [name for name in names if _bare(name) not in MEANING and _bare(name) not in IGNORED_FIELDS]


def _bare(name: str) -> str:
    return re.sub(r"[\W_]+", "", name).lower()


def default_of(name: str) -> Any:
    """The value for a record without this field."""
    return UNSET if meaning_of(name) == "result" else None


class Table:
    """A chunk of records: a column for each meaning that occurs, and the line on which each record begins."""

    def __init__(self, columns: Mapping[str, Sequence[Any]], lines: Sequence[int], notes: Notes) -> None:
        notes.unknown_fields(unknown(columns))
        self.names = tuple(columns)
        self.lines = lines
        self.wrong: dict[int, str] = {}  # row -> error message
        self._columns: dict[str, Sequence[Any]] = {}
        for name in sorted(columns, key=_rank, reverse=True):
            meaning = meaning_of(name)
            if meaning is not None:
                self.put(meaning, _over(columns[name], self._columns.get(meaning)))

    def __len__(self) -> int:
        return len(self.lines)

    def __contains__(self, meaning: str) -> bool:
        return meaning in self._columns

    def __getitem__(self, meaning: str) -> Sequence[Any]:
        """The column of a meaning; defaults if no record has it."""
        return self._columns.get(meaning) or [default_of(meaning)] * len(self)

    def put(self, meaning: str, column: Sequence[Any]) -> None:
        self._columns[meaning] = column

    def read(self, meaning: str, how: Callable[[Any], Any]) -> Sequence[Any]:
        """Parse each item of a column with `how`. A ValueError marks its record as invalid."""
        parsed = []
        for row, item in enumerate(self[meaning]):
            try:
                if type(item) in (list, dict) and how is not freeze:
                    freeze(item)  # raises TooDeep first; the error of `how` would print all the brackets
                parsed.append(how(item))
            except ValueError as error:
                self.refuse(row, str(error) if f"`{meaning}`" in str(error) else f"{meaning}: {error}")
                parsed.append(None)
        return parsed

    def refuse(self, row: int, message: str) -> None:
        """Mark a record as invalid; only its first error is kept."""
        self.wrong.setdefault(row, message)

    def right(self, skip: Callable[[HistoryError], None] | None) -> Sequence[int]:
        """The indexes of the valid rows. Raises HistoryError for the first invalid one, unless `skip` is given."""
        for row in sorted(self.wrong):
            error = HistoryError(self.wrong[row], line=self.lines[row])
            skip_or_raise(error, skip)
        return [row for row in range(len(self)) if row not in self.wrong] if self.wrong else range(len(self))


def _rank(name: str) -> int:
    """The precedence of a name among those of the same meaning; 0 is the highest."""
    meaning = meaning_of(name)
    return NAMES[meaning].index(_bare(name)) if meaning else 0


def _over(column: Sequence[Any], other: Sequence[Any] | None) -> Sequence[Any]:
    """A column whose missing items are filled from another."""
    if other is None:
        return column
    return [fallback if item is UNSET or item is None else item for item, fallback in zip(column, other, strict=True)]


def table_of(records: Sequence[Mapping[str, Any]], lines: Sequence[int], notes: Notes) -> Table:
    """Records as a table."""
    names = dict.fromkeys(name for record in records for name in record)
    columns = {name: [record.get(name, default) for record in records] for name, default in _defaults(names)}
    return Table(columns, lines, notes)


def _defaults(names: Iterable[str]) -> list[tuple[str, Any]]:
    return [(name, default_of(name)) for name in names]
