"""One checker per common isolation level, so that an experiment can name the level that its store promises."""

from collections.abc import Callable, Sequence
from typing import Any

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.transactions.levels import LEVELS
from splitbrain.experiments.measure.checkers.transactions.list_append import LIST_APPEND
from splitbrain.experiments.measure.checkers.transactions.predicate import PREDICATE
from splitbrain.experiments.measure.checkers.transactions.runs import PROGRAM_MODELS, READ_FINALLY, at_level
from splitbrain.experiments.measure.checkers.transactions.rw_register import RW_REGISTER
from splitbrain.experiments.measure.checkers.verdict import Verdict, worst_of
from splitbrain.experiments.measure.recording import Recording

_COMMITTED = ("no dirty reads", "atomicity")
_UNCHANGED = (*_COMMITTED, "repeatable reads", "no lost updates")
_SERIAL = (*_UNCHANGED, "snapshot isolation", "serializability")
NAMED = {
    "read-uncommitted": (),
    "read-committed": _COMMITTED,
    "cursor-stability": (*_COMMITTED, "no lost updates"),
    "repeatable-read": _UNCHANGED,
    "snapshot-isolation": (*_COMMITTED, "snapshot isolation", "no lost updates"),
    "serializable": _SERIAL,
    "strict-serializable": (*_SERIAL, "durability"),
}
"""Level -> the properties that its transactions have."""


def checker_of(history: Sequence[Operation]) -> Callable[..., Verdict]:
    """The checker for a history's transactions, chosen by the first `append`, `range` or list that was read."""
    for operation in history:
        values: tuple[Any, ...] = (operation.value, operation.result)
        steps = [step for value in values if _is_list(value) for step in value if _is_list(step) and step]
        kinds = {step[0] for step in steps}
        if "range" in kinds:
            return PREDICATE.function
        if "append" in kinds or any(_is_list(step[-1]) for step in steps):
            return LIST_APPEND.function
    return RW_REGISTER.function


def _is_list(value: Any) -> bool:
    return isinstance(value, tuple | list)


def _level(name: str) -> Checker:
    """Build the checker for a level."""

    def keeps(history: Sequence[Operation], *, clock_bound_ns: int = 0, initial: Any = None) -> Verdict:
        return checker_of(history)(history, consistency=name, clock_bound_ns=clock_bound_ns, initial=initial)

    def of_run(run: Recording) -> Verdict:
        """Judge the transactions of each model separately, since they share no keys. Returns the worst verdict."""
        parts: dict[str, list[Operation]] = {}
        for operation in run.history:
            parts.setdefault(run.models.get(operation.workload, ""), []).append(operation)
        verdicts = [at_level(checker_of(part), part, run, name) for part in parts.values() or [[]]]
        return msgspec.structs.replace(worst_of(verdicts), checked=sum(verdict.checked for verdict in verdicts))

    keeps.__doc__ = f"""Transactions satisfy {name}: {LEVELS[name].meaning}.

    The operations decide whether list-append, rw-register or predicate does the checking.
    """
    return Checker(
        name,
        keeps,
        of_run,
        models=("list-append", "rw-register", "predicate", *PROGRAM_MODELS),
        reads_files=True,
        finds_losses_in=READ_FINALLY,
        bytes_an_operation=8_000,
        properties=NAMED[name],
        any_order=True,
        detects_at_once=True,
    )


LEVEL_CHECKERS = tuple(map(_level, NAMED))
(
    READ_UNCOMMITTED,
    READ_COMMITTED,
    CURSOR_STABILITY,
    REPEATABLE_READ,
    SNAPSHOT_ISOLATION,
    SERIALIZABLE,
    STRICT_SERIALIZABLE,
) = LEVEL_CHECKERS
