"""From records of one event each to events, whatever they were written in."""

from collections.abc import Iterator, Sequence
from typing import Any

from splitbrain.experiments.checkers.transactions.store import is_transaction
from splitbrain.experiments.formats.events import NEMESIS, TYPES, Event, Skip
from splitbrain.experiments.formats.fields import UNSET, Table
from splitbrain.experiments.formats.operations import clients, functions, keys_of, marks, need, times, values
from splitbrain.experiments.formats.outcomes import outcome_of

NAME_OF = {code: name for name, code in TYPES.items()}


def events_of(table: Table, skip: Skip) -> Iterator[Event]:
    """The events of a table but for those of the nemesis. Raises HistoryError, unless `skip` takes it."""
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
    lines, final = table.lines, marks(table, "final")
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
        yield Event(process, types[row], function, keys[row], value, moments[row], errors[row], lines[row], final[row])


def _complete(table: Table) -> None:
    """Name the function of transactions, as Elle has them. Raises HistoryError for other events without one."""
    if not all(value is None or is_transaction(value) for value in table["value"]):
        need(table, "f", "client")
    if "f" not in table:
        table.put("f", ["txn"] * len(table))


def _types(table: Table) -> Sequence[str]:
    """What kind of event each is: the few words that all have are looked up once."""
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


def _first(*given: Any) -> Any:
    """The first that is neither None nor UNSET."""
    return next((one for one in given if one is not None and type(one) is not type(UNSET)), None)
