"""Small transactions in random interleavings, step by step; what committed must have an order that explains it all."""

from collections import deque
from itertools import permutations
from random import Random
from typing import Any

import pytest
from support.stores.driven import DrivenStore, Name

from splitbrain.actors.services.transactions import versions

KEYS = "abc"
RANGES = (("a", "z"), ("a", "c"), ("b", "z"))
Step = tuple[str, Any, Any]
Values = dict[str, int]


def drawn(draws: Random, number: int) -> list[Step]:
    """The steps of a transaction: it only reads, or it reads one key and writes another, or anything."""
    any_kinds = draws.choices(("r", "range", "w", "w", "delete", "add", "add", "lock"), k=draws.randint(1, 3))
    kinds = draws.choice((["r", "range"], ["r", "r"], ["r", "w"], ["r", "w"], ["r", "w"], any_kinds, any_kinds))
    return [step_of(draws, kind, 10 * number + place) for place, kind in enumerate(kinds)]


def step_of(draws: Random, kind: str, unique: int) -> Step:
    key = draws.choice(KEYS)
    if kind == "range":
        return kind, draws.choice(RANGES), None
    if kind == "add":
        return kind, key, draws.choice(((1, 3), (5, 100), (-1, 0), (-1, 3)))
    return ("w", key, None) if kind == "delete" else (kind, key, unique if kind == "w" else None)


def carried_out(values: Values, step: Step) -> Any:
    """What a step returns when nobody else is there; it changes the values."""
    f, key, given = step
    if f == "range":
        return tuple((one, values[one]) for one in sorted(values) if key[0] <= one < key[1])
    if f in ("r", "lock"):
        return values.get(key)
    if f == "w":
        values.pop(key, None)
        if given is not None:
            values[key] = given
        return None
    (more, limit), was = given, values.get(key, 0)
    if was + more > limit if more > 0 else was + more < limit:
        return was, was
    values[key] = was + more
    return was, was + more


class Client:
    """One transaction under way."""

    def __init__(self, process: int, steps: list[Step]) -> None:
        self.process = process
        self.steps = steps
        self.found: list[Any] = []
        self.transaction = ""
        self.waits: Name | None = None
        self.end = ""

    def go_on(self, db: DrivenStore) -> None:
        """Ask for the next step, or to commit."""
        if not self.transaction:
            self.transaction = db.begin(self.process)
        elif len(self.found) < len(self.steps):
            place = len(self.found)
            self.waits = db.ask(self.process, "step", self.transaction, (place + 1, *self.steps[place]))
        else:
            self.end = db.told(self.process, "commit", self.transaction) or "committed"

    def listen(self, db: DrivenStore) -> None:
        """Hear what the last step has come to."""
        if self.waits in db.answers:
            error, found = db.answers[self.waits]
            self.waits, self.end = None, error or ""
            self.found.append(found)


def complaint(draws: Random, level: str) -> str | None:
    """What is wrong with one run of three transactions."""
    db, before = DrivenStore(level), {key: place + 1 for place, key in enumerate(KEYS) if draws.random() < 0.6}
    for key, value in before.items():
        db.told(9, "write", key, value)
    clients = [Client(place, drawn(draws, place + 1)) for place in range(3)]
    while open_ones := [one for one in clients if not one.end]:
        ready = [one for one in open_ones if one.waits is None]
        if not ready:
            return f"all wait for ever: {[one.steps for one in open_ones]}"
        draws.choice(ready).go_on(db)
        for one in clients:
            one.listen(db)
    if left := [
        name for part in (db.store.locks, db.store.watched) for name, held in vars(part).items() if is_left(held)
    ]:
        return f"left behind: {left}"
    done = [one for one in clients if one.end == "committed"]
    if any(explains(order, before, db.values()) for order in permutations(done)):
        return None
    return f"{before}, {[(one.steps, one.found) for one in done]}, {db.values()}"


def is_left(held: Any) -> bool:
    """Whether something is kept of transactions that are all over."""
    return isinstance(held, dict | deque) and bool(held)


def explains(order: tuple[Client, ...], before: Values, after: Values) -> bool:
    """Whether transactions would have found the same, and left the same, one after another."""
    values = dict(before)
    return all([carried_out(values, step) for step in one.steps] == one.found for one in order) and values == after


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("level", ["serializable", "two-phase-locking"])
def test_what_commits_has_an_order_and_nobody_waits_for_ever(level, monkeypatch):
    monkeypatch.setattr(versions, "PRUNE_ABOVE", 1)  # what nobody needs is dropped at once
    draws = Random(level)
    assert [found for _ in range(500) if (found := complaint(draws, level))] == []


def test_snapshots_alone_have_no_order_at_times():
    draws = Random(1)
    assert any(complaint(draws, "snapshot") for _ in range(500))
