"""The checker `kafka` for the workload `kafka-log`, whose polls name the offsets at which they begin.

`experiments/measure/workloads/programs/kafka_log.py` describes the operations.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import chain
from typing import Any, TypeAlias

from splitbrain.actors.final_reads import FinalReadsLeft
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import LISTED, named
from splitbrain.experiments.measure.checkers.messages.dependencies import cycles
from splitbrain.experiments.measure.checkers.messages.log import by_partition, judge
from splitbrain.experiments.measure.checkers.messages.polls import KEYS
from splitbrain.experiments.measure.checkers.messages.traffic import Read, Traffic, Written, describe_record
from splitbrain.experiments.measure.checkers.program_words import with_servers
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.measure.recording.programs import server_names

Found: TypeAlias = Iterator[tuple[str, dict[str, Any]]]


def program_logs(run: Recording) -> Verdict:
    """The verdict on a run of `kafka-log`. With a final phase, some poll must return each acknowledged record."""
    history = list(run.history)
    traffic = _traffic(history)
    found = by_partition(traffic, in_real_time=False)
    for kind, case in chain(_repeated(traffic), _passed_by_offsets(history, traffic), cycles(history, traffic)):
        found.setdefault(kind, []).append(case)
    harmless, unknown = ["unseen"], ""
    if run.final is not None and "unseen" in found:
        if _has_finished(run) and (unseen := list(_unseen(run, traffic))):
            found["unseen"], harmless = unseen, []
        else:
            unknown = "the final polls did not reach all records; if the program is only slow, raise final.timeout"
    servers = server_names(run)
    for case in chain.from_iterable(cases[:LISTED] for cases in found.values()):
        case["what"] = _reworded(case["what"], servers)
    return judge(traffic, found, harmless=harmless, unknown=unknown, history=history)


def _reworded(what: str, servers: Mapping[int, str]) -> str:
    """A sentence with the server of each operation, and with keys: for Maelstrom's users, a partition is a fault."""
    return with_servers(what, servers).replace(" partition ", " key ")


def _traffic(history: Sequence[Operation]) -> Traffic:
    """The sends, and each poll as reads from the offsets that it requested to the last ones that it got."""
    writes, reads = list[Written](), list[Read]()
    for index, operation in enumerate(history):
        value: Any = operation.value
        result: Any = operation.result
        key, is_ok = operation.key, operation.outcome == "ok"
        if operation.function == "send":
            writes.append(
                Written(index, operation, key, (index, 0), KEYS, (value,), result, is_ok, None, operation.invoke_ns)
            )
        elif operation.function == "poll" and is_ok:
            requested = dict(value)
            for key, records in result:
                begin = requested.get(key, records[0][0])
                reads.append(Read(index, operation, key, begin, records[-1][0] + 1, records, only_committed=True))
    return Traffic(writes, reads, frozenset(), frozenset())


def _repeated(traffic: Traffic) -> Found:
    """Polls that return an offset below the one that they requested, or whose offsets do not rise."""
    for read in traffic.reads:
        before = None
        for offset, _ in read.records:
            if offset < read.begin if before is None else offset <= before:
                why = f"but requested offsets from {read.begin}" if before is None else f"after offset {before}"
                what = f"{named(read.operation, read.place)} returned offset {offset} of key {read.partition} {why}"
                yield "repeated", {"partition": read.partition, "operation": read.place, "what": what}
                break
            before = offset


def _passed_by_offsets(history: Sequence[Operation], traffic: Traffic) -> Found:
    """Committed offsets that would make a consumer skip a record beyond all commits.

    The protocol allows any lower offset, and none at all.
    """
    offsets, commits = defaultdict[str, list[int]](list), defaultdict[str, list[tuple[int, int]]](list)
    for write in traffic.writes:
        if write.first is not None:
            offsets[write.partition].append(write.first)
    for of_key in offsets.values():
        of_key.sort()
    for operation in history:
        value: Any = operation.value
        if operation.function != "commit_offsets":
            continue
        for key, offset in value:
            commits[key].append((operation.invoke_ns, max(offset, commits[key][-1][1]) if commits[key] else offset))
    for index, operation in enumerate(history):
        result: Any = operation.result
        if operation.function != "list_committed_offsets":
            continue
        for key, listed in result or ():
            begun = bisect_right(commits[key], operation.return_ns or 0, key=lambda commit: commit[0])
            highest = commits[key][begun - 1][1] if begun else -1
            following = bisect_right(offsets[key], highest)
            if following < len(offsets[key]) and offsets[key][following] < listed:
                committed = f"the highest commit was {highest}" if begun else "nothing was committed"
                what = f"{named(operation, index)} returned offset {listed} for key {key}, but {committed}"
                what += f", so a consumer would skip the record at offset {offsets[key][following]}"
                yield "committed-offset", {"partition": key, "operation": index, "what": what}


def _has_finished(run: Recording) -> bool:
    """Whether all client nodes have made all their final polls."""
    events = of_kinds(run.events, FinalReadsLeft)
    return {observed.node for observed in events if observed.event == FinalReadsLeft(0)} >= {*run.topology.clients}


def _unseen(run: Recording, traffic: Traffic) -> Iterator[dict[str, Any]]:
    """Acknowledged records that no poll returned, each with the last final poll that requested it in vain."""
    seen = {(read.partition, offset) for read in traffic.reads for offset, _ in read.records}
    last = dict[str, tuple[int, Operation, int]]()
    for index, poll in final_reads(run):
        value: Any = poll.value
        last.update((key, (index, poll, offset)) for key, offset in value if poll.outcome == "ok")
    for write in traffic.writes:
        if write.first is None or (write.partition, write.first) in seen or write.partition not in last:
            continue
        index, poll, begin = last[write.partition]
        if begin <= write.first:
            late_s = (poll.invoke_ns - (write.operation.return_ns or 0)) / 1e9
            what = f"{describe_record(write, write.values[0], write.first)}, but no poll returned it, not even "
            what += f"{named(poll, index)} from offset {begin}, {late_s:.1f} s later"
            yield {"partition": write.partition, "operations": [write.place, index], "what": what}
