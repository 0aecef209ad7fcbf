"""The coordinator: the Ray actor that drives a run from start to end, and runs its director (the chaos controller).

It owns the handles of all host actors, so they end when it does.
"""

import threading
import time
from collections import Counter, defaultdict
from collections.abc import Collection
from itertools import islice
from pathlib import Path
from typing import Any, NamedTuple

import msgspec
import ray
import zmq

from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster import shell
from splitbrain.cluster.director import Crashes, Director
from splitbrain.cluster.engine.progress_counter import COUNTED, ProgressCounter
from splitbrain.cluster.fabric import FabricError, Progress, Setup
from splitbrain.cluster.journal import NOBODY, Journal, NodeStarted, Traffic
from splitbrain.cluster.journal_reader import event_union
from splitbrain.cluster.processes import logs
from splitbrain.cluster.processes.node_files import write_servers
from splitbrain.cluster.processes.start_order import FAILED_START, initial_primaries, stages_of
from splitbrain.cluster.ray_fabric.coordination.control import START_EVENTS, LiveControl
from splitbrain.cluster.ray_fabric.coordination.fleet import CALL_TIMEOUT_S, Fleet
from splitbrain.cluster.ray_fabric.coordination.host_slot import HostSlot
from splitbrain.cluster.ray_fabric.coordination.losses import Losses
from splitbrain.cluster.ray_fabric.coordination.placement import survey
from splitbrain.cluster.ray_fabric.coordination.whole_journals import Sizes, written_sizes
from splitbrain.cluster.ray_fabric.hosts.event_forwarder import COPY_HEADER, EVENTS, LOG, WARNING, copied_path
from splitbrain.cluster.ray_fabric.hosts.handler_output import output_files
from splitbrain.cluster.ray_fabric.hosts.host import HostReport
from splitbrain.cluster.ray_fabric.hosts.host_plan import Home
from splitbrain.cluster.ray_fabric.load_factor import scaled_by_load
from splitbrain.cluster.ray_fabric.payload import unpack
from splitbrain.cluster.ray_fabric.socket import Inbox, Waker, allow_connections, new_keys
from splitbrain.cluster.start_time import wall_time_ns
from splitbrain.cluster.user_class import user_frame
from splitbrain.cluster.user_payload import Payload

HEAD_START_NS = 150_000_000  # from "all hosts are ready" to the start of the run
MEASURE_CLOCKS_EVERY_NS = 5_000_000_000
CONDUCTOR = "journal/conductor.msgpack"
COPIES_TIMEOUT_S = 5.0  # without a new chunk
FOLDERS_TIMEOUT_S = 15.0  # half of the time that the driver waits for `finish`
MOST_FRAMES = 500  # in one batch, so that a backlog does not delay the faults
POLL_EVERY_NS = 100_000_000  # how often to check for hosts that exited unexpectedly
OBSERVED: tuple[type[Event], ...] = (*COUNTED, *START_EVENTS, *shell.OBSERVED, NodeStarted)  # with any director


class Finish(NamedTuple):
    """The coordinator's final report."""

    messages: int  # delivered; excludes the last second of each killed host
    start_s: float  # from launching the first host to the start of the run
    memory_mb: float  # of all hosts
    lag_p99_ns: int  # of the slowest host
    notes: tuple[str, ...]
    machines: dict[str, tuple[str, ...]] = {}  # see `Layout`
    journals: Sizes = {}  # what the run's folder must have
    stuck: tuple[str, ...] = ()  # the handlers that have kept their hosts from ending
    machine_lag_share: float = 0.0  # of the run's time, on the host that had most
    outputs: tuple[str, ...] = ()  # the files in the run's folder with what handlers have printed


class RunCoordinator:
    """Starts the hosts of a setup and drives the run."""

    def __init__(
        self,
        what: Payload,
        folder: Path,
        *,
        apart: bool,
        has_driver: bool = True,
        machines: Collection[str] | None = None,
    ) -> None:
        setup: Setup
        director: Director
        setup, director = unpack(what)
        self.setup = setup
        self._director = director
        self._folder = folder
        keys = new_keys()
        self._layout = layout = survey(setup, machines)
        self._notes = list(layout.notes)
        home = Home(ray.util.get_node_ip_address(), ray.get_runtime_context().get_node_id(), apart, has_driver)
        self._inbox = Inbox(zmq.Context(), keys, layout.ip or home.ip)
        self._waker = Waker()
        self._tally = ProgressCounter(setup.topology, setup.duration_ns)
        watches = director.watches
        self._fleet = Fleet(
            setup,
            layout,
            folder=folder,
            keys=keys,
            home=home,
            sent=what.sent,
            observer=self._inbox.address,
            watched=None if watches is None else frozenset((*OBSERVED, *watches)),
            stops_nodes=not setup.has_containers,  # a container's processes are not those of its host
        )
        self._hosts = list(self._fleet.slots.values())
        self._control = LiveControl(setup, self._fleet, publish=self._publish, clock=self._now_ns)
        self._losses = Losses(setup, self._fleet, self._control, self._control.restarts.publish)
        self._lock = threading.RLock()  # guards the journal, the counter and the director
        self._over = threading.Event()
        self._stop_early = False
        self._warnings: tuple[str, ...] = ()
        self._delivered = 0  # messages, as far as hosts have reported
        self._copies: Counter[tuple[str, int, int]] = Counter()  # bytes received, by host, incarnation and kind of file
        self._ended_ns: int | None = None  # the run's end, once it only waits for restarts
        self._clock_ns = 0  # when to measure the clocks of other machines next
        union: Any = event_union([event for spec in setup.actors for event in spec.kind.events])
        self._decode = msgspec.msgpack.Decoder(list[tuple[int, int, union]]).decode

    # called by the driver

    def host_count(self) -> int:
        """How many hosts the run has."""
        return len(self._hosts)

    def layout_warnings(self) -> tuple[str, ...]:
        """What the user should know about the machines before the run begins."""
        return self._layout.warnings

    def prepare(self, patience_s: float) -> None:
        """Start all hosts and connect them to each other. `patience_s`: the timeout for starting a host."""
        allow_connections(len(self._hosts))
        self._prepare_ns = time.monotonic_ns()
        self._fleet.patience_s = patience_s
        self._fleet.start()
        crashes = self._director.crashes(self.setup.topology)
        if self.setup.host_loss == "restart":
            crashes += (Crashes(frozenset(self.setup.topology.servers), 1, 1, with_hosts=True),)
        self._fleet.start_spares(crashes)

    def stage(self) -> str:
        """What `prepare` or `boot` is waiting for."""
        return self._fleet.stage

    def boot(self) -> None:
        """Start the programs of real servers, and wait until they are ready. If one fails, the run ends as it begins.

        Raises: RayError, caused by FabricError if a container can't be created.
        """
        self._fleet.stage = "starting the servers"
        for stage in stages_of(self.setup):
            if not self._boot_stage(stage):
                self._fleet.send_to_all("abandon_boot")
                self._notes.append(FAILED_START)
                self._stop_early = True
                return

    def _boot_stage(self, stage: tuple[NodeId, ...]) -> bool:
        """Start these nodes and wait for them. Returns whether all became ready."""
        if primaries := initial_primaries(self.setup, stage):
            while (state := self._fleet.boot(primaries)) == "starting":
                self._observe()
            if state == "failed":
                return False
        while (state := self._fleet.boot(stage)) in ("starting", "answering"):
            if state == "answering":
                self._fleet.send_to_all("bootstrap")
            self._observe()
        return state != "failed"

    def begin(self) -> int:
        """Start the run, on all hosts at the same moment. Returns that moment's wall time."""
        self.origin_ns = self._fleet.begin(HEAD_START_NS)
        self._journal = Journal(self._folder / CONDUCTOR, host="conductor", origin_ns=self.origin_ns)
        self._control.await_start()
        threading.Thread(target=self._drive, name="coordinator", daemon=True).start()
        return wall_time_ns(self.origin_ns)

    def progress(self) -> tuple[Progress, bool, FabricError | None]:
        """The run's progress, whether it is over, and the reason if it failed."""
        with self._lock:
            now_ns = max(0, self._now_ns())  # the tally's time stops at the planned duration; that of metrics goes on
            told = self._director.tell(now_ns)
            progress = self._tally.progress(now_ns)
            overtime_ns = now_ns - progress.now_ns
            progress = msgspec.structs.replace(progress, told=told, warnings=self._warnings, overtime_ns=overtime_ns)
        return progress, self._over.is_set(), self._fleet.failure

    def finish(self) -> Finish:
        """End the run, early if need be: heal everything, close all journals, end all hosts."""
        self._stop_early, is_early = True, not self._over.is_set()
        self._waker.wake()
        self._over.wait(scaled_by_load(CALL_TIMEOUT_S))
        self._measure_clocks()
        endings = self._fleet.finish(is_early)
        self._await_copies(endings)
        self._losses.stop_silent_nodes(reported=endings)
        if self.setup.has_containers:
            self._fetch_folders(endings)
        journals = written_sizes(self._hosts, endings, self.setup.host_loss)
        self._fleet.end()
        self._journal.close()
        lag_ns = max((ending.machine_lag_ns for ending in endings.values()), default=0)
        return Finish(
            messages=self._delivered + sum(ending.traffic.delivered for ending in endings.values()),
            start_s=(self.origin_ns - self._prepare_ns) / 1e9,
            memory_mb=sum(ending.memory_bytes for ending in endings.values()) / 1e6,
            lag_p99_ns=max((ending.traffic.lag_p99_ns for ending in endings.values()), default=0),
            machine_lag_share=lag_ns / max(1, self._now_ns()),
            notes=(*self._notes, *self._losses.finish(), *self._control.restarts.notes()),
            machines=self._layout.machines,
            journals={CONDUCTOR: 0, **journals},
            stuck=tuple(ending.stuck for ending in endings.values() if ending.stuck),
            outputs=tuple(output_files(self._folder)),
        )

    def _await_copies(self, endings: dict[str, HostReport]) -> None:
        """Receive the rest of the remote hosts' files, since the originals are deleted when those hosts end."""
        sent = Counter[tuple[str, int, int]]()
        for slot in self._hosts:
            if slot.name in endings and slot.settled and slot.settled.clock:
                sent.update({(slot.name, slot.life, kind): size for kind, size in endings[slot.name].copied.items()})
        missing, deadline_s = None, 0.0
        while True:
            self._observe()
            before, missing = missing, sent - self._copies
            if missing != before:
                deadline_s = time.monotonic() + scaled_by_load(COPIES_TIMEOUT_S)
            if self._inbox.drained and (not missing or time.monotonic() > deadline_s):
                break
            self._waker.wait(self._inbox, 0.1)
        self._notes += [f"the logs of {name} did not arrive whole" for name, _, kind in missing if kind == LOG]

    def _fetch_folders(self, endings: dict[str, HostReport]) -> None:
        """Copy the folders of real servers from other machines, which delete them before the run has a verdict."""
        deadline_s, topology = time.monotonic() + FOLDERS_TIMEOUT_S, self.setup.topology
        slots = {node: self._fleet.slot_of[node] for node in topology.servers}
        calls = {node: slot.actor.read_folders.remote([node]) for node, slot in slots.items() if slot.name in endings}
        for node, call in calls.items():
            try:
                write_servers(self._folder, ray.get(call, timeout=max(0.0, deadline_s - time.monotonic())))
            except ray.exceptions.RayError:
                late = f"the folder of {topology.name(node)} did not arrive within {FOLDERS_TIMEOUT_S:g} s"
                self._notes.append(f"{late}; lower keep_files")

    # the run

    def _drive(self) -> None:
        try:
            self._director.begin(self._control, lambda event: self._control.restarts.publish(NOBODY, event))
            self._run_until(self.setup.duration_ns)
        except Exception as error:
            self._fleet.fail(_in_one_line(error))
        try:
            self._director.finish(self._now_ns())
            self._fleet.settle()  # the drain counts from when all nodes are up again
            while self._is_running() and self._is_healing():
                self._run_until(self._now_ns() + POLL_EVERY_NS)
            end_ns = self._now_ns() + self.setup.drain_ns + self._director.extra_drain_ns
            self._run_until(end_ns)
            if self.setup.has_containers and self._is_running():
                self._await_restarts()
        except Exception as error:
            self._fleet.fail(_in_one_line(error))
        self._over.set()

    def _await_restarts(self) -> None:
        """After the drain, let real servers go on until those that are still restarting are ready or late."""
        self._director.end_schedule()
        self._ended_ns = self._now_ns()
        self._control.await_restarts(self._director.calm_since_ns)
        while self._is_running() and self._control.is_awaiting_restarts():
            self._run_until(self._now_ns() + POLL_EVERY_NS)

    def _is_healing(self) -> bool:
        return self._control.shell.is_busy() or any(map(self._control.is_starting, self.setup.topology.servers))

    def _is_running(self) -> bool:
        return not self._stop_early and self._fleet.failure is None

    def _run_until(self, end_ns: int) -> None:
        """Run up to a time, or until the director ends the run."""
        next_check_ns = 0
        while (now_ns := self._now_ns()) < end_ns and self._is_running():
            self._observe()
            due_ns = self._director.due_ns()
            if due_ns is not None and due_ns <= now_ns:
                self._director.advance(now_ns)
                if self._director.over:
                    return
            if now_ns >= next_check_ns:
                self._losses.look()
                if now_ns >= self._clock_ns:
                    self._measure_clocks()
                next_check_ns = now_ns + POLL_EVERY_NS
            until_ns = min(end_ns, next_check_ns, end_ns if due_ns is None else due_ns)
            self._waker.wait(self._inbox, max(0.0, (until_ns - self._now_ns()) / 1e9))

    def _observe(self) -> None:
        """Receive a batch of the events and file chunks that hosts have sent, and write to each file once."""
        chunks = defaultdict[tuple[str, int, int], list[memoryview]](list)
        for frame in islice(iter(self._inbox.receive, None), MOST_FRAMES):
            number, incarnation, kind = COPY_HEADER.unpack_from(frame)
            slot, content = self._hosts[number], memoryview(frame)[COPY_HEADER.size :]
            if kind == EVENTS:
                self._observe_events(slot, incarnation, content)
            elif kind == WARNING:
                self._warnings += (str(content, "utf-8"),)
            elif kind == LOG:  # each chunk names its file
                self._keep_copy(slot.name, incarnation, kind, content)
            else:
                chunks[slot.name, incarnation, kind].append(content)
                slot.copied_ns = time.monotonic_ns()
        for file, parts in chunks.items():
            self._keep_copy(*file, memoryview(b"".join(parts)))

    def _observe_events(self, slot: HostSlot, incarnation: int, content: memoryview) -> None:
        """Late events of a dead process are dropped."""
        is_current = slot.life == incarnation and slot.actor is not None
        for time_ns, node, event in self._decode(content):
            if isinstance(event, Traffic):
                self._delivered += event.delivered
            elif isinstance(event, NodeStarted):
                self._control.restarts.started(node, self._fleet.since_start_ns(slot, time_ns))
            if is_current:
                self._observe_event(self._fleet.since_start_ns(slot, time_ns), node, event)

    def _keep_copy(self, host: str, incarnation: int, kind: int, content: memoryview) -> None:
        """Append a chunk to the local copy of a remote host's file."""
        self._copies[host, incarnation, kind] += len(content)
        if kind == LOG:
            name, _, data = bytes(content).partition(b"/")
            logs.append(self._folder / logs.FOLDER / name.decode(), data)
            return
        path = self._folder / copied_path(host, incarnation, kind)
        path.parent.mkdir(exist_ok=True)
        with path.open("ab") as file:
            file.write(content)

    def _measure_clocks(self) -> None:
        for clock in self._fleet.lookout.clocks():
            self._publish(NOBODY, clock)
        self._clock_ns = self._now_ns() + MEASURE_CLOCKS_EVERY_NS

    def _publish(self, node: NodeId, event: Event, at_ns: int | None = None) -> None:
        """Record an event at `at_ns` since the start of the run, or now."""
        time_ns = self._now_ns() if at_ns is None else at_ns
        if self._ended_ns is not None:
            time_ns = min(time_ns, self._ended_ns)
        with self._lock:
            self._journal.write(time_ns + self.origin_ns, node, event)
            self._journal.flush()
        self._observe_event(time_ns, node, event)

    def _observe_event(self, time_ns: int, node: NodeId, event: Event) -> None:
        with self._lock:
            self._tally.observe(time_ns, node, event)
            self._control.observe(node, event)
            self._director.observe(node, event, time_ns)

    def _now_ns(self) -> int:
        return time.monotonic_ns() - self.origin_ns


def _in_one_line(error: Exception) -> str:
    """An error as one line, with its file and line number if user code raised it."""
    frame = user_frame(error)
    return f"{f'{frame.filename}:{frame.lineno}: ' if frame else ''}{type(error).__name__}: {error}"


CoordinatorActor = ray.remote(RunCoordinator)
