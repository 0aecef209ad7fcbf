"""Mutants of distributed transactions: two-phase commit, sagas, the outbox and the inbox."""

from collections.abc import Mapping, Sequence

from splitbrain.actors.flow import Failed, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.node import Actor
from splitbrain.actors.services.distributed.accounts import DONE, PROMISE, UNDONE, Accounts
from splitbrain.actors.services.distributed.inbox import Inbox
from splitbrain.actors.services.distributed.outbox import News, Outbox
from splitbrain.actors.services.distributed.saga import OPEN, Saga
from splitbrain.actors.services.distributed.transfers import Change, Changes
from splitbrain.actors.services.distributed.two_phase_commit import TwoPhaseCommit
from splitbrain.actors.services.rows import Name, answer_row
from splitbrain.chaos.zoo.fact import Fact


class DecisionForgotten(TwoPhaseCommit):
    """Keeps no record of a commit: after a crash it answers "aborted" to participants that query it."""

    def decide(self, transaction: str, places: tuple[str, ...], name: Name) -> None:
        self.write(answer_row(name))


class SilenceIsYes(TwoPhaseCommit):
    """Counts a participant that does not answer as prepared."""

    async def promises(self, transaction: str, places: dict[str, Changes]) -> dict[str, int]:
        if not any(change for changes in places.values() for _, change in changes):
            return await super().promises(transaction, places)  # a read, which needs the answers
        for participant, changes in places.items():
            try:
                await self.call(participant, "prepare", transaction, (self.me, changes))
            except Refused:
                self.abort(transaction, places)
                raise
            except Failed:
                continue
        return {}


class LockReleasedEarly(Accounts):
    """Releases its locks once it has prepared, so other transactions use the accounts."""

    def lock(self, name: str, changes: Changes) -> None:
        """Bug: holds no lock."""


class PromiseInMemory(Accounts):
    """Does not persist that it has prepared: after a crash it mistakes the commit for a duplicate."""

    def vow(self, name: str, promise: tuple[str, Changes]) -> None:
        self.rows[PROMISE + name] = promise


class EndForgotten(Accounts):
    """Forgets which transactions have ended: late copies of `prepare` and `commit` carry one out again."""

    def last_ended(self, process: int) -> tuple[int, ...]:
        return ()


class UndoneTwice(Accounts):
    """Undoes a step again for each copy of the request to undo it."""

    def on_undo(self, key: str, value: tuple[str, int]) -> None:
        if self.step(key) == UNDONE:
            self.write(self.step_row(key, DONE))
        super().on_undo(key, value)


class UndoneThenDone(Accounts):
    """Forgets an undo that arrived before its step: the late step is still carried out."""

    def on_undo(self, key: str, value: tuple[str, int]) -> None:
        if self.step(key) is not None:
            super().on_undo(key, value)


class PivotForgotten(Saga):
    """Does not save the saga's direction: after a crash it may compensate although it had passed the pivot."""

    def turn(self, name: Name, direction: str, steps: Changes) -> None:
        if direction == OPEN:
            super().turn(name, direction, steps)


class UnansweredKept(Saga):
    """Compensates only acknowledged steps, though an unanswered one may have been done too."""

    async def take_back(self, name: Name, steps: Sequence[tuple[int, Change]]) -> None:
        await super().take_back(name, steps[:-1])


class MarkedFirst(Outbox):
    """Marks events, then publishes them: a crash between loses them."""

    async def publish(self, events: Sequence[News], marks: Mapping[str, Value]) -> None:
        self.write(marks)
        await super().publish(events, {})


class KeyInMemory(Inbox):
    """Keeps its deduplication keys in memory only: after a crash an event takes effect again."""

    def start(self) -> None:
        super().start()
        self.keys: set[str] = set()

    def on_take(self, key: str, value: Value) -> None:
        if key not in self.keys:
            self.keys.add(key)
            self.write({f"taken/{key}/{self.node.incarnation}": value})


ACCOUNTS: dict[str, type[Actor]] = {
    "lock-released-early": LockReleasedEarly,
    "promise-in-memory": PromiseInMemory,
    "end-forgotten": EndForgotten,
    "undone-twice": UndoneTwice,
    "undone-then-done": UndoneThenDone,
}
TWO_PHASE_COMMIT: dict[str, type[Actor]] = {"decision-forgotten": DecisionForgotten, "silence-is-yes": SilenceIsYes}
SAGA: dict[str, type[Actor]] = {"pivot-forgotten": PivotForgotten, "unanswered-kept": UnansweredKept}
OUTBOX: dict[str, type[Actor]] = {"marked-first": MarkedFirst}
INBOX: dict[str, type[Actor]] = {"key-in-memory": KeyInMemory}

ATOMIC, ISOLATED, ONE_EVENT = "transfers happen as a whole", "no part of a transfer is seen", "one event for each order"
KNOWN = "general knowledge"
R_STAR = "Mohan, Lindsay, Obermarck, Transaction management in R*, 1986"

ACCOUNTS_FACTS = {
    "lock-released-early": Fact(ISOLATED, KNOWN, hunted=False),
    "promise-in-memory": Fact(ATOMIC, R_STAR, hunted=False),
    "end-forgotten": Fact(ATOMIC, KNOWN, hunted=False),
    "undone-twice": Fact(ATOMIC, KNOWN, hunted=False),
    "undone-then-done": Fact(ATOMIC, KNOWN, hunted=False),
}
TWO_PHASE_COMMIT_FACTS = {
    "decision-forgotten": Fact(ATOMIC, R_STAR, hunted=False),
    "silence-is-yes": Fact(ATOMIC, KNOWN, hunted=False),
}
SAGA_FACTS = {
    "pivot-forgotten": Fact(ATOMIC, KNOWN, hunted=False),
    "unanswered-kept": Fact(ATOMIC, KNOWN, hunted=False),
}
OUTBOX_FACTS = {"marked-first": Fact(ONE_EVENT, KNOWN, hunted=False)}
INBOX_FACTS = {"key-in-memory": Fact(ONE_EVENT, KNOWN, hunted=False)}
