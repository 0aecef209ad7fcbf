"""Refusals that are not definite in a recording with `copies_may_differ`.

Its services could refuse one copy of a duplicated request and carry out the other. Other recordings stay as they are.
"""

from collections.abc import Callable

from msgspec.structs import replace

from splitbrain.actors.errors import OVERLOADED
from splitbrain.actors.history import Operation
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.intervals import Intervals


def with_doubts(run: Recording, may_be_taken: Callable[[Operation], bool]) -> Recording:
    """The run with `fail` turned into `info` for operations that a fault may have duplicated.

    Args:
        may_be_taken: whether a copy of this refused operation could have been carried out.
    """
    if not run.copies_may_differ:
        return run
    faults = (fault for fault in run.faults if fault.traits.repeats_messages)
    duplicating = Intervals(faults, lambda fault: (fault.earliest_ns, run.fault_end_ns(fault)))

    def is_in_doubt(operation: Operation) -> bool:
        if operation.outcome != "fail" or not may_be_taken(operation):
            return False
        return duplicating.overlap(operation.invoke_ns, operation.return_ns or 0)

    if not duplicating.items or not any(map(is_in_doubt, run.history)):
        return run
    history = [
        replace(operation, outcome="info", return_ns=None) if is_in_doubt(operation) else operation
        for operation in run.history
    ]
    return replace(run, history=history)


def with_forgotten_refusals(run: Recording) -> Recording:
    """The run with overload refusals before a crash made indefinite (see `with_doubts`).

    A server remembered these refusals only in memory, so after a crash it could accept a duplicate of the request.
    """
    if not run.copies_may_differ or not any(fault.traits.repeats_messages for fault in run.faults):
        return run
    topology = run.topology
    last_stop_ns = {
        topology.service_of(operation.node): operation.time_ns for operation in of_kinds(run.events, NodeStopped)
    }

    def is_forgotten(operation: Operation) -> bool:
        if operation.error != OVERLOADED:
            return False
        return operation.invoke_ns <= last_stop_ns.get(topology.focus or topology.service_of(operation.node), -1)

    return with_doubts(run, is_forgotten) if last_stop_ns else run
