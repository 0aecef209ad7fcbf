"""Histories of a correct log with transactions, in the form of Jepsen's kafka test.

Transactions interleave step by step, and their marks take offsets. A poll stops before the first open transaction.
"""

import random
from collections.abc import Generator, Iterator
from dataclasses import dataclass
from typing import Any

from support.histories.planted_anomalies import OUTCOMES, History, in_order, made

PARTITIONS = ("a", "b")
LAST_READER = 9_000
FUNCTIONS = ("send", "poll", "txn") * 5 + ("assign", "subscribe", "commit-offsets", "list-committed-offsets") * 2
RARE = ("crash", "debug-topic-partitions")


@dataclass
class Transaction:
    state: str = "open"  # or "committed", "aborted"


class Log:
    """The partitions, and the offsets of the one group."""

    def __init__(self, seed: int) -> None:
        self.rng = random.Random(seed)
        self.records: dict[str, list[tuple[Any, Transaction]]] = {key: [] for key in PARTITIONS}
        self.committed: dict[str, int] = {}  # the next offset
        self.shows_aborted_steps = self.rng.random() < 0.5  # whether fail and info have results
        self.history: History = []
        self.now = self.values = self.processes = 0

    def send(self, key: str, value: int, transaction: Transaction) -> tuple[Any, ...]:
        self.records[key].append((value, transaction))
        return "send", key, (len(self.records[key]) - 1 if self.rng.random() < 0.9 else None, value)

    def end(self, transaction: Transaction, state: str) -> None:
        transaction.state = state
        for records in self.records.values():
            if self.rng.random() < 0.3:
                records.append((None, Transaction("aborted")))  # a mark, which no poll shows

    def visible(self, key: str, begin: int) -> Iterator[tuple[int, Any]]:
        for offset, (value, transaction) in enumerate(self.records[key]):
            if transaction.state == "open":
                return
            if offset >= begin and transaction.state == "committed":
                yield offset, value


class Client:
    """A producer and a consumer. Its generators yield wherever others may take a step."""

    def __init__(self, log: Log) -> None:
        self.log, self.rng = log, log.rng
        log.processes += 1
        self.process = log.processes
        self.topics: tuple[str, ...] | None = None  # those that it subscribed to; None: it assigns
        self.next: dict[str, int] = {}

    def run(self) -> Iterator[None]:
        """Make calls until it crashes."""
        function = self.rng.choice(("assign", "subscribe"))
        while function:
            begin = self.log.now
            outcome = "info" if function == "crash" else self.rng.choice(OUTCOMES)
            takes_effect = outcome == "ok" or (outcome == "info" and self.rng.random() < 0.5)
            yield
            if function in ("send", "poll", "txn"):
                call = yield from self.transact(function, outcome, takes_effect=takes_effect)
            else:
                call = self.control(function, takes_effect=takes_effect)
            yield
            key, value, result = call
            span = begin, self.log.now
            self.log.history.append(made(self.process, span, function, value, result, key=key, outcome=outcome))
            yield
            has_crashed = outcome == "info" and (function == "crash" or self.rng.random() < 0.7)
            function = "" if has_crashed else self.rng.choice(FUNCTIONS + RARE)

    def control(self, function: str, *, takes_effect: bool) -> tuple[str, Any, Any]:
        """(key, value, result) of an operation without steps."""
        log, keys = self.log, tuple(self.rng.sample(PARTITIONS, self.rng.choice((1, 2, 2))))
        if function == "commit-offsets":
            log.committed |= self.next if takes_effect else {}
            return "", tuple(self.next.items()), None
        if function == "list-committed-offsets":
            return "", keys, tuple((key, log.committed[key]) for key in keys if key in log.committed)
        seeks = function == "assign" and self.rng.random() < 0.4
        if function == "assign" and takes_effect:
            kept = self.next if self.topics is None else {}
            self.topics = None
            self.next = {key: 0 if seeks else kept.get(key, log.committed.get(key, 0)) for key in keys}
        elif function == "subscribe" and takes_effect:
            self.topics, self.next = keys, {}
        return "beginning" if seeks else "", None if function == "crash" else keys, None

    def transact(self, function: str, outcome: str, *, takes_effect: bool) -> Generator[None, None, tuple[Any, ...]]:
        log, transaction, before = self.log, Transaction(), dict(self.next)
        names = ("send", "poll") if function == "txn" else (function,)
        steps, answers = list[Any](), list[Any]()
        for name in self.rng.choices(names, k=self.rng.randint(1, 3)):
            log.values += 1
            steps.append(("send", self.rng.choice(PARTITIONS), log.values) if name == "send" else ("poll",))
            answers.append(log.send(*steps[-1][1:], transaction) if name == "send" else self.poll())
            yield
        log.end(transaction, "committed" if takes_effect else "aborted")
        if not takes_effect:
            self.next = before
        elif function == "txn" or self.topics is not None:
            log.committed |= dict(self.ends(answers))
        return "", tuple(steps), tuple(answers) if outcome == "ok" or log.shows_aborted_steps else None

    def poll(self) -> tuple[Any, ...]:
        if self.topics is not None and self.rng.random() < 0.4:  # a rebalance
            self.next = {key: self.log.committed.get(key, 0) for key in self.topics if self.rng.random() < 0.8}
        found = []
        for key, begin in self.next.items():
            if records := tuple(self.log.visible(key, begin))[: self.rng.randint(0, 4)]:
                found.append((key, records))
                self.next[key] = records[-1][0] + 1
        return "poll", tuple(found)

    @staticmethod
    def ends(answers: list[Any]) -> Iterator[tuple[str, int]]:
        return ((key, records[-1][0] + 1) for step in answers if step[0] == "poll" for key, records in step[1])


def unfinished_history(seed: int, steps: int = 400) -> History:
    """A history that ends wherever the consumers have come to."""
    return _log_after(seed, steps).history


def correct_history(seed: int, steps: int = 400) -> History:
    """A history in whose end one more process reads everything, three records at a time."""
    log = _log_after(seed, steps)
    calls = [("assign", PARTITIONS, None)]
    for key in PARTITIONS:
        records = tuple(log.visible(key, 0))
        calls += [
            ("poll", (("poll",),), (("poll", ((key, records[at : at + 3]),)),)) for at in range(0, len(records), 3)
        ]
    for step, call in enumerate(calls, 1):
        span = log.now + 2 * step, log.now + 2 * step + 1
        log.history.append(made(LAST_READER, span, *call, key="beginning" if step == 1 else ""))
    return log.history


def _log_after(seed: int, steps: int) -> Log:
    log = Log(seed)
    running = [Client(log).run() for _ in range(4)]
    while running:
        log.now += 1
        index, recorded = log.rng.randrange(len(running)), len(log.history)
        if next(running[index], "crashed") == "crashed":
            running[index] = Client(log).run()
        elif log.now > steps and len(log.history) > recorded:
            del running[index]
    log.history = in_order(log.history)
    return log
