"""The wait after a run's end for real servers that are still restarting, in real and in virtual time.

Nothing is recorded during the wait, so it changes no metric. Its outcome is recorded with the time of the run's end.
"""

from collections.abc import Callable

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.journal import RestartAwaited
from splitbrain.cluster.processes.start_order import system_of

UPDATE_EVERY_NS = 100 * MS  # the longest time between two calls of `update`


class RestartWait:
    """Gives each server `restart_within` from its restart, or from the end of the last fault if that is later."""

    def __init__(self, setup: Setup, restarts_ns: dict[NodeId, int], *, calm_since_ns: int) -> None:
        """Begin to wait.

        Args:
            restarts_ns: each server that is not ready at the run's end -> the time of its restart.
            calm_since_ns: see `Director.calm_since_ns`.
        """
        self.outcomes: dict[NodeId, RestartAwaited] = {}
        self.deadlines_ns = {  # of the servers that have no outcome yet
            node: max(restart_ns, calm_since_ns) + system_of(setup, node)[1].restart_within_ns
            for node, restart_ns in restarts_ns.items()
        }

    def update(self, now_ns: int, is_ready: Callable[[NodeId], bool]) -> None:
        """Stop waiting for the servers that are ready, or whose time is up."""
        for node, deadline_ns in list(self.deadlines_ns.items()):
            if (has_come_back := is_ready(node)) or now_ns >= deadline_ns:
                self.outcomes[node] = RestartAwaited(has_come_back)
                del self.deadlines_ns[node]

    def is_stuck(self, node: NodeId) -> bool:
        """Whether a server's time was up before it became ready."""
        return node in self.outcomes and not self.outcomes[node].is_ready
