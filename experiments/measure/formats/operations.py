"""Converts records that each hold one operation into `Rows`, for all formats."""

import re
from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.measure.checkers.columns import FAIL, INFO, NEVER_NS, OK
from splitbrain.experiments.measure.checkers.functions import COMPARES, READS, plain
from splitbrain.experiments.measure.checkers.linearizable.models import COMPARE_DIFFERED
from splitbrain.experiments.measure.checkers.messages.polls import FROM_BEGINNING
from splitbrain.experiments.measure.formats.building import Rows
from splitbrain.experiments.measure.formats.errors import HistoryError
from splitbrain.experiments.measure.formats.events import Skip
from splitbrain.experiments.measure.formats.fields import UNSET, Table, meaning_of, unknown
from splitbrain.experiments.measure.formats.notes import Notes
from splitbrain.experiments.measure.formats.outcomes import (
    INVOKE,
    OBSERVED,
    failure,
    outcome_of,
    outcome_of_error,
    was_refused,
)
from splitbrain.experiments.measure.formats.times import LIMIT_NS, as_floats, column, known, moment, never_of
from splitbrain.experiments.measure.formats.values import SIMPLE, TooDeep, freeze, frozen

NUMBER = re.compile(r"0|[1-9][0-9]{0,17}")  # a client number that is written as a string
FIELD_HINTS = {
    "f": "which names the function: read, write, ...",
    "client": "which names the caller, who has one operation open at a time",
    "call": "which gives the time of the call",
    "type": "which says whether it is an invoke, ok, fail or info",
}


def rows_of(table: Table, skip: Skip, notes: Notes) -> Rows:
    """The operations of a table. Raises HistoryError with the line of an invalid one, unless `skip` is given."""
    rows = Rows()
    if not len(table):
        return rows
    flatten_objects(table, notes)
    need(table, "f", "client", "call")
    rows.line, rows.key = table.lines, keys_of(table)
    rows.client, rows.function = clients(table), functions(table)
    rows.called, rows.ended = _intervals(table)
    rows.value, rows.result = _values(table, rows.function)
    returned = known(rows.ended)
    rows.outcome = _outcomes(table, returned, notes)
    rows.error = _failures(table, rows)
    rows.server = table["server"]
    rows.final = marks(table, "final") if "final" in table else []
    if "type" in table:
        for row in np.flatnonzero(~returned).tolist():
            if rows.outcome[row] == OK:
                table.refuse(row, "it is ok, but has no `return`")
    return rows.only(table.right(skip))


def _intervals(table: Table) -> tuple[NDArray[Any], NDArray[Any]]:
    """When each operation was called and when it returned: see `times.column`."""
    called, ended = _moments(table, "call"), _moments(table, "return")
    if ended.dtype != called.dtype:
        called, ended = as_floats(called), as_floats(ended)
    begun = known(called)
    for row in np.flatnonzero(~begun).tolist():
        table.refuse(row, "it has no `call`")
    ended = np.where((ended == -1) & (called > -1), never_of(ended), ended)  # some tools write -1 for no return
    for row in np.flatnonzero(begun & (ended < called)).tolist():
        table.refuse(row, f"it returns at {ended[row]}, before its call at {called[row]}")
    return called, ended


def _moments(table: Table, meaning: str) -> NDArray[Any]:
    """A column of times; a missing one is NEVER_NS."""
    given = table[meaning]
    if set(map(type, given)) == {int}:  # fast path for the common case
        try:
            time_column = np.array(given, np.int64)
            if -LIMIT_NS <= time_column.min() <= time_column.max() <= LIMIT_NS:
                return time_column
        except OverflowError:
            pass  # `times` reports which one is out of range
    return column([NEVER_NS if time is None else time for time in times(table, meaning)])


def need(table: Table, *meanings: str) -> None:
    """Raise HistoryError if one of these fields occurs in no record."""
    for meaning in meanings:
        if meaning not in table:
            message = f"it has no `{meaning}`, {FIELD_HINTS[meaning]}; its fields are {', '.join(table.names)}"
            raise HistoryError(message, line=table.lines[0])


def flatten_objects(table: Table, notes: Notes) -> None:
    """Flatten `input` and `output` into columns if they are objects, as in Porcupine's histories."""
    if not any(isinstance(item, dict) for item in (*table["input"][:1], *table["result"][:1])):
        return
    parts: dict[str, list[Any]] = {name: list(table[name]) for name in ("f", "key", "value", "result", "error", "type")}
    names: dict[str, None] = {}
    for row, (given, answer) in enumerate(zip(table["input"], table["result"], strict=True)):
        if isinstance(given, dict):
            for name, item in given.items():
                names.setdefault(name)
                meaning = meaning_of(name)
                if meaning in parts:
                    parts[meaning][row] = item
        if isinstance(answer, dict):
            names |= dict.fromkeys(answer)
            fields = {meaning_of(name): item for name, item in answer.items()}
            parts["error"][row] = fields.get("error") or parts["error"][row]
            parts["result"][row] = fields.get("value", fields.get("result", UNSET))
            if fields.get("type") is False:  # {"ok": false}; other values may mean anything
                parts["type"][row] = False
    for meaning, items in parts.items():
        if meaning in table or any(item is not None for item in items):
            table.put(meaning, items)
    table.names = (*table.names, *names)
    notes.unknown_fields(unknown(names))
    table.put("input", [None] * len(table))


def clients(table: Table) -> Sequence[Any]:
    """The client of each operation, as an integer or a string."""
    given = table["client"]
    return given if set(map(type, given)) == {int} else table.read("client", _client)


def _client(given: Any) -> Any:
    if (type(given) is float and given.is_integer()) or (type(given) is str and NUMBER.fullmatch(given)):
        return int(given)
    if type(given) in (int, str):
        return given
    if given is None:
        raise ValueError(f"it has no `client`, {FIELD_HINTS['client']}")
    raise ValueError(f"{given!r} is neither a number nor a string")


def functions(table: Table) -> Sequence[str]:
    """The function of each operation."""
    given = table["f"]
    try:
        if all(isinstance(name, str) and name == name.strip() != "" for name in set(given)):
            return given
    except TypeError:  # a list among them
        pass
    return table.read("f", _function)


def _function(given: Any) -> str:
    if isinstance(given, str) and given.strip():
        return given.strip()
    if given in (None, ""):
        raise ValueError(f"it has no `f`, {FIELD_HINTS['f']}")
    raise ValueError(f"{given!r} is not a name such as read or write")


def marks(table: Table, meaning: str) -> list[bool]:
    """Whether each record has this field set to true."""
    return [mark in (True, "TRUE", "true") for mark in table[meaning]]


def keys_of(table: Table) -> Sequence[Any]:
    """The key of each record; FROM_BEGINNING for an `assign` that seeks to the beginning."""
    if "key" in table and not set(map(type, table["key"])) <= SIMPLE:
        table.read("key", freeze)  # rejects keys that are nested too deeply
    if "seeks" not in table:
        return table["key"]
    return [FROM_BEGINNING if seeks else key for key, seeks in zip(table["key"], marks(table, "seeks"), strict=True)]


def times(table: Table, meaning: str) -> Sequence[Any]:
    """A column of times; None where the record has none."""
    given = table[meaning]
    if not set(map(type, given)) <= {int, type(None)}:
        given = table.read(meaning, moment)
    present = [time for time in given if time is not None] if None in given else given
    if present and not -LIMIT_NS <= min(present) <= max(present) <= LIMIT_NS:
        for row, time in enumerate(given):
            if time is not None and abs(time) > LIMIT_NS:
                table.refuse(row, f"{meaning} {time} is out of range")
        return [0 if time is not None and abs(time) > LIMIT_NS else time for time in given]
    return given


def values(table: Table, meaning: str) -> Sequence[Any]:
    """A column of immutable values."""
    try:
        return frozen(table[meaning])
    except TooDeep:
        return table.read(meaning, freeze)


def _values(table: Table, function_names: Sequence[str]) -> tuple[Sequence[Any], Sequence[Any]]:
    """The arguments and the results of operations; a read's result may be in `value`."""
    given = values(table, "value")
    if "input" in table:
        inputs = values(table, "input")
        given = [other if value is None else value for value, other in zip(given, inputs, strict=True)]
    if "result" not in table:
        return given, given
    # In a table whose empty cells were filled in, None may mean a missing result.
    result = [
        value if other is UNSET or (other is None and value is not None and function in READS) else other
        for value, other, function in zip(given, values(table, "result"), function_names, strict=True)
    ]
    return given, result


def _outcomes(table: Table, returned: NDArray[np.bool_], notes: Notes) -> list[int]:
    """The outcome of each operation: from its type, else from its error, else from whether it returned."""
    outcomes: list[int] = np.where(returned, OK, INFO).tolist()
    if "type" not in table and "error" not in table:
        return outcomes
    words = table["type"]
    codes = {word: outcome_of(word) for word in {word for word in words if isinstance(word, str | bool)}}
    errors = values(table, "error")
    for row, (word, code, error) in enumerate(zip(words, outcomes, errors, strict=True)):
        if word is not None:
            given = codes.get(word) if isinstance(word, str | bool) else None
            if given is None or given == INVOKE:
                table.refuse(row, f"type {word!r} is none of ok, fail, info")
            code = INFO if given is None else given
        elif error and code == OK:
            code = outcome_of_error(error)
            notes.add("operations with an error and no type were taken as of unknown outcome")
        outcomes[row] = code
    return outcomes


def _failures(table: Table, rows: Rows) -> list[str | None]:
    """The error of each operation, if it is one that checkers know. Updates the outcomes and results in `rows`.

    A compare or an acquire that returned false becomes a failure.
    """
    known_errors: list[str | None] = [None] * len(table)
    if FAIL not in rows.outcome and "result" not in table:
        return known_errors
    results, outcomes, errors = list(rows.result), list(rows.outcome), values(table, "error")
    for row, outcome in enumerate(rows.outcome):
        if row in table.wrong:
            continue
        if outcome == FAIL:
            outcomes[row], observed, known_errors[row] = failure(rows.function[row], errors[row], table["result"][row])
            if known_errors[row] in OBSERVED or outcomes[row] == OK:
                results[row] = freeze(observed)
        elif was_refused(rows.function[row], results[row]):
            outcomes[row], known_errors[row] = FAIL, COMPARE_DIFFERED if plain(rows.function[row]) in COMPARES else None
    rows.result, rows.outcome = results, outcomes
    return known_errors
