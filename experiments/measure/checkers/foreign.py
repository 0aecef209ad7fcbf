"""Judge a history by the name of a model, for `splitbrain check FILE --model MODEL`."""

import json
import shlex
from collections.abc import Callable, Mapping
from dataclasses import replace
from difflib import get_close_matches
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.anomalies import with_servers
from splitbrain.experiments.measure.checkers.columns import FAIL, Columns, columns_of
from splitbrain.experiments.measure.checkers.functions import COMPARES, READS, plain
from splitbrain.experiments.measure.checkers.linearizable import linearizable
from splitbrain.experiments.measure.checkers.linearizable.models import (
    COMPARE_DIFFERED,
    MODELS,
    BadOperation,
    KeyValue,
    Model,
    UnusableModel,
    model_named,
)
from splitbrain.experiments.measure.checkers.linearizable.single import numbered_steps
from splitbrain.experiments.measure.checkers.transactions.initial import by_key
from splitbrain.experiments.measure.checkers.transactions.store import is_transaction
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.text.printable import one_line

OF_TRANSACTIONS = (
    "bank",
    "multi-register",
    "list-append",
    "rw-register",
    "predicate",
)  # models whose operations are transactions
OF_LOGS = "kafka"  # the model whose transactions send records and poll them
OF_KEYS = "linearizable"  # the model `kv`, for which transactions are split into their steps
OF_LEVELS = ("list-append", "rw-register", "predicate")  # models that are judged by a level of isolation
LEVEL_FIELDS = ("consistency", "keeps", "breaks", "ladder", "broken_by", "counts")  # the fields on levels in `--json`
UNWRITTEN = ("never-written", "unwritten-read")  # the anomalies of reading a value that nobody wrote
SHOWN = 40  # the longest `--initial` value that a note suggests, in characters
UNSAID: Any = object()
"""No initial value was given."""

Invariant = Callable[..., Verdict]
"""A checker that takes a history, and `initial` if one was given."""

INVARIANTS: Mapping[str, Invariant] = {name: row.function for name, row in CHECKERS.items() if row.judges_files}
NAMES = (*MODELS, *INVARIANTS, OF_KEYS)
"""All built-in models."""


class Options(NamedTuple):
    """The command-line options of `splitbrain check`, apart from the model."""

    initial: Any = UNSAID
    timeout_s: float = 60.0
    clock_bound_ns: int = 0
    name: Callable[[int], str] | None = None
    consistency: str | None = None  # the level that transactions must keep; None: the model's default
    within_ns: int | None = None  # the time bound of a checker that has one; None: its default


def judge(history: Columns, model: str, options: Options) -> Verdict:
    """The verdict on a history.

    Args:
        model: in `MODELS` (linearizability), in `INVARIANTS`, `OF_KEYS`, or `path/to/file.py:ClassName`.

    Raises: ValueError, such as UnusableModel, if there is no such model or it does not understand an operation.
    """
    if options.consistency is not None and model not in OF_LEVELS:
        raise UnusableModel(f"--consistency goes with {' and '.join(OF_LEVELS)}; {model} has no levels")
    if options.within_ns is not None and model not in (timed := with_bound()):
        raise UnusableModel(f"--within goes with {' and '.join(timed)}; {model} has no time bound")
    if ".py:" not in model:
        history = with_normalised_functions(history)
    if model == "sequential":
        _refuse_initial_by_key(history, model, options.initial)
    if model in INVARIANTS:
        refuse_transactions(history, model)
        verdict = INVARIANTS[model](history, **_arguments(model, options))
        return with_servers(verdict, history, history.server_name) if CHECKERS[model].names_servers else verdict
    if model not in NAMES and ".py:" not in model:
        near = get_close_matches(model, NAMES, 1, cutoff=0.4)
        hint = f"did you mean {near[0]!r}?" if near else f"there are {', '.join(sorted(NAMES))}"
        raise UnusableModel(f"there is no model {model!r}; {hint}")
    refuse_transactions(history, model)
    return _linearizable(history, model, options)


def _linearizable(history: Columns, model: str, options: Options) -> Verdict:
    rules, numbers, initial = _rules(model), None, options.initial
    if model == OF_KEYS and any(map(is_transaction, history.value.table or ())):
        numbers, steps = numbered_steps(history)
        history = replace(columns_of(steps), timed=history.timed)
        initial = UNSAID if initial in (None, ()) else initial  # an empty list means no appends yet
    if model == OF_KEYS:
        _refuse_initial_by_key(history, model, initial)
    try:
        return linearizable(
            history,
            model=rules if initial is UNSAID else rules.starting_from(initial),
            timeout_s=options.timeout_s,
            clock_bound_ns=options.clock_bound_ns,
            name=options.name,
            called=model,
            numbers=numbers,
        )
    except BadOperation as error:
        raise error if numbers is None else type(error)(error.message, place=numbers[error.place]) from None


def _refuse_initial_by_key(history: Columns, model: str, initial: Any) -> None:
    """Raise UnusableModel if `initial` is a map by key, which would be mistaken for the initial value of every key."""
    names = by_key(initial)
    if names and names.keys() <= set(history.keys):
        raise UnusableModel(f"{model} takes one --initial value for all keys; begin the history with a write of each")


def _rules(model: str) -> Model:
    return KeyValue() if model == OF_KEYS else model_named(model)


def with_bound() -> list[str]:
    """The models that take a time bound."""
    return [name for name in INVARIANTS if CHECKERS[name].within_ns is not None]


def _arguments(model: str, options: Options) -> dict[str, Any]:
    """The command line's options as the checker's arguments. Raises UnusableModel for an unknown level."""
    given = {} if options.initial is UNSAID else {"initial": options.initial}
    if model in OF_LEVELS:
        given["clock_bound_ns"] = options.clock_bound_ns
    if model == "sequential":
        given["timeout_s"] = options.timeout_s
    if options.within_ns is not None:
        given["within_ns"] = options.within_ns
    return given if options.consistency is None else given | {"consistency": options.consistency}


def refuse_transactions(history: Columns, model: str) -> None:
    """Raises BadOperation if a model without transactions gets micro-operations (Elle's, Maelstrom's kafka).

    As plain values they would be judged wrongly: several clients poll the same message of a log, but not of a queue.
    """
    table = history.value.table
    knowing = [name for name in sorted(set(NAMES)) if _knows_transactions(name)]
    if model in (*knowing, OF_LOGS) or ".py:" in model or table is None:
        return
    codes = [code for code, value in enumerate(table) if _is_transaction(value)]
    rows = np.flatnonzero(np.isin(history.value.codes, codes))
    if len(rows):
        shown = history.value[int(rows[0])][0][0]
        whose = f"{OF_LOGS} knows those" if shown in ("send", "poll") else f"{', '.join(knowing)} know those of r and w"
        why = f"{model} knows no transactions, as this one with {shown!r}; {whose}"
        raise BadOperation(why, place=int(rows[0]))


def _knows_transactions(model: str) -> bool:
    models = CHECKERS[model].models if model in INVARIANTS else (model,)
    return model == OF_KEYS or not set(models).isdisjoint(OF_TRANSACTIONS)


def _is_transaction(value: Any) -> bool:
    return isinstance(value, tuple) and bool(value) and all(map(_is_micro_operation, value))


def _is_micro_operation(item: Any) -> bool:
    return isinstance(item, tuple) and (
        item[:1] in (("send",), ("poll",)) or (len(item) == 3 and item[0] in ("r", "w", "append"))
    )


def with_normalised_functions(history: Columns) -> Columns:
    """The history with normalised function names: `READ` becomes read, `compareAndSet` compare-and-set."""
    return replace(history, functions=tuple(map(plain, history.functions)))


def document(verdict: Verdict, model: str, *, operations: int, wall_s: float) -> dict[str, Any]:
    """The flat object that `--json` prints."""
    anomalies = verdict.evidence.get("anomalies", {})
    levels = {
        name: verdict.evidence[name]
        for name in LEVEL_FIELDS
        if "keeps" in verdict.evidence and name in verdict.evidence
    }
    return {
        "valid": verdict.valid,
        "model": model,
        "method": verdict.method,
        "ops": operations,
        "keys": verdict.evidence.get("keys", 1),
        "wall_s": wall_s,
        "anomalies": {"not-linearizable": anomalies} if isinstance(anomalies, list) else anomalies,
        "explanation": verdict.reason,
        "violations": msgspec.to_builtins(verdict.violations),
        **levels,
    }


def assumed(history: Columns, verdict: Verdict, model: str, options: Options) -> list[str]:
    """The verdict's assumptions that the history does not confirm, with the option that changes each."""
    notes = [] if history.timed or not len(history) else ["the history has no times, so the order of the file counts"]
    compares = [code for code, name in enumerate(history.functions) if plain(name) in COMPARES]
    failed = (history.outcome == FAIL) & np.isin(history.function, compares)
    errors = {history.errors[code] for code in np.unique(history.error[failed]).tolist()}
    if None in errors:
        notes.append("failed compares were left out; --failed observed: each found another value than it expected")
    if COMPARE_DIFFERED in errors:
        notes.append("failed compares each found another value than they expected; --failed dropped leaves them out")
    if verdict.suspected is not None and model in with_bound():
        notes.append("--within TIME sets the bound; --within 0s checks the last reads as they are")
    if verdict.valid is False:
        notes += _timeout_notes(history)
    if verdict.valid is False and history.final is not None and model in ("counter", "linearizable-counter"):
        notes.append(f"{model} checks every read; --model pn-counter checks only the final ones, as Maelstrom does")
    if verdict.valid is False and options.initial is UNSAID:
        notes += _initial_value_notes(history, verdict, model)
    return [*notes, *verdict.evidence.get("assumed", ())]


def _timeout_notes(history: Columns) -> list[str]:
    """A note if operations that may change something are recorded as failed, although they only timed out."""
    reads = [code for code, name in enumerate(history.functions) if plain(name) in (*READS, "r")]
    errors = [code for code, error in enumerate(history.errors) if error == "timed-out"]
    rows = np.flatnonzero(
        (history.outcome == FAIL) & np.isin(history.error, errors) & ~np.isin(history.function, reads)
    )
    if not len(rows):
        return []
    more = f" and {len(rows) - 1:,} more" if len(rows) > 1 else ""
    return [
        f"operation {rows[0]}{more} failed with a timeout or a similar error, and fail means that it had no effect; "
        "an operation that may have had one, as after a timeout, must be recorded as info"
    ]


def _initial_value_notes(history: Columns, verdict: Verdict, model: str) -> list[str]:
    """A note if a value that was read but never written may be the initial one."""
    anomalies = verdict.evidence.get("anomalies", {})
    if not isinstance(anomalies, list):
        is_unwritten = any(kind in anomalies or kind in anomalies.get("causal", ()) for kind in UNWRITTEN)
        return ["if objects do not start empty, give the initial value with --initial VALUE"] if is_unwritten else []
    if not anomalies or not isinstance(_rules(model), KeyValue):
        return []
    read = anomalies[0]["operation"]
    if plain(read["function"]) not in READS or read["result"] is None:
        return []
    operations = numbered_steps(history)[1] if model == OF_KEYS else _of_key(history, read["operation"])
    changes = [
        operation
        for operation in operations
        if operation.key == anomalies[0]["key"] and plain(operation.function) not in READS
    ]
    if any(_may_have_written(operation, read["result"]) for operation in changes):
        return []
    value = _as_option(read["result"])
    if len(value) > SHOWN or value != one_line(value):
        return []
    return [
        f"objects start empty; if they start with {value or 'an empty string'}, give --initial {shlex.quote(value)}"
    ]


def _of_key(history: Columns, row: int) -> Columns:
    """The operations on the key of a row."""
    return history.take(np.flatnonzero(history.key == history.key[row]))


def _may_have_written(operation: Operation, value: Any) -> bool:
    """Whether an operation, failed or not, is meant to leave this value or a part of it."""
    if plain(operation.function) in COMPARES:
        return isinstance(operation.value, tuple) and operation.value[-1:] == (value,)
    return operation.value == value or (
        operation.function == "append" and isinstance(value, tuple) and operation.value in value
    )


def _as_option(value: Any) -> str:
    """A value as --initial takes it: a string unquoted, unless it would parse as another value, such as 7 or nil."""
    if isinstance(value, str) and value != "nil":
        try:
            json.loads(value)
        except ValueError, RecursionError:
            return value
    return msgspec.json.encode(value).decode()
