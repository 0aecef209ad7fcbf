"""The records of a transactional store: commits and checkpoints on disk, open transactions in memory."""

from typing import Any

import msgspec

from splitbrain.actors.flow import Promise
from splitbrain.actors.message import Value
from splitbrain.actors.services.transactions.antidependencies import Member
from splitbrain.actors.services.transactions.levels import Rules

REMEMBERED = 10_000  # how many commits, and how many processes' last answers, are kept for duplicates


class Answer(msgspec.Struct, frozen=True):
    """The result of a one-shot transaction (a single request). Its duplicates get the same, even after a crash."""

    process: int
    serial: int
    value: Value = None
    refused: str = ""  # why nothing was done


class Commit(msgspec.Struct, frozen=True):
    """One record of the log."""

    transaction: int
    writes: tuple[tuple[str, Value], ...]
    answer: Answer | None = None  # of a one-shot transaction; it may be a refusal


class Checkpoint(msgspec.Struct, frozen=True):
    """The state after the log's earlier records, which it replaces."""

    values: tuple[tuple[str, Value], ...]
    committed: tuple[int, ...]  # `Ended.latest`
    forgotten: int
    answers: tuple[Answer, ...]


class Ended(msgspec.Struct):
    """The most recently committed transactions, kept to answer a repeated commit."""

    latest: dict[int, None] = {}  # an ordered set of their numbers, oldest first
    forgotten: int = 0  # the largest number that was evicted from `latest`

    def add(self, number: int) -> None:
        """Add a committed transaction, and evict the oldest if there are too many."""
        self.latest[number] = None
        if len(self.latest) > REMEMBERED:
            oldest = next(iter(self.latest))
            del self.latest[oldest]
            self.forgotten = max(self.forgotten, oldest)


class Transaction:
    """An open transaction."""

    __slots__ = ("answer", "member", "number", "rules", "snapshot", "step", "until_ns", "writes")

    def __init__(self, number: int, rules: Rules, until_ns: int) -> None:
        self.number = number
        self.rules = rules
        self.until_ns = until_ns  # when it is aborted unless another request comes
        self.snapshot: int | None = None  # the last commit that it sees, from its first step on
        self.member: Member | None = None
        self.writes: dict[str, Value] = {}
        self.step = 0  # the number of its last step
        self.answer: Promise | None = None  # the answer to that step


def remember(latest: dict[int, Any], process: int, what: Any) -> None:
    """Store a value for a process, and drop the oldest process's once there are more than REMEMBERED."""
    latest.pop(process, None)
    latest[process] = what
    if len(latest) > REMEMBERED:
        del latest[next(iter(latest))]
