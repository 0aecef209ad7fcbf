"""The fleet: all host processes of a run. It starts, kills and replaces them, and calls their methods.

Each host has a lane, a single thread that does the work on that host in order, so killing and restarting one host
never waits for another. A crashed node is removed from its host's loop while the host's other nodes keep running;
when the last of them crashes, the host's process is killed.

Calls to an unreachable host are still sent, but the fleet doesn't wait for them: the host executes them once it can
be reached again.
"""

import os
import signal
import threading
import time
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import suppress
from itertools import count
from pathlib import Path
from typing import Any, get_args

import ray
import zmq
from ray.util.scheduling_strategies import NodeAffinitySchedulingStrategy

from splitbrain.actors.message import NodeId
from splitbrain.cluster.director import Crashes
from splitbrain.cluster.fabric import FabricError, Setup
from splitbrain.cluster.ray_fabric.coordination.host_slot import HostSlot, exit_reason
from splitbrain.cluster.ray_fabric.coordination.placement import Layout, options_of
from splitbrain.cluster.ray_fabric.coordination.spares import Spares, demand_of
from splitbrain.cluster.ray_fabric.host_monitor import AWAY_AFTER_NS, SILENT_AFTER_NS, HostMonitor
from splitbrain.cluster.ray_fabric.hosts.event_forwarder import Watched
from splitbrain.cluster.ray_fabric.hosts.host import HostActor, HostReport
from splitbrain.cluster.ray_fabric.hosts.host_loop import BootState
from splitbrain.cluster.ray_fabric.hosts.host_plan import Home, HostPlan
from splitbrain.cluster.ray_fabric.load_factor import scaled_by_load
from splitbrain.cluster.ray_fabric.offset import Offset, offset_of
from splitbrain.cluster.ray_fabric.payload import Sent, pack
from splitbrain.cluster.ray_fabric.socket import Keys
from splitbrain.cluster.user_payload import Payload

START_TIMEOUT_S = 60.0
CALL_TIMEOUT_S = 20.0
POLL_EVERY_S = 0.2  # how often to check for silent hosts while waiting for a call


class Fleet:
    """Runs a setup's hosts."""

    def __init__(
        self,
        setup: Setup,
        layout: Layout,
        *,
        folder: Path,
        keys: Keys,
        home: Home,
        observer: str,
        watched: Watched,
        stops_nodes: bool,
        sent: Sent | None = None,
    ) -> None:
        self.slots = {name: HostSlot(name, place) for name, place in layout.places.items()}
        self.slot_of = {node: slot for slot in self.slots.values() for node in slot.place.nodes}
        self.failure: FabricError | None = None
        self.stage = "starting hosts"  # what it is waiting for, before the run
        self.patience_s = START_TIMEOUT_S  # timeout for a host's start, and for a task in its lane
        self.lookout = HostMonitor(keys)
        self.unable: Callable[[HostSlot, Exception], None]  # called when a task in a host's lane raises
        self._services_with_role: frozenset[str] = frozenset()  # hosts learn of them from each other, during the boot
        self._setup = setup
        self._payload: Payload = pack((setup, watched), sent)
        self._layout = layout
        self._home = home
        self._folder = folder
        self._keys = keys
        self._observer = observer
        self._stops_nodes = stops_nodes
        self._spare_numbers = count()
        self._spares = Spares(self._spare_process, self._is_ready)
        self._starts = dict.fromkeys(self.slot_of, 0)  # how often each node has been started
        self._lock = threading.RLock()  # only one thread sends calls at a time

    # all hosts

    def start(self) -> None:
        """Start all hosts and connect them to each other. Raises RayError, including GetTimeoutError."""
        processes = [self._new_process(slot.name, **options_of(slot.place)) for slot in self.slots.values()]
        for started, (slot, process) in enumerate(zip(self.slots.values(), processes, strict=True)):
            self.stage = f"starting hosts ({started} of {len(processes)} ready)"
            self._move_in(slot, process, slot.place.nodes)
        self.stage = "connecting the hosts"
        self._send_addresses()
        self.send_to_all("get_ready")

    def start_spares(self, crashes: Sequence[Crashes]) -> None:
        """Start a spare for each host that these crashes may kill, on its machine and as far as memory allows."""
        machines: dict[str, list[HostSlot]] = {}
        if self._stops_nodes:
            for slot in self.slots.values():
                machines.setdefault(self._disk_of(slot), []).append(slot)
        spares = []
        for ray_node, slots in machines.items():
            demand = demand_of(crashes, [slot.place.nodes for slot in slots])
            if demand.total:
                room = ray.get(slots[0].actor.room_for_spares.remote(), timeout=self.patience_s)
                self._spares.expect({ray_node: demand.total})
                spares += [self._spares.add(ray_node) for _ in range(min(demand.ready, room))]
        for started, spare in enumerate(spares):
            self.stage = f"starting spare processes ({started} of {len(spares)} ready)"
            self._is_ready(spare)

    def boot(self, stage: tuple[NodeId, ...]) -> BootState:
        """Start some containers, or wait a moment for them. Returns the worst state of any host. Raises RayError."""
        calls = [slot.actor.boot.remote(stage, self._services_with_role) for slot in self.slots.values()]
        states, services = zip(*ray.get(calls, timeout=self.patience_s), strict=True)
        self._services_with_role = frozenset().union(*services)
        worst: BootState = min(states, key=get_args(BootState).index)
        return worst

    def begin(self, after_ns: int) -> int:
        """Start all nodes `after_ns` after the clock offsets are measured. Returns that time on the monotonic clock.

        On a busy machine the delay is extended to the time that the hosts take to answer a call.
        """
        sent_ns = time.monotonic_ns()
        self.send_to_all("be_up")  # a no-op here; it measures how long a call takes
        after_ns = max(after_ns, time.monotonic_ns() - sent_ns)
        with ThreadPoolExecutor(len(self.slots)) as pool:
            offsets = list(pool.map(self._measure_clock, self.slots.values()))
        trip_ns = 2 * max(offset.bound_ns for offset in offsets)
        self.origin_ns = time.monotonic_ns() + after_ns + trip_ns
        self._call(self.slots.values(), lambda slot: slot.call("begin", self._origin_of(slot)))
        return self.origin_ns

    def _measure_clock(self, slot: HostSlot) -> Offset:
        """Measure the clock offset of a host's machine, and start monitoring the host. Raises FabricError."""
        clock = slot.settled.clock if slot.settled else None
        if clock is None:
            slot.offset = Offset(0, 0)
            return slot.offset
        try:
            slot.offset = offset_of(self._keys, clock)
        except zmq.Again:
            raise FabricError(
                f"host {slot.title} does not respond at {clock}: the cluster's machines must allow TCP between them, "
                "at all ports above 1024"
            ) from None
        self.lookout.attend(slot.name, clock, slot.offset)
        return slot.offset

    def _origin_of(self, slot: HostSlot) -> int:
        """The start of the run on the clock of a host's machine."""
        return self.origin_ns + slot.offset.offset_ns

    def since_start_ns(self, slot: HostSlot, time_ns: int) -> int:
        """Convert a time of a host's clock to the time since the run's start."""
        return time_ns - self._origin_of(slot)

    def settle(self) -> None:
        """Wait until all lanes are idle, except those of hosts that can't be reached."""
        for slot in self.slots.values():
            self._wait_for(slot, slot.lane.submit(lambda: None), self.patience_s)

    def finish(self, is_early: bool = False) -> dict[str, HostReport]:
        """Stop all loops cleanly. Returns the final reports of the hosts that could be reached."""
        self.settle()
        for slot in self.slots.values():
            slot.lane.shutdown(wait=False, cancel_futures=True)
        pending = {slot.actor.finish.remote(is_early): slot for slot in self.slots.values() if slot.actor is not None}
        self._wait_for_answers(pending, AWAY_AFTER_NS)  # a missing report may fail the run, so only an outage counts
        answers = {slot.name: _answer(reference) for reference, slot in pending.items()}
        return {name: answer for name, answer in answers.items() if answer is not None}

    def end(self) -> None:
        """End all processes."""
        for process in (*(slot.move_out() for slot in self.slots.values()), *self._spares.take_all()):
            if process is not None:
                ray.kill(process)

    # single hosts

    def in_lanes(self, nodes: Iterable[NodeId], act: Callable[..., None], *, wait: bool) -> None:
        """Run `act(slot, nodes of that host)` for each host of these nodes, in that host's lane."""
        by_host: dict[str, list[NodeId]] = {}
        for node in nodes:
            by_host.setdefault(self.slot_of[node].name, []).append(node)
        futures = [
            self.slots[name].lane.submit(self._guarded, act, self.slots[name], tuple(host_nodes))
            for name, host_nodes in by_host.items()
        ]
        if not wait:
            return
        for name, future in zip(by_host, futures, strict=True):
            if not self._wait_for(self.slots[name], future, self.patience_s):
                late = f"host {name} did not answer a call within {self.patience_s:.0f} s"
                raise FabricError(f"{late}: this machine is too busy, or too small for so many nodes")

    def _guarded(self, act: Callable[..., None], slot: HostSlot, nodes: tuple[NodeId, ...]) -> None:
        try:
            act(slot, nodes)
        except Exception as error:
            self.unable(slot, error)

    def fail(self, reason: str | FabricError) -> None:
        """Record why the run failed; only the first reason is kept."""
        if self.failure is None:
            self.failure = FabricError(reason) if isinstance(reason, str) else reason

    def kill(self, slot: HostSlot) -> None:
        """Kill a host's process without notice.

        `ray.kill` may take a second on a busy machine. So a process on the coordinator's Ray node, whose pid is valid
        here, also gets SIGKILL at once: it must write nothing more.
        """
        process, settled = self._move_out(slot), slot.settled
        if process is None:
            return
        if settled is not None and settled.ray_node == self._home.ray_node:
            with suppress(ProcessLookupError):
                os.kill(settled.pid, signal.SIGKILL)
        ray.kill(process)

    def _move_out(self, slot: HostSlot) -> Any:
        self.lookout.leave(slot.name)
        return slot.move_out()

    def prepare_next(self, slot: HostSlot) -> None:
        """Disconnect all other hosts from a killed one, and reserve its replacement."""
        self.send_to_all("disconnect", slot.name)
        self._spares.reserve(self._disk_of(slot))

    def lose(self, slot: HostSlot) -> tuple[NodeId, ...]:
        """Go on without a host whose process exited unexpectedly. Returns the nodes that were lost with it."""
        gone = tuple(sorted(slot.up))
        slot.lost = True
        process = self._move_out(slot)
        if process is not None:
            ray.kill(process)  # it may only be unreachable
        self.send_to_all("disconnect", slot.name)
        return gone

    def revive(self, slot: HostSlot, nodes: tuple[NodeId, ...], prepare: Callable[[HostSlot], None]) -> None:
        """Start nodes in a new process on the old one's disk; `prepare` sends it the active faults."""
        ray_node = self._disk_of(slot)
        spare = self._spares.take(ray_node)
        self._move_in(slot, spare if self._is_ready(spare) else self._spare_process(ray_node), nodes)
        self._send_addresses()
        with self._lock:
            prepare(slot)
        self._measure_clock(slot)
        self.send_to(slot, "begin", self._origin_of(slot))
        self.send_to(slot, "be_up")

    def start_in(self, slot: HostSlot, nodes: tuple[NodeId, ...]) -> None:
        """Start nodes in a host whose process is running."""
        slot.up.update(nodes)
        starts = {node: self._count_start(node) for node in nodes}
        self.send_to(slot, "start_nodes", starts)

    def _move_in(self, slot: HostSlot, process: Any, nodes: tuple[NodeId, ...]) -> None:
        """Make a process the next incarnation of a host."""
        slot.life += 1
        plan = HostPlan(
            name=slot.name,
            number=list(self.slots).index(slot.name),
            life=slot.life,
            folder=self._folder,
            keys=self._keys,
            home=self._home,
            ip=self._layout.ip,
            hosts=len(self.slots),
        )
        starts = {node: self._count_start(node) for node in nodes}
        slot.move_in(process, ray.get(process.settle.remote(plan, starts), timeout=self.patience_s))
        slot.up.update(nodes)

    def _count_start(self, node: NodeId) -> int:
        before = self._starts[node]
        self._starts[node] += 1
        return before

    def _new_process(self, name: str, **where: Any) -> Any:
        options = HostActor.options(
            name=f"{self._setup.name}/{name}",
            num_cpus=0,
            max_restarts=0,
            max_concurrency=2,  # one for the blocking `watch`, one for `act`
            **where,
        )
        return options.remote(self._payload)

    def _spare_process(self, ray_node: str) -> Any:
        name = f"spare-{next(self._spare_numbers)}"
        return self._new_process(name, scheduling_strategy=NodeAffinitySchedulingStrategy(ray_node, soft=False))

    def _is_ready(self, spare: Any) -> bool:
        """Wait until a spare is ready. Returns False if it has died, or takes too long."""
        try:
            ray.get(spare.warm_up.remote(), timeout=self.patience_s)
        except ray.exceptions.RayError:
            return False
        return True

    def _disk_of(self, slot: HostSlot) -> str:
        """The Ray node from which to reach a host's disk. For a local disk, the coordinator's: another may be gone."""
        settled = slot.settled
        return settled.ray_node if settled is not None and settled.clock else self._home.ray_node

    def _send_addresses(self) -> None:
        with self._lock:  # hosts restart at the same time, and an older list must not follow a newer one
            arguments = self._addresses()
            pending = {slot.call("connect", *arguments): slot for slot in self.slots.values()}
        pending.pop(None, None)
        self._wait_for_answers(pending)

    def _addresses(self) -> tuple[Any, ...]:
        """The arguments of `Host.connect`."""
        here = {slot.name: slot.settled.address for slot in self.slots.values() if slot.actor and slot.settled}
        host_of = {node: slot.name for node, slot in self.slot_of.items()}
        far = [slot for slot in self.slots.values() if slot.actor and slot.settled and slot.settled.clock]
        clocks = {slot.settled.ip: (slot.name, slot.settled.clock) for slot in reversed(far) if slot.settled}
        return here, host_of, self._observer, dict(clocks.values())

    # calls

    def send_to_all(self, method: str, *arguments: Any) -> None:
        """Call a method of every host that is up."""
        self._call(self.slots.values(), lambda slot: slot.call(method, *arguments))

    def send_to_hosts_of(self, nodes: Iterable[NodeId], method: str, *arguments: Any) -> None:
        """Call a method of these nodes' hosts that are up."""
        slots = {self.slot_of[node].name: self.slot_of[node] for node in nodes}.values()
        self._call(slots, lambda slot: slot.call(method, *arguments))

    def send_to(self, slot: HostSlot, method: str, *arguments: Any) -> None:
        """Call a method of one host."""
        self._call([slot], lambda slot: slot.call(method, *arguments))

    def _call(self, slots: Iterable[HostSlot], call: Callable[[HostSlot], Any]) -> None:
        with self._lock:
            pending = {call(slot): slot for slot in slots}
        pending.pop(None, None)
        self._wait_for_answers(pending)

    def _wait_for_answers(self, pending: dict[Any, HostSlot], silence_ns: int = SILENT_AFTER_NS) -> None:
        """Wait until each host has answered, or has been silent for `silence_ns`."""
        deadline_s = time.monotonic() + scaled_by_load(CALL_TIMEOUT_S)
        while pending and time.monotonic() < deadline_s:
            _, waiting = ray.wait(list(pending), num_returns=len(pending), timeout=POLL_EVERY_S)
            silent = self.lookout.silent(silence_ns)
            pending = {reference: pending[reference] for reference in waiting if pending[reference].name not in silent}

    def _wait_for(self, slot: HostSlot, future: Future[None], timeout_s: float) -> bool:
        """Wait for a task in a host's lane, unless the host can't be reached. Returns False if it took too long."""
        deadline_s = time.monotonic() + timeout_s
        while not wait([future], POLL_EVERY_S).done:
            if self.is_out_of_reach(slot):
                return True
            if time.monotonic() > deadline_s:
                return False
        return True

    def is_out_of_reach(self, slot: HostSlot) -> bool:
        """Whether a host is unreachable: it is lost, or silent, or down on a machine that is silent."""
        silent = self.lookout.silent()
        machines = {other.settled.ip for name, other in self.slots.items() if name in silent and other.settled}
        is_on_silent_machine = slot.settled is not None and slot.settled.ip in machines
        return slot.lost or slot.name in silent or (slot.actor is None and is_on_silent_machine)

    def ended_unasked(self) -> list[tuple[HostSlot, str]]:
        """The hosts whose process exited unexpectedly, each with the reason as far as it is known."""
        watched = {slot.watch: slot for slot in self.slots.values() if slot.watch is not None}
        ended = ray.wait(list(watched), num_returns=len(watched), timeout=0)[0] if watched else []
        exited = []
        for watch in ended:
            try:
                reason, slot = exit_reason(watch), watched[watch]
            except FabricError as error:  # no loss of a host: its loop has ended the run, and says why
                self.fail(error)
                continue
            if reason is None:
                slot.watch_on(watch)
            elif watch is slot.watch:
                exited.append((slot, reason))
        return exited


def _answer(reference: Any) -> Any:
    """A host's answer; None if it failed."""
    try:
        return ray.get(reference, timeout=0.1)
    except ray.exceptions.RayError:
        return None
