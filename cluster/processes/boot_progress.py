"""What is known of servers before the run's clock begins, in real and in virtual time."""

from collections.abc import Callable

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.agent_messages import Probed, ProbeFailed, Ready
from splitbrain.actors.real.bootstrap import Bootstrap
from splitbrain.actors.real.container import ChangesOutside, Executed, Exited, Report, Restarted, WriteRefused
from splitbrain.actors.real.events import ServerNotReady
from splitbrain.actors.real.server import may_be_ready_without_role
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.processes.start_order import system_of

MOST_RESTARTS = 5  # of a server before the run, so that one that can never start fails soon


class BootProgress:
    """Keeps the servers' reports until their actors exist, and passes the ends of commands to their bootstraps."""

    def __init__(self, setup: Setup) -> None:
        self.reports: dict[NodeId, list[Report]] = {}  # the exits, the restarts and the latest role of each server
        self.outside: dict[NodeId, list[Report]] = {}  # the writes of each server outside its folder
        self.bootstraps: dict[NodeId, Bootstrap] = {}  # by the first server of each service that has one
        self.late: set[NodeId] = set()  # not ready in time; the run has failed even if they become ready now
        self.restarts_ns: dict[NodeId, int] = {}  # when each server that has exited starts again
        self.without_role: set[NodeId] = set()  # have replied to `role` with an error, which lets `bootstrap` run
        self.services_with_role: set[str] = set()  # those in which `role` has succeeded on any server
        self._role_errors: dict[NodeId, str] = {}  # the latest of each server
        self._has_final_exit = False
        self._setup = setup

    def on_start(self, node: NodeId) -> None:
        _, settings = system_of(self._setup, node)
        if settings.bootstrap and node == self._setup.topology.peers(node)[0]:
            self.bootstraps[node] = Bootstrap(settings.bootstrap, settings.ready_within_ns)

    def on_reports(self, node: NodeId, reports: list[Report], now_ns: int) -> None:
        for report in reports:
            if isinstance(report, Probed | Exited):
                kept = [earlier for earlier in self.reports.get(node, ()) if not isinstance(earlier, Probed)]
                self.reports[node] = [*kept, report]
                if isinstance(report, Exited):
                    self._on_exit(node, now_ns)
                else:
                    self._on_probed(node, report)
            elif isinstance(report, ProbeFailed) and report.is_reply:
                self.without_role.add(node)
            elif isinstance(report, Ready) and self._restarts(node):
                self.reports[node].append(report)
            elif isinstance(report, ChangesOutside):
                self.outside.setdefault(node, []).append(report)
            elif isinstance(report, WriteRefused):
                self.reports.setdefault(node, []).append(report)
            elif isinstance(report, Executed):
                self.bootstraps[node].on_executed(report, now_ns)

    def _on_probed(self, node: NodeId, probed: Probed) -> None:
        self._role_errors[node] = probed.error
        if probed.role is not None:
            self.services_with_role.add(self._setup.topology.service_of(node))

    def awaits_role(self, node: NodeId) -> bool:
        """Whether a server holds up the run even if it is ready, since `role` has not yet succeeded in its service.

        A wrong request would otherwise look like a cluster without a leader.
        """
        topology = self._setup.topology
        if node not in topology.servers or topology.service_of(node) in self.services_with_role:
            return False
        return may_be_ready_without_role(system_of(self._setup, node)[1])

    def _restarts(self, node: NodeId) -> int:
        return sum(isinstance(report, Restarted) for report in self.reports.get(node, ()))

    def _on_exit(self, node: NodeId, now_ns: int) -> None:
        restart_ns = system_of(self._setup, node)[1].restart_ns
        if restart_ns is None or node not in self._setup.topology.servers or self._restarts(node) >= MOST_RESTARTS:
            self._has_final_exit = True
        else:
            self.restarts_ns[node] = now_ns + restart_ns

    def restart_exited(self, now_ns: int, restart: Callable[[NodeId], bool]) -> None:
        """Restart the servers that are due. `restart` returns False if it must be tried again later."""
        for node, due_ns in list(self.restarts_ns.items()):
            if due_ns <= now_ns and restart(node):
                self.reports[node].append(Restarted())
                self.without_role.discard(node)
                del self.restarts_ns[node]

    def has_failed(self) -> bool:
        return self._has_final_exit or bool(self.late)

    def is_bootstrapped(self) -> bool:
        return all(bootstrap.is_done for bootstrap in self.bootstraps.values())

    def failed_bootstraps(self) -> list[NodeId]:
        return [node for node, bootstrap in self.bootstraps.items() if bootstrap.has_failed]

    def not_ready(
        self,
        node: NodeId,
        is_late: Callable[[int], bool],
        *,
        is_restart: bool,
        is_stuck: bool,
        log: str,
        probe_error: str,
    ) -> ServerNotReady | None:
        """The event for a server that is up at the run's end, if it has not become ready in time.

        Args:
            is_late: whether it is still starting after a time limit in ns.
            is_stuck: whether a `RestartWait` has given up on it.
            probe_error: "" if it is ready.
        """
        settings, is_restart = system_of(self._setup, node)[1], is_restart and node not in self.late
        limit_ns = settings.restart_within_ns if is_restart else settings.ready_within_ns
        if not (is_stuck or node in self.late or is_late(limit_ns)):
            return None
        if not probe_error and self.awaits_role(node) and (role_error := self._role_errors.get(node)):
            probe_error = f"an error: {role_error}; `role` must succeed on at least one server"
        bootstrap_error = self.bootstraps[node].error if node in self.bootstraps else ""
        return ServerNotReady(limit_ns, is_restart, log, probe_error, bootstrap_error)
