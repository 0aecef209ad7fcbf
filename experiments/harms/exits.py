"""The exits of servers that `restart` starts again. No check fails for them, and users may not notice them."""

from collections.abc import Callable, Iterator

from splitbrain.actors.real.events import ProcessExited
from splitbrain.cluster.processes.logs import fatal_line
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.recording.restarted_exits import restarted_exits
from splitbrain.experiments.store.harms import Exit


def exits_of(run: Recording, fault_at: Callable[[int], str]) -> Iterator[Exit]:
    """One for each server, status and step that it followed. Exits before the run are a part of the start."""
    for node, server in sorted(restarted_exits(run).items()):
        alike: dict[tuple[str, int], list[tuple[int, str]]] = {}
        for seen in server.exits:
            if seen.time_ns > 0 and isinstance(event := seen.event, ProcessExited):
                alike.setdefault((fault_at(seen.time_ns), event.status), []).append((seen.time_ns, event.log))
        for (fault, status), own in alike.items():
            (at_ns, log), name = own[0], run.topology.name(node)
            yield Exit(server=name, status=status, count=len(own), at_ms=at_ns / 1e6, line=fatal_line(log), fault=fault)
