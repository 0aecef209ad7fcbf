"""Finds the requests of the workload `echo` that got no echo. Its clients compare those that did."""

from collections.abc import Iterator

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.intervals import Intervals
from splitbrain.experiments.measure.recording.programs import protocol_error, server_names

RECOVERY_NS = 5 * SECOND  # after a fault of a server, which may have to start again


def missing_echoes(run: Recording) -> Iterator[Violation]:
    """The requests that timed out or got an error, although no fault can have affected them."""

    def affected_ns(fault: FaultRecord) -> tuple[int, int]:
        return fault.earliest_ns, run.fault_end_ns(fault) + (0 if fault.traits.is_on_links else RECOVERY_NS)

    if "echo" not in run.models.values() or run.has_order:
        return
    faults, servers = Intervals(run.faults, affected_ns), server_names(run)
    for index, request in enumerate(run.history):
        if request.function != "echo" or request.outcome == "ok" or request.ended_ns is None:
            continue
        if request.process in servers and not faults.overlap(request.invoke_ns, request.ended_ns):
            server = servers[request.process]
            text = f"{server} did not echo {request.value!r}, sent at {request.invoke_ns / 1e9:.3f} s"
            text += f" ({protocol_error(request)}). Every request needs an echo_ok, with its msg_id as in_reply_to"
            yield Violation.of({index: request}, index, property="requests are echoed", text=text, nodes=(server,))
