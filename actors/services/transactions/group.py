"""The replicated state of a transactional store on several servers: see `actors/services/replicated.py`."""

from collections.abc import Iterable
from typing import Any, ClassVar

import msgspec

from splitbrain.actors.message import Value
from splitbrain.actors.node import Stored
from splitbrain.actors.request import Command
from splitbrain.actors.services.replicated import Records
from splitbrain.actors.services.transactions.records import Answer as SavedAnswer
from splitbrain.actors.services.transactions.records import Checkpoint, Commit, Ended, remember
from splitbrain.actors.services.transactions.steps import is_plain_read
from splitbrain.actors.state.machine import Answer
from splitbrain.actors.state.snapshot import Item, KeptValue

ENDED, ANSWER, VALUE = "ended", "answer", "value/"  # the keys of a snapshot's items


class Commits(Records):
    """The latest value of each key, and the answers to repeated requests."""

    kinds: ClassVar = {"commits": Commit}

    values: dict[str, Value] = {}
    ended: Ended = msgspec.field(default_factory=Ended)
    answers: dict[int, SavedAnswer] = {}  # process -> the answer to its last one-shot transaction

    def add(self, record: Commit) -> None:
        answer = record.answer
        if answer is not None:
            remember(self.answers, answer.process, answer)
        if answer is None or not answer.refused:
            self.ended.add(record.transaction)
        for key, value in record.writes:
            if value is None:
                self.values.pop(key, None)
            else:
                self.values[key] = value

    def stored(self) -> Stored:
        values, ended = tuple(sorted(self.values.items())), self.ended
        return Stored(snapshot=Checkpoint(values, tuple(ended.latest), ended.forgotten, tuple(self.answers.values())))

    def read(self, command: Command) -> Answer | None:
        """Serve a read-only one-shot transaction from this server's state, which is consistent but may be stale."""
        steps: Any = command.value
        if command.function != "txn" or not isinstance(steps, tuple) or not all(map(is_plain_read, steps)):
            return None
        done: Any = tuple((f, key, self.values.get(key) if f == "r" else self.between(*key)) for f, key, _ in steps)
        return None, done

    def between(self, low: str, high: str) -> Any:
        """The keys from `low` up to but not including `high`, each with its value."""
        return tuple((key, self.values[key]) for key in sorted(self.values) if low <= key < high)

    def peek(self, key: str) -> Value:
        return self.values.get(key)

    def items(self) -> tuple[Item, ...]:
        return (
            KeptValue(ENDED, (self.ended.forgotten, *self.ended.latest)),
            *(KeptValue(ANSWER, msgspec.json.encode(answer).decode()) for answer in self.answers.values()),
            *(KeptValue(VALUE + key, self.values[key]) for key in sorted(self.values)),
        )

    def load(self, items: Iterable[Item]) -> None:
        self.values, self.ended, self.answers = {}, Ended(), {}
        for item in items:
            assert isinstance(item, KeptValue)
            value: Any = item.value
            if item.key == ENDED:
                self.ended = Ended(dict.fromkeys(value[1:]), value[0])
            elif item.key == ANSWER:
                answer = msgspec.json.decode(value, type=SavedAnswer)
                self.answers[answer.process] = answer
            else:
                self.values[item.key.removeprefix(VALUE)] = value
