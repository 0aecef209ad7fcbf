"""The checker for transactions with range reads, which finds phantoms and other predicate anomalies.

A range read also shows which keys are absent. The keys that it returns count as ordinary reads. A transaction that
missed a key precedes all writers of that key. An anomaly that only such edges show is a predicate anomaly.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Collection, Container, Iterator, Mapping, Sequence
from functools import partial
from operator import attrgetter
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.linearizable.explanation import show
from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation, UnknownFunction
from splitbrain.experiments.measure.checkers.transactions.cycles import Cycles
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case, case
from splitbrain.experiments.measure.checkers.transactions.gaps import Gap, Gaps, gaps_between
from splitbrain.experiments.measure.checkers.transactions.initial import by_key
from splitbrain.experiments.measure.checkers.transactions.levels import DEFAULT
from splitbrain.experiments.measure.checkers.transactions.micro_ops import NAMES, micro_ops_of
from splitbrain.experiments.measure.checkers.transactions.register_anomalies import (
    cyclic_versions,
    intermediate_reads,
    lost_updates,
)
from splitbrain.experiments.measure.checkers.transactions.register_judging import RegisterModel, judge_registers
from splitbrain.experiments.measure.checkers.transactions.registers import Registers, registers_of
from splitbrain.experiments.measure.checkers.transactions.store import hashable
from splitbrain.experiments.measure.checkers.verdict import Verdict

METHOD = "cycles of transactions, by who read whose writes, and by the keys that ranges lacked"
OWN = "own"  # used instead of a range if the transaction wrote the key itself
MANY = "predicate-many-preceders"
Step = tuple[str, Any, Any]


class KeyView(NamedTuple):
    """A transaction's latest observation of a key."""

    value: Any  # None if the key was absent
    between: Any  # the range that was read, None for a single-key read, or OWN


def predicate(
    history: Sequence[Operation], *, consistency: str = DEFAULT, clock_bound_ns: int = 0, initial: Any = None
) -> Verdict:
    """Transactions with range reads satisfy an isolation level; predicate anomalies are counted.

    Besides the `r` and `w` of registers there is `range`, with the key [low, high]: it returns [key, value] of all keys
    from low up to but not including high. A write of null deletes.

    Corner cases:

    The counted anomalies are P1 (dirty reads), P2 (a key that changes while it is in use), P3 (phantoms: a range in
    which keys appear), predicate-many-preceders (two ranges of one transaction differ where they overlap, or a range
    misses a write of a transaction that is otherwise visible) and predicate-G2 (each transaction's range misses a key
    that another one created).

    Sound: a level that is reported as broken is broken. Most is found if transactions read keys before they write them.

    The keys that a range returns count as ordinary reads. A key that it lacks is a predicate read even if it existed
    before, so `repeatable-read` allows it to appear.

    Args:
        consistency: the level, in LEVELS; the others are judged as well, and listed in the evidence.
        clock_bound_ns: how far each clock may be off.
        initial: the initial value of all registers, or a map from key to value; None: they start empty.
    """
    _refuse(history)
    history = sorted(history, key=attrgetter("invoke_ns"))  # like `Columns`, so that transaction numbers agree
    singles, lacked, expected = _only_registers(history, initial)
    acts = micro_ops_of(singles, ("r", "w"), "predicate")
    first = np.searchsorted(acts.node, np.arange(len(history))).tolist()
    rows = {first[node] + index for node, index in lacked}
    registers = registers_of(acts, initial, clock_bound_ns=clock_bound_ns, lacked=rows)
    registers = registers._replace(gaps=_gaps_of(history, registers, expected))
    changes: dict[str, list[Case]] = defaultdict(list)
    for kind, example in _changes(history):
        changes[kind].append(example)
    reported = {node for kind in ("P3", MANY) for example in changes[kind] for node in example["operations"]}
    model = RegisterModel(
        METHOD,
        partial(_anomalies, changes),
        clock_bound_ns,
        without_reported=partial(_without_reported, reported=reported),
        steps=lambda node: _steps(history[node]),
    )
    return judge_registers(registers, model, level=consistency)


def _anomalies(changes: Mapping[str, list[Case]], registers: Registers) -> dict[str, list[Case]]:
    """All anomalies except cycles, including the `changes` seen within single transactions."""
    return {
        "P1": [*registers.wrong.get("G1a", ()), *intermediate_reads(registers)],
        **changes,
        MANY: [*changes[MANY], *lost_updates(registers, by_ranges=True)],
        "lost-update": list(lost_updates(registers)),
        "cyclic-versions": list(cyclic_versions(registers)),
        **{kind: registers.wrong.get(kind, []) for kind in ("unwritten-read", "future-read", "own-write-unseen")},
    }


def _steps(operation: Operation) -> Sequence[Step]:
    """A transaction's micro-operations, as far as they are known."""
    steps: Any = operation.result or operation.value or ()
    if operation.outcome == "ok" and not operation.result:  # without a result its reads are unknown
        steps = [step for step in steps if step[0] == "w" or step[2] is not None]
    return hashable(steps)


def _refuse(history: Sequence[Operation]) -> None:
    """Raises UnknownFunction or BadOperation for anything but a transaction of `r`, `w` and `range`."""
    for index, operation in enumerate(history):
        if operation.function not in NAMES:
            raise UnknownFunction(f"predicate knows txn, but no {operation.function!r}", place=index)
        value: Any = operation.value
        wrong = [step for step in value or () if not _is_known(step)] if isinstance(value, tuple | list) else [value]
        if wrong and wrong != [None]:
            supported = "predicate knows [r key value], [w key value] and [range [low high] [[key value] ...]]"
            raise BadOperation(f"{supported}, but no {show(wrong[0])}", place=index)


def _is_known(step: Any) -> bool:
    if not isinstance(step, tuple | list) or len(step) != 3:
        return False
    if step[0] != "range":
        return step[0] in ("r", "w")
    pairs = (step[1], *(step[2] or ()))
    return all(isinstance(pair, tuple | list) and len(pair) == 2 for pair in pairs)


def _order(key: Any) -> tuple[int, Any]:
    """A sort key: numbers, then strings, then everything else."""
    return (1, key) if isinstance(key, str) else (0, key) if isinstance(key, int | float) else (2, show(key))


def _only_registers(
    history: Sequence[Operation], initial: Any
) -> tuple[list[Operation], list[tuple[int, int]], Sequence[Any]]:
    """Rewrite the history with reads of single keys instead of range reads.

    Most keys that a range lacks were never written before, and `Gaps` handles them. The others are *expected*: they are
    deleted at some time or have an initial value. If an expected key, or one that the transaction writes, is missing
    from a range, that becomes a read of None.

    Returns: the history; (transaction, step index) of each read of a missing key; the expected keys.
    """
    single_steps = [_singles(operation)[0] for operation in history]
    written = {(key, value) for steps in single_steps for f, key, value in steps if f == "w"}
    special = {
        key
        for steps in single_steps
        for f, key, value in steps
        if initial is not None or _deletes_or_reads_unwritten(f, key, value, written)
    }
    expected = sorted(special | _given_keys(initial, history, special), key=_order)
    rewritten, lacked = [], []
    for node, (operation, steps) in enumerate(zip(history, single_steps, strict=True)):
        singles, missing = steps, list[int]()
        if operation.outcome == "ok" and any(step[0] == "range" for step in _steps(operation)):
            own = sorted({key for f, key, _ in steps if f == "w"} - special, key=_order)
            singles, missing = _singles(operation, (expected, own))
        lacked += [(node, index) for index in missing]
        value = tuple(singles)
        rewritten.append(
            msgspec.structs.replace(operation, value=value, result=value if operation.outcome == "ok" else None)
        )
    return rewritten, lacked, expected


def _given_keys(initial: Any, history: Sequence[Operation], known: Collection[Any]) -> set[Any]:
    """Keys that only the initial values name. JSON keys are strings, so convert them if ranges are numeric."""
    names = (by_key(initial) or {}).keys() - set(map(str, known))
    bounds = (key[0] for operation in history for f, key, _ in _steps(operation) if f == "range")
    are_numbers = bool(names) and isinstance(next(bounds, None), int)
    return {int(name) if are_numbers and name.removeprefix("-").isdecimal() else name for name in names}


def _deletes_or_reads_unwritten(f: str, key: Any, value: Any, written: Container[tuple[Any, Any]]) -> bool:
    """Whether a step deletes, or reads a value that nobody wrote."""
    return value is None if f == "w" else value is not None and (key, value) not in written


def _singles(operation: Operation, expected: Sequence[Sequence[Any]] = ()) -> tuple[list[Step], list[int]]:
    """A transaction's steps on single keys, and the indices of those that read an expected key missing from a range.

    Args:
        expected: sorted lists of keys.
    """
    steps: list[Step] = []
    missing: list[int] = []
    for step in _steps(operation):
        if step[0] != "range":
            steps.append(step)
        elif operation.outcome == "ok":
            returned = dict(step[2] or ())
            steps += (("r", key, value) for key, value in returned.items())
            lacked = [("r", key, None) for keys in expected for key in _within(step[1], keys) if key not in returned]
            missing += range(len(steps), len(steps) + len(lacked))
            steps += lacked
    return steps, missing


def _within(between: Sequence[Any], keys: Sequence[Any]) -> Sequence[Any]:
    """The slice of the sorted `keys` that lies in a range."""
    low, high = map(_order, between)
    return keys[bisect_left(keys, low, key=_order) : bisect_left(keys, high, key=_order)]


def _gaps_of(history: Sequence[Operation], registers: Registers, expected: Sequence[Any]) -> Gaps:
    """The parts of ranges that lacked a written key. Expected keys are excluded: they become reads of single keys."""
    acts = registers.acts
    names = {write.key: write.row for write in registers.writes}
    code = {acts.step(row)[1]: key for key, row in names.items()}
    keys = sorted(code.keys() - set(expected), key=_order)
    rank = {key: index for index, key in enumerate(keys)}
    gaps: list[Gap] = []
    for node, operation in enumerate(history):
        if operation.outcome != "ok":
            continue
        for f, between, pairs in _steps(operation):
            if f == "range":
                first, end = (bisect_left(keys, _order(key), key=_order) for key in between)
                shown = [rank[key] for key, _ in pairs or () if first <= rank.get(key, -1) < end]
                gaps += gaps_between(node, first, end, shown)
    return Gaps({code[key]: index for key, index in rank.items()}, gaps)


class _TransactionView:
    """What a transaction has seen of each key so far."""

    def __init__(self) -> None:
        self.seen: dict[Any, KeyView] = {}
        self.ranges: list[Any] = []

    def look(self, key: Any, now: KeyView) -> KeyView | None:
        """Record an observation of a key. Returns the previous observation if its value differs."""
        before = self.seen.get(key)
        if before is None:  # any earlier range that spans the key observed it as absent
            spans = (between for between in reversed(self.ranges) if _within(between, (key,)))
            before = next((KeyView(None, between) for between in spans), None)
        self.seen[key] = now
        return before if before is not None and before.value != now.value else None

    def read_range(self, between: Any, pairs: Sequence[Any]) -> Iterator[tuple[Any, KeyView, KeyView]]:
        """Record a range read. Yields (key, before, now) for each key whose value has changed."""
        returned = dict(pairs)
        returned.update((key, None) for key in list(self.seen) if key not in returned and _within(between, (key,)))
        for key, value in returned.items():
            now = KeyView(value, between)
            before = self.look(key, now)
            if before is not None:
                yield key, before, now
        self.ranges.append(between)


def _changes(history: Sequence[Operation]) -> Iterator[tuple[str, Case]]:
    """Find keys whose value changed within a transaction: at most one case of each kind per transaction."""
    for index, operation in enumerate(history):
        if operation.outcome != "ok":
            continue
        view = _TransactionView()
        cases: dict[str, Case] = {}
        for function, key, value in _steps(operation):
            changed: list[tuple[Any, KeyView, KeyView]] = []
            if function == "w":
                view.seen[key] = KeyView(value, OWN)
            elif function == "range":
                changed += view.read_range(key, value or ())
            else:
                now = KeyView(value, None)
                before = view.look(key, now)
                changed += [] if before is None else [(key, before, now)]
            for changed_key, before, now in changed:
                description = (
                    f"txn {index} saw {show(before.value)} in {show(changed_key)}, and later {show(now.value)}"
                )
                cases.setdefault(_kind(before, now), case(description, index, keys=[changed_key]))
        yield from cases.items()


def _kind(before: KeyView, now: KeyView) -> str:
    """The name of the anomaly in which a transaction observes two different values of a key."""
    if before.between == OWN:
        return "internal"
    if before.value is not None:  # a row that was read has changed or is gone (Berenson and others 1995, P2)
        return "P2"
    if before.between is not None and now.between is not None and before.between != now.between:
        return MANY
    return "P2" if before.between is None and now.between is None else "P3"


def _without_reported(result: Cycles, reported: Container[int]) -> Cycles:
    """Drop the predicate-many-preceders cycles through transactions that already have a case of their own."""
    left = [cycle for cycle in result.cycles.get(MANY, ()) if not any(hop.source in reported for hop in cycle)]
    others = {kind: cycles for kind, cycles in result.cycles.items() if kind != MANY}
    return result._replace(cycles=others | ({MANY: left} if left else {}))


PREDICATE = Checker(
    "predicate",
    predicate,
    lambda run: predicate(run.history, clock_bound_ns=run.clock_bound_ns),
    models=("predicate",),
    reads_files=True,
    bytes_an_operation=8_000,
    finds=(
        *("P1", "P2", "P3", "predicate-many-preceders", "predicate-G-nonadjacent", "predicate-G2"),
        *("internal", "future-read", "unwritten-read"),
        *("G0", "G1c", "G-single", "G-nonadjacent", "G2-item", "lost-update", "cyclic-versions"),
        *("own-write-unseen", "OTV", "fractured-read", "conflict-missed", "cause-missed", "long-fork"),
    ),
    any_order=True,
)
