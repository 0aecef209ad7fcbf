"""Histories of Jepsen's and Maelstrom's kafka tests: see `polls.py` for their operations."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import chain, pairwise
from typing import Any

from splitbrain.actors.history import CallBegan, CallEnded, Operation
from splitbrain.actors.request_formats import Policy
from splitbrain.experiments.measure.checkers.anomalies import named
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.functions import refuse_unknown
from splitbrain.experiments.measure.checkers.linearizable.models import UnusableModel
from splitbrain.experiments.measure.checkers.messages.committed import COMMITS, LISTS, committed_offsets
from splitbrain.experiments.measure.checkers.messages.dependencies import cycles, overtaking
from splitbrain.experiments.measure.checkers.messages.log import HARMLESS, by_partition, judge
from splitbrain.experiments.measure.checkers.messages.polls import (
    ASSIGN,
    CRASH,
    STEPS,
    SUBSCRIBE,
    hides_polls,
    is_of_log_client,
    polls_of,
    sends_of,
    steps_of,
    taken_by,
    traffic_of,
)
from splitbrain.experiments.measure.checkers.messages.program_logs import program_logs
from splitbrain.experiments.measure.checkers.messages.shapes import refuse_misshapen
from splitbrain.experiments.measure.checkers.messages.traffic import Read, Traffic, policy_in, removes_records
from splitbrain.experiments.measure.checkers.messages.unpolled import unpolled
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording, of_kinds

OTHERS = (CRASH, "debug-topic-partitions")  # functions that neither send nor poll
KNOWN = (*((name,) for name in (*STEPS, ASSIGN, SUBSCRIBE)), COMMITS, LISTS, OTHERS)
KEEPS_ALL = Policy()


def kafka(history: Sequence[Operation], *, initial: Any = None, policy: Policy | None = KEEPS_ALL) -> Verdict:
    """Transactions of `send` and `poll` on a log's partitions: each partition is one sequence, for writers and readers.

    The check reports records that are lost (acknowledged but never polled, although a later offset was), skipped,
    duplicated, out of their sender's order, never sent, or sent by a failed transaction (`G1a`). No transaction may
    read what a later one sent (`G1c`), or what it sent itself. A committed offset must be listed later.

    Corner cases:

    A process continues where it stopped, and receives the records of a failed transaction again; only after `subscribe`
    may its position move at any time. The records of transactions may be interleaved.

    Records that a committed transaction of the system `log-client` polled are not delivered again: its group has
    consumed them. Other histories do not say whether offsets were committed with transactions, so there, as in Jepsen's
    test, this is not an anomaly.

    Sound, if each value is sent to a partition once, polls show only what was committed, and consumers without a
    committed offset begin at the first record. Complete for the offsets that were acknowledged or polled. Operations
    are those of Jepsen's and Maelstrom's kafka tests.

    Committing or listing offsets does not move a consumer, nor does an `assign` that keeps the partition. In an EDN
    file, a rebalance moves it within a transaction only if `:rebalance-log` names the partition. Unlike in Jepsen's
    checker, unseen records are no error, sends must keep their order across `assign` and `subscribe`, and write cycles
    (`G0`) are not listed.

    The workload `kafka-log` is checked against Maelstrom's protocol: a poll must begin at the offset that it requests,
    and a committed offset may be listed too low, but must not pass a record that was not committed. With a final phase,
    a record that no poll returns is an error (`unseen`).

    Args:
        policy: what the log may remove; None if that is not known.

    Returns: unknown if a record was never polled, but a poll of unknown outcome may have consumed it.
    """
    if initial:
        raise UnusableModel("kafka: a log is empty at first; leave --initial out")
    refuse_unknown(history, KNOWN, "kafka")
    refuse_misshapen(history)
    operations = list(history)  # a columnar history would rebuild its operations on every pass
    traffic = traffic_of(operations)._replace(policy=policy or KEEPS_ALL)
    gaps, unknown = _gaps(operations, traffic, is_policy_known=policy is not None)
    found = by_partition(traffic._replace(reads=traffic.reads + gaps), in_real_time=False)
    of_history = (taken_twice, own_reads, committed_offsets)
    for kind, case in chain(
        repeated_polls(traffic),
        overtaking(traffic),
        cycles(history, traffic),
        *(find(operations) for find in of_history),
    ):
        found.setdefault(kind, []).append(case)
    return judge(traffic, found, harmless=HARMLESS, unknown=unknown, history=operations)


def _gaps(history: Sequence[Operation], traffic: Traffic, *, is_policy_known: bool) -> tuple[list[Read], str]:
    """The gaps of `unpolled` that are certain losses, and why the others leave the verdict unknown.

    The log of a `log-client` is not read again at the end, so what its polls of unknown outcome may have consumed
    counts as `unseen`, like its last records.
    """
    if removes_records(traffic.policy):
        return [], ""
    is_group = any(is_of_log_client(read.operation) for read in traffic.reads[:1])
    gaps = list(unpolled(traffic, from_first_poll=is_group))
    hiding = (
        next(((index, operation) for index, operation in enumerate(history) if hides_polls(operation)), None)
        if gaps
        else None
    )
    certain = [gap for gap in gaps if hiding is None or (gap.operation.return_ns or 0) < hiding[1].invoke_ns]
    if certain and not is_policy_known:
        return [], f"{_never_polled(certain[0])}; record events, which show whether the log may have removed it"
    if hiding is None or is_group or len(certain) == len(gaps):
        return certain, ""
    why = f"{named(hiding[1], hiding[0])} has an unknown outcome, and may have consumed it"
    remedy = "read all partitions from the beginning at the end of the test"
    return certain, f"{_never_polled(next(gap for gap in gaps if gap not in certain))}, but {why}: {remedy}"


def _never_polled(gap: Read) -> str:
    return f"no poll shows offset {gap.begin} of partition {gap.partition}"


def _of_run(run: Recording) -> Verdict:
    """The verdict on a run, whose brokers name their policy in each answer to `leads`."""
    if "kafka-log" in run.models.values():
        return program_logs(run)
    processes = set[int]()
    for entry in of_kinds((run.whole or run).events, CallBegan, CallEnded):
        match entry.event:
            case CallBegan(process, function="leads"):
                processes.add(process)
            case CallEnded(process, outcome, leads) if process in processes:
                if outcome == "ok":
                    return kafka(run.history, policy=policy_in(leads))
                processes.remove(process)
    return kafka(run.history, policy=None if any(map(is_of_log_client, run.history)) else KEEPS_ALL)


def repeated_polls(traffic: Traffic) -> Iterator[tuple[str, dict[str, Any]]]:
    """Polls that return records which their process already got, or records out of offset order."""
    for read in traffic.reads:
        offsets = [read.begin - 1, *(offset for offset, _ in read.records)]
        for before, offset in pairwise(offsets):
            if offset <= before:
                where = f"shows offset {offset} of partition {read.partition} after {before}"
                what = f"{named(read.operation, read.place)} {where}"
                yield "repeated", {"partition": read.partition, "operation": read.place, "what": what}
                break


def taken_twice(history: Sequence[Operation]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Records that a group consumed in two committed transactions."""
    consumers = defaultdict[tuple[str, int], list[int]](list)
    for index, operation in enumerate(history):
        for record in taken_by(operation):
            consumers[record].append(index)
    for (partition, offset), indices in consumers.items():
        if len(indices) > 1:
            who = " and ".join(named(history[index], index) for index in indices)
            what = f"{who} were committed with offset {offset} of partition {partition}"
            yield "taken-twice", {"partition": partition, "operations": indices, "what": what}


def own_reads(history: Sequence[Operation]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Transactions that read what they sent themselves, before it was committed."""
    for index, operation in enumerate(history):
        sent = (
            {(partition, value) for partition, _, value in sends_of(operation)}
            if len(steps_of(operation)) > 1
            else set()
        )
        read = {(key, value) for key, records in polls_of(operation) for _, value in records} if sent else set()
        for partition, value in sorted(sent & read, key=str):
            what = f"{named(operation, index)} read the {value} that it sent to partition {partition} itself"
            yield "precommitted-read", {"partition": partition, "operation": index, "what": what}


FOUND = ("lost-write", "phantom-element", "duplicate-delivery", "non-monotonic-read", "writes-reordered", "G1a", "G1c")

KAFKA = Checker("kafka", kafka, _of_run, models=("kafka", "kafka-log"), reads_files=True, finds=FOUND, any_order=True)
