"""Sends the coordinator a host's events and, if the host is on another machine, copies of its journal files."""

import threading
from pathlib import Path
from struct import Struct
from typing import TypeAlias

import msgspec

from splitbrain.actors.history import Invoke, Return
from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.engine import flight
from splitbrain.cluster.journal import Traffic
from splitbrain.cluster.ray_fabric.hosts.host_plan import HostPlan
from splitbrain.cluster.ray_fabric.socket import Outbox

LINGER_MS = 5000
PIECE_BYTES = 1 << 20  # most bytes of a file in one frame
FORWARD_EVERY_NS = 100_000_000
ONLY_COUNTED: frozenset[type[Event]] = frozenset((Invoke, Return, Traffic))
"""Events that are only counted during a run; they are sent ten times a second, unless all events are watched."""
COPY_HEADER = Struct("<IIB")
"""Each frame's header: the host's number, its incarnation, and the kind of content (events, a file's chunk, text)."""
EVENTS, JOURNAL, MESSAGES, FLIGHT, LOG, WARNING = range(6)
COPIED = {
    JOURNAL: ("journal", ".msgpack"),
    MESSAGES: ("journal", "-messages.msgpack"),
    FLIGHT: (flight.FOLDER, flight.SUFFIX),
}
"""The files that a remote host copies to the coordinator in chunks: kind -> (folder, suffix)."""

Watched: TypeAlias = frozenset[type[Event]] | None
"""The event types that the director reacts to, which must be sent at once; None: all."""


def copied_path(host: str, incarnation: int, kind: int) -> str:
    """The path in a run's folder of one of the files in COPIED."""
    folder, suffix = COPIED[kind]
    return f"{folder}/{host}-{incarnation}{suffix}"


class EventForwarder:
    """Buffers a host's events during a turn of its loop, and sends them at the end of the turn."""

    def __init__(self, plan: HostPlan, watched: Watched, *, far: bool) -> None:
        self.copied: dict[int, int] = {}  # bytes given to `copy`, by kind of file
        self.heeded: Watched = None if watched is None else watched | ONLY_COUNTED  # `note` ignores all others
        self._watched = watched
        self._far = far  # the coordinator can't read this host's files
        self._outbox: Outbox | None = None
        self._at_once: list[tuple[int, NodeId, Event]] = []
        self._later: list[tuple[int, NodeId, Event]] = []
        self._later_ns = 0
        self._encode = msgspec.msgpack.Encoder().encode
        self._headers = [COPY_HEADER.pack(plan.number, plan.life, kind) for kind in (EVENTS, *COPIED, LOG)]
        self._copying = threading.Lock()  # before the run, another thread copies the logs of containers

    def connect(self, outbox: Outbox) -> None:
        """Set the socket to the coordinator."""
        self._outbox = outbox

    @property
    def connected(self) -> bool:
        return self._outbox is not None

    def note(self, entry: tuple[int, NodeId, Event]) -> None:
        """Buffer a journalled event: (time on the host's monotonic clock, node, event)."""
        kind, watched = type(entry[2]), self._watched
        if watched is not None and kind in ONLY_COUNTED:
            self._later.append(entry)
        elif watched is None or kind in watched:
            self._at_once.append(entry)

    def forward(self, now_ns: int) -> int | None:
        """Send the buffered events if any is urgent, or if they have waited long enough.

        Returns: when the events still buffered must be sent; None if there are none.
        """
        if self._at_once or (self._later and now_ns >= self._later_ns):
            self._send_all()
            self._later_ns = now_ns + FORWARD_EVERY_NS
        return self._later_ns if self._later else None

    def _send_all(self) -> None:
        self._send_events(sorted((*self._at_once, *self._later), key=_time_of))
        self._at_once.clear()
        self._later.clear()

    def _send_events(self, events: list[tuple[int, NodeId, Event]]) -> None:
        frame = self._headers[EVENTS] + self._encode(events)
        if self._outbox is not None and not self._outbox.send(frame) and len(events) > 1:  # it is too large
            half = len(events) // 2
            self._send_events(events[:half])
            self._send_events(events[half:])

    def copy(self, kind: int, data: bytes) -> None:
        """Count the bytes that were just written to a file. A remote host sends them to the coordinator."""
        if not data:
            return
        with self._copying:
            self.copied[kind] = self.copied.get(kind, 0) + len(data)
            if self._far and self._outbox is not None:
                for begin in range(0, len(data), PIECE_BYTES):
                    self._outbox.send(self._headers[kind] + data[begin : begin + PIECE_BYTES])

    def copy_log(self, path: Path, data: bytes) -> None:
        """On a remote host, have the coordinator append less than `PIECE_BYTES` to the log of this name."""
        self.copy(LOG, path.name.encode() + b"/" + data)

    def close(self) -> None:
        if self._outbox is not None:
            self._outbox.close(LINGER_MS)


def _time_of(entry: tuple[int, NodeId, Event]) -> int:
    return entry[0]
