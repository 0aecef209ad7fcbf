"""Converts records that each hold one event into `Event`s, for all formats."""

from collections.abc import Iterator, Sequence
from typing import Any

from splitbrain.experiments.measure.checkers.transactions.store import is_transaction
from splitbrain.experiments.measure.formats.events import NEMESIS, TYPES, Event, Skip
from splitbrain.experiments.measure.formats.fields import UNSET, Table
from splitbrain.experiments.measure.formats.operations import clients, functions, keys_of, marks, need, times, values
from splitbrain.experiments.measure.formats.outcomes import outcome_of

NAME_OF = {code: name for name, code in TYPES.items()}


def events_of(table: Table, skip: Skip) -> Iterator[Event]:
    """Yield the events of a table, except for the nemesis's. Raises HistoryError, unless `skip` is given."""
    if not len(table):
        return
    need(table, "type")
    if "f" not in table or "client" not in table:
        _complete(table)
    processes = clients(table) if "client" in table else [None] * len(table)
    names = functions(table)
    types = _types(table)
    given, results, errors = values(table, "value"), values(table, "result"), values(table, "error")
    inputs, keys, moments = values(table, "input"), keys_of(table), times(table, "time")
    lines, final, servers = table.lines, marks(table, "final"), table["server"]
    for row in [row for row in table.wrong if processes[row] in NEMESIS]:
        del table.wrong[row]
    for row in table.right(skip):
        process = processes[row]
        if process in NEMESIS:
            continue
        value = given[row]
        if value is None:
            value = inputs[row] if types[row] == "invoke" else _first(results[row], inputs[row])
        function = names[row].removeprefix(":")
        yield Event(
            process,
            types[row],
            function,
            keys[row],
            value,
            moments[row],
            errors[row],
            lines[row],
            final[row],
            servers[row],
        )


def _complete(table: Table) -> None:
    """Accept Elle's transactions, which may lack `f` and `client`. Raises HistoryError for other such events."""
    if not all(value is None or is_transaction(value) for value in table["value"]):
        need(table, "f", "client")
    if "f" not in table:
        table.put("f", ["txn"] * len(table))


def _types(table: Table) -> Sequence[str]:
    """The type of each event. Each distinct word is looked up only once."""
    given = table["type"]
    if set(map(type, given)) == {str}:
        codes = {word: outcome_of(word) for word in set(given)}
        names = {word: NAME_OF[code] for word, code in codes.items() if code is not None}
        if len(names) == len(codes):
            return [names[word] for word in given]
    return table.read("type", _type)


def _type(word: Any) -> str:
    code = outcome_of(word)
    if code is None:
        raise ValueError(f"{word!r} is none of {', '.join(TYPES)}")
    return NAME_OF[code]


def _first(*values: Any) -> Any:
    """The first that is neither None nor UNSET."""
    return next((value for value in values if value is not None and type(value) is not type(UNSET)), None)
