"""Whether the clients of real servers work. Any checker passes a history in which no outcome is known."""

from collections import defaultdict

from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.checkers.violation import Violation
from splitbrain.experiments.recording import Recording

ENOUGH = 3  # operations without a fault; fewer may have timed out by chance


def clients_verdict(recording: Recording) -> Verdict | None:
    """Unknown if no operation has a known outcome, or none of a function that was also called before any fault."""
    known: set[tuple[str, str]] = set()
    unknown: dict[tuple[str, str], list[Operation]] = defaultdict(list)
    for operation in recording.history:
        if operation.outcome != "info":
            known.add((operation.workload, operation.function))
        elif operation.ended_ns is not None:
            unknown[operation.workload, operation.function].append(operation)
    first_fault_ns = min((fault.injected_ns for fault in recording.faults), default=recording.end_ns)
    for called, operations in unknown.items():
        before_faults = sum((operation.ended_ns or 0) <= first_fault_ns for operation in operations)
        if not known or (called not in known and before_faults >= ENOUGH):
            reason = _reason(operations, recording)
            violation = Violation(property="outcomes are known", text=reason, time_ns=operations[0].invoke_ns)
            return Verdict(valid="unknown", checked=len(operations), reason=reason, violations=(violation,))
    return None


def _reason(operations: list[Operation], recording: Recording) -> str:
    first = operations[0]
    remedy = f"see the client's errors in logs/{recording.topology.name(first.node)}.log of the run's folder"
    return (
        f"no {first.function} has a known outcome: the first of {len(operations):,} ended with {first.error}; {remedy}"
    )
