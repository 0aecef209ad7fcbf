"""Registers with compare-and-set, and sets that only grow: with unique values they need no search, at any concurrency.

A write, the compares that changed its value one after another, and the reads of these values form a *chain*. No other
operation can take effect inside a chain, so chains are ordered like the clusters of `zones.py`: by the start of their
zones. If that order contradicts the times, every order does.

A set has one chain: its reads in order of size, each after the adds that it is the first to show.
"""

import math
from collections import defaultdict
from collections.abc import Sequence
from typing import Any, TypeAlias

from splitbrain.experiments.measure.checkers.linearizable.models import UNSEEN, Model
from splitbrain.experiments.measure.checkers.linearizable.models.collections import Set
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import (
    CasRegister,
    KeyValue,
    Register,
    change_of,
)
from splitbrain.experiments.measure.checkers.linearizable.objects import IndexedOperation, ObjectHistory

Chain: TypeAlias = list[list[int]]
"""Groups of operations in their order: a change, its reads, the next change... Definite ones are numbered first."""


def by_chains(history: ObjectHistory, model: Model) -> bool | None:
    """Whether an object is linearizable; None if it is of neither kind, or if ties or the clock bound decide that."""
    if type(model) is Set and not model.initial:
        return _of_growing_set(history)
    if not isinstance(model, KeyValue) or type(model) not in (KeyValue, Register, CasRegister):
        return None
    operations, definite = (*history.definite, *history.unknown), len(history.definite)
    writers: dict[Any, int] = {}
    readers: dict[Any, list[int]] = defaultdict(list)
    for number, operation in enumerate(operations):
        found: object = operation.result
        if operation.function not in CasRegister.functions or found is UNSEEN:
            return None
        if operation.outcome == "fail" and (operation.function != "cas" or number >= definite):
            return None
        if operation.outcome == "fail" and operation.result == change_of(operation)[0]:
            return False
        if not model.only_looks(operation.function, operation.outcome):
            if writers.setdefault(_written(operation), number) != number:
                return None
        elif number < definite:
            readers[operation.result].append(number)
    if model.reads_at_first in writers:
        return None
    held = [*readers, *(value for value, number in writers.items() if number < definite)]
    chains = _chains(operations, held, writers=writers, readers=readers, initial=model.reads_at_first)
    return chains is not None and _fits_times(chains, history)


def _of_growing_set(history: ObjectHistory) -> bool | None:
    adders: dict[Any, int] = {}
    readers: dict[frozenset[Any], list[int]] = defaultdict(list)
    for number, operation in enumerate((*history.definite, *history.unknown)):
        if operation.function == "remove" or operation.outcome == "fail":
            return None
        if operation.function == "add":
            if adders.setdefault(operation.value, number) != number:
                return None
        elif number < len(history.definite):
            listed: Any = operation.result or ()
            if len(elements := frozenset(listed)) < len(listed):
                return False
            readers[elements].append(number)
    chain: Chain = []
    shown: frozenset[Any] = frozenset()
    for elements in sorted(readers, key=len):
        if not shown <= elements or not adders.keys() >= (added := elements - shown):
            return False
        chain += [[adders.pop(element) for element in added], readers[elements]]
        shown = elements
    return _fits_times([list(filter(None, [*chain, list(adders.values())]))], history)


def _written(operation: IndexedOperation) -> Any:
    return change_of(operation)[1] if operation.function == "cas" else operation.value


def _chains(
    operations: Sequence[IndexedOperation],
    held: list[Any],
    *,
    writers: dict[Any, int],
    readers: dict[Any, list[int]],
    initial: Any,
) -> list[Chain] | None:
    """The chains of the values that the register held, the initial one's first; None if some value is in no chain."""
    heads, following, values = [initial], {}, {initial}
    for value in held:  # it grows: the register also held what a compare of such a value expected
        if value in values:
            continue
        values.add(value)
        if value not in writers:
            return None
        if (writer := operations[writers[value]]).function == "write":
            heads.append(value)
        else:
            expected = change_of(writer)[0]
            following[expected] = value
            held.append(expected)
    chains = []
    for head in heads:
        linked = [head]
        while linked[-1] in following:
            linked.append(following[linked[-1]])
        values.difference_update(linked)
        groups = (([writers[value]] if value in writers else [], readers[value]) for value in linked)
        chains.append([group for pair in groups for group in pair if group])
    return None if values else chains  # left over: two compares changed the same value, or compares form a cycle


def _fits_times(chains: list[Chain], history: ObjectHistory) -> bool | None:
    """True by an order of calls and returns that is stricter than the real one, False by a looser one, or None."""
    operations, never = (*history.definite, *history.unknown), [math.inf] * len(history.unknown)
    calls_ns = [operation.invoke_ns for operation in operations]
    returns_ns = [operation.return_ns or 0 for operation in history.definite]
    if not _is_ordered(chains, calls_ns, [*(time_ns + 2 * history.bound_ns for time_ns in returns_ns), *never]):
        return False
    ties = [(operation.invoke_ns, operation.place) for operation in operations]  # they keep each process's order
    calls, returns = (list(zip(times_ns, ties, strict=True)) for times_ns in (calls_ns, [*returns_ns, *never]))
    return _is_ordered(chains, calls, returns) or None


def _is_ordered(chains: list[Chain], calls: Sequence[Any], returns: Sequence[Any]) -> bool:
    """Whether, in the order of their zones, no operation returned before an earlier one was called."""

    def zone_start(chain: Chain) -> tuple[Any, bool]:
        first_return = min(returns[number] for group in chain for number in group)
        last_call = max(calls[number] for group in chain for number in group)
        return min(first_return, last_call), first_return < last_call

    last_call = min(calls, default=0)
    for chain in (chains[0], *sorted(chains[1:], key=zone_start)):
        for group in chain:
            if any(returns[number] < last_call for number in group):
                return False
            last_call = max(last_call, *(calls[number] for number in group))
    return True
