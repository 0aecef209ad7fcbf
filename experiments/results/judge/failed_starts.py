"""Finds the real servers that did not start or did not come back. No longer run helps a step that waits for one."""

from collections.abc import Mapping
from typing import TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.events import (
    Answering,
    ProcessExited,
    ProcessRestarted,
    RestartScheduled,
    ServerNotReady,
    ServerReady,
)
from splitbrain.cluster.journal import NodeStarted, RestartAwaited
from splitbrain.experiments.measure.recording import Recording, of_kinds

NOT_BACK, EXITED = "did not come back from a restart", "had exited"
Stuck: TypeAlias = Mapping[NodeId, str]  # a server -> NOT_BACK or EXITED


def failed_start(run: Recording) -> str:
    """The reason why a run of real servers ended as it began, such as "n1 failed to start"; "" if it has begun."""
    failed = {observed.node for observed in of_kinds(run.events, ProcessExited, ServerNotReady)}
    if not failed or any(start.node in run.topology.clients for start in of_kinds(run.events, NodeStarted)):
        return ""
    return f"{run.topology.names(sorted(failed))} failed to start"


def stuck_servers(run: Recording) -> Stuck:
    """The servers that did not come back from their last restart, and those that have exited for good."""
    restarting: set[NodeId] = set()
    statuses: dict[NodeId, int] = {}  # of each server's last exit
    stuck: dict[NodeId, str] = {}
    starts, ends = (NodeStarted, ProcessRestarted, RestartScheduled), (ProcessExited, ServerNotReady)
    for observed in of_kinds(run.events, *starts, *ends, Answering, ServerReady, RestartAwaited):
        node = observed.node
        match observed.event:
            case NodeStarted(incarnation=incarnation) if incarnation:
                restarting.add(node)
                stuck.pop(node, None)
            case ProcessRestarted():
                restarting.add(node)
            case Answering() | ServerReady() | RestartAwaited(is_ready=True):
                restarting.discard(node)
                stuck.pop(node, None)
            case ProcessExited(status=status):
                statuses[node] = status
                stuck[node] = NOT_BACK if node in restarting else EXITED
            case RestartScheduled() if node not in restarting or statuses[node] == 0:
                stuck.pop(node, None)  # no restart has failed
            case ServerNotReady(is_restart=True):
                stuck[node] = NOT_BACK
    return stuck


def why_stuck(run: Recording, stuck: Stuck) -> str:
    """The reason for a step that has waited for these of `stuck_servers`."""
    reasons = []
    for what in (NOT_BACK, EXITED):
        if servers := sorted(node for node in stuck if stuck[node] == what):
            reasons.append(f"{run.topology.names(servers)} {what}")
    return ", and ".join(reasons)
