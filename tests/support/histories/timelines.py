"""Recordings that are written out by hand, with all times in ms.

The warm-up ends at 1,000, clients stop sending at 11,000, and the recording ends at 12,000. So 10 s are measured.
Servers 0 and 1 are in the region `us` and server 2 is in `eu`. Each region has one client node.
"""

from msgspec.structs import replace
from support.histories import made

from splitbrain.actors.final_reads import FinalReadSent, FinalReadsLeft
from splitbrain.actors.settings import MS
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.measure.recording import Observed, Unsent
from splitbrain.experiments.measure.recording.recording import FinalRecord, HeldEvents

US, EU = 3, 4  # the client nodes
TOPOLOGY = Topology(("us", "us", "eu", "us", "eu"), 3)


def ok(due_ms, took_ms, function="read", *, late_ms=0, **fields):
    """An operation that is sent `late_ms` after it is due, and ends `took_ms` after that. Its client node is US."""
    return replace(made.operation(due_ms, took_ms, late_ms=late_ms, function=function, number=due_ms), **fields)


def fail(due_ms, took_ms, function="read", *, error="unavailable", **fields):
    return ok(due_ms, took_ms, function, outcome="fail", error=error, **fields)


def info(due_ms, took_ms, function="read", **fields):
    return ok(due_ms, took_ms, function, outcome="info", error="timed-out", return_ns=None, **fields)


def unsent(due_ms, node=US):
    return Unsent(node, due_ms * MS, "register")


def every_100_ms(*outages_ms, **fields):
    """Operations of 10 ms from 0 on. They fail if they are due in one of the half-open intervals (begin, end)."""
    operations = []
    for due_ms in range(0, 11_000, 100):
        if any(begin_ms <= due_ms < end_ms for begin_ms, end_ms in outages_ms):
            operations.append(fail(due_ms, 10, **fields))
        else:
            operations.append(ok(due_ms, 10, **fields))
    return operations


def fault(kind, at_ms, healed_ms, *, node=0):
    return replace(made.fault(at_ms, kind=kind, nodes=(node,), number=at_ms), healed_ns=healed_ms * MS, links=())


def observed(events):
    """The events of a recording, from rows of (time in ms, node, event) in any order."""
    in_order = sorted(events, key=lambda row: row[0])
    return HeldEvents(Observed(at_ms * MS, node, event) for at_ms, node, event in in_order)


def recording(history=(), *, events=(), model=None, topology=TOPOLOGY, **fields):
    """`model` is that of the only workload, and `fields` are those of `Recording`."""
    return made.recording(
        history,
        events=observed(events),
        models={"register": model} if model else {},
        topology=topology,
        warm_up_ns=1_000 * MS,
        duration_ns=11_000 * MS,
        end_ns=12_000 * MS,
        **fields,
    )


def with_final_reads(history=(), *, events=(), **fields):
    """A `recording` with a final phase. The operations that are due from 10,000 on are its reads, sent to server 0."""
    final = FinalRecord(healed_ns=8_500 * MS, wait_from_ns=9_500 * MS, reads_from_ns=10_000 * MS)
    reads = [read for read in history if read.intended_ns >= final.reads_from_ns]
    sent = [(10_000, US, FinalReadSent(read.process, 0)) for read in reads]
    planned = [(10_000, US, FinalReadsLeft(len(reads))), (10_000, EU, FinalReadsLeft(0))]
    return recording(history, events=[*events, *planned, *sent], final=final, **fields)


def final_metrics_of(history=(), **fields):
    """All metrics of `with_final_reads`."""
    return measure(with_final_reads(history, **fields))


def metrics_of(history=(), **fields):
    """All metrics of a `recording`, by name with labels."""
    return measure(recording(history, **fields))
