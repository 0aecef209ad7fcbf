"""The exits of real servers that have the setting `restart`."""

from dataclasses import dataclass, field

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.events import ProcessExited, ProcessRestarted, RestartScheduled, ServerReady
from splitbrain.experiments.measure.recording import Observed, Recording, of_kinds


@dataclass
class RestartedExits:
    """Those of one server, and what came of them."""

    exits: list[Observed] = field(default_factory=list)  # each has a `ProcessExited`
    is_ready: bool = False  # whether it has become ready since the last of them
    restart_ns: int | None = None  # the time of its latest restart
    failed_restarts_ns: list[tuple[int, int]] = field(default_factory=list)  # the times of a restart and of its exit

    def add_exit(self, seen: Observed) -> None:
        """Status 0 ends a crash loop, unless another of its commands has failed since the same restart."""
        assert isinstance(seen.event, ProcessExited)
        self.exits.append(seen)
        self.is_ready = False
        if seen.event.status == 0:
            self.failed_restarts_ns = [times for times in self.failed_restarts_ns if times[0] == self.restart_ns]
        elif self.restart_ns is not None:
            self.failed_restarts_ns.append((self.restart_ns, seen.time_ns))

    def keeps_exiting(self, since_ns: int, end_ns: int) -> bool:
        """Whether it has failed after a restart in this period, and has not recovered.

        A server in a crash loop is ready for a part of each round. So it must also have outlasted those rounds.
        """
        uptimes_ns = [exit_ns - start_ns for start_ns, exit_ns in self.failed_restarts_ns if start_ns >= since_ns]
        if self.restart_ns is None or not uptimes_ns:
            return False
        return not self.is_ready or end_ns - self.restart_ns < 2 * max(uptimes_ns)


def restarted_exits(run: Recording) -> dict[NodeId, RestartedExits]:
    """By server, the exits after which a restart was scheduled."""
    servers: dict[NodeId, RestartedExits] = {}
    last_exits: dict[NodeId, Observed] = {}
    for seen in of_kinds(run.events, ProcessExited, RestartScheduled, ProcessRestarted, ServerReady):
        match seen.event:
            case ProcessExited():
                last_exits[seen.node] = seen
            case RestartScheduled():
                servers.setdefault(seen.node, RestartedExits()).add_exit(last_exits[seen.node])
            case ProcessRestarted() if seen.node in servers:
                servers[seen.node].restart_ns = seen.time_ns
            case ServerReady() if seen.node in servers:
                servers[seen.node].is_ready = True
    return servers
