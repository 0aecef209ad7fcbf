"""Records of a transactional store: commits and checkpoints on its disk, and transactions that are open, in memory."""

from typing import Any

import msgspec

from splitbrain.actors.flow import Promise
from splitbrain.actors.message import Value
from splitbrain.actors.services.transactions.antidependencies import Member
from splitbrain.actors.services.transactions.levels import Rules

REMEMBERED = 10_000  # committed transactions, and processes, whose last request is answered again in the same way


class Answer(msgspec.Struct, frozen=True):
    """The result of a request that was a whole transaction. Its copies get the same, also after a crash."""

    process: int
    serial: int
    value: Value = None
    refused: str = ""  # why nothing was done


class Commit(msgspec.Struct, frozen=True):
    """One record of the log."""

    transaction: int
    writes: tuple[tuple[str, Value], ...]
    answer: Answer | None = None  # to the request that was the whole transaction; it may be a refusal


class Checkpoint(msgspec.Struct, frozen=True):
    """The state after the log's earlier records, which it replaces."""

    values: tuple[tuple[str, Value], ...]
    committed: tuple[int, ...]  # the latest transactions
    forgotten: int
    answers: tuple[Answer, ...]


class Ended(msgspec.Struct):
    """The transactions that were committed."""

    latest: dict[int, None] = {}  # in their order
    forgotten: int = 0  # the largest number of one that is in `latest` no more

    def add(self, number: int) -> None:
        """One more was committed."""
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
