"""Transactions that read ranges of keys, in which others create keys.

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
from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.linearizable.explanation import show
from splitbrain.experiments.checkers.linearizable.models import BadOperation, UnknownFunction
from splitbrain.experiments.checkers.transactions.acts import NAMES, acts_of
from splitbrain.experiments.checkers.transactions.cycles import Found
from splitbrain.experiments.checkers.transactions.descriptions import Case, case
from splitbrain.experiments.checkers.transactions.gaps import Gap, Gaps, gaps_between
from splitbrain.experiments.checkers.transactions.initial import INFERRED, by_key
from splitbrain.experiments.checkers.transactions.levels import DEFAULT
from splitbrain.experiments.checkers.transactions.register_anomalies import (
    cyclic_versions,
    intermediate_reads,
    lost_updates,
)
from splitbrain.experiments.checkers.transactions.register_judging import RegisterModel, judge_registers
from splitbrain.experiments.checkers.transactions.registers import Registers, registers_of
from splitbrain.experiments.checkers.transactions.store import hashable
from splitbrain.experiments.checkers.verdict import Verdict

METHOD = "cycles of transactions, by who read whose writes, and by the keys that ranges lacked"
OWN = "own"  # in place of a range: the transaction wrote the key itself
MANY = "predicate-many-preceders"
Step = tuple[str, Any, Any]


class Seen(NamedTuple):
    """What a transaction saw of a key."""

    value: Any  # None: it was not there
    between: Any  # the range that showed it; None: it was read by itself


def predicate(
    history: Sequence[Operation], *, consistency: str = DEFAULT, clock_bound_ns: int = 0, initial: Any = INFERRED
) -> Verdict:
    """Transactions with range reads keep a level of isolation; predicate anomalies are counted.

    Beside `r` and `w` of registers there is `range`, with the key [low, high]: it returns [key, value] of all keys from
    low up to but not including high. A write of nothing deletes.

    The counted anomalies are P1 (dirty reads), P2 (a key that changes while it is in
    use), P3 (phantoms: a range in which keys appear), predicate-many-preceders (two ranges of one transaction that
    overlap and differ there, or a range that lacks what a transaction wrote that is seen elsewhere) and predicate-G2
    (transactions that each lack in a range what another one created).

    Sound: a level that is reported as broken is broken. Most is found if transactions read keys before they write them.

    Args:
        consistency: the level, in LEVELS; the others are judged as well, and listed in the evidence.
        clock_bound_ns: how far each clock may be off.
        initial: the initial value of all registers, or a map of such by key; None: they start empty. Without it, the
            one value of a register that is read and never written is its initial one.
    """
    _refuse(history)
    history = sorted(history, key=attrgetter("invoke_ns"))  # as columns are, whose rows number the transactions
    singles, lacked, expected = _only_registers(history, initial)
    acts = acts_of(singles, ("r", "w"), "predicate")
    first = np.searchsorted(acts.node, np.arange(len(history))).tolist()
    rows = {first[node] + index for node, index in lacked}
    registers = registers_of(acts, initial, clock_bound_ns=clock_bound_ns, lacked=rows)
    registers = registers._replace(gaps=_gaps_of(history, registers, expected))
    changes: dict[str, list[Case]] = defaultdict(list)
    for kind, one in _changes(history):
        changes[kind].append(one)
    reported = {node for kind in ("P3", MANY) for one in changes[kind] for node in one["operations"]}
    model = RegisterModel(
        METHOD,
        partial(_anomalies, changes),
        clock_bound_ns,
        without_reported=partial(_without_reported, reported=reported),
        steps=lambda node: _steps(history[node]),
    )
    return judge_registers(registers, model, level=consistency, inferred=initial is INFERRED)


def _anomalies(changes: Mapping[str, list[Case]], registers: Registers) -> dict[str, list[Case]]:
    """All anomalies but cycles, with those that single transactions show."""
    return {
        "P1": [*registers.wrong.get("G1a", ()), *intermediate_reads(registers)],
        **changes,
        MANY: [*changes[MANY], *lost_updates(registers, by_ranges=True)],
        "lost-update": list(lost_updates(registers)),
        "cyclic-versions": list(cyclic_versions(registers)),
        **{kind: registers.wrong.get(kind, []) for kind in ("unwritten-read", "future-read", "own-write-unseen")},
    }


def _steps(one: Operation) -> Sequence[Step]:
    """What a transaction did, as far as it is known."""
    steps: Any = one.result or one.value or ()
    if one.outcome == "ok" and not one.result:  # without a result its reads are unknown
        steps = [step for step in steps if step[0] == "w" or step[2] is not None]
    return hashable(steps)


def _refuse(history: Sequence[Operation]) -> None:
    """Raises UnknownFunction or BadOperation for anything but a transaction of these micro-operations."""
    for place, one in enumerate(history):
        if one.function not in NAMES:
            raise UnknownFunction(f"predicate knows txn, but no {one.function!r}", place=place)
        value: Any = one.value
        wrong = [step for step in value or () if not _is_known(step)] if isinstance(value, tuple | list) else [value]
        if wrong and wrong != [None]:
            known = "predicate knows [r key value], [w key value] and [range [low high] [[key value] ...]]"
            raise BadOperation(f"{known}, but no {show(wrong[0])}", place=place)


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
    """The history with reads of single keys in place of ranges.

    Most keys that a range lacks were never written before, and are left to `Gaps`. The others are *expected*: they are
    deleted at some time or hold something at first. Where such a key is missing, or one that the transaction writes,
    nothing is read in it.

    Returns: the history; the transaction and the index of each read of a missing key; the expected keys.
    """
    shown = [_singles(one)[0] for one in history]
    written = {(key, value) for steps in shown for f, key, value in steps if f == "w"}
    given = initial is not INFERRED and initial is not None
    odd = {key for steps in shown for f, key, value in steps if given or _is_odd(f, key, value, written)}
    expected = sorted(odd | _given_keys(initial, history, odd), key=_order)
    done, lacked = [], []
    for node, (one, steps) in enumerate(zip(history, shown, strict=True)):
        singles, missing = steps, list[int]()
        if one.outcome == "ok" and any(step[0] == "range" for step in _steps(one)):
            own = sorted({key for f, key, _ in steps if f == "w"} - odd, key=_order)
            singles, missing = _singles(one, (expected, own))
        lacked += [(node, index) for index in missing]
        value = tuple(singles)
        done.append(msgspec.structs.replace(one, value=value, result=value if one.outcome == "ok" else None))
    return done, lacked, expected


def _given_keys(initial: Any, history: Sequence[Operation], known: Collection[Any]) -> set[Any]:
    """The keys that only a map of initial values names. JSON has them as text, also where the ranges are numbers."""
    names = (by_key(initial) or {}).keys() - set(map(str, known))
    bounds = (key[0] for one in history for f, key, _ in _steps(one) if f == "range")
    are_numbers = bool(names) and isinstance(next(bounds, None), int)
    return {int(name) if are_numbers and name.removeprefix("-").isdecimal() else name for name in names}


def _is_odd(f: str, key: Any, value: Any, written: Container[tuple[Any, Any]]) -> bool:
    """Whether a step deletes, or reads a value that nobody wrote."""
    return value is None if f == "w" else value is not None and (key, value) not in written


def _singles(one: Operation, expected: Sequence[Sequence[Any]] = ()) -> tuple[list[Step], list[int]]:
    """What a transaction did to single keys, and which of these steps read an expected key that a range lacked.

    Args:
        expected: sorted lists of keys.
    """
    steps: list[Step] = []
    missing: list[int] = []
    for step in _steps(one):
        if step[0] != "range":
            steps.append(step)
        elif one.outcome == "ok":
            there = dict(step[2] or ())
            steps += (("r", key, value) for key, value in there.items())
            lacked = [("r", key, None) for keys in expected for key in _within(step[1], keys) if key not in there]
            missing += range(len(steps), len(steps) + len(lacked))
            steps += lacked
    return steps, missing


def _within(between: Sequence[Any], keys: Sequence[Any]) -> Sequence[Any]:
    """Those of some keys, in their order, that lie in a range."""
    low, high = map(_order, between)
    return keys[bisect_left(keys, low, key=_order) : bisect_left(keys, high, key=_order)]


def _gaps_of(history: Sequence[Operation], registers: Registers, expected: Sequence[Any]) -> Gaps:
    """The parts of ranges that lacked a written key, but for the expected keys, whose absence is read one by one."""
    acts = registers.acts
    names = {write.key: write.row for write in registers.writes}
    code = {acts.step(row)[1]: key for key, row in names.items()}
    keys = sorted(code.keys() - set(expected), key=_order)
    rank = {key: place for place, key in enumerate(keys)}
    found: list[Gap] = []
    for node, one in enumerate(history):
        for f, between, pairs in _steps(one) if one.outcome == "ok" else ():
            if f == "range":
                first, end = (bisect_left(keys, _order(key), key=_order) for key in between)
                shown = [rank[key] for key, _ in pairs or () if first <= rank.get(key, -1) < end]
                found += gaps_between(node, first, end, shown)
    return Gaps({code[key]: place for key, place in rank.items()}, found)


class _Sights:
    """What a transaction has seen of each key so far."""

    def __init__(self) -> None:
        self.seen: dict[Any, Seen] = {}
        self.ranges: list[Any] = []

    def look(self, key: Any, now: Seen) -> Seen | None:
        """Note what a key shows now. Returns what it showed before, if that was something else."""
        before = self.seen.get(key)
        if before is None:  # each range that spans it lacked it
            spans = (between for between in reversed(self.ranges) if _within(between, (key,)))
            before = next((Seen(None, between) for between in spans), None)
        self.seen[key] = now
        return before if before is not None and before.value != now.value else None

    def read_range(self, between: Any, pairs: Sequence[Any]) -> Iterator[tuple[Any, Seen, Seen]]:
        """(key, before, now) of each key that a range shows in another way."""
        there = dict(pairs)
        there.update((key, None) for key in list(self.seen) if key not in there and _within(between, (key,)))
        for key, value in there.items():
            now = Seen(value, between)
            before = self.look(key, now)
            if before is not None:
                yield key, before, now
        self.ranges.append(between)


def _changes(history: Sequence[Operation]) -> Iterator[tuple[str, Case]]:
    """Keys that a transaction saw in two ways: one case of each kind for each transaction."""
    for place, one in enumerate(history):
        sights = _Sights()
        found: dict[str, Case] = {}
        for function, key, value in _steps(one) if one.outcome == "ok" else ():
            changed: list[tuple[Any, Seen, Seen]] = []
            if function == "w":
                sights.seen[key] = Seen(value, OWN)
            elif function == "range":
                changed += sights.read_range(key, value or ())
            else:
                now = Seen(value, None)
                before = sights.look(key, now)
                changed += [] if before is None else [(key, before, now)]
            for at, before, now in changed:
                what = f"txn {place} saw {show(before.value)} in {show(at)}, and later {show(now.value)}"
                found.setdefault(_kind(before, now), case(what, place, keys=[at]))
        yield from found.items()


def _kind(before: Seen, now: Seen) -> str:
    """The name of the anomaly in which a transaction sees a key in two ways."""
    if before.between == OWN:
        return "internal"
    if before.value is not None:  # a row that was read has changed or is gone (Berenson and others 1995, P2)
        return "P2"
    if before.between is not None and now.between is not None and before.between != now.between:
        return MANY
    return "P2" if before.between is None and now.between is None else "P3"


def _without_reported(found: Found, reported: Container[int]) -> Found:
    """Drop the predicate-many-preceders cycles through transactions that were already reported by themselves."""
    left = [cycle for cycle in found.cycles.get(MANY, ()) if not any(hop.source in reported for hop in cycle)]
    others = {kind: cycles for kind, cycles in found.cycles.items() if kind != MANY}
    return found._replace(cycles=others | ({MANY: left} if left else {}))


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
)
