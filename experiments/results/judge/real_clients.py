"""Whether the clients of real servers work. Any checker passes a history in which no outcome is known."""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterator
from typing import NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.actors.real.events import HttpReplied
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.final_phase import final_servers
from splitbrain.experiments.measure.recording.intervals import Intervals
from splitbrain.experiments.text.printable import one_line

ENOUGH = 3  # operations without a fault; fewer may have timed out by chance
RECOVERY_NS = 5 * SECOND  # errors up to this long after a heal may be due to the fault
RAISED = ("failed: ", "busy: failed: ")  # the errors of an exception; the second in a transaction before its commit


class _Problem(NamedTuple):
    text: str
    operations: list[Operation]


def clients_verdict(recording: Recording, over_http: Collection[str] = ()) -> Verdict | None:
    """Unknown if the clients' errors leave too little to check, and no fault explains them; else None.

    Args:
        over_http: the services whose `client` maps functions to HTTP requests.
    """
    if (problem := _never_known(recording) or _mostly_raised(recording, over_http)) is None:
        return None
    first, count = problem.operations[0], len(problem.operations)
    reason = f"{problem.text}: the first of {count:,} ended with {first.error}{_details(first, recording, over_http)}"
    violation = Violation(property="outcomes are known", text=reason, time_ns=first.invoke_ns)
    return Verdict(valid="unknown", checked=count, reason=reason, violations=(violation,))


def _never_known(recording: Recording) -> _Problem | None:
    """A problem if no operation has a known outcome, or none of a function that was also called before any fault."""
    known: set[tuple[str, str]] = set()
    unknown: dict[tuple[str, str], list[Operation]] = defaultdict(list)
    for operation in recording.history:
        if operation.outcome != "info" and operation.error != "connection-refused":
            known.add((operation.workload, operation.function))
        elif operation.ended_ns is not None:
            unknown[operation.workload, operation.function].append(operation)
    first_fault_ns = min((fault.injected_ns for fault in recording.faults), default=recording.end_ns)
    for (workload, function), operations in unknown.items():
        before_faults = sum((operation.ended_ns or 0) <= first_fault_ns for operation in operations)
        if not known or ((workload, function) not in known and before_faults >= ENOUGH):
            return _Problem(f"no {function} has a known outcome", operations)
    return None


def _mostly_raised(recording: Recording, over_http: Collection[str]) -> _Problem | None:
    """A problem if most calls of a function that no fault can have affected raised an exception."""
    faults = Intervals(recording.faults, lambda fault: (fault.earliest_ns, recording.fault_end_ns(fault) + RECOVERY_NS))
    calls = Counter[tuple[str, str]]()
    raised: dict[tuple[str, str], list[Operation]] = defaultdict(list)
    for operation in _calls(recording):
        if operation.ended_ns is not None and not faults.overlap(operation.invoke_ns, operation.ended_ns):
            calls[operation.workload, operation.function] += 1
            is_http_status = operation.server is not None and recording.topology.service_of(operation.node) in over_http
            if (operation.error or "").startswith(RAISED) and not is_http_status:
                raised[operation.workload, operation.function].append(operation)
    for (workload, function), operations in raised.items():
        call_count = calls[workload, function]
        if len(operations) >= ENOUGH and 2 * len(operations) > call_count:
            how = "failed" if recording.topology.service_of(operations[0].node) in over_http else "raised an exception"
            return _Problem(f"without any fault, most of the {call_count:,} calls of {function} {how}", operations)
    return None


def _calls(recording: Recording) -> Iterator[Operation]:
    """The operations, with each final read as its last attempt that ended.

    A final read is retried until it succeeds, so its failed attempts only measure how long the servers took to recover.
    """
    servers, last_attempts = final_servers(recording), {}
    for operation in recording.history:
        if operation.process not in servers:
            yield operation
        elif operation.ended_ns is not None:
            last_attempts[operation.workload, operation.function, operation.key, servers[operation.process]] = operation
    yield from last_attempts.values()


def _details(failed: Operation, recording: Recording, over_http: Collection[str]) -> str:
    """What the server said, or where to read more. A client logs only exceptions, so it may have no log."""
    for seen in of_kinds(recording.events, HttpReplied):
        match seen.event:
            case HttpReplied(function=failed.function, error=failed.error, body=body) if seen.node == failed.node:
                return f"; the server said: {one_line(body)}" if body else ""
    if recording.topology.service_of(failed.node) in over_http or not (failed.error or "").startswith(RAISED):
        return ""
    return f"; see the client's errors in logs/{recording.topology.name(failed.node)}.log of the run's folder"
