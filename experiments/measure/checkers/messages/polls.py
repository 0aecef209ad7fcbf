"""Reads the sends and polls of Jepsen's and Maelstrom's kafka tests.

Operations are lists of steps: `[:send k v]` is answered with `[:send k [offset v]]`, and `[:poll]` with `[:poll {k
[[offset v] ...]}]`. A process first chooses its partitions `k`, alone (`assign`) or in a group (`subscribe`); in a
group they may change at any time. The system `log-client` answers with `[:poll k [[offset v] ...]]`: its servers are
one group, which commits with each transaction how far it has read.

An operation that failed, or whose outcome is unknown, may have a result too: the steps that it carried out. A last
step `[:rebalance [k ...]]` in a result names all partitions that the group moved during that operation.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from math import inf
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.messages.traffic import Read, Traffic, Written

STEPS = ("send", "poll", "txn")
ASSIGN, SUBSCRIBE, CRASH = "assign", "subscribe", "crash"
REBALANCE = "rebalance"
FROM_BEGINNING = "beginning"  # the key of an `assign` that begins to read at the first records
UNMARKED = "unmarked"  # the key of an `assign` in a format that does not show whether it does
KEYS = ("",)  # of each record that `log-client` sends


class Poll(NamedTuple):
    """The records that one poll returned for a partition, in order."""

    partition: str
    records: tuple[tuple[int, Any], ...]  # (offset, value)


class Position:
    """Where the next poll of a process begins in each partition, as far as the history shows it."""

    def __init__(self) -> None:
        self.chosen_by = ""  # ASSIGN or SUBSCRIBE; "": it has named no partitions, and counts as assigned
        self.next: dict[str, tuple[int, float]] = {}  # partition -> the lowest and the highest possible offset

    def take(self, one: Operation) -> None:
        """Apply an operation without steps. Partitions that stay assigned keep their position.

        A process that chose partitions before and then subscribes begins at the offsets of its group. Committing and
        listing offsets move nothing.
        """
        if one.function == CRASH:
            self.next = {}
        if one.function not in (ASSIGN, SUBSCRIBE) or one.outcome == "fail":
            return
        value: Any = one.value or ()
        keys = [str(key) for key in value]
        if one.key == FROM_BEGINNING:
            self.next = dict.fromkeys(keys if one.outcome == "ok" else (), (0, 0))
        elif one.function == SUBSCRIBE and self.chosen_by:
            self.next = {}
        elif one.key == UNMARKED:
            self.next = {key: (0, self.next[key][1]) for key in keys if key in self.next}
        else:
            self.next = {key: self.next[key] for key in keys if key in self.next}
        if one.outcome == "ok" or self.chosen_by != SUBSCRIBE:  # in doubt, it is still in its group
            self.chosen_by = one.function

    def reads(self, place: int, one: Operation) -> list[Read]:
        """Return the polls of an operation as offset ranges, and advance past them.

        A failed transaction is rolled back, so its records must be delivered again. One of unknown outcome may or may
        not be rolled back.
        """
        ranges, ends = list[Read](), dict[str, int]()
        is_alone = self.chosen_by != SUBSCRIBE and not is_of_log_client(one)
        moved = rebalanced(one)
        for partition, records in polls_of(one):
            if partition in (moved or ()):
                self.next.pop(partition, None)
                ranges += [Read(place, one, partition, record[0], record[0] + 1, (record,), True) for record in records]
                continue
            first = records[0][0]
            lowest, highest = self.next.get(partition, (first, first))
            begin = ends.get(partition, max(lowest, int(min(first, highest))))
            ranges.append(Read(place, one, partition, begin, records[-1][0] + 1, records, True))
            if is_alone or moved is not None:
                ends[partition] = records[-1][0] + 1
            if not is_alone:
                self.next.pop(partition, None)
            elif one.outcome == "fail":  # a first poll may be rolled back to any earlier offset
                self.next.setdefault(partition, (0, begin))
        if one.outcome == "ok" and is_alone:
            self.next.update((partition, (end, end)) for partition, end in ends.items())
        elif one.outcome == "info":
            unseen = inf if hides_polls(one) else 0
            self.next = {key: (low, max(high, ends.get(key, unseen))) for key, (low, high) in self.next.items()}
        return ranges


def are_steps(value: Any) -> bool:
    """Whether a value is a list of sends and polls."""
    if not isinstance(value, tuple) or not value:
        return False
    return all(isinstance(step, tuple) and step[:1] in (("send",), ("poll",), (REBALANCE,)) for step in value)


def with_rebalances(steps: Any, events: Any) -> Any:
    """Append a REBALANCE step to a result of Jepsen's test, where that adds information.

    Args:
        events: its `:rebalance-log`, maps with `:keys`; None if there was no rebalance.
    """
    if not are_steps(steps) or steps[-1][0] == REBALANCE:
        return steps
    fields = (field for event in _items(events) for field in _items(event) if len(_items(field)) == 2)
    keys = tuple(key for name, named in fields if name == "keys" for key in _items(named))
    polls = sum(step[0] == "poll" and len(step) == 2 for step in steps)
    return (*steps, (REBALANCE, keys)) if polls > 1 or (polls and keys) else steps


def _items(value: Any) -> tuple[Any, ...]:
    return value if isinstance(value, tuple) else ()


def rebalanced(one: Operation) -> set[str] | None:
    """The partitions that a group moved during an operation; None if the history does not say."""
    steps = steps_of(one)
    return set(map(str, steps[-1][1])) if steps and steps[-1][0] == REBALANCE else None


def steps_of(one: Operation) -> tuple[Any, ...]:
    """The steps of an operation: from its result, or from its request if there is no result."""
    steps: Any = one.value if one.result is None else one.result
    return steps if one.function in STEPS and steps else ()


def sends_of(one: Operation) -> Iterator[tuple[str, int | None, Any]]:
    """(partition, offset, value) of what an operation sent; an offset is None if it is unknown."""
    for step in steps_of(one):
        if step[0] == "send":
            offset, value = step[2] if has_offset(step, one) else (None, step[2])
            yield str(step[1]), None if offset is None or offset < 0 else offset, value


def has_offset(send: tuple[Any, ...], one: Operation) -> bool:
    """Whether a send of this operation shows [offset value], and not the bare value of its request."""
    request: Any = one.value
    return isinstance(send[2], tuple) and not (isinstance(request, tuple) and send in request)


def polls_of(one: Operation) -> Iterator[Poll]:
    """What an operation read, whatever its outcome."""
    for step in steps_of(one):
        if step[0] == "poll":
            yield from polls_in(step)


def polls_in(step: tuple[Any, ...]) -> Iterator[Poll]:
    """What one step `poll` read."""
    for partition, records in (step[1:],) if len(step) == 3 else (step[1] or ()) if len(step) == 2 else ():
        if records:
            yield Poll(str(partition), records)


def hides_polls(one: Operation) -> bool:
    """Whether an operation may have consumed records that the history does not show."""
    return one.outcome == "info" and one.result is None and any(step[0] == "poll" for step in steps_of(one))


def is_of_log_client(one: Operation) -> bool:
    """Whether an operation has polled records in the form of the system `log-client`."""
    return any(step[0] == "poll" and len(step) == 3 for step in steps_of(one))


def taken_by(one: Operation) -> Iterator[tuple[str, int]]:
    """(partition, offset) of the records that a group consumed in this committed transaction."""
    if one.outcome != "ok":
        return
    for name, *arguments in steps_of(one):
        if name == "poll" and len(arguments) == 2:
            yield from ((str(arguments[0]), offset) for offset, _ in arguments[1] or ())


def traffic_of(history: Sequence[Operation]) -> Traffic:
    """All sends, and the polls as reads of offset ranges. Each starts where its process's last one ended, if known."""
    writes, reads, positions = list[Written](), list[Read](), dict[int, Position]()
    for index, operation in enumerate(history):
        position = positions.get(operation.process) or positions.setdefault(operation.process, Position())
        if operation.function not in STEPS:
            position.take(operation)
            continue
        for step, (partition, offset, value) in enumerate(sends_of(operation)):
            name, is_kept = (index, step), operation.outcome == "ok"
            writes.append(
                Written(index, operation, partition, name, KEYS, (value,), offset, is_kept, None, operation.invoke_ns)
            )
        reads += position.reads(index, operation)
    return Traffic(_settled(writes, reads), reads, frozenset(), frozenset())


def _settled(writes: list[Written], reads: Sequence[Read]) -> list[Written]:
    """The sends, with offsets only for transactions that committed. One did if any of its records was polled."""
    if all(write.is_kept for write in writes):
        return writes
    senders = Counter((write.partition, write.values[0]) for write in writes if write.operation.outcome != "fail")
    polled = {(read.partition, value) for read in reads if read.operation.outcome == "ok" for _, value in read.records}
    committed = {
        write.place
        for write in writes
        if write.operation.outcome == "info"
        and (record := (write.partition, write.values[0])) in polled
        and senders[record] == 1
    }
    return [
        send if send.is_kept else send._replace(is_kept=True) if send.place in committed else send._replace(first=None)
        for send in writes
    ]
