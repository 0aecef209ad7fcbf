"""The processes of a loop's nodes, in a run of programs."""

import signal
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING

from splitbrain.actors.message import NodeId
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.cluster.engine.drive import NEVER, DrivenNode
from splitbrain.cluster.fabric import Setup

if TYPE_CHECKING:
    from splitbrain.cluster.processes.failpoints import Failpoint, Hits
    from splitbrain.cluster.processes.logs import Append
    from splitbrain.cluster.processes.program import Child, FreeProcess, KeptFolder, SteppedProcess


class Programs:
    """Starts, pauses and ends the processes."""

    def __init__(self, setup: Setup) -> None:
        self.logs: Path | None = None  # the folder for their standard error; None: it is not kept
        self.append_log: Append | None = None  # by default to a local file
        # Of real servers in virtual time. Times are in ns of the run, and negative during the boot.
        self.on_log: Callable[[int, NodeId, str], None] | None = None  # gets each line of a server's output
        self.on_connection: Callable[[int, NodeId, str, NodeId, int], None] | None = None  # what happened, peer, port
        self.hashes: dict[str, str] = {}  # of the programs that they have executed, by path
        self.failpoints: dict[Failpoint, Hits] = {}  # that they have passed since time 0
        self.on_end: Callable[[], None] | None = None  # ends their containers
        self._setup = setup
        self._latest: dict[NodeId, Child] = {}
        self._kept: dict[NodeId, KeptFolder] = {}  # of nodes that are down after a kill
        self._free: dict[NodeId, FreeProcess] = {}  # those that run in real time
        self._stepped: dict[NodeId, tuple[DrivenNode, SteppedProcess]] = {}  # the others
        self._paused: set[NodeId] = set()

    def start(self, node: DrivenNode, actor: ProcessActor, now_ns: int) -> None:
        """Give an actor its process. Raises FabricError."""
        from splitbrain.cluster.processes import logs, program  # imported late: few runs need them

        topology, append = self._setup.topology, self.append_log or logs.append
        log = None if self.logs is None else self.logs / f"{topology.name(node.id)}.log"
        if log is not None and node.incarnation:
            append(log, logs.restart_line(now_ns))
        process = program.start_process(actor.launch(), log, append, kept=self._kept.pop(node.id, None))
        actor.process = self._latest[node.id] = process
        actor.client_settings = tuple(self._setup.actors[client].settings for client in topology.clients)
        if isinstance(process, program.FreeProcess):
            self._free[node.id] = process
        else:
            self._stepped[node.id] = node, process
        self._paused.discard(node.id)

    def keep_files(self, node: NodeId) -> None:
        """Let the next process of a node have the working folder of its present one, if it has one."""
        if node in self._latest and self._latest[node].is_alive:
            self._kept[node] = self._latest[node].keep_folder()

    def pause(self, node: NodeId) -> None:
        if node in self._free:
            self._paused.add(node)
            self._free[node].signal(signal.SIGSTOP)
        elif node in self._stepped:
            self._paused.add(node)
            driven, process = self._stepped[node]
            process.pause(driven.monotonic_ns())

    def resume(self, node: NodeId) -> None:
        if node in self._free:
            self._paused.discard(node)
            self._free[node].signal(signal.SIGCONT)
        elif node in self._paused:
            self._paused.discard(node)
            driven, process = self._stepped[node]
            # SIGCONT needs a step. It follows the mailbox, or overdue timers would always precede the messages.
            if process.is_alive and driven.timer_deadlines.get("wake", NEVER) > driven.world.now_ns:
                driven.set_timer("wake", 1)

    def pipes(self) -> dict[int, NodeId]:
        """The descriptors to poll, with their nodes: the output of each process that is running in real time."""
        return {
            descriptor: node
            for node, process in self._free.items()
            if process.is_alive and node not in self._paused
            for descriptor in (process.output, process.errors.fileno())
        }

    def outputs(self) -> list[int]:
        """The standard output of each process that was started in real time, and has not ended."""
        return [process.output for process in self._free.values() if process.is_alive]

    def end(self) -> None:
        """End all processes, and remove their files."""
        if (on_end := self.on_end) is not None:
            self.on_end = None
            on_end()
        for process in self._latest.values():
            process.kill()
        while self._kept:
            self._kept.popitem()[1].remove()
