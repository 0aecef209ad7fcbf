"""The writes and reads of a log's partitions, in one form for all kinds of histories."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Value
from splitbrain.actors.request_formats import Policy
from splitbrain.experiments.measure.checkers.functions import refuse_unknown

NUMBERLESS = -1
"""The producer id of batches without a sequence number, whose copies can't be recognised."""

Name: TypeAlias = tuple[Any, ...]
"""The name of a batch, the same in all attempts to write it."""


class Written(NamedTuple):
    """An attempt to write a batch."""

    place: int  # index in the history
    operation: Operation
    partition: str
    name: Name
    keys: tuple[str | None, ...]  # () if unknown
    values: tuple[Value, ...]
    first: int | None  # first offset, if the writer got it
    is_kept: bool  # whether the log must keep it
    transaction: Name | None
    begun_ns: int  # when the batch was first tried, maybe by an earlier attempt; it may be in the log since then


class Read(NamedTuple):
    """A read of all records from offset `begin` to before `end`."""

    place: int
    operation: Operation
    partition: str
    begin: int
    end: int
    records: tuple[tuple[int, Value], ...]  # (offset, value)
    only_committed: bool


class Traffic(NamedTuple):
    """All writes, reads and transaction outcomes of a history."""

    writes: list[Written]
    reads: list[Read]
    committed: frozenset[Name]  # transactions that certainly committed
    aborted: frozenset[Name]
    policy: Policy = Policy()  # what the log may remove
    committing_ns: Mapping[Name, int] = {}  # transaction -> when its first commit marker was sent


def calls_of(history: Sequence[Operation]) -> Traffic:
    """The traffic in a history of the calls that producers and consumers made to the system `broker`."""
    refuse_unknown(history, (("append",), ("read",), ("mark",), ("leads",), ("bounds",)), "messages")
    writes, reads = list[Written](), list[Read]()
    policy, begun_ns, committing_ns = Policy(), dict[Name, int](), dict[Name, int]()
    ended: dict[bool, set[Name]] = {True: set(), False: set()}  # whether they were committed -> transactions
    for index, operation in enumerate(history):
        value: Any = operation.value
        if operation.function == "append":
            acks, producer, epoch, serial, kind, keys, values = value
            name = (index,) if producer == NUMBERLESS else (producer, epoch, serial)
            first: Any = operation.result if operation.outcome == "ok" else None
            transaction = (producer, epoch) if kind == "open" else None
            since_ns = begun_ns.setdefault((operation.key, *name), operation.invoke_ns)
            writes.append(
                Written(index, operation, operation.key, name, keys, values, first, acks == -1, transaction, since_ns)
            )
        elif operation.function == "mark":
            if value[2]:
                committing_ns.setdefault(value[:2], operation.invoke_ns)
            if operation.outcome == "ok":  # else the decision may never have been made
                ended[value[2]].add(value[:2])
        elif operation.outcome != "ok":
            continue
        elif operation.function == "leads":
            policy = policy_in(operation.result)
        elif operation.function == "bounds":  # the start offset implies that all earlier records are gone
            start: Any = operation.result
            reads.append(Read(index, operation, operation.key, 0, start[0], (), only_committed=True))
        elif operation.function == "read":
            reads.append(_read(index, operation))
    return Traffic(writes, reads, frozenset(ended[True]), frozenset(ended[False]), policy, committing_ns)


def policy_in(leads: Any) -> Policy:
    """The policy in a broker's answer to `leads`. A broker that answers only with the leaders removes nothing."""
    return Policy(*leads[1]) if isinstance(leads[0], tuple) else Policy()


def _read(index: int, operation: Operation) -> Read:
    value: Any = operation.value
    result: Any = operation.result
    end, _, parts, *_ = result
    records = tuple(
        (first + step, item)
        for first, keys, values in parts
        for step, (key, item) in enumerate(zip(keys, values, strict=True))
        if key is not None and first + step >= value[0]
    )
    return Read(index, operation, operation.key, value[0], end, records, value[2])


def removes_records(policy: Policy) -> bool:
    """Whether a log with this policy ever removes a record."""
    return policy.compact or policy.retention_ns is not None or policy.retention_size is not None


def with_offsets(write: Written) -> Iterator[tuple[int, Value]]:
    """(offset, value) of a write's records, if the writer learned their offsets."""
    if write.first is not None:
        yield from enumerate(write.values, write.first)


def describe_record(write: Written, value: Value, offset: int) -> str:
    """Describe an acknowledged record."""
    return f"record {value} was acknowledged at offset {offset} of partition {write.partition}"
