"""What a recorded run of programs says about its clients: their servers, and their share of the messages."""

from collections.abc import Iterable

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.actors.programs.client_events import AnswerIgnored, ProbeMessages, ProcessBound
from splitbrain.experiments.measure.recording.final_phase import final_servers
from splitbrain.experiments.measure.recording.recording import Recording, of_kinds

UNANSWERED = ("timed-out", "no-answer", "connection-refused", "connection-reset")
COMMIT = "commit_offsets"


def server_names(run: Recording) -> dict[int, str]:
    """Maps each client process that uses only one server to its name: those of programs, and those of final reads."""
    events = (observed.event for observed in of_kinds((run.whole or run).events, ProcessBound))
    servers = {event.process: event.server for event in events if isinstance(event, ProcessBound)}
    return {process: run.topology.name(server) for process, server in (servers | final_servers(run)).items()}


def protocol_error(operation: Operation) -> str:
    """An operation's error without its kind, such as `busy:`, which the program did not say."""
    return (operation.error or "").split(": ", 1)[-1]


def client_messages(run: Recording) -> int:
    """The number of requests and probes of clients, and of answers to them. Handshakes don't cross the network."""
    ignored = sum(1 for _ in of_kinds(run.events, AnswerIgnored))
    probes = sum(one.event.count for one in run.events if isinstance(one.event, ProbeMessages))
    return ignored + probes + sum(1 + (operation.error not in UNANSWERED) for operation in run.history)


def counted_operations(history: Iterable[Operation]) -> list[Operation]:
    """The operations as Maelstrom counts them: a commit of offsets is part of its poll, and decides its outcome."""
    counted: list[Operation] = []
    latest: dict[int, int] = {}  # process -> the index of its latest operation
    for operation in history:
        if operation.function != COMMIT:
            latest[operation.process] = len(counted)
            counted.append(operation)
        elif operation.outcome != "ok" and (poll := latest.get(operation.process)) is not None:
            counted[poll] = replace(counted[poll], outcome=operation.outcome, error=operation.error)
    return counted
