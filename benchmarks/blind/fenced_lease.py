"""A lease with fencing tokens in front of a store.

The first server grants the lease, the second is the store, and the others are workers. The worker that holds the lease
answers reads from its cache and writes through to the store, which refuses tokens below the highest that it has seen.
After a while the worker releases the lease, so that others get a turn. Reads rely on clocks that run at the right rate.

Sources: Gray and Cheriton, "Leases", 1989; Burrows, "The Chubby lock service", 2006, whose sequencers are the tokens.
"""

from typing import ClassVar

from splitbrain.actors.client import Command, Redirect, Reply, Request
from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.settings import MS, Settings
from splitbrain.actors.state.key_value import KeyValue

LEASE_NS = 300 * MS
MARGIN_NS = 10 * MS  # by which the holder stops early


class Acquire(Message, frozen=True):
    """A worker asks for the lease, or for its renewal."""

    incarnation: int
    sent_ns: int  # by the worker's clock


class Granted(Message, frozen=True):
    """The lease, counted from the request."""

    token: int
    request: Acquire


class Release(Message, frozen=True):
    """The holder has stopped using the lease."""

    token: int


class Fence(Message, frozen=True):
    """A new holder shuts out all earlier ones, and asks for the store's contents."""

    token: int


class Contents(Message, frozen=True):
    """All keys and values of the store."""

    token: int
    values: tuple[tuple[str, Value], ...]


class Write(Message, frozen=True):
    """A client's command that may change the store."""

    token: int
    client: NodeId
    command: Command


class Written(Message, frozen=True):
    """The reply to a write, and the value that its key has in this version of the store."""

    write: Write
    reply: Reply
    version: int
    value: Value


class FencedLease(Actor):
    """The lock service, the store or a worker."""

    logs: ClassVar = {"writes": Write}
    beyond_model: ClassVar = (*Actor.beyond_model, "clock_drift", "leap_second")  # both can change a clock's rate

    def __init__(self, node: Node, settings: Settings) -> None:
        super().__init__(node, settings)
        self.lock, self.store, *self.workers = node.peers
        self.token = 0  # the highest that this server has granted, seen or been granted
        # The lock service:
        self.holder: NodeId | None = None
        self.holder_incarnation = 0
        self.expires_ns = 0
        # The store:
        self.machine = KeyValue()
        self.version = 0
        # A worker:
        self.until_ns: int | None = None
        self.released = 0  # the last token that it gave up
        self.cache: dict[str, tuple[int, Value]] | None = None  # key -> (version, value)

    def start(self) -> None:
        stored = self.node.load()
        self.token = stored.facts.get("token", 0)
        if self.node.id == self.lock:
            self.holder, self.holder_incarnation = stored.facts.get("holder"), stored.facts.get("incarnation", 0)
            self.expires_ns = self.expiry_after_restart_ns()
        elif self.node.id == self.store:
            for write in stored.logs.get("writes", []):
                self.apply(write)
        else:
            self.set_renewal()

    # the lock service

    def expiry_after_restart_ns(self) -> int:
        """Renewals are not saved, so the holder may have renewed just before the crash."""
        return self.node.monotonic_ns() + LEASE_NS

    def on_acquire(self, worker: NodeId, acquire: Acquire) -> None:
        now_ns = self.node.monotonic_ns()
        if not self.is_renewal(worker, acquire):
            if self.holder is not None and now_ns < self.expires_ns:
                return
            self.token += 1
            self.holder, self.holder_incarnation = worker, acquire.incarnation
            self.node.save(token=self.token, holder=worker, incarnation=acquire.incarnation)
        self.expires_ns = now_ns + LEASE_NS
        self.grant(worker, Granted(self.token, acquire))

    def is_renewal(self, worker: NodeId, acquire: Acquire) -> bool:
        return worker == self.holder and acquire.incarnation == self.holder_incarnation

    def grant(self, worker: NodeId, granted: Granted) -> None:
        self.node.send(worker, granted)

    def on_release(self, worker: NodeId, release: Release) -> None:
        if self.ends_lease(worker, release):
            self.holder = None
            self.node.save(holder=None)

    def ends_lease(self, worker: NodeId, release: Release) -> bool:
        return release.token == self.token

    # the store

    def on_fence(self, worker: NodeId, fence: Fence) -> None:
        if fence.token > self.token:
            self.raise_fence(fence.token)
        if fence.token == self.token:
            self.node.send(worker, Contents(fence.token, tuple(self.machine.values.items())))

    def raise_fence(self, token: int) -> None:
        self.token = token
        self.node.save(token=token)

    def on_write(self, worker: NodeId, write: Write) -> None:
        if write.token >= self.token:
            self.node.append("writes", [write])
            reply = self.apply(write)
            self.node.send(worker, Written(write, reply, self.version, self.machine.peek(write.command.key)))

    def apply(self, write: Write) -> Reply:
        self.token = max(self.token, write.token)
        self.version += 1
        return Reply(write.command.process, write.command.serial, *self.machine.apply(write.command))

    # a worker

    def set_renewal(self) -> None:
        self.node.set_timer("renew", self.node.random("renew").randint(50, 100) * MS)

    def holds_lease(self) -> bool:
        return self.until_ns is not None and self.node.monotonic_ns() < self.until_ns

    def on_renew(self) -> None:
        self.set_renewal()
        self.node.send(self.lock, Acquire(self.node.incarnation, self.node.monotonic_ns()))

    def on_granted(self, _: NodeId, granted: Granted) -> None:
        if granted.request.incarnation != self.node.incarnation or self.is_outdated(granted):
            return
        if granted.token > self.token:
            self.token, self.until_ns, self.cache = granted.token, None, None
            self.node.set_timer("release", self.node.random("turn").randint(400, 800) * MS)
        until_ns = self.lease_start_ns(granted) + LEASE_NS - MARGIN_NS
        self.until_ns = until_ns if self.until_ns is None else max(self.until_ns, until_ns)
        if self.cache is None:
            self.node.send(self.store, Fence(self.token))

    def is_outdated(self, granted: Granted) -> bool:
        return granted.token < self.token or granted.token <= self.released

    def lease_start_ns(self, granted: Granted) -> int:
        return granted.request.sent_ns

    def on_turn_over(self) -> None:
        """Release the lease, and ask for the next one only after it would have expired, as the message may be lost."""
        self.released, self.until_ns = self.token, None
        self.node.send(self.lock, Release(self.token))
        self.node.set_timer("renew", LEASE_NS + 100 * MS)

    def on_contents(self, _: NodeId, contents: Contents) -> None:
        if self.awaits(contents):
            self.cache = {key: (0, value) for key, value in contents.values}

    def awaits(self, contents: Contents) -> bool:
        return contents.token == self.token and self.cache is None

    def on_request(self, client: NodeId, request: Request) -> None:
        command = request.command
        if self.cache is None or not self.holds_lease():
            self.node.send(client, Redirect(command.process, command.serial, self.holder))
        elif command.function == "read":
            _, value = self.cache.get(command.key, (0, None))
            self.node.send(client, Reply(command.process, command.serial, None, value))
        else:
            self.node.send(self.store, Write(self.token, client, command))

    def on_written(self, _: NodeId, written: Written) -> None:
        write = written.write
        if write.token == self.token and self.cache is not None:
            if written.version > self.cache.get(write.command.key, (0, None))[0]:
                self.cache[write.command.key] = (written.version, written.value)
            self.node.send(write.client, written.reply)

    handlers: ClassVar = {
        Request: on_request,
        Acquire: on_acquire,
        Granted: on_granted,
        Release: on_release,
        Fence: on_fence,
        Contents: on_contents,
        Write: on_write,
        Written: on_written,
    }
    timers: ClassVar = {"renew": on_renew, "release": on_turn_over}
