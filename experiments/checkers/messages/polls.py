"""Reads the sends and polls of Jepsen's and Maelstrom's kafka tests.

Operations are lists of steps: `[:send k v]` is answered with `[:send k [offset v]]`, and `[:poll]` with `[:poll {k
[[offset v] ...]}]`. A process first chooses its partitions `k`, alone (`assign`) or in a group (`subscribe`); in a
group they may change at any time. The system `log-client` answers with `[:poll k [[offset v] ...]]`: its servers are
one group, which commits with each transaction how far it has read.
"""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.messages.traffic import Read, Traffic, Written

STEPS = ("send", "poll", "txn")
ASSIGN, SUBSCRIBE = "assign", "subscribe"
FROM_BEGINNING = "beginning"  # the key of an `assign` that begins to read at the first records


class Position:
    """The next offsets that a process reads."""

    def __init__(self) -> None:
        self.is_alone = False  # whether it used `assign`, so that no other process moves its position
        self.next: dict[str, int] = {}  # partition -> offset, as far as that is known

    def take(self, one: Operation) -> None:
        """Apply a change of partitions. Those that the process keeps by `assign` keep their position."""
        self.is_alone = one.function == ASSIGN and one.outcome == "ok"
        value: Any = one.value or ()
        keys = [str(key) for key in value] if self.is_alone else []
        if one.key == FROM_BEGINNING:
            self.next = dict.fromkeys(keys, 0)
        else:
            self.next = {key: self.next[key] for key in keys if key in self.next}


class Poll(NamedTuple):
    """What one poll showed of a partition, in its order."""

    partition: str
    records: tuple[tuple[int, Any], ...]  # (offset, value)


def steps_of(one: Operation) -> tuple[Any, ...]:
    """The steps of an operation: from its result, or from its request if there is no result."""
    steps: Any = one.result if one.outcome == "ok" and one.result is not None else one.value
    return steps if one.function in STEPS and steps else ()


def sends_of(one: Operation) -> Iterator[tuple[str, int | None, Any]]:
    """(partition, offset, value) of what an operation sent; an offset is None if it is unknown."""
    for step in steps_of(one):
        if step[0] == "send":
            offset, value = step[2] if one.outcome == "ok" and isinstance(step[2], tuple) else (None, step[2])
            yield str(step[1]), offset, value


def polls_of(one: Operation) -> Iterator[Poll]:
    """What an operation read."""
    for name, *arguments in steps_of(one) if one.outcome == "ok" else ():
        if name == "poll" and arguments:
            for partition, records in (arguments,) if len(arguments) == 2 else arguments[0] or ():
                if records:
                    yield Poll(str(partition), records)


def taken_by(one: Operation) -> Iterator[tuple[str, int]]:
    """(partition, offset) of the records that a group consumed in this committed transaction."""
    for name, *arguments in steps_of(one) if one.outcome == "ok" else ():
        if name == "poll" and len(arguments) == 2:
            yield from ((str(arguments[0]), offset) for offset, _ in arguments[1] or ())


def traffic_of(history: Sequence[Operation]) -> Traffic:
    """All sends, and the polls as reads of offset ranges. Each starts where its process's last one ended, if known."""
    writes, reads, positions = list[Written](), list[Read](), dict[int, Position]()
    for place, one in enumerate(history):
        position = positions.setdefault(one.process, Position())
        if one.function not in STEPS:
            position.take(one)
            continue
        for step, (partition, offset, value) in enumerate(sends_of(one)):
            name, is_kept = (place, step), one.outcome == "ok"
            writes.append(Written(place, one, partition, name, (), (value,), offset, is_kept, None, one.invoke_ns))
        for partition, records in polls_of(one):
            end = records[-1][0] + 1
            reads.append(Read(place, one, partition, position.next.get(partition, records[0][0]), end, records, True))
            if position.is_alone:
                position.next[partition] = end
        if one.outcome != "ok":  # its position may have moved by an unknown amount
            position.next = {}
    return Traffic(writes, reads, frozenset(), frozenset())
