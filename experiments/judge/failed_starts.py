"""Finds the real servers that did not start or did not come back. No longer run helps a step that waits for one."""

from collections.abc import Iterable

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.events import ProcessExited, ProcessRestarted, RestartScheduled, ServerNotReady
from splitbrain.cluster.journal import NodeStarted
from splitbrain.experiments.recording import Recording, of_kinds


def failed_start(run: Recording) -> str:
    """The reason why a run of real servers ended as it began, such as "n1 failed to start"; "" if it has begun."""
    failed = {observed.node for observed in of_kinds(run.events, ProcessExited, ServerNotReady)}
    if not failed or any(start.node in run.topology.clients for start in of_kinds(run.events, NodeStarted)):
        return ""
    return f"{run.topology.names(sorted(failed))} failed to start"


def stuck_servers(run: Recording) -> set[NodeId]:
    """The servers whose last restart has failed: they are late at the run's end, or have exited for good."""
    restarted: set[NodeId] = set()
    stuck: set[NodeId] = set()
    kinds = NodeStarted, ProcessRestarted, RestartScheduled, ProcessExited, ServerNotReady
    for observed in of_kinds(run.events, *kinds):
        match observed.event:
            case NodeStarted(incarnation=0):
                pass
            case NodeStarted() | ProcessRestarted() | RestartScheduled():
                restarted.add(observed.node)
                stuck.discard(observed.node)
            case _ if observed.node in restarted:
                stuck.add(observed.node)
    return stuck


def why_stuck(run: Recording, servers: Iterable[NodeId]) -> str:
    """The reason for a step that has waited for some of `stuck_servers`."""
    return f"{run.topology.names(sorted(servers))} did not come back from a restart"
