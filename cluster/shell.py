"""The fault primitives that run shell commands on real servers, and restart the servers that these have stopped.

A fabric passes each `RunShell` to `Container.execute`, and answers it with a `ShellEnded`. For a node that is down it
starts a container without the server, and the node's restart waits for that.
"""

import inspect
import shlex
from collections.abc import Callable
from itertools import count

from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.real.container import RunShell
from splitbrain.actors.real.events import ProcessExited, ProcessRestarted, ShellEnded, ShellStarted, StopAllowed
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.control import Control
from splitbrain.cluster.journal import DiskFailed, NodeStopped
from splitbrain.cluster.processes import file_damage

OBSERVED = (ShellEnded, ProcessExited, ProcessRestarted, NodeStopped, DiskFailed)
DAMAGE_TIMEOUT_NS = 60 * SECOND
CONTAINER_START_NS = 10 * SECOND  # at most, on a busy machine


class Shell:
    """Knows which commands are open, and which servers have exited."""

    def __init__(self, control: Control, publish: Callable[[NodeId, Event], None]) -> None:
        self._control, self._publish = control, publish
        self._stopped_by_disk: set[NodeId] = set()  # the servers that have exited after an error of their disk
        self._numbers = count(1)
        self._deadlines_ns: dict[int, int] = {}  # of the open commands, by number; a lost host never answers
        self._exited: set[NodeId] = set()
        self._to_restart: set[NodeId] = set()

    def run(
        self,
        nodes: tuple[NodeId, ...],
        command: str,
        *,
        timeout_ns: int,
        may_fail: bool,
        may_stop: tuple[NodeId, ...] = (),
        stop_within_ns: int = 0,
    ) -> None:
        """Start a command on each node, after that node's earlier ones.

        Args:
            may_stop: the servers that it may stop. Those that exit stay down until `restart_exited`.
        """
        numbers = tuple(next(self._numbers) for _ in nodes)
        self._to_restart -= set(may_stop) - self._exited
        for node in may_stop:  # first, since a server may exit before the next command has started
            self._publish(node, StopAllowed(numbers, stop_within_ns))
        for node, number in zip(nodes, numbers, strict=True):
            self._start(node, ShellStarted(number, command, may_fail), command, timeout_ns)

    def damage(self, node: NodeId, damage: file_damage.FileDamage, *, may_fail: bool) -> None:
        """Damage the files of a node that is down. It is a command, so that a later loss of power sees its syncs."""
        command = f'exec "$PYTHON" -ISc {shlex.join([inspect.getsource(file_damage), repr(tuple(damage))])}'
        started = ShellStarted(next(self._numbers), f"{damage.how} {damage.pattern}", may_fail, is_damage=True)
        self._start(node, started, command, DAMAGE_TIMEOUT_NS)

    def restart_exited(self, nodes: tuple[NodeId, ...]) -> None:
        """Restart each of these servers once, when it has exited and no command is open. It may be slow to exit."""
        self._to_restart.update(nodes)
        self._restart()

    def restart_after_disk_error(self, nodes: tuple[NodeId, ...]) -> None:
        """Restart those of these servers that have exited after an error of their disk, and whose disk works again."""
        impairments = {node: self._control.impairments(node) for node in self._stopped_by_disk.intersection(nodes)}
        if stopped := {node for node, now in impairments.items() if not (now.fsync_fails or now.no_appends)}:
            self._stopped_by_disk -= stopped
            start = self._control.crash(sorted(stopped))
            start()

    def is_busy(self) -> bool:
        """Whether any command is open."""
        return any(self._control.now_ns < deadline_ns for deadline_ns in self._deadlines_ns.values())

    def has_exited(self, node: NodeId) -> bool:
        return node in self._exited

    def awaits_restart(self, node: NodeId) -> bool:
        return node in self._exited and node in self._to_restart and self.is_busy()

    def observe(self, node: NodeId, event: Event) -> None:
        """Take note of an event, if it is one of `OBSERVED`."""
        if isinstance(event, ShellEnded):
            self._deadlines_ns.pop(event.number, None)
            self._restart()
        elif isinstance(event, ProcessExited):
            self._exited.add(node)
            self._restart()
        elif isinstance(event, NodeStopped | ProcessRestarted):
            self._exited.discard(node)
        elif isinstance(event, DiskFailed):
            self._stopped_by_disk.add(node)
            self.restart_after_disk_error((node,))  # it may be slower to exit than the fault to heal

    def _start(self, node: NodeId, started: ShellStarted, command: str, timeout_ns: int) -> None:
        begin_ns = max([self._control.now_ns + CONTAINER_START_NS, *self._deadlines_ns.values()])
        self._deadlines_ns[started.number] = begin_ns + timeout_ns
        self._publish(node, started)
        self._control.deliver((node,), RunShell(started.number, command, timeout_ns, has_network=not started.is_damage))

    def _restart(self) -> None:
        if (nodes := self._exited & self._to_restart) and not self.is_busy():
            self._exited -= nodes
            self._to_restart -= nodes
            start = self._control.crash(sorted(nodes))
            start()
