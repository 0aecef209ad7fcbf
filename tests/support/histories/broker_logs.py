"""Histories of a correct broker: batches with and without numbers, retries, transactions, reads and removal."""

import random
from dataclasses import dataclass
from typing import Any

from support.histories.planted_anomalies import OUTCOMES, History, around, in_order, made

from splitbrain.actors.request_formats import Policy, size_of

NUMBERLESS = -1
POLICIES = (Policy(retention_ns=900), Policy(retention_size=60), Policy(compact=True, tombstones_ns=900))


@dataclass
class Record:
    key: str | None  # None: a mark
    value: Any
    at_ns: int
    transaction: tuple[int, int] | None
    size_bytes: int = 0  # of its batch, for the first record of it


class Partition:
    """Each call takes effect at one moment."""

    def __init__(self, rng: random.Random, policy: Policy) -> None:
        self.rng, self.policy = rng, policy
        self.records: list[Record] = []
        self.open: list[tuple[int, int]] = []
        self.aborted: set[tuple[int, int]] = set()
        self.history: History = []
        self.now, self.values, self.start = 1_000, 0, 0

    def record(self, function: str, value: Any, result: Any, outcome: str = "ok") -> None:
        span, result = around(self.rng, self.now, outcome), result if outcome == "ok" else None
        self.history.append(made(len(self.history), span, function, value, result, key="0", outcome=outcome))

    def batch(self) -> tuple[tuple[str, ...], tuple[int, ...]]:
        count = self.rng.randint(1, 3)
        self.values += count
        return tuple(self.rng.choices("abc", k=count)), tuple(range(self.values - count, self.values))

    def store(self, keys: tuple[str, ...], values: tuple[Any, ...], transaction: tuple[int, int] | None) -> int:
        first = len(self.records)
        self.records += [Record(*record, self.now, transaction) for record in zip(keys, values, strict=True)]
        self.records[first].size_bytes = size_of(keys, values)
        return first

    def append(self) -> None:
        """A numbered batch, perhaps of a transaction. It is stored once, however often it is sent."""
        me = self.rng.choice((*self.open, (self.now, 0)))
        if me not in self.open and self.rng.random() < 0.4:
            self.open.append(me)
        keys, values = self.batch()
        request = -1, *me, self.values, "open" if me in self.open else "plain", keys, values
        outcome = self.rng.choice((*OUTCOMES, "info"))
        if outcome == "fail" or (outcome == "info" and self.rng.random() < 0.3):
            self.record("append", request, None, outcome)
            return
        first = self.store(keys, values, me if me in self.open else None)
        self.record("append", request, first, outcome)
        while outcome != "ok" and self.rng.random() < 0.6:
            self.now += 60
            outcome = self.rng.choice(OUTCOMES)
            self.record("append", request, first, outcome)

    def append_numberless(self) -> None:
        """A batch that only the leader acknowledges may be dropped, and one that is sent again may be stored again."""
        acks, (keys, values) = self.rng.choice((-1, 1)), self.batch()
        request = acks, NUMBERLESS, 0, 0, "plain", keys, values
        if acks == 1 and self.rng.random() < 0.5:
            self.record("append", request, max(0, len(self.records) + self.rng.randint(-4, 4)))
            return
        for outcome in self.rng.choice((("ok",), ("info", "ok"), ("info",))):
            self.record("append", request, self.store(keys, values, None), outcome)

    def mark(self) -> None:
        if self.open:
            me, commits = self.open.pop(self.rng.randrange(len(self.open))), self.rng.random() < 0.6
            self.aborted |= set() if commits else {me}
            self.records.append(Record(None, None, self.now, None))
            self.record("mark", (*me, commits), None, self.rng.choice(("ok", "ok", "ok", "info")))

    @property
    def stable(self) -> int:
        return next((at for at, one in enumerate(self.records) if one.transaction in self.open), len(self.records))

    def clean(self) -> None:
        """Remove the oldest records, as far as the policy allows."""
        policy = self.policy
        while self.start < self.stable:
            is_old = policy.retention_ns and self.now - self.records[self.start].at_ns >= policy.retention_ns
            behind_bytes = sum(one.size_bytes for one in self.records[self.start + 1 :])
            if not is_old and not (policy.retention_size and behind_bytes >= policy.retention_size):
                break
            self.start += 1
        self.record("bounds", None, (self.start, len(self.records)))

    def is_compacted(self, offset: int) -> bool:
        later = (one for one in self.records[offset + 1 : self.stable] if one.transaction not in self.aborted)
        return self.policy.compact and any(one.key == self.records[offset].key for one in later)

    def read(self, begin: int | None = None) -> None:
        """Some records from anywhere; with `begin`, all committed ones from there."""
        only_committed = begin is not None or self.rng.random() < 0.7
        end = self.stable if only_committed else len(self.records)
        outcome = "ok" if begin is not None else self.rng.choice(OUTCOMES)
        if begin is None:
            begin = self.rng.randint(self.start, end)
            end = min(end, begin + self.rng.randint(0, 8))
        parts = tuple(
            (offset, (one.key,), (one.value,))
            for offset, one in enumerate(self.records[begin:end], begin)
            if one.key and not self.is_compacted(offset) and not (only_committed and one.transaction in self.aborted)
        )
        self.record("read", (begin, 0, only_committed), (end, len(self.records), parts), outcome)


def correct_history(seed: int, policy: Policy | None = None) -> History:
    """One partition. In the end all transactions have ended, and the last read shows all that is left."""
    rng, policy = random.Random(seed), policy or Policy()
    log = Partition(rng, policy)
    log.record("leads", None, ((1,), tuple(policy)))
    for _ in range(50):
        log.now += rng.randint(1, 60)
        rng.choice((log.append, log.append, log.append_numberless, log.mark, log.read, log.read, log.clean))()
    while log.open:
        log.mark()
    log.now += 300
    log.read(log.start)
    return in_order(log.history)
