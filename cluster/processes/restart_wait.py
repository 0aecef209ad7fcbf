"""The wait after a run's end for real servers that are still restarting, in real and in virtual time.

Nothing is recorded during the wait, so it changes no metric. Its outcome is recorded with the time of the run's end.
"""

from collections.abc import Callable, Iterable, Iterator

from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.real.container import Exited
from splitbrain.actors.real.events import ProcessExited
from splitbrain.actors.settings import MS
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.journal import NOBODY, CalmReached, RestartAwaited
from splitbrain.cluster.processes.start_order import system_of

UPDATE_EVERY_NS = 100 * MS  # the longest time between two calls of `update`


class RestartWait:
    """Follows the restarts of a run, and at its end gives each server that is not ready its `restart_within`.

    That time counts from the server's restart, or from `Director.calm_since_ns` if that is later. Of the restarts by
    the setting `restart`, only the first since the server was last ready counts, or a crash loop would never be late.
    """

    def __init__(self, setup: Setup, is_ready: Callable[[NodeId], bool]) -> None:
        """`is_ready` tells whether a server has become ready since its last start, and has not exited."""
        self.deadlines_ns: dict[NodeId, int] = {}  # of the awaited servers that have no outcome yet
        self._setup, self._is_ready = setup, is_ready
        self._restarts_ns: dict[NodeId, int] = {}  # the restart that counts; it may be still to come
        self._servers: set[NodeId] = set()  # those that `begin` was given
        self._calm_since_ns: int | None = None  # None until the wait begins
        self._has_come_back: dict[NodeId, bool] = {}
        self._final_exits: dict[NodeId, Exited] = {}  # during the wait

    def on_restart(self, node: NodeId, now_ns: int, *, is_by_step: bool) -> None:
        """Note that a step, or else the setting `restart`, has started a server again."""
        if is_by_step or node not in self._restarts_ns:
            self._restarts_ns[node] = now_ns

    def on_exit(self, node: NodeId, exited: Exited, now_ns: int) -> None:
        """Note an exit that no fault explains, before `is_ready` knows of it."""
        delay_ns, was_ready = system_of(self._setup, node)[1].restart_ns, self._is_ready(node)
        if delay_ns is None:
            self._restarts_ns.pop(node, None)
            if node in self._servers and node not in self._final_exits:
                self._final_exits[node] = exited
                self._settle(node, has_come_back=was_ready)
            return
        has_done_its_job = exited.status == 0
        if node in self.deadlines_ns and (was_ready or has_done_its_job):
            self._settle(node, has_come_back=True)
        if has_done_its_job:
            self._restarts_ns.pop(node, None)
        elif was_ready or node not in self._restarts_ns:
            self._restarts_ns[node] = now_ns + delay_ns

    def begin(self, servers: Iterable[NodeId], *, calm_since_ns: int) -> None:
        """Begin to wait for those of these servers that are still restarting."""
        self._servers, self._calm_since_ns = set(servers), calm_since_ns
        self.deadlines_ns = {
            node: max(restart_ns, calm_since_ns) + system_of(self._setup, node)[1].restart_within_ns
            for node, restart_ns in self._restarts_ns.items()
            if node in self._servers and not self._is_ready(node)
        }

    def update(self, now_ns: int) -> None:
        """Stop waiting for the servers that are ready, or whose time is up."""
        for node, deadline_ns in list(self.deadlines_ns.items()):
            if (is_ready := self._is_ready(node)) or now_ns >= deadline_ns:
                self._settle(node, has_come_back=is_ready)

    def _settle(self, node: NodeId, *, has_come_back: bool) -> None:
        self._has_come_back.setdefault(node, has_come_back)
        self.deadlines_ns.pop(node, None)

    def is_stuck(self, node: NodeId) -> bool:
        """Whether a server's time was up before it became ready or exited for good."""
        return self._has_come_back.get(node) is False and node not in self._final_exits

    def outcomes(self) -> Iterator[tuple[NodeId, Event]]:
        """The events to record after the wait; none if it never began."""
        if self._calm_since_ns is not None:
            yield NOBODY, CalmReached(self._calm_since_ns)
        for node, has_come_back in sorted(self._has_come_back.items()):
            yield node, RestartAwaited(has_come_back)
            if (exited := self._final_exits.get(node)) is not None:
                yield node, ProcessExited(exited.command, exited.status, exited.log)
