"""Oracles for the isolation levels that know only their definitions: every order, and every visible set, is tried.

The axioms are those of Cerone and others (CONCUR 2015); the levels of committed reads are those of Adya (1999).
"""

import random
from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations, permutations
from typing import Any, NamedTuple

from support.histories.transactions import Before, Step, Txn, any_order, real_time

State = Mapping[str, Any]


def in_session(one: Txn, other: Txn) -> bool:
    """Whether a process ran one before the other."""
    return one.process is not None and one.process == other.process and real_time(one, other)


class Axioms(NamedTuple):
    """What a level requires beside INT and EXT."""

    transitive: bool = False
    prefix: bool = False
    no_conflict: bool = False
    total: bool = False
    before: Before = any_order  # such a transaction is visible


AXIOMS = {
    "read-atomic": Axioms(),
    "ROLA": Axioms(no_conflict=True),
    "causal-cerone": Axioms(transitive=True),
    "causal": Axioms(transitive=True, before=in_session),
    "prefix": Axioms(prefix=True),
    "parallel-snapshot-isolation": Axioms(transitive=True, no_conflict=True),
    "snapshot-isolation": Axioms(prefix=True, no_conflict=True),
    "strong-session-snapshot-isolation": Axioms(prefix=True, no_conflict=True, before=in_session),
    "strong-snapshot-isolation": Axioms(prefix=True, no_conflict=True, before=real_time),
    "serializable": Axioms(total=True),
    "strong-session-serializable": Axioms(total=True, before=in_session),
    "strict-serializable": Axioms(total=True, before=real_time),
}
COMMITTED = {
    "read-committed": any_order,
    "monotonic-atomic-view": any_order,
    "strong-session-read-committed": in_session,
    "strong-read-committed": real_time,
}


def keeps(txns: Sequence[Txn], level: str, initial: State | None = None) -> bool:
    """Whether some order of the transactions that succeeded, and of some with unknown outcome, keeps a level."""
    if level in COMMITTED:
        atomic = level == "monotonic-atomic-view"
        return any(_reads_committed(order, initial or {}, atomic) for order in _orders(txns, COMMITTED[level]))
    axioms = AXIOMS[level]
    return any(_has_visibility(order, [], axioms, initial or {}) for order in _orders(txns, axioms.before))


def _orders(txns: Sequence[Txn], before: Before) -> Iterator[Sequence[Txn]]:
    done, unknown = ([one for one in txns if one.outcome == outcome] for outcome in ("ok", "info"))
    for some in _subsets(unknown):
        for order in permutations((*done, *some)):
            if not any(before(later, earlier) for earlier, later in combinations(order, 2)):
                yield order


def _subsets(items: Sequence[Any]) -> Iterator[tuple[Any, ...]]:
    return (some for size in range(len(items) + 1) for some in combinations(items, size))


def _written(one: Txn) -> set[str]:
    return {key for f, key, _ in one.steps if f in ("w", "append")}


def _has_visibility(order: Sequence[Txn], chosen: list[set[int]], axioms: Axioms, initial: State) -> bool:
    """Whether the visible sets of the first transactions can be continued to all."""
    count = len(chosen)
    if count == len(order):
        return True
    one = order[count]
    needed = {
        index
        for index, other in enumerate(order[:count])
        if axioms.total or axioms.before(other, one) or (axioms.no_conflict and _written(one) & _written(other))
    }
    for visible in map(set, _subsets(range(count))):
        closed = not axioms.transitive or all(chosen[index] <= visible for index in visible)
        if needed <= visible and closed and (not axioms.prefix or visible == set(range(len(visible)))):
            reads = _single_reads(one, _keys(order, initial))
            fits = all(_returns(order[: count + 1], visible, read, initial) for read in reads)
            if fits and _has_visibility(order, [*chosen, visible], axioms, initial):
                return True
    return False


class _Read(NamedTuple):
    key: str
    value: Any
    own: tuple[Step, ...]  # the earlier writes of its transaction to the key
    lacked: bool  # whether a range did not return the key


def _keys(order: Sequence[Txn], initial: State) -> list[str]:
    return sorted({*initial, *(key for one in order for key in _written(one))})


def _single_reads(one: Txn, keys: Sequence[str]) -> Iterator[_Read]:
    for index, (f, what, value) in enumerate(one.steps if one.outcome == "ok" else ()):
        found = {what: value} if f == "r" else {}
        if f == "range":
            found = dict(value) | {key: None for key in keys if what[0] <= key < what[1] and key not in dict(value)}
        for key, shown in found.items():
            own = tuple(step for step in one.steps[:index] if step[0] in ("w", "append") and step[1] == key)
            yield _Read(key, shown, own, f == "range" and shown is None)


def _returns(order: Sequence[Txn], visible: set[int], read: _Read, initial: State) -> bool:
    """Whether the last transaction gets this answer from the visible ones.

    A list has one order of versions, so it has no holes. A delete is not seen by a reader that ended before it began.
    """
    *earlier, reader = order
    writers = [index for index, one in enumerate(earlier) if read.key in _written(one)]
    seen = [index for index in writers if index in visible]
    value = initial.get(read.key)
    for f, key, new in (*(step for index in seen for step in earlier[index].steps), *read.own):
        if key == read.key and f in ("w", "append"):
            value = new if f == "w" else (*(value or ()), new)
    if isinstance(value, tuple) and seen != (writers if read.own else writers[: len(seen)]):
        return False
    if value is None and seen and not read.own and earlier[seen[-1]].begin > reader.end:
        return False
    return bool((None if value == () else value) == (None if read.value == () else read.value))


def _reads_committed(order: Sequence[Txn], initial: State, atomic: bool) -> bool:
    """Whether each read returns a version of an earlier transaction; if `atomic`, what it has seen stays visible."""

    def fits(count: int, reads: Sequence[_Read], seen: set[int]) -> bool:
        if not reads:
            return True
        read = reads[0]
        writers = [index for index in range(count) if read.key in _written(order[index])]
        for size in range(len(writers) + 1):
            visible = set(writers[:size])
            tracked = atomic and not read.lacked and (isinstance(read.value, tuple) or not read.own)
            shown = visible if isinstance(read.value, tuple) else set(writers[:size][-1:])
            if tracked and not seen.intersection(writers) <= visible:
                continue
            now = seen | shown if tracked else seen
            if _returns(order[: count + 1], visible, read, initial) and fits(count, reads[1:], now):
                return True
        return False

    keys = _keys(order, initial)
    return all(fits(count, list(_single_reads(one, keys)), set()) for count, one in enumerate(order))


def weakly_isolated(seed: int, model: str, *, most: int = 5, deletes: bool = False) -> tuple[list[Txn], State]:
    """A few transactions that each see some others, mostly the same ones in all reads; and the initial values."""
    rng = random.Random(seed)
    keys, count = "xyz"[: rng.choice((2, 2, 3))], rng.randint(3, most)
    initial = {"x": (90,) if model == "list-append" else 90} if rng.random() < 0.25 else {}
    txns: list[Txn] = []
    clock, blind = [0] * 3, rng.choice((0.2, 1.0))
    for number in range(count):
        visible, steps = [one for one in txns if rng.random() < 0.6], []
        for _ in range(rng.randint(1, 3)):
            key, value = rng.choice(keys), 10 * number + len(steps) + 1
            writes = rng.random() < 0.7 - 0.5 * number / count
            if rng.random() < 0.1:
                visible = [one for one in txns if rng.random() < 0.6]
            if not writes or rng.random() > blind:
                steps.append(_read(rng, model, key, _state(initial, txns, visible, steps)))
            if writes:
                value = None if deletes and rng.random() < 0.4 else value
                steps.append(("append" if model == "list-append" else "w", key, value))
        process = rng.randrange(3)
        begin = max(clock[process] + 1, max(clock) + rng.choice((1, -3, -9)))
        clock[process] = max(*clock, begin) + rng.randint(1, 3)
        outcome = rng.choices(("ok", "info", "fail"), (18, 1, 1))[0]
        txns.append(Txn(tuple(steps), outcome, process if outcome == "ok" else 9 + number, begin, clock[process]))
    if rng.random() < 0.3:  # against real time, and against the order of processes
        times = rng.sample([one[2:] for one in txns], count)
        txns = txns if deletes else [Txn(one.steps, "ok", *time) for one, time in zip(txns, times, strict=True)]
    return txns, initial


def _state(initial: State, txns: Sequence[Txn], visible: Sequence[Txn], own: Sequence[Step]) -> dict[str, Any]:
    """What the visible transactions left. A list has the elements before a visible one too."""
    whole, state = dict(initial), dict(initial)
    for one in (*txns, Txn(tuple(own))):
        for f, key, value in one.steps:
            if f in ("w", "append"):
                whole[key] = value if f == "w" else (*whole.get(key, ()), value)
                if one in visible or one not in txns:
                    state[key] = whole[key]
    return state


def _read(rng: random.Random, model: str, key: str, state: State) -> Step:
    if model != "predicate" or rng.random() < 0.4:
        return "r", key, state.get(key)
    low, high = rng.choice((("x", "zz"), ("x", "z"), (key, key + key)))
    return "range", (low, high), tuple((at, state[at]) for at in sorted(state) if low <= at < high and state[at])
