"""ZeroMQ sockets with CURVE keys made for the run, and a wait that is exact to microseconds.

Every receiving socket has the run's key pair; Ray passes its public half only to the run's own hosts. A peer
without it can't finish CURVE's handshake, and so neither send nor receive.
"""

import os
import resource
import secrets
import select
import sys
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

import zmq
import zmq.backend

from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.models.codec import MAX_FRAME_BYTES

LOOPBACK = "127.0.0.1"
LARGEST_BYTES = MAX_FRAME_BYTES - 1024
"""The largest frame that is sent. ZeroMQ drops the connection if one reaches the limit, and CURVE adds a few bytes."""
POLLIN = int(zmq.POLLIN)
NOBLOCK = int(zmq.NOBLOCK)
DESCRIPTORS_PER_HOST = 5  # a socket's mailbox, a connection each way, and the coordinator's connections through Ray
OTHER_DESCRIPTORS = 200
PIPE_BYTES = 1 << 16  # the capacity of a pipe
_Bare: Any = zmq.backend.Socket
"""pyzmq's socket class without its Python wrapper, which costs several microseconds a call."""
_poll: Any = zmq.backend.zmq_poll
"""Polls a socket in one C call; reading its option EVENTS gives the same answer, but takes 1.5 times as long."""


class Keys(NamedTuple):
    """The run's CURVE key pair; neither half leaves the run's processes."""

    public: bytes
    secret: bytes


def new_keys() -> Keys:
    """Make a key pair for one run."""
    return Keys(*zmq.curve_keypair())


def new_socket(context: zmq.Context[zmq.Socket[bytes]], kind: int) -> zmq.Socket[bytes]:
    """A socket that drops what is unsent when it is closed. Its context takes more than the default 1,023 sockets."""
    context.set(zmq.MAX_SOCKETS, int(context.get(zmq.SOCKET_LIMIT)))  # it counts when the first socket is made
    socket = context.socket(kind)
    socket.setsockopt(zmq.LINGER, 0)
    return socket


def allow_connections(hosts: int) -> None:
    """Raise this process's limit of open files so that it can connect to this many hosts. Raises FabricError."""
    needed = DESCRIPTORS_PER_HOST * hosts + OTHER_DESCRIPTORS
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard != resource.RLIM_INFINITY and hard < needed:
        raise FabricError(
            f"each of the run's {hosts:,} hosts needs {needed:,} open files, and {os.uname().nodename} allows "
            f"{hard:,}: raise `ulimit -Hn` before Ray starts there, or raise `density` under `cluster:`"
        )
    if soft != resource.RLIM_INFINITY and soft < needed:
        resource.setrlimit(resource.RLIMIT_NOFILE, (needed, hard))


class Inbox:
    """A socket that receives frames from many hosts."""

    def __init__(self, context: zmq.Context[zmq.Socket[bytes]], keys: Keys, ip: str = LOOPBACK) -> None:
        self._socket = new_socket(context, zmq.PULL)
        self._socket.setsockopt(zmq.RCVHWM, 0)
        self._socket.setsockopt(zmq.MAXMSGSIZE, MAX_FRAME_BYTES)
        self._socket.curve_server = True
        self._socket.curve_publickey, self._socket.curve_secretkey = keys
        self.address = listen(self._socket, ip)
        self.descriptor = int(self._socket.getsockopt(zmq.FD))
        self.drained = False  # the last poll found nothing, so the next frame will signal the descriptor
        self._poll_items = [(self._socket, POLLIN)]
        self.take: Callable[[], bytes] = partial(_Bare.recv, self._socket, NOBLOCK)  # call only if `ready`

    def receive(self) -> bytes | None:
        """The next frame, None if there is none now."""
        return self.take() if self.ready() else None

    def ready(self) -> bool:
        """Whether a frame is waiting. Call it until False before blocking: the descriptor is edge-triggered."""
        self.drained = not _poll(self._poll_items, 0)
        return not self.drained

    def close(self) -> None:
        self._socket.close()


def listen(socket: zmq.Socket[bytes], ip: str) -> str:
    """Bind a socket so that hosts that can reach `ip` can connect. Returns the socket's address.

    Hosts on one machine use a Unix socket in Linux's abstract namespace, which no other machine can reach and which
    leaves no file. A frame over it costs a fifth less CPU time than one over TCP.
    """
    if ip == LOOPBACK and sys.platform == "linux":
        address = f"ipc://@splitbrain-{secrets.token_hex(8)}"
        socket.bind(address)
        return address
    return listen_on_tcp(socket, ip)


def listen_on_tcp(socket: zmq.Socket[bytes], ip: str) -> str:
    """Bind a socket to a free port of an IPv4 or IPv6 address. Returns the socket's address."""
    is_ipv6 = ":" in ip
    socket.setsockopt(zmq.IPV6, is_ipv6)
    interface = f"tcp://[{ip}]" if is_ipv6 else f"tcp://{ip}"
    return f"{interface}:{socket.bind_to_random_port(interface)}"


def connect(socket: zmq.Socket[bytes], keys: Keys, address: str) -> None:
    """Connect a socket to one that listens with the run's keys."""
    socket.setsockopt(zmq.IPV6, address.startswith("tcp://["))  # if always on, IPv4 would use IPv6 sockets
    socket.curve_serverkey = keys.public
    socket.curve_publickey, socket.curve_secretkey = new_keys()
    socket.connect(address)


class Outbox:
    """A socket that sends frames to one inbox; what can't be sent is dropped, as a network would."""

    def __init__(self, context: zmq.Context[zmq.Socket[bytes]], keys: Keys, address: str) -> None:
        self._socket = new_socket(context, zmq.PUSH)
        self._socket.setsockopt(zmq.SNDHWM, 0)
        connect(self._socket, keys, address)
        self._send = partial(_Bare.send, self._socket)

    def send(self, frame: bytes) -> bool:
        """Queue a frame for sending; False if the queue is full or the frame is too large."""
        if len(frame) > LARGEST_BYTES:
            return False
        try:
            self._send(frame, NOBLOCK)
        except zmq.Again:
            return False
        return True

    def close(self, linger_ms: int = 0) -> None:
        self._socket.close(linger=linger_ms)


class Waker:
    """Lets another thread wake a waiting loop (a self-pipe)."""

    def __init__(self) -> None:
        self.descriptor, self._write_end = os.pipe()
        for end in (self.descriptor, self._write_end):
            os.set_blocking(end, False)

    def wake(self) -> None:
        with suppress(BlockingIOError):  # the pipe is full of wake-ups already
            os.write(self._write_end, b"!")

    def wait(self, inbox: Inbox, timeout_s: float | None, descriptors: Iterable[int] = ()) -> bool:
        """Sleep until a frame arrives, a descriptor can be read, `wake` is called, or the timeout.

        Returns whether `wake` may have been called.
        """
        readable = self.select(inbox, timeout_s, descriptors)
        return readable is None or self.descriptor in readable

    def select(self, inbox: Inbox, timeout_s: float | None, descriptors: Iterable[int]) -> list[int] | None:
        """Sleep like `wait`. Returns the readable descriptors, or None if a frame was waiting.

        `select` counts microseconds; poll and epoll would round up to milliseconds.
        """
        if not inbox.drained and inbox.ready():
            return None
        readable, _, _ = select.select([inbox.descriptor, self.descriptor, *descriptors], [], [], timeout_s)
        if self.descriptor in readable:
            os.read(self.descriptor, PIPE_BYTES)
        return readable

    def close(self) -> None:
        os.close(self.descriptor)
        os.close(self._write_end)
