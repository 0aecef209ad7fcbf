"""The host monitor: pings every host on another machine for its time, four times a second.

So the coordinator notices silent hosts long before Ray does, and knows how far clocks drift. Hosts on the
coordinator's machine share its clock, and Ray notices at once when they exit.
"""

import threading
import time

import zmq

from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.journal import HostClock
from splitbrain.cluster.ray_fabric.offset import PINGS, ClockProbe, Offset
from splitbrain.cluster.ray_fabric.socket import Keys

PING_EVERY_NS = 250 * MS
ANSWER_WITHIN_NS = 1000 * MS
"""After this the ping is repeated over a new connection, since TCP would retransmit with ever longer backoff."""
AWAY_AFTER_NS = 4 * SECOND  # silence that counts as an outage; a busy machine answers late, but not this late
SILENT_AFTER_NS = 800 * MS  # after this the fleet no longer waits for a host


class MonitoredHost:
    """The monitor's state for one host."""

    def __init__(self, address: str, first: Offset, bound_ns: int) -> None:
        self.address = address
        self.heard_ns = self.back_ns = time.monotonic_ns()  # the last answer; the first answer after the last silence
        self.quiet_ns = 0  # how long the monitor has waited without an answer, excluding its own pauses
        self.bound_ns = max(bound_ns, first.bound_ns)  # the largest error of the host's timestamps so far
        self.offset_ns = first.offset_ns  # measured at the host's start; its journal's times are shifted by it
        self.missed: frozenset[str] = frozenset()  # hosts that it can't reach
        self._samples: list[Offset] = []

    def take(self, found: Offset, missed: frozenset[str]) -> None:
        """Record an answer. Of every PINGS answers, the fastest gives the tightest bound on the clock offset."""
        self.heard_ns = time.monotonic_ns()
        if self.quiet_ns > SILENT_AFTER_NS:
            self.back_ns = self.heard_ns
        self.quiet_ns = 0
        self.missed = missed
        self._samples.append(found)
        if len(self._samples) == PINGS:
            best = min(self._samples, key=lambda sample: sample.bound_ns)
            self.bound_ns = max(self.bound_ns, abs(best.offset_ns - self.offset_ns) + best.bound_ns)
            self._samples.clear()


class HostMonitor:
    """Monitors hosts on other machines from a separate thread."""

    def __init__(self, keys: Keys) -> None:
        self._keys = keys
        self._context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self._watched: dict[str, MonitoredHost] = {}  # by host; copied on write, since another thread reads it
        self._bounds_ns: dict[str, int] = {}  # over all processes of a host
        self._lock = threading.Lock()
        self._thread = threading.Thread(target=self._watch, name="host monitor", daemon=True)
        self._is_closed = False

    def attend(self, host: str, address: str, first: Offset) -> None:
        """Watch a host's new process from now on."""
        with self._lock:
            self._watched = {**self._watched, host: MonitoredHost(address, first, self._bounds_ns.get(host, 0))}
            if self._thread.ident is None:
                self._thread.start()

    def close(self) -> None:
        """End the thread and close the sockets. Needed only if the process outlives the run."""
        self._is_closed = True
        if self._thread.is_alive():
            self._thread.join()
        self._context.destroy(linger=0)

    def leave(self, host: str) -> None:
        """Stop watching a host: its process has ended."""
        with self._lock:
            left = self._watched.get(host)
            if left is not None:
                self._bounds_ns[host] = left.bound_ns
                self._watched = {name: watched for name, watched in self._watched.items() if name != host}

    def silent(self, for_ns: int = SILENT_AFTER_NS) -> dict[str, int]:
        """The hosts that have been silent this long, with the time of their last answer by this machine's clock."""
        return {host: watched.heard_ns for host, watched in self._watched.items() if watched.quiet_ns > for_ns}

    def attend_only(self, addresses: dict[str, str]) -> None:
        """Watch exactly these hosts, without measuring their clocks."""
        for host in self._watched:
            if host not in addresses:
                self.leave(host)
        for host, address in addresses.items():
            if host not in self._watched or self._watched[host].address != address:
                self.attend(host, address, Offset(0, 0))

    def parted(self) -> set[tuple[str, str]]:
        """Pairs of hosts that answer pings but can't reach each other. Hosts that just came back are ignored."""
        silent, long_ago_ns = self.silent(), time.monotonic_ns() - 2 * AWAY_AFTER_NS
        healthy = {host: state for host, state in self._watched.items() if host not in silent}
        healthy = {host: state for host, state in healthy.items() if state.back_ns < long_ago_ns}
        pairs = {(host, other) for host, state in healthy.items() for other in state.missed & healthy.keys()}
        return {(min(pair), max(pair)) for pair in pairs}

    def clocks(self) -> list[HostClock]:
        """Each host's clock offset, and the largest error of its timestamps so far: clocks drift apart during a run."""
        return [HostClock(host, state.offset_ns, state.bound_ns) for host, state in self._watched.items()]

    def _watch(self) -> None:
        probes: dict[MonitoredHost, ClockProbe] = {}
        while not self._is_closed:
            watched = self._watched.values()
            for gone in [state for state in probes if state not in watched]:
                probes.pop(gone).close()
            for state in watched:
                self._send_ping(state, probes)
                state.quiet_ns += PING_EVERY_NS
            self._take_answers(probes, until_ns=time.monotonic_ns() + PING_EVERY_NS)
        for probe in probes.values():
            probe.close()

    def _send_ping(self, state: MonitoredHost, probes: dict[MonitoredHost, ClockProbe]) -> None:
        probe = probes.get(state)
        if probe is not None and probe.asked_ns is not None:
            if time.monotonic_ns() - probe.asked_ns < ANSWER_WITHIN_NS:
                return
            probe.close()
            probe = None
        if probe is None:
            probe = probes[state] = ClockProbe(self._context, self._keys, state.address)
        probe.ask()

    def _take_answers(self, probes: dict[MonitoredHost, ClockProbe], *, until_ns: int) -> None:
        poller = zmq.Poller()
        state_of = {probe.socket: state for state, probe in probes.items()}
        for socket in state_of:
            poller.register(socket, zmq.POLLIN)
        while (left_ns := until_ns - time.monotonic_ns()) > 0:
            for socket, _ in poller.poll(left_ns // MS + 1):
                state = state_of[socket]
                probe = probes[state]
                state.take(probe.answer(), probe.missed)
