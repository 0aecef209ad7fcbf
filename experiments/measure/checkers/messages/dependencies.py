"""Checks that a log's transactions have no dependency cycle: none reads from one that comes after it.

Offsets do not order transactions: a log takes each record as it comes, so two open transactions may write their
partitions in different orders. Such cycles of writes (G0) are no anomaly here, nor in Jepsen's test.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.anomalies import named
from splitbrain.experiments.measure.checkers.columns import columns_of
from splitbrain.experiments.measure.checkers.messages.polls import polls_in, steps_of
from splitbrain.experiments.measure.checkers.messages.traffic import Traffic, Written
from splitbrain.experiments.measure.checkers.transactions.cycles import Hop
from splitbrain.experiments.measure.checkers.transactions.graph import PROCESS, REALTIME, WR, edges
from splitbrain.experiments.measure.checkers.transactions.judging import cycles_of


def cycles(history: Sequence[Operation], traffic: Traffic) -> Iterator[tuple[str, dict[str, Any]]]:
    """Cycles of transactions, in which each precedes the next by a read or by time."""
    senders = _senders(traffic)
    reads_from = [
        (sender, read.place, (read.partition, value))
        for read in traffic.reads
        for _, value in read.records
        if (sender := senders.get((read.partition, value))) is not None
    ]
    source, target = (np.array([pair[side] for pair in reads_from], np.int64) for side in (0, 1))
    graph = edges(source, target, WR, np.arange(len(reads_from)))
    columns = columns_of(history)
    result = cycles_of(columns, (graph, len(columns)))
    for kind, of_kind in result.cycles.items():
        for cycle in of_kind:
            reasons = [_hop(hop, history, reads_from[hop.row][2]) for hop in cycle]
            operations = sorted({hop.source for hop in cycle})
            yield kind, {"operations": operations, "what": ", ".join(reasons[:-1]) + f", but {reasons[-1]}"}
    for kind, size in result.proven.items():
        if kind not in result.cycles:
            yield kind, {"what": f"{size:,} transactions contain such a cycle; the search for a short one gave up"}


def overtaking(traffic: Traffic) -> Iterator[tuple[str, dict[str, Any]]]:
    """Records stored before those of a transaction that their own transaction had already polled."""
    senders = _senders(traffic)
    sends = defaultdict[int, list[Written]](list)
    for write in traffic.writes:
        sends[write.place].append(write)
    for index in sorted(sends.keys() & {read.place for read in traffic.reads}):
        own, polled = iter(sends[index]), set[int | None]()
        for step in steps_of(sends[index][0].operation):
            if step[0] == "poll":
                polled.update(senders.get((key, value)) for key, records in polls_in(step) for _, value in records)
            elif step[0] == "send" and (write := next(own)).first is not None:
                earlier = (send for other in polled if other not in (None, index) for send in sends[other or 0])
                passed = [
                    send for send in earlier if send.partition == write.partition and (send.first or 0) > write.first
                ]
                if passed:
                    yield "G1c", _overtaken(write, min(passed, key=lambda send: send.name))


def _overtaken(write: Written, passed: Written) -> dict[str, Any]:
    what = f"{named(write.operation, write.place)} read from {named(passed.operation, passed.place)}, but the "
    what += (
        f"{write.values[0]} that it then sent precedes the other's {passed.values[0]} in partition {write.partition}"
    )
    return {"partition": write.partition, "operations": sorted((write.place, passed.place)), "what": what}


def _senders(traffic: Traffic) -> dict[tuple[str, Any], int | None]:
    """(partition, value) -> the index of the operation that sent it; None if several did."""
    senders = dict[tuple[str, Any], int | None]()
    for write in traffic.writes:
        record = write.partition, write.values[0]
        senders[record] = None if record in senders else write.place
    return senders


def _hop(hop: Hop, history: Sequence[Operation], record: tuple[str, Any]) -> str:
    """Why one operation comes before another."""
    source, target = (named(history[index], index) for index in (hop.source, hop.target))
    if hop.kind == REALTIME:
        return f"{source} had completed before {target} began"
    if hop.kind == PROCESS:
        return f"{source} came before {target}"
    return f"{target} read the {record[1]} that {source} sent to partition {record[0]}"
