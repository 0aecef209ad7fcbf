"""Finds the nodes on which a fault of the disk met no write or sync, for every kind of system."""

from bisect import bisect_left, bisect_right
from collections import defaultdict

from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import DiskCallAffected
from splitbrain.experiments.measure.recording.recording import Recording, of_kinds


def unaffected_nodes(run: Recording) -> dict[int, tuple[NodeId, ...]]:
    """By the number of each injection that acts on disk calls, those of its nodes of which it affected none."""
    faults = [fault for fault in run.faults if fault.is_on_disk_calls]
    if not faults:
        return {}
    calls_ns: dict[tuple[str, NodeId], list[int]] = defaultdict(list)
    for observed in of_kinds(run.events, DiskCallAffected):
        assert isinstance(observed.event, DiskCallAffected)
        calls_ns[observed.event.fault, observed.node].append(observed.time_ns)
    unaffected = {}
    for fault in faults:
        begin_ns, end_ns = fault.earliest_ns - run.clock_bound_ns, run.fault_end_ns(fault) + run.clock_bound_ns
        unaffected[fault.number] = tuple(
            node for node in fault.nodes if not _has_any(calls_ns[fault.fault, node], begin_ns, end_ns)
        )
    return unaffected


def _has_any(times_ns: list[int], begin_ns: int, end_ns: int) -> bool:
    return bisect_left(times_ns, begin_ns) < bisect_right(times_ns, end_ns)
