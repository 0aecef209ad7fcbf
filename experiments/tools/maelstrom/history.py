"""history.edn and history.txt: the operations of clients and of the nemesis, as Jepsen writes them."""

from collections.abc import Iterator
from heapq import merge
from operator import itemgetter

from splitbrain.experiments.measure.formats.writing import edn, timed_events
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_servers
from splitbrain.experiments.measure.recording.programs import server_names

NEMESIS_FUNCTIONS = {
    "partition": ("start-partition", "stop-partition"),
    "kill": ("kill", "start"),
    "pause": ("pause", "resume"),
}


def history_events(run: Recording) -> Iterator[dict[str, str]]:
    """Each event in order of time, with its values in EDN. `operation` is the number that verdicts use."""
    servers, final = server_names(run), final_servers(run)

    def of_clients() -> Iterator[tuple[int, dict[str, str]]]:
        for time_ns, number, fields in timed_events(run.history, final):
            fields.pop("server", None)  # Jepsen has `node` for it
            yield time_ns, fields | {"node": edn(servers.get(int(fields["process"]))), "operation": str(number)}

    events = merge(sorted(_nemesis_events(run), key=itemgetter(0)), of_clients(), key=itemgetter(0))
    return ({"index": str(index), **fields} for index, (_, fields) in enumerate(events))


def _nemesis_events(run: Recording) -> Iterator[tuple[int, dict[str, str]]]:
    for fault in run.faults:
        for function, time_ns in zip(NEMESIS_FUNCTIONS[fault.fault], (fault.injected_ns, fault.healed_ns), strict=True):
            if time_ns is not None:
                fields = {"process": ":nemesis", "type": ":info", "f": f":{function}", "value": edn(fault.detail)}
                yield time_ns, fields | {"time": str(time_ns)}


def text_row(event: dict[str, str]) -> str:
    """An event as a row of history.txt."""
    return "\t".join(event[name] for name in ("process", "type", "f", "value", "error") if name in event)
