"""Measures the offset of a host's clock from the coordinator's by pings, with a guaranteed error bound.

A ping leaves at t0 and comes back at t1 with the host's time r, which was read between the two: the offset is
r - (t0 + t1) / 2 to within (t1 - t0) / 2. The fastest of many pings gives the tightest bound
(Cristian, "Probabilistic clock synchronization", 1989, section 3).
"""

import threading
import time
from collections.abc import Callable, Iterable
from typing import NamedTuple

import zmq

from splitbrain.cluster.ray_fabric.socket import Keys, connect, listen_on_tcp, new_socket

PINGS = 20
CLOCK_BYTES = 8
PATIENCE_MS = 2000
ORPHANED_AFTER_MS = 60_000  # without a ping; the coordinator sends several a second

Clock = Callable[[], int]


class Offset(NamedTuple):
    """The host's clock is the coordinator's plus `offset_ns`, to within `bound_ns`."""

    offset_ns: int
    bound_ns: int


class ClockServer:
    """Answers pings with a host's clock, from a separate thread."""

    def __init__(
        self,
        context: zmq.Context[zmq.Socket[bytes]],
        keys: Keys,
        ip: str,
        clock: Clock,
        forsaken: Callable[[], None] | None = None,
        misses: Callable[[], Iterable[str]] = tuple,
    ) -> None:
        """`forsaken` is called once pings have stopped; `misses` returns the hosts that can't be reached from here."""
        self._socket = new_socket(context, zmq.REP)
        self._socket.curve_server = True
        self._socket.curve_publickey, self._socket.curve_secretkey = keys
        self.address = listen_on_tcp(self._socket, ip)
        self._clock = clock
        self._forsaken = forsaken
        self._misses = misses
        threading.Thread(target=self._serve, name="clock", daemon=True).start()

    def _serve(self) -> None:
        try:
            while True:
                self._socket.recv()
                missed = " ".join(self._misses()).encode()
                self._socket.send(self._clock().to_bytes(CLOCK_BYTES, "little") + missed)
                if self._forsaken is not None:
                    self._socket.setsockopt(zmq.RCVTIMEO, ORPHANED_AFTER_MS)
        except zmq.ContextTerminated:
            self._socket.close()
        except zmq.Again:
            assert self._forsaken is not None
            self._forsaken()


class ClockProbe:
    """Pings one host's clock."""

    def __init__(self, context: zmq.Context[zmq.Socket[bytes]], keys: Keys, address: str) -> None:
        self.socket = new_socket(context, zmq.REQ)
        self.socket.setsockopt(zmq.RCVTIMEO, PATIENCE_MS)
        connect(self.socket, keys, address)
        self.asked_ns: int | None = None  # when the unanswered ping was sent
        self.missed: frozenset[str] = frozenset()  # hosts that the pinged host can't reach, as of its last answer

    def measure(self, pings: int = PINGS) -> Offset:
        """The offset according to the fastest of several pings. Raises zmq.Again if the host does not answer."""
        return min((self._ping() for _ in range(pings)), key=lambda offset: offset.bound_ns)

    def _ping(self) -> Offset:
        self.ask()
        return self.answer()

    def ask(self) -> None:
        """Send a ping; the next one may follow once this one is answered."""
        self.asked_ns = time.monotonic_ns()
        self.socket.send(b"")

    def answer(self) -> Offset:
        """Receive the answer, and compute the offset. Raises zmq.Again if none comes."""
        answer = self.socket.recv()
        back_ns, sent_ns = time.monotonic_ns(), self.asked_ns or 0
        self.asked_ns = None
        there_ns = int.from_bytes(answer[:CLOCK_BYTES], "little")
        self.missed = frozenset(answer[CLOCK_BYTES:].decode().split())
        return Offset(there_ns - (sent_ns + back_ns) // 2, (back_ns - sent_ns) // 2 + 1)

    def close(self) -> None:
        self.socket.close()


def offset_of(keys: Keys, address: str) -> Offset:
    """The offset of the host whose clock answers at `address`. Raises zmq.Again if it does not."""
    probe = ClockProbe(zmq.Context.instance(), keys, address)
    try:
        return probe.measure()
    finally:
        probe.close()
