"""Each exit of a real server that nobody killed or stopped, whether or not `restart` or a fault excuses it.

This module also finds a common reason for such exits: a loss of power has dropped files of the server's first start.
"""

import os
import re
from collections.abc import Iterator
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.container import CLEAN_STATUSES
from splitbrain.actors.real.events import ExitedAfterError, FirstFilesLost, ProcessExited, ServerNotReady
from splitbrain.cluster.journal import NodeDraining, NodeStarted
from splitbrain.cluster.processes.logs import fatal_line
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.power_cuts import power_cut_ns
from splitbrain.experiments.measure.recording.restarted_exits import restarted_exits
from splitbrain.experiments.results.harms.evidence.evidence import SLACK_NS, Facts
from splitbrain.experiments.results.store.harms import NO_ROW, Exit, FirstStartLoss

MOST_NAMED_FILES = 10  # any further lost files are only counted


class _ExitKey(NamedTuple):
    """What the exits that are counted together have in common."""

    node: NodeId
    is_before_run: bool
    has_restart: bool
    fault: str  # the name of the step that they followed
    row: int
    status: int


def exits_of(recording: Recording, facts: Facts) -> Iterator[Exit]:
    """An `Exit` for each server, status and step that it followed. Those before the run are counted apart."""
    alike: dict[_ExitKey, list[Exit]] = {}
    draining: set[NodeId] = set()  # the servers in a planned stop
    restarted = {(seen.node, seen.time_ns) for server in restarted_exits(recording).values() for seen in server.exits}
    for seen in of_kinds(recording.events, ProcessExited, ExitedAfterError, NodeDraining, NodeStarted):
        match seen.event:
            case NodeDraining():
                draining.add(seen.node)
            case NodeStarted():
                draining.discard(seen.node)
            case ExitedAfterError(status=status) if seen.node in draining and status in CLEAN_STATUSES:
                pass  # a planned stop during a fault of the disk
            case ProcessExited(status=status, log=log) | ExitedAfterError(status=status, log=log):
                fault, row = _step_before(facts, seen.time_ns) if seen.time_ns > 0 else ("", NO_ROW)
                server_exit = Exit(
                    server=recording.topology.name(seen.node),
                    status=status,
                    count=1,
                    at_ms=seen.time_ns / 1e6,
                    line=fatal_line(log),
                    fault=fault,
                    row=row,
                    has_restart=(seen.node, seen.time_ns) in restarted,
                )
                key = _ExitKey(seen.node, server_exit.is_before_run, server_exit.has_restart, fault, row, status)
                alike.setdefault(key, []).append(server_exit)
    for key in sorted(alike, key=lambda key: key.node):
        yield replace(alike[key][0], count=len(alike[key]))


def first_start_losses(recording: Recording, facts: Facts) -> Iterator[FirstStartLoss]:
    """Each loss of the files of a first start, in the row of its loss of power."""
    for seen in of_kinds(recording.events, FirstFilesLost):
        assert isinstance(seen.event, FirstFilesLost)
        _, row = _step_before(facts, power_cut_ns(recording, seen.node, seen.time_ns))
        log = _next_failure_log(recording, seen.node, seen.time_ns)
        # An event without paths has only the finished text.
        files = _named_files(seen.event.paths, log) or seen.event.files
        yield FirstStartLoss(server=recording.topology.name(seen.node), files=files, row=row)


def _step_before(facts: Facts, at_ns: int) -> tuple[str, int]:
    """The name and the row of the step that an event follows, or precedes by at most `SLACK_NS`."""
    felt_ns = at_ns + SLACK_NS
    if felt_ns < (facts.disturbed_ns or 0):
        return "", NO_ROW
    return facts.fault_before(felt_ns), facts.turns.row_at(felt_ns)


def _next_failure_log(recording: Recording, node: NodeId, since_ns: int) -> str:
    """The last output of a server when it next exited or was not ready; "" if it did neither."""
    for seen in of_kinds(recording.events, ProcessExited, ServerNotReady):
        if seen.node == node and seen.time_ns >= since_ns and isinstance(seen.event, ProcessExited | ServerNotReady):
            return seen.event.log
    return ""


def _named_files(paths: tuple[str, ...], log: str) -> str:
    """A text such as "wal, a, b and 3 more". The files that the log mentions come first, as one may have been fatal."""
    words = {word.rstrip(".") for word in re.findall(r"[\w.+@-]+", log)}
    ordered = sorted(paths, key=lambda path: os.path.basename(path) not in words)
    more = f" and {len(ordered) - MOST_NAMED_FILES:,} more" if len(ordered) > MOST_NAMED_FILES else ""
    return ", ".join(ordered[:MOST_NAMED_FILES]) + more
