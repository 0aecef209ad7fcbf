"""Checks that programs replicate their transactions at all. The weak isolation levels don't require it."""

from collections.abc import Iterator, Mapping
from typing import Any, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.final_reads import why_not_begun, why_unfinished
from splitbrain.experiments.measure.checkers.transactions.runs import PROGRAM_MODELS
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.measure.recording.programs import server_names

METHOD = "the server of each value that was read"

Write: TypeAlias = tuple[Any, Any]  # key, value


def replicated(run: Recording) -> Verdict:
    """Every program shows some value that was written at another server.

    Servers that never talk are read committed, and Maelstrom passes them. Here a server fails if none of its reads
    returns a value of another server, and its final read lacks one that another server's final read has. Servers need
    not agree, and may miss some writes.

    Returns: unknown without final reads, or if that of a server which has shown no such value did not succeed.
    """
    reads, servers = final_reads(run), server_names(run)
    if not reads:
        return verdict_of({}, checked=0, method=METHOD, unknown=why_not_begun(run) or "the run has no final reads")
    origins = {write: servers.get(txn.process) for txn in run.history for write in _writes(txn)}
    isolated = {servers[read.process] for _, read in reads} - _receivers(run, servers, origins)
    kept = {write: index for index, read in reads for write in _shown(read) if write in origins}
    cases = []
    for index, read in reads:
        server = servers[read.process]
        missing = next((write for write in kept if origins[write] != server), None)
        if missing and server in isolated and read.outcome == "ok":
            what = f"{server} never shows a write of another server: at {read.invoke_ns / 1e9:.3f} s it still lacks "
            what += f"the {missing[1]} that {origins[missing]} wrote to key {missing[0]}"
            cases.append({"operations": [kept[missing], index], "what": what, "about": {"nodes": (server,)}})
    unknown = why_unfinished(run, reads) if isolated else ""
    anomalies = {"not-replicated": cases}
    return verdict_of(anomalies, history=run.history, checked=len(reads), method=METHOD, unknown=unknown)


def _receivers(run: Recording, servers: Mapping[int, str], origins: Mapping[Write, str | None]) -> set[str]:
    """The servers that have shown a write of another."""
    receivers = set()
    for txn in run.history:
        server = servers.get(txn.process)
        if server and any(origins.get(write, server) != server for write in _shown(txn)):
            receivers.add(server)
    return receivers


def _writes(txn: Operation) -> Iterator[Write]:
    steps: Any = txn.value
    return ((key, value) for function, key, value in steps if function != "r")


def _shown(txn: Operation) -> Iterator[Write]:
    """The writes that a transaction has read: the value of a register, or each item of a list."""
    steps: Any = txn.result or ()
    for function, key, value in steps:
        if function == "r":
            yield from ((key, item) for item in (value if isinstance(value, tuple) else (value,)))


REPLICATED = Checker(
    "replicated",
    replicated,
    replicated,
    models=PROGRAM_MODELS,
    bytes_an_operation=500,
    reads_the_end=True,
    needs_final_reads=True,
    compares_servers=True,
)
