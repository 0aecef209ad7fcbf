"""The note on servers at which no final read succeeded. Most checks don't use those reads, and pass without them."""

from collections import Counter, defaultdict

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads, final_servers
from splitbrain.experiments.text.printable import one_line


def failed_final_reads_note(run: Recording) -> str:
    """`all 20 final reads at n3 failed (timed-out)`, with the commonest error; empty if there is no such server."""
    failed = _attempts_at_failing_servers(run)
    if not failed:
        return ""
    reads: set[tuple[object, ...]] = set()  # a read counts once, however often it was tried
    errors: Counter[str] = Counter()
    for server, attempts in failed.items():
        reads.update((server, read.node, read.function, read.key, repr(read.value)) for read in attempts)
        errors.update(read.error or "no response" for read in attempts if read.ended_ns is not None)
    subject = "the final read" if len(reads) == 1 else f"all {len(reads):,} final reads"
    error, _ = errors.most_common(1)[0]
    return f"{subject} at {run.topology.names(sorted(failed))} failed ({one_line(error)})"


def _attempts_at_failing_servers(run: Recording) -> dict[NodeId, list[Operation]]:
    """The attempts at each server where some have ended, and none has succeeded."""
    servers = final_servers(run)
    by_server: dict[NodeId, list[Operation]] = defaultdict(list)
    for _, read in final_reads(run):
        by_server[servers[read.process]].append(read)
    return {
        server: attempts
        for server, attempts in by_server.items()
        if all(read.outcome != "ok" for read in attempts) and any(read.ended_ns is not None for read in attempts)
    }
