"""Checks that a partitioned log keeps all acknowledged records, in order, and returns no others."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from math import inf
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Value
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.duplicated_requests import with_doubts
from splitbrain.experiments.measure.checkers.messages.aborts import aborted_by_producers
from splitbrain.experiments.measure.checkers.messages.missing import missing
from splitbrain.experiments.measure.checkers.messages.order import reordered, reordered_in_process, stored
from splitbrain.experiments.measure.checkers.messages.traffic import (
    Name,
    Read,
    Traffic,
    Written,
    calls_of,
    describe_record,
    with_offsets,
)
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording

HARMLESS = ("copied", "unseen")


def messages(history: Sequence[Operation]) -> Verdict:
    """Each partition of a log is one sequence: all readers see the same record at an offset, and each acknowledged one.

    A batch that is resent with its sequence number is stored once. One without a number may be stored twice (`copied`,
    which is harmless). A record that was acknowledged before another write began precedes that write. A reader of
    committed records sees nothing of an aborted transaction (`G1a`), or of an open one (`precommitted-read`). The last
    records may not have been read yet (`unseen`), which is harmless too.

    Sound, if values are unique. Complete for the offsets that were acknowledged or read.
    """
    traffic = calls_of(history)
    return judge(traffic, by_partition(traffic), history=history)


def judge(
    traffic: Traffic,
    found: Mapping[str, Sequence[Any]],
    *,
    harmless: Sequence[str] = HARMLESS,
    unknown: str = "",
    history: Sequence[Operation] | None = None,
) -> Verdict:
    """The verdict on all partitions, with the number of anomalies of each.

    Args:
        unknown: why the history can't be called valid, if there is a reason.
        history: the history that the traffic came from, for the verdict's violations.
    """
    counts: dict[str, Counter[str]] = defaultdict(Counter)
    for kind, cases in found.items():
        for case in cases:
            counts[case.get("partition", "")][kind] += 1
    seen = sum(len(read.records) for read in traffic.reads)
    return verdict_of(
        {kind: list(map(_with_partition, cases)) for kind, cases in found.items()},
        history=history,
        checked=seen,
        method="who wrote each record",
        unknown=unknown if seen else "nobody read a record",
        harmless=harmless,
        partitions={partition: dict(kinds) for partition, kinds in sorted(counts.items())},
    )


def _with_partition(case: Mapping[str, Any]) -> Mapping[str, Any]:
    """A case whose violation has its partition as the key."""
    return {**case, "about": {"keys": (case["partition"],), **case.get("about", {})}} if "partition" in case else case


def by_partition(traffic: Traffic, *, in_real_time: bool = True) -> dict[str, list[dict[str, Any]]]:
    """The anomalies of all partitions by kind.

    Args:
        in_real_time: whether writes of different processes must be in the order of their acknowledgements.
    """
    anomalies: dict[str, list[dict[str, Any]]] = defaultdict(list)
    writes, reads = defaultdict[str, list[Written]](list), defaultdict[str, list[Read]](list)
    for write in traffic.writes:
        writes[write.partition].append(write)
    for read in traffic.reads:
        reads[read.partition].append(read)
    for partition in sorted({*writes, *reads}):
        for kind, case in judge_partition(writes[partition], reads[partition], traffic, in_real_time=in_real_time):
            anomalies[kind].append({"partition": partition, **case})
    return anomalies


def judge_partition(
    writes: Sequence[Written], reads: Sequence[Read], traffic: Traffic, *, in_real_time: bool
) -> Iterator[tuple[str, dict[str, Any]]]:
    """The anomalies of one partition, as (kind, case)."""
    seen = dict[int, Value]()
    yield from two_values(writes, reads, seen)
    yield from missing(writes, reads, seen, traffic)
    yield from foreign(writes, reads, traffic)
    yield from uncommitted(writes, reads, traffic)
    yield from doubled(writes, seen)
    yield from (reordered if in_real_time else reordered_in_process)(stored(writes, seen))


def two_values(writes: Sequence[Written], reads: Sequence[Read], seen: dict[int, Value]) -> Iterator[Any]:
    """Offsets at which two different values were read or acknowledged. Fills `seen`."""
    for read in reads:
        for offset, value in read.records:
            if seen.setdefault(offset, value) != value:
                what = f"offset {offset} of partition {read.partition} held record {seen[offset]}, then record {value}"
                yield "other-value", {"operation": read.place, "what": what}
    acknowledged = dict[int, Value]()  # at the offsets that nobody read
    for write in writes:
        if not write.is_kept:
            continue
        for offset, value in with_offsets(write):
            other = seen[offset] if offset in seen else acknowledged.setdefault(offset, value)
            if other != value:
                how = f"a read returned record {other} there" if offset in seen else f"so was record {other}"
                what = f"{describe_record(write, value, offset)}, but {how}"
                yield "other-value", {"operation": write.place, "what": what}


def foreign(writes: Sequence[Written], reads: Sequence[Read], traffic: Traffic) -> Iterator[Any]:
    """Records that were never written, or whose write was refused or aborted."""
    not_failed = [write for write in writes if write.operation.outcome != "fail"]
    maybe_written = {value for write in not_failed for value in write.values}
    committed = {value for write in not_failed if write.transaction not in traffic.aborted for value in write.values}
    tried = {value for write in writes for value in write.values}
    for read in reads:
        allowed = committed if read.only_committed else maybe_written
        for offset, value in read.records:
            if value not in allowed:
                whose = "whose transaction was aborted" if value in maybe_written else "whose write had failed"
                where = f"{named(read.operation, read.place)} returned record {value} at offset {offset}"
                why = whose if value in tried else "which nobody wrote there"
                what = f"{where} of partition {read.partition}, {why}"
                yield "G1a" if value in tried else "phantom", {"operation": read.place, "what": what}


def uncommitted(writes: Sequence[Written], reads: Sequence[Read], traffic: Traffic) -> Iterator[Any]:
    """Records that a reader of committed records got before their transaction's commit began.

    They are recognised by their offsets, because the next transaction often writes the values of an aborted one again.
    """
    in_transactions = [write for write in writes if write.transaction is not None]
    owners = {record: write.transaction for write in in_transactions if write.is_kept for record in with_offsets(write)}
    if not owners:
        return
    not_aborted = {value for write in writes if write.transaction not in traffic.aborted for value in write.values}
    for read in reads:
        if not read.only_committed:
            continue
        for offset, value in read.records:
            owner = owners.get((offset, value))
            if owner is None or traffic.committing_ns.get(owner, inf) <= (read.operation.return_ns or 0):
                continue
            if value in not_aborted:  # else `foreign` reports it
                kind, why = ("G1a", "was aborted") if owner in traffic.aborted else ("precommitted-read", "was open")
                what = f"{named(read.operation, read.place)} returned record {value} at offset {offset} of partition "
                yield kind, {"operation": read.place, "what": f"{what}{read.partition}, whose transaction {why}"}


def doubled(writes: Sequence[Written], seen: Mapping[int, Value]) -> Iterator[Any]:
    """Values that were read or acknowledged at more offsets than they were written."""
    unread = {
        (offset, value)
        for write in writes
        if write.is_kept and write.first is not None
        for offset, value in enumerate(write.values, write.first)
        if offset not in seen or seen[offset] != value
    }
    if len({*seen.values(), *(value for _, value in unread)}) == len(seen) + len(unread):
        return
    offsets_of: dict[Value, list[int]] = defaultdict(list)
    for offset, value in (*seen.items(), *unread):
        offsets_of[value].append(offset)
    written: dict[Value, dict[Name, int]] = defaultdict(dict)  # how often each batch holds a value
    sent_at: dict[Value, list[int]] = defaultdict(list)  # indexes in the history
    for write in writes:
        if write.operation.outcome == "fail":
            continue
        for value, times in Counter(write.values).items():
            written[value][write.name] = times
            sent_at[value].append(write.place)
    several = [(sorted(offsets), value) for value, offsets in offsets_of.items() if len(offsets) > 1]
    for offsets, value in sorted(several, key=lambda pair: (pair[0], repr(pair[1]))):
        batches = written[value]
        if len(offsets) > sum(batches.values()):
            what = f"record {value} is stored at offsets {', '.join(map(str, offsets))}"
            has_numbers = all(len(name) > 1 for name in batches)
            about = {"operations": sent_at[value], "values": (value,)}
            yield ("doubled" if has_numbers else "copied"), {"offsets": offsets, "what": what, "about": about}


def messages_of(run: Recording) -> Verdict:
    """`messages` for a log service in a run. A transaction also counts as aborted if its producer considers it so."""
    traffic = calls_of(with_doubts(run, lambda operation: operation.function == "append").history)
    if traffic.committing_ns:
        traffic = traffic._replace(aborted=traffic.aborted | aborted_by_producers(run))
    return judge(traffic, by_partition(traffic), history=run.history)


MESSAGES = Checker(
    "messages",
    messages,
    messages_of,
    models=("log",),
    bytes_an_operation=5_000,
    finds=("lost-write", "phantom-element", "duplicate-delivery", "writes-reordered", "foreign-value"),
    properties=("one sequence for each partition",),
    any_order=True,
)
