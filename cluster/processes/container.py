"""A container as its host sees it. Closing it, or the host's death, ends all of its processes."""

import os
import select
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from signal import SIGTERM

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.addresses import node_at
from splitbrain.actors.real.agent_messages import Invocation, Mistake, Probed, ProbeFailed, Ready
from splitbrain.actors.real.connection import Connection
from splitbrain.actors.real.container import TERMINATE, ChangesOutside, Executed, Exited, Printed, Report, WriteRefused
from splitbrain.cluster.failures import ClientMistake, FabricError
from splitbrain.cluster.processes import exits, init, logs, terminate
from splitbrain.cluster.processes.channel import Channel
from splitbrain.cluster.processes.init import ContainerSpec, Execute, Signal
from splitbrain.cluster.processes.resets import Resetter
from splitbrain.cluster.processes.watched_lines import WatchedLines
from splitbrain.cluster.user_class import load_class
from splitbrain.cluster.user_payload import Payload

DESTINATION = slice(30, 34)  # the receiver's IP address in an Ethernet frame
PACKETS_PER_STEP = 64
EXIT_REPORT_S = 0.2  # the longest wait for the report of an exit that is under way
LARGEST_FRAME_BYTES = (1 << 16) + 14


def load_connection(path: str) -> type[Connection]:
    """The class at `path/to/file.py:ClassName` or `package.module:ClassName`. Raises NoSuchClass, ImportError."""
    module, _, name = path.rpartition(":")
    kind: type[Connection] = load_class(path) if module.endswith(".py") else getattr(import_module(module), name)
    return kind


def read_packets(device: int, nodes: int) -> list[tuple[NodeId, bytes]]:
    """The frames that wait at a device, each with its receiver. Those to none of the run's `nodes` are dropped."""
    packets = []
    with suppress(BlockingIOError):
        for _ in range(PACKETS_PER_STEP):
            data = os.read(device, LARGEST_FRAME_BYTES)
            if 0 <= (target := node_at(data[DESTINATION])) < nodes:
                packets.append((target, data))
    return packets


def write_packet(device: int, data: bytes) -> None:
    with suppress(OSError):  # a full queue, or a frame that a fault has truncated: the packet is lost
        os.write(device, data)


class LinuxContainer:
    """Implements `splitbrain.actors.real.container.Container`."""

    def __init__(
        self,
        spec: ContainerSpec,
        agent: Payload,
        *,
        log: Path,
        nodes: int,
        write: logs.Append = logs.append,
        log_patterns: tuple[str, ...] = (),
    ) -> None:
        """Start the container, without waiting for it.

        Args:
            agent: its `AgentSpec`.
            log: the file for the output of its commands. A server's probe and version get files beside it.
            write: appends to these files.
            nodes: the number of nodes in the run. Packets to other addresses are dropped.
            log_patterns: the lines of its commands to report.
        """
        self.name, self.log = spec.name, log
        self.stop_signal = SIGTERM if spec.image is None else spec.image.stop_signal
        self.device: int | None = None  # the descriptor of its packet socket, once that exists
        self.earlier_device: int | None = None  # of a killed incarnation, which refuses connections until then
        self.resetter: Resetter | None = None  # while a fault resets some of its connections
        self.on_exit: Callable[[Exited], bool] = lambda _: False  # returns whether it has handled a command's exit
        self.executing: set[int] = set()  # the numbers of its open commands
        self._running = len(spec.run)  # the server's commands that have not exited
        self._unreported = len(spec.run)  # the same, but exits that `on_exit` has handled count too
        self._alive: set[int] = set()  # their ids inside, until they are seen to exit
        self._has_sent_fin = False  # among the last packets, unless reports were taken since
        self._nodes = nodes
        self._write = write
        self._watched, self._printed = WatchedLines(log_patterns), list[Printed]()
        self.started_ns = time.monotonic_ns()
        self.has_answered = self.is_ready = self.has_exited = self.is_terminated = False
        self.probe_error = ""  # the latest, until it is ready
        self.output = logs.Output(log, self._on_output)
        self.agent_output = logs.Output(log.with_suffix(".probe.log") if spec.run else log, write)
        self.outputs = self.output, self.agent_output
        spec.folder.parent.mkdir(parents=True, exist_ok=True)
        if spec.is_wiped:
            init.wipe_request(spec).touch()
        (control, their_control), (calls, their_calls) = socket.socketpair(), socket.socketpair()
        with their_control, their_calls:
            descriptors = their_control.fileno(), their_calls.fileno()
            self._process = subprocess.Popen(
                [sys.executable, "-Pm", init.__name__, *map(str, descriptors)],
                stdin=subprocess.DEVNULL,
                stdout=self.output.writer,
                stderr=self.agent_output.writer,
                env=os.environ | {"PYTHONPATH": str(Path(__file__).parents[3])},
                pass_fds=descriptors,
                start_new_session=True,
            )
        for output in self.outputs:
            os.close(output.writer)
        self.pid = self._process.pid  # of the process that stays outside, in the container's network
        self.channels = self._init, self._agent = Channel(control), Channel(calls)
        self._init.send(spec)
        self._agent.send(agent)

    def timers(self) -> dict[int, str]:
        """Its descriptors, each with the timer of its actor that reads it."""
        timers = {end.fileno(): "reports" for end in (*self.channels, *self.outputs)}
        return timers if self.device is None else timers | {self.device: "packets"}

    def take_packets(self) -> list[tuple[NodeId, bytes]]:
        if self.device is None:
            return []
        packets = read_packets(self.device, self._nodes)
        self._has_sent_fin = any(exits.is_fin(frame) for _, frame in packets)
        return packets if self.resetter is None else self.resetter.filter(packets)

    def put_packet(self, data: bytes) -> None:
        if (device := self.device or self.earlier_device) is not None:
            write_packet(device, data)

    def take_reports(self) -> list[Report]:
        """The reports since the last call. Raises FabricError if the container or its agent has ended."""
        for output in self.outputs:
            output.copy()
        try:
            reports = [*self._agent.receive(wait=False), *self._take_init_reports(), *self._await_exits()]
        except EOFError:
            raise FabricError(f"the container of {self.name} has ended: {self.last_output()}") from None
        for report in reports:
            if isinstance(report, Mistake):
                raise ClientMistake(*report)
            if isinstance(report, ProbeFailed):
                self.probe_error = report.error
            elif isinstance(report, Probed):
                self.has_answered = True
            elif isinstance(report, Ready):
                self.is_ready = True
        if self._init.descriptors:
            self.device = self._init.descriptors.pop()
        printed, self._printed = self._printed, []
        return [*printed, *reports]

    def _on_output(self, log: Path, data: bytes) -> None:
        self._write(log, data)
        self._printed += self._watched.add(data)

    def _take_init_reports(self) -> Iterator[Report]:
        for value in self._init.receive(wait=False):
            if isinstance(value, str):
                self._write(self.log.with_suffix(".version"), value.encode())
            elif isinstance(value, set):
                self._alive = value
            elif isinstance(value, dict) and "path" in value:
                yield ChangesOutside(**value)
            elif isinstance(value, dict) and "refused" in value:
                yield WriteRefused(value["refused"])
            elif isinstance(value, dict):
                self.executing.discard(value["number"])
                yield Executed(**value)
            else:
                self._unreported -= 1
                exited = Exited(value[0], value[1], self.output.excerpt())
                if not self.on_exit(exited):
                    self.has_exited = True
                    self._running -= 1
                    yield exited

    def _await_exits(self) -> Iterator[Report]:
        """If an exit has closed a connection, its report must not come later than the packet."""
        has_sent_fin, self._has_sent_fin = self._has_sent_fin, False
        if has_sent_fin and (exiting := {one for one in self._alive if exits.is_exiting(self.pid, one)}):
            self._alive -= exiting
            while self._unreported > len(self._alive) and select.select([self._init], (), (), EXIT_REPORT_S)[0]:
                yield from self._take_init_reports()

    def invoke(self, invocation: Invocation) -> None:
        self._agent.send(invocation)

    def execute(self, number: int, command: str, timeout_s: float) -> None:
        self.executing.add(number)
        self._init.send(Execute(number, command, timeout_s))

    def terminate(self) -> None:
        self.is_terminated = True
        self.execute(TERMINATE, terminate.command(self.stop_signal), terminate.TIMEOUT_S)

    def is_running(self) -> bool:
        return self._running > 0

    def signal(self, number: int) -> None:
        """Signal all of its processes."""
        self._init.send(Signal(number))

    def last_output(self) -> str:
        """The last line that its agent or its process 1 has written, and the log's path."""
        return f"{self.agent_output.last_lines(1)} (see {self.agent_output.path})"

    def close(self) -> None:
        """Kill all of its processes, without waiting. The device goes first, so that no closing socket is heard."""
        if self.device is not None:
            os.close(self.device)
            self.device = None
        for end in (*self.channels, *self.outputs):
            end.close()
        threading.Thread(target=self._process.wait, daemon=True).start()

    def wait(self) -> None:
        """Wait until a closed container has no process left."""
        self._process.wait()
