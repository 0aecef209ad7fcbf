"""The lookout: asks every host on another machine for its time, four times a second.

So the conductor notices silent hosts long before Ray does, and knows the drift of clocks. Hosts on the conductor's own
machine share its clock, and Ray notices their end at once.
"""

import threading
import time

import zmq

from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.journal import HostClock
from splitbrain.cluster.live.offset import PINGS, ClockProbe, Offset
from splitbrain.cluster.live.socket import Keys

ASK_EVERY_NS = 250 * MS
ANSWER_WITHIN_NS = 1000 * MS
"""Then the question is asked over a new connection: TCP would repeat it after ever longer waits."""
AWAY_AFTER_NS = 4 * SECOND  # without an answer; a busy machine is late, but not so late
SILENT_AFTER_NS = 800 * MS  # after this the fleet no longer waits for a host


class Watched:
    """The lookout's record of a host."""

    def __init__(self, address: str, first: Offset, bound_ns: int) -> None:
        self.address = address
        self.heard_ns = self.back_ns = time.monotonic_ns()  # the last answer; the first answer after the last silence
        self.quiet_ns = 0  # how long the lookout has waited without an answer; its own pauses don't count
        self.bound_ns = max(bound_ns, first.bound_ns)  # the largest error of its times by now
        self.offset_ns = first.offset_ns  # at its start: its journal's times are shifted by that
        self.missed: frozenset[str] = frozenset()  # hosts that it can't reach
        self._found: list[Offset] = []

    def take(self, found: Offset, missed: frozenset[str]) -> None:
        """Note an answer. Of several in a row the quickest gives the best bound on the clock."""
        self.heard_ns = time.monotonic_ns()
        if self.quiet_ns > SILENT_AFTER_NS:
            self.back_ns = self.heard_ns
        self.quiet_ns = 0
        self.missed = missed
        self._found.append(found)
        if len(self._found) == PINGS:
            best = min(self._found, key=lambda one: one.bound_ns)
            self.bound_ns = max(self.bound_ns, abs(best.offset_ns - self.offset_ns) + best.bound_ns)
            self._found.clear()


class HostMonitor:
    """Watches hosts on other machines, in a thread of its own."""

    def __init__(self, keys: Keys) -> None:
        self._keys = keys
        self._context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self._watched: dict[str, Watched] = {}  # by host; always replaced, never changed: another thread reads it
        self._bounds_ns: dict[str, int] = {}  # over all processes of a host
        self._lock = threading.Lock()
        self._started = False

    def attend(self, host: str, address: str, first: Offset) -> None:
        """Watch a host's new process from now on."""
        with self._lock:
            self._watched = {**self._watched, host: Watched(address, first, self._bounds_ns.get(host, 0))}
            if not self._started:
                threading.Thread(target=self._watch, name="lookout", daemon=True).start()
                self._started = True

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
        """Pairs of hosts that answer here, but can't reach each other. Hosts that are just back don't count yet."""
        silent, long_ago_ns = self.silent(), time.monotonic_ns() - 2 * AWAY_AFTER_NS
        well = {host: known for host, known in self._watched.items() if host not in silent}
        well = {host: known for host, known in well.items() if known.back_ns < long_ago_ns}
        pairs = {(host, other) for host, known in well.items() for other in known.missed & well.keys()}
        return {(min(pair), max(pair)) for pair in pairs}

    def clocks(self) -> list[HostClock]:
        """The largest error of each host's times by now: clocks drift apart during a run."""
        return [HostClock(host, known.offset_ns, known.bound_ns) for host, known in self._watched.items()]

    def _watch(self) -> None:
        probes: dict[Watched, ClockProbe] = {}
        while True:
            watched = self._watched.values()
            for gone in [known for known in probes if known not in watched]:
                probes.pop(gone).close()
            for known in watched:
                self._ask(known, probes)
                known.quiet_ns += ASK_EVERY_NS
            self._take_answers(probes, until_ns=time.monotonic_ns() + ASK_EVERY_NS)

    def _ask(self, known: Watched, probes: dict[Watched, ClockProbe]) -> None:
        probe = probes.get(known)
        if probe is not None and probe.asked_ns is not None:
            if time.monotonic_ns() - probe.asked_ns < ANSWER_WITHIN_NS:
                return
            probe.close()
            probe = None
        if probe is None:
            probe = probes[known] = ClockProbe(self._context, self._keys, known.address)
        probe.ask()

    def _take_answers(self, probes: dict[Watched, ClockProbe], *, until_ns: int) -> None:
        poller = zmq.Poller()
        known_by = {probe.socket: known for known, probe in probes.items()}
        for socket in known_by:
            poller.register(socket, zmq.POLLIN)
        while (left_ns := until_ns - time.monotonic_ns()) > 0:
            for socket, _ in poller.poll(left_ns // MS + 1):
                known = known_by[socket]
                probe = probes[known]
                known.take(probe.answer(), probe.missed)
