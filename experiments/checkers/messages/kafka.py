"""Histories of Jepsen's and Maelstrom's kafka tests: see `polls.py` for their operations."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import chain, pairwise
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.anomalies import named
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.columns import columns_of
from splitbrain.experiments.checkers.functions import refuse_unknown
from splitbrain.experiments.checkers.linearizable.models import UnusableModel
from splitbrain.experiments.checkers.messages.committed import COMMITS, LISTS, committed_offsets
from splitbrain.experiments.checkers.messages.log import HARMLESS, by_partition, judge
from splitbrain.experiments.checkers.messages.polls import (
    ASSIGN,
    STEPS,
    SUBSCRIBE,
    polls_of,
    sends_of,
    taken_by,
    traffic_of,
)
from splitbrain.experiments.checkers.messages.shapes import refuse_misshapen
from splitbrain.experiments.checkers.messages.traffic import Traffic
from splitbrain.experiments.checkers.transactions.cycles import Hop
from splitbrain.experiments.checkers.transactions.graph import PROCESS, REALTIME, WR, edges
from splitbrain.experiments.checkers.transactions.judging import cycles_of
from splitbrain.experiments.checkers.verdict import Verdict

OTHERS = ("crash", "debug-topic-partitions")  # functions that the checker ignores
KNOWN = (*((name,) for name in (*STEPS, ASSIGN, SUBSCRIBE)), COMMITS, LISTS, OTHERS)


def kafka(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """Transactions of `send` and `poll` on a log's partitions: each partition is one sequence, for writers and readers.

    A record can be lost (acknowledged but never polled, although a later offset was), skipped (only other readers got
    it), duplicated, never sent, or sent by a failed transaction (`G1a`). A process that picked its partitions with
    `assign` continues where it stopped; with `subscribe` its position may move at any time. Transactions take effect at
    one moment, so none reads what a later one sent (`G1c`), or what it sent itself. Their records may be interleaved. A
    committed offset must be listed later.

    Records that a committed transaction of the system `log-client` polled are not delivered again: its group has
    consumed them. Other histories do not say whether offsets were committed with transactions, so there, as in Jepsen's
    test, this is not an anomaly.

    Sound, if each value is sent to a partition once, and polls show only what was committed. Complete for the offsets
    that were polled. Operations are those of Jepsen's and Maelstrom's kafka tests.
    """
    if initial:
        raise UnusableModel("kafka: a log is empty at first; leave --initial out")
    refuse_unknown(history, KNOWN, "kafka")
    refuse_misshapen(history)
    traffic = traffic_of(history)
    found = defaultdict[str, list[dict[str, Any]]](list, by_partition(traffic, in_real_time=False))
    of_history = (taken_twice, own_reads, circles, committed_offsets)
    for kind, case in chain(back(traffic), *(judge_one(history) for judge_one in of_history)):
        found[kind].append(case)
    return judge(traffic, found, harmless=HARMLESS)


def back(traffic: Traffic) -> Iterator[tuple[str, dict[str, Any]]]:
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
    takers = defaultdict[tuple[str, int], list[int]](list)
    for place, one in enumerate(history):
        for record in taken_by(one):
            takers[record].append(place)
    for (partition, offset), places in takers.items():
        if len(places) > 1:
            who = " and ".join(named(history[place], place) for place in places)
            what = f"{who} were committed with offset {offset} of partition {partition}"
            yield "taken-twice", {"partition": partition, "operations": places, "what": what}


def own_reads(history: Sequence[Operation]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Transactions that read what they sent themselves, before it was committed."""
    for place, one in enumerate(history):
        sent = {(partition, value) for partition, _, value in sends_of(one)} if one.function == "txn" else set()
        read = {(partition, value) for partition, records in polls_of(one) if sent for _, value in records}
        for partition, value in sorted(sent & read, key=str):
            what = f"{named(one, place)} read the {value} that it sent to partition {partition} itself"
            yield "precommitted-read", {"partition": partition, "operation": place, "what": what}


def circles(history: Sequence[Operation]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Cycles of transactions, in which each precedes the next by a read or by time."""
    senders = defaultdict[tuple[str, Any], list[int]](list)
    for place, one in enumerate(history):
        for partition, _, value in sends_of(one):
            senders[partition, value].append(place)
    shown = [
        (senders[partition, value][0], place, (partition, value))
        for place, one in enumerate(history)
        for partition, records in polls_of(one)
        for _, value in records
        if len(senders.get((partition, value), ())) == 1
    ]
    source, target = (np.array([pair[side] for pair in shown], np.int64) for side in (0, 1))
    graph = edges(source, target, WR, np.arange(len(shown)))
    columns = columns_of(history)
    for kind, cycles in cycles_of(columns, (graph, len(columns))).cycles.items():
        for cycle in cycles:
            reasons = [_hop(hop, history, shown[hop.row][2]) for hop in cycle]
            operations = sorted({hop.source for hop in cycle})
            yield kind, {"operations": operations, "what": ", ".join(reasons[:-1]) + f", but {reasons[-1]}"}


def _hop(hop: Hop, history: Sequence[Operation], record: tuple[str, Any]) -> str:
    """Why one operation comes before another."""
    one, other = (named(history[place], place) for place in (hop.source, hop.target))
    if hop.kind == REALTIME:
        return f"{one} had completed before {other} began"
    if hop.kind == PROCESS:
        return f"{one} came before {other}"
    return f"{other} read the {record[1]} that {one} sent to partition {record[0]}"


FOUND = ("lost-write", "phantom-element", "duplicate-delivery", "non-monotonic-read", "writes-reordered", "G1a", "G1c")

KAFKA = Checker("kafka", kafka, models=("kafka",), bytes_an_operation=5_000, finds=FOUND)
