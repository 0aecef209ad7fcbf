"""Correct histories of transactions with every kind of step, and a planter for each anomaly of transactions.

In the texts of planters `x<1` writes or appends 1, `x=1,2` reads that list (of a register: its last element), `x=`
reads nothing, and `*=x1,y2` reads a range over all keys. `!` before a transaction makes it fail.
"""

import random
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import count
from typing import Any, NamedTuple

from support.histories.transactions import Step, Txn, history_of

from splitbrain.experiments.measure.checkers.transactions.levels import certain
from splitbrain.experiments.measure.checkers.verdict import Verdict

LISTS, REGISTERS, PREDICATES = MODELS = ("list-append", "rw-register", "predicate")
KEYS = "bcdefg"
SPACING = 10  # from one commit to the next
Check = Callable[..., Verdict]


def correct(seed: int, model: str, size: int = 30, *, snapshots: bool = False) -> tuple[list[Txn], dict[str, Any]]:
    """What the clients of a strictly serializable store saw, and its initial values.

    There are deletes (also of absent keys), re-inserts, ranges, aborts, and unknown outcomes with and without effect.

    Args:
        snapshots: whether the store has strong snapshot isolation instead.
    """
    rng, numbers = random.Random(seed), count(100)
    initial = {key: (next(numbers),) if model == LISTS else next(numbers) for key in KEYS if rng.random() < 0.3}
    states: list[tuple[int, dict[str, Any], set[str]]] = [(-(10**9), initial, set())]  # time, values, keys written
    txns: list[Txn] = []
    free: dict[int, int] = {}  # process -> when its last transaction ended
    for now in range(100, 100 + SPACING * size, SPACING):
        begin, end = now - rng.choice((1, 4, 12, 35)), now + rng.choice((1, 4, 12, 35))
        seen = next(state for at, state, _ in reversed(states) if not snapshots or at < begin)
        steps, written = _steps(rng, model, seen, numbers)
        outcome = rng.choices(("ok", "info", "fail"), (8, 1, 1))[0]
        if snapshots and any(at >= begin and not keys.isdisjoint(written) for at, _, keys in states[-5:]):
            outcome = "fail"
        if outcome == "ok" or (outcome == "info" and rng.random() < 0.5):
            states.append((now, states[-1][1] | written, set(written)))
        process = next((one for one, ended in free.items() if ended <= begin), len(free))
        free[process] = 10**9 if outcome == "info" else end
        txns.append(Txn(steps, outcome, process, begin, end))
    return txns, initial


def _steps(
    rng: random.Random, model: str, state: Mapping[str, Any], numbers: Iterator[int]
) -> tuple[tuple[Step, ...], dict[str, Any]]:
    steps: list[Step] = []
    written: dict[str, Any] = {}
    for _ in range(rng.randint(1, 4)):
        key, now = rng.choice(KEYS), {**state, **written}
        if model == PREDICATES and rng.random() < 0.25:
            low, high = sorted(rng.sample("abcdefgh", 2))
            steps.append(
                ("range", (low, high), tuple((at, now[at]) for at in KEYS if low <= at < high and now.get(at)))
            )
        elif rng.random() < 0.5:
            steps.append(("r", key, now.get(key)))
        elif model == LISTS:
            steps.append(("append", key, next(numbers)))
            written[key] = (*now.get(key, ()), steps[-1][2])
        else:
            steps += [("r", key, now.get(key))] * rng.randrange(2)
            written[key] = None if rng.random() < 0.3 else next(numbers)
            steps.append(("w", key, written[key]))
    return tuple(steps), written


class Planter(NamedTuple):
    """A few transactions with one anomaly, on keys of their own."""

    kind: str
    level: str  # the weakest that it breaks
    texts: str  # transactions, parted by `|`
    models: Sequence[str] = MODELS
    timing: str = "at once"  # or "in turn", or "in one process"
    initial: Mapping[str, Any] = {}

    def __str__(self) -> str:
        return f"{self.kind}: {self.texts}"

    def planted(self, model: str, at: int) -> list[Txn]:
        """The transactions, from some time on."""
        txns = []
        for index, text in enumerate(self.texts.split("|")):
            begin = at + (0 if self.timing == "at once" else 20 * index)
            steps = tuple(_step(word, model) for word in text.replace("!", "").split())
            process = 1_000 + (0 if self.timing == "in one process" else index)
            txns.append(Txn(steps, "fail" if "!" in text else "ok", process, begin, begin + 10))
        return txns


def _step(word: str, model: str) -> Step:
    key, value = word[0], word[2:]
    if word[1] == "<":
        return "append" if model == LISTS else "w", key, int(value) if value else None
    if key == "*":
        return "range", ("p", "zz"), tuple((pair[0], int(pair[1:])) for pair in value.split(",") if pair)
    values = tuple(map(int, value.split(","))) if value else None
    return "r", key, values if model == LISTS or values is None else values[-1]


SINGLE, ON_REGISTERS = (LISTS, REGISTERS), (REGISTERS, PREDICATES)
PLANTERS = (
    Planter("G0", "read-uncommitted", "x<1 y<1 | x<2 y<2 | x=1,2 y=2,1", [LISTS]),
    Planter("G0", "read-uncommitted", "x<1 y=2 y<1 | y<2 x=1 x<2", ON_REGISTERS),
    Planter("G1a", "read-committed", "!x<1 | x=1", SINGLE),
    Planter("G1b", "read-committed", "x<1 x<2 | x=1", SINGLE),
    Planter("G1c", "read-committed", "x<1 y=2 | y<2 x=1"),
    Planter("dirty-update", "read-committed", "!x<1 | x<2 | x=1,2", [LISTS]),
    Planter("duplicate-elements", "read-uncommitted", "x<1 | x=1,1", [LISTS]),
    Planter("incompatible-order", "read-committed", "x<1 | x<2 | x=1 | x=2", [LISTS]),
    Planter("cyclic-versions", "read-uncommitted", "x<1 x<2 | x=2,1", [LISTS]),
    Planter("cyclic-versions", "read-uncommitted", "x=1 x<2 | x=2 x<1", ON_REGISTERS),
    Planter("unwritten-read", "read-uncommitted", "x= | x=7"),
    Planter("unwritten-read", "read-uncommitted", "x<1 | y=1 z=", SINGLE),
    Planter("unwritten-read", "read-uncommitted", "*= | x=7", [PREDICATES]),
    Planter("future-read", "read-committed", "x=1 x<1"),
    Planter("internal", "read-atomic", "x<1 x="),
    Planter("internal", "read-atomic", "x<1 | x= x=1", SINGLE),
    Planter("own-write-unseen", "read-uncommitted", "x<1 x="),
    Planter("own-write-unseen", "read-uncommitted", "x<1 *=", [PREDICATES]),
    Planter("own-write-unseen", "read-uncommitted", "x<1 | x=1 x< *=x1", [PREDICATES]),
    Planter("OTV", "monotonic-atomic-view", "x<1 y<2 | x=1 y="),
    Planter("fractured-read", "read-atomic", "x<1 y<2 | y= x=1"),
    Planter("fractured-read", "read-atomic", "x<1 y<2 | *=x1", [PREDICATES]),
    Planter("fractured-read", "read-atomic", "x<1 y<2 | x<3 y<4 | x=1 y=4", ON_REGISTERS),
    Planter("conflict-missed", "update-atomic", "x= y<1 z<2 | y= x<3 z<4"),
    Planter("cause-missed", "causal-cerone", "x<1 | x=1 y<2 | y=2 x="),
    Planter("cause-missed-process", "causal", "x<1 | x=", timing="in one process"),
    Planter("long-fork", "prefix", "x<1 | y<2 | x=1 y= | y=2 x="),
    Planter("lost-update", "cursor-stability", "x= x<1 | x= x<2"),
    Planter("G-single", "consistent-view", "x<1 y<2 | y= x=1"),
    Planter("G-nonadjacent", "snapshot-isolation", "x<1 | y<2 | x=1 y= | y=2 x="),
    Planter("G2-item", "repeatable-read", "x= y<1 | y= x<2"),
    Planter("G0-process", "strong-session-read-uncommitted", "x<1 | x<2 | x=2,1", [LISTS], "in one process"),
    Planter("G0-realtime", "strong-read-uncommitted", "x=2 x<1 | x<2", ON_REGISTERS, "in turn"),
    Planter("G1c-process", "strong-session-read-committed", "x=1 | x<1", timing="in one process"),
    Planter("G1c-realtime", "strong-read-committed", "x=1 | x<1", timing="in turn"),
    Planter("G-single-process", "strong-session-snapshot-isolation", "x<1 | x=", timing="in one process"),
    Planter("G-single-realtime", "strong-snapshot-isolation", "x<1 | x=", timing="in turn"),
    Planter("G-single-realtime", "strong-snapshot-isolation", "x<1 | *=", [PREDICATES], "in turn"),
    Planter("G-single-realtime", "strong-snapshot-isolation", "x<1 | x< | *=x1", [PREDICATES], "in turn"),
    Planter("G-single-realtime", "strong-snapshot-isolation", "x<1 | x< | x<2 | *=", [PREDICATES], "in turn"),
    Planter("G-single-realtime", "strong-snapshot-isolation", "x<1 | x< | x<2 | x=", ON_REGISTERS, "in turn"),
    Planter("P1", "read-committed", "!x<1 | *=x1", [PREDICATES]),
    Planter("P1", "read-committed", "x=7 | !x< | *=", [PREDICATES], initial={"x": 7}),
    Planter("P2", "repeatable-read", "x<1 | x=1 x<2 | *=x1 *=x2", [PREDICATES]),
    Planter("P2", "repeatable-read", "x<1 | x=1 x< | *=x1 *=", [PREDICATES]),
    Planter("P3", "snapshot-isolation", "x<1 | *= *=x1", [PREDICATES]),
    Planter("predicate-many-preceders", "snapshot-isolation", "x<1 y<2 | *=y2", [PREDICATES]),
    Planter("predicate-many-preceders", "snapshot-isolation", "*= x<1 | *= x<2", [PREDICATES]),
    Planter("predicate-G-nonadjacent", "snapshot-isolation", "x<1 | y<2 | *=x1 | *=y2", [PREDICATES]),
    Planter("predicate-G2", "serializable", "*= x<1 | *= y<2", [PREDICATES]),
)


def planters(model: str) -> list[Planter]:
    """The planters for a model."""
    return [one for one in PLANTERS if model in one.models]


def afterwards(model: str, at: int) -> list[Txn]:
    """Unrelated later transactions on the keys of planters: deletes and re-inserts, or appends."""
    texts = "x<51 y<52 | z<53" if model == LISTS else "x< y< | x<51 z< | x< y<52"
    *txns, last = Planter("", "", texts, timing="in turn").planted(model, at)
    return [one._replace(process=2_000 + index) for index, one in enumerate((*txns, last._replace(outcome="info")))]


def assert_never_accused(check: Check, model: str, seed: int, levels: Sequence[str], **options: Any) -> None:
    """A correct history is valid."""
    txns, initial = correct(seed, model, **options)
    for level in levels:
        verdict = check(history_of(txns), consistency=level, initial=initial)
        assert verdict.valid is True, (seed, level, verdict.reason)
        assert level in certain(verdict.evidence["keeps"])


def with_anomaly(planter: Planter, model: str, seed: int) -> Iterator[tuple[list[Txn], dict[str, Any]]]:
    """A correct history with an anomaly at a random time, and the same with later transactions on its keys.

    Each comes with its initial values.
    """
    txns, initial = correct(seed, model, 12)
    initial |= planter.initial
    at = random.Random(seed).randrange(200)
    yield [*txns, *planter.planted(model, at)], initial
    yield [*txns, *planter.planted(model, at), *afterwards(model, at + 100)], initial


def assert_never_passed(check: Check, model: str, seed: int, planter: Planter) -> None:
    """A planted anomaly breaks its level and is named."""
    for txns, initial in with_anomaly(planter, model, seed):
        verdict = check(history_of(txns), consistency=planter.level, initial=initial)
        assert verdict.valid is False, (seed, verdict.reason)
        assert planter.kind in verdict.evidence["counts"], (seed, verdict.evidence["counts"])
