"""Transfers between accounts: every read has the same total, and no account is below zero."""

import math
from collections.abc import Mapping, Sequence
from typing import Any, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.functions import is_number, refuse_unknown
from splitbrain.experiments.measure.checkers.linearizable.models import UnusableModel
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.services import workloads_in

READS, MOVES = ("read", "txn"), ("transfer",)

_Read: TypeAlias = tuple[int, Operation, dict[Any, Any]]  # its index, the operation, account -> amount


def bank(history: Sequence[Operation], *, total: Any = None, negative: bool = False, initial: Any = None) -> Verdict:
    """Every read of all accounts shows the same total, and no account below zero.

    Sound: every reported case occurs in the history. Complete for this invariant, but not for isolation: a read that
    misses a whole transfer still has the right total.

    Args:
        total: the sum of all accounts: a number, or their first balances; None: the sum of the first read. In a run,
            the workload `bank` gives it.
        negative: whether accounts may be overdrawn.
        initial: the same as `total`, under the name that all checkers use.
    """
    total = initial if total is None else total
    if total is not None and not is_number(total) and not _are_balances(total):
        raise UnusableModel(f"a bank can't begin with {total!r}, which is neither a total nor a list of balances")
    refuse_unknown(history, (READS, MOVES), "bank")
    reads = [
        (index, operation, dict(balances(operation))) for index, operation in enumerate(history) if _is_read(operation)
    ]
    accounts = {name for _, _, held in reads for name in held} | _accounts_in_transactions(history)
    whole = _whole_reads(reads, accounts, has_total=total is not None)
    if isinstance(total, tuple) and len(accounts) < len(total):  # no transaction has named the others
        whole = [read for read in whole if not _names_accounts(read[1])]
    complete = [(index, held) for index, _, held in whole if held.keys() == accounts and None not in held.values()]
    expected = _sum(total) if total is not None else sum(complete[0][1].values()) if complete else 0
    anomalies = _anomalies(whole, () if negative else reads, accounts, expected)
    unknown = "" if whole else "nobody read all accounts" if accounts else "nobody read the accounts"
    method = "the sum of every read"
    verdict = verdict_of(
        anomalies, history=history, checked=len(whole), method=method, unknown=unknown, total=expected, keys=1
    )
    if total is None and complete:
        verdict.evidence["assumed"] = [f"the total is taken from the first read, {expected}; --initial TOTAL gives it"]
    return verdict


def _of_run(run: Recording) -> Verdict:
    """Workloads of one store share its accounts, so the total is known only if they open them alike."""
    given = [run.balances.get(name, ()) for name in sorted(workloads_in(run.history))]
    longest = max(given, key=len, default=())
    is_known = bool(longest) and all(first and first == longest[: len(first)] for first in given)
    return bank(run.history, total=longest if is_known else None)


def _accounts_in_transactions(history: Sequence[Operation]) -> set[Any]:
    """The accounts that committed transactions have written. Perhaps none has read them without writing."""
    steps: Any = (step for one in history if _is_read(one) and _names_accounts(one) for step in one.result)  # type: ignore[union-attr]
    return {account for function, account, _ in steps if function in ("w", "write")}


def _whole_reads(reads: Sequence[_Read], accounts: set[Any], *, has_total: bool) -> list[_Read]:
    """The reads that should show all accounts. A transaction names those that it reads, and may want only some."""
    return [
        (index, operation, held)
        for index, operation, held in reads
        if (held.keys() == accounts if _names_accounts(operation) else bool(held) or not operation.result)
        and (accounts or (has_total and operation.function == "read"))
    ]


def _anomalies(
    whole: Sequence[_Read], never_negative: Sequence[_Read], accounts: set[Any], expected: Any
) -> dict[str, list[Any]]:
    anomalies: dict[str, list[Any]] = {"wrong-total": [], "negative": [], "missing": []}
    for index, operation, held in whole:
        if held.keys() != accounts or None in held.values():
            anomalies["missing"].append(_case(operation, index, held, "lacks an account"))
        elif not _is_equal(shown := sum(held.values()), expected):
            anomalies["wrong-total"].append(
                _case(operation, index, held, f"shows a total of {shown} instead of {expected}")
            )
    for index, operation, held in never_negative:
        below = [name for name, amount in held.items() if amount is not None and amount < 0]
        if below:
            anomalies["negative"].append(_case(operation, index, held, f"shows a negative balance for {below[0]!r}"))
    return anomalies


def _case(operation: Operation, index: int, held: Mapping[Any, Any], problem: str) -> dict[str, Any]:
    return {
        "operation": index,
        "balances": [list(pair) for pair in held.items()],
        "what": f"{named(operation, index)} {problem}",
    }


def _is_equal(total: float, expected: float) -> bool:
    """Whole numbers are compared exactly; sums of fractions differ by rounding."""
    return total == expected or (
        float in (type(total), type(expected)) and math.isclose(total, expected, rel_tol=1e-12, abs_tol=1e-9)
    )


def _names_accounts(operation: Operation) -> bool:
    """Whether it is a transaction of micro-operations."""
    steps: Any = operation.result
    return operation.function == "txn" and all(isinstance(step, tuple) and len(step) == 3 for step in steps)


def _are_balances(value: Any) -> bool:
    if not isinstance(value, tuple):
        return False
    return all(is_number(pair[1] if isinstance(pair, tuple) and len(pair) == 2 else pair) for pair in value)


def _is_read(operation: Operation) -> bool:
    found_nothing = operation.function == "read" and operation.result is None
    return (
        operation.outcome == "ok"
        and operation.function in READS
        and (isinstance(operation.result, tuple) or found_nothing)
    )


def balances(one: Operation) -> tuple[tuple[Any, Any], ...]:
    """(account, amount) of each account that a read saw: of a map, a list of amounts, or micro-operations."""
    held: Any = one.result or ()
    if all(isinstance(item, tuple) and len(item) == 3 and item[0] in ("r", "read") for item in held):
        return tuple((account, _amount(amount)) for _, account, amount in held)
    if all(isinstance(item, tuple) and len(item) == 2 for item in held):
        return tuple((account, _amount(amount)) for account, amount in held)
    if all(isinstance(item, int | float | None) for item in held):
        return tuple((account, _amount(amount)) for account, amount in enumerate(held))
    return ()


def _amount(amount: Any) -> Any:
    return amount if isinstance(amount, int | float) and not isinstance(amount, bool) else None


def _sum(held: Any) -> Any:
    if isinstance(held, tuple):
        return sum(pair[1] if isinstance(pair, tuple) else pair for pair in held)
    return held


BANK = Checker(
    "bank",
    bank,
    _of_run,
    models=("bank",),
    reads_files=True,
    bytes_an_operation=200,
    finds=("wrong-total",),
    any_order=True,
)
