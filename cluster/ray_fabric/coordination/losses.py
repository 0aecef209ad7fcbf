"""Detects and records the loss of hosts that no injected fault caused, and applies the setup's `host_loss` policy.

The host monitor reports remote hosts that don't answer; Ray reports host processes that have exited. A machine that
was cut off comes back with its nodes as they were. Its outage, from the last answer to the next one, is recorded
among the run's faults, though it is not in the schedule. If it does not come back, its nodes are recorded as stopped
where their journals end: otherwise each would keep its last state, such as leader, for the rest of the run.
"""

from collections.abc import Container
from itertools import count, groupby
from typing import NamedTuple

import ray

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.fabric import FabricError, Setup
from splitbrain.cluster.journal import NOBODY, FaultHealed, FaultInjected, NodeStopped
from splitbrain.cluster.ray_fabric.coordination.control import LiveControl
from splitbrain.cluster.ray_fabric.coordination.fleet import Fleet
from splitbrain.cluster.ray_fabric.coordination.host_slot import HostSlot
from splitbrain.cluster.ray_fabric.coordination.restarts import Publish
from splitbrain.cluster.ray_fabric.host_monitor import AWAY_AFTER_NS
from splitbrain.cluster.ray_fabric.startup.ray_init import last_line

OUTAGE = "outage"
FIRST_NUMBER = 1_000_000  # the controller counts its own injections from 0


class Outage(NamedTuple):
    """Hosts of one machine that are unavailable, or a pair of hosts that can't reach each other."""

    number: int
    hosts: tuple[HostSlot, ...]
    since_ns: int
    silent: bool  # they don't answer; else their processes have ended, which Ray reports at once

    @property
    def title(self) -> str:
        """The hosts' names, and their machine."""
        *others, last = self.hosts
        return ", ".join([*(slot.name for slot in others), last.title])


class Losses:
    """Tracks unreachable and lost hosts, and handles them according to the setup's `host_loss`."""

    def __init__(self, setup: Setup, fleet: Fleet, control: LiveControl, publish: Publish) -> None:
        self.notes: list[str] = []
        self._setup = setup
        self._fleet = fleet
        self._control = control
        self._publish = publish
        self._outages: list[Outage] = []
        self._partitions: dict[tuple[str, str], Outage] = {}  # pairs of hosts that can't reach each other
        self._numbers = count(FIRST_NUMBER)
        fleet.unable = self._give_up

    def look(self) -> None:
        """Record the hosts that became unreachable, came back or exited since the last call."""
        for slot, reason in self._fleet.ended_unasked():
            self._lose(slot, reason)
        self._check_silent_hosts()
        self._check_partitions()

    def _check_partitions(self) -> None:
        """Detect partitions between two machines that both still answer the coordinator."""
        partitioned = self._fleet.lookout.parted()
        for pair in self._partitions.keys() - partitioned:
            outage = self._partitions.pop(pair)
            self._publish(NOBODY, FaultHealed(outage.number))
            self.notes.append(f"{_between(outage)} from {_s(outage.since_ns)} to {_s(self._control.now_ns)}")
        for pair in sorted(partitioned - self._partitions.keys()):
            first, second = (self._fleet.slots[name] for name in pair)
            since_ns = max(0, self._control.now_ns - AWAY_AFTER_NS)
            outage = self._partitions[pair] = Outage(next(self._numbers), (first, second), since_ns, silent=False)
            self._inject(outage, f"{first.title} | {second.title}")
            if self._setup.host_loss == "fail":
                self._fleet.fail(f"{_between(outage)} since {_s(since_ns)}, though no fault had parted them")

    def _check_silent_hosts(self) -> None:
        silent = self._fleet.lookout.silent(AWAY_AFTER_NS)
        for outage in self._outages.copy():
            remaining = [slot for slot in outage.hosts if not slot.lost]
            if remaining and all(slot.actor is not None and slot.name not in silent for slot in remaining):
                self._end(outage)
        quiet = self._fleet.lookout.silent() | silent  # the hosts of a machine gave their last answers a ping apart
        unreachable = [
            slot for slot in self._fleet.slots.values() if slot.name in quiet and not self._is_in_outage(slot)
        ]
        for _, hosts in groupby(sorted(unreachable, key=_machine), key=_machine):
            together = tuple(hosts)
            if not any(slot.name in silent for slot in together):
                continue
            since_ns = min(quiet[slot.name] for slot in together) - self._fleet.origin_ns
            outage = self._begin(together, since_ns, silent=True)
            if self._setup.host_loss == "fail":
                self._fleet.fail(
                    f"host {outage.title} has not answered since {_s(since_ns)}, though no fault had cut it off; "
                    "with `host_loss: stay_down` under `cluster:` a run goes on without it"
                )

    def stop_silent_nodes(self, reported: Container[str]) -> None:
        """At the run's end, record the stop of the nodes of each silent host that has sent no final report."""
        for slot in self._fleet.slots.values():
            if slot.name not in reported and (end_ns := self._journal_end_ns(slot)) is not None:
                for node in sorted(slot.up):
                    self._publish(node, NodeStopped(killed_process=True), end_ns)

    def _journal_end_ns(self, slot: HostSlot) -> int | None:
        """When a silent host last answered or sent a part of its journal, since the run's start; None if it answers."""
        heard_ns = self._fleet.lookout.silent().get(slot.name)
        return None if heard_ns is None else max(0, max(heard_ns, slot.copied_ns) - self._fleet.origin_ns)

    def finish(self) -> tuple[str, ...]:
        """Notes for the run's report on all hosts that were unreachable or lost."""
        for outage in self._outages:
            if outage.silent:
                self.notes.append(
                    f"host {outage.title} could not be reached from {_s(outage.since_ns)} on, though no fault had cut "
                    f"it off{self._with_clients(*outage.hosts)}"
                )
        for outage in self._partitions.values():
            self.notes.append(f"{_between(outage)} from {_s(outage.since_ns)} on")
        return tuple(self.notes)

    def _with_clients(self, *hosts: HostSlot) -> str:
        """A suffix for a note if these hosts ran clients, else an empty string."""
        servers = self._setup.topology.server_count
        return "; its clients are gone" if any(node >= servers for slot in hosts for node in slot.place.nodes) else ""

    def _is_in_outage(self, slot: HostSlot) -> bool:
        return any(slot in outage.hosts for outage in self._outages)

    def _begin(self, hosts: tuple[HostSlot, ...], since_ns: int, *, silent: bool) -> Outage:
        outage = Outage(next(self._numbers), hosts, since_ns, silent)
        self._outages.append(outage)
        self._inject(outage, outage.title)
        return outage

    def _inject(self, outage: Outage, detail: str) -> None:
        """Record an outage as an injected fault."""
        nodes = tuple(sorted(node for slot in outage.hosts for node in slot.up))
        event = FaultInjected(outage.number, OUTAGE, outage.since_ns, nodes, detail, links=())
        self._publish(NOBODY, event, outage.since_ns)

    def _end(self, outage: Outage) -> None:
        self._outages.remove(outage)
        self._publish(NOBODY, FaultHealed(outage.number))
        if outage.silent:
            self.notes.append(
                f"host {outage.title} could not be reached from {_s(outage.since_ns)} to {_s(self._control.now_ns)}, "
                "though no fault had cut it off"
            )

    def _lose(self, slot: HostSlot, reason: str) -> None:
        """Handle the exit of a host's process: fail the run, go on without the host, or restart it."""
        note = f"host {slot.title} ended though no fault had killed it: {reason}"
        if self._setup.host_loss == "fail":
            self._fleet.fail(note)
            return
        end_ns = self._journal_end_ns(slot)  # Ray may report a dead machine a minute late
        if not self._is_in_outage(slot):
            self.notes.append(note + self._with_clients(slot))
            self._begin((slot,), self._control.now_ns if end_ns is None else end_ns, silent=False)
        gone = self._fleet.lose(slot)
        for node in gone:
            self._publish(node, NodeStopped(killed_process=True), end_ns)
        if self._setup.host_loss == "restart" and not self._with_clients(slot):
            outage = next(outage for outage in self._outages if slot in outage.hosts)
            self._control.restarts.requested(gone, outage.number)
            self._fleet.in_lanes(gone, self._replace, wait=False)

    def _replace(self, slot: HostSlot, nodes: tuple[NodeId, ...]) -> None:
        slot.lost = False  # so that the fleet waits for it again
        self._fleet.revive(slot, nodes, self._control.prepare)

    def _give_up(self, slot: HostSlot, error: Exception) -> None:
        """Handle a failed call to a host, typically a restart on a machine that can no longer be reached."""
        if self._setup.host_loss == "fail" or not isinstance(error, ray.exceptions.RayError | FabricError):
            self._fleet.fail(f"host {slot.title}: {last_line(error)}")
            return
        gone = isinstance(error, ray.exceptions.ActorUnschedulableError)
        reason = "its disk is on a machine that is gone" if gone else last_line(error)
        self.notes.append(f"host {slot.title} stays down: {reason}")
        for node in self._fleet.lose(slot):
            if node in self._setup.topology.clients:  # those of real servers share their hosts
                self._publish(node, NodeStopped(killed_process=True))


def _between(outage: Outage) -> str:
    first, second = outage.hosts
    return f"host {first.title} and host {second.title} could not reach each other"


def _machine(slot: HostSlot) -> str:
    return slot.settled.ip if slot.settled else ""


def _s(time_ns: int) -> str:
    return f"{time_ns / SECOND:.1f} s"
