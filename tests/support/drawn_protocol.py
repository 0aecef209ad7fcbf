"""Small protocols that are drawn from a number. Each server keeps a trace of its inputs, which decides what it does."""

from functools import cached_property
from random import Random
from typing import ClassVar

from splitbrain.actors.client import Request
from splitbrain.actors.message import Message
from splitbrain.actors.node import Actor
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import MS

TIMERS, RESTART, REQUEST = "abc", "r", "q"  # in a trace; a digit is a message from that server


class DrawnSettings(ServiceSettings, frozen=True):
    number: int = 0
    forbidden: str = ""  # how the traces must not all begin, with a comma between servers


class Ping(Message, frozen=True):
    sent_ns: int = 0


class WithTimers(Actor):
    """Sends messages, and sets, replaces and cancels timers."""

    settings_type = DrawnSettings
    active = 3  # the length of a trace from which it only listens

    def __init__(self, node, settings):
        super().__init__(node, settings)
        self.settings = settings

    def start(self):
        self.trace = self.node.load().facts.get("trace", "")
        self.take(RESTART if self.node.incarnation else "")

    def take(self, letter):
        self.trace += letter
        self.node.save(trace=self.trace)
        rng = self.rule("act")
        if len(self.trace) < self.active:
            if rng.random() < 0.8 / (1 + len(self.trace)):
                self.node.send(rng.choice([peer for peer in self.node.peers if peer != self.node.id]), self.ping())
            if rng.random() < 0.15:
                self.node.cancel_timer(rng.choice(TIMERS))
            if rng.random() < 0.8:
                self.wake(rng.choice(TIMERS), rng.choice((5, 10, 20, 30, 50)) * MS)

    def rule(self, purpose):
        return Random(f"{self.settings.number} {self.node.id} {self.trace} {purpose}")

    def ping(self):
        return Ping()

    def wake(self, timer, after_ns):
        self.node.set_timer(timer, after_ns)

    def hear(self, sender, ping):
        self.take(str(sender))

    def check_with_peers(self, peers):
        if self.settings.forbidden and len(peers) == len(self.node.peers):
            starts = self.settings.forbidden.split(",")
            assert not all(peer.trace.startswith(starts[server]) for server, peer in peers.items()), "forbidden"

    handlers: ClassVar = {Ping: hear, Request: lambda *_: None}
    timers: ClassVar = {name: lambda self, name=name: self.take(name) for name in TIMERS}


class WithClock(WithTimers):
    """Also notes whether a message is late, by its own last step or by the time in the message."""

    active = 2  # each message has two outcomes

    def take(self, letter):
        self.took_ns = self.node.now_ns()
        super().take(letter)

    def ping(self):
        return Ping(self.node.now_ns())

    def hear(self, sender, ping):
        rng = self.rule("hear")
        is_late = self.node.now_ns() - rng.choice((self.took_ns, ping.sent_ns)) > rng.choice((10, 25)) * MS
        self.take("L" if is_late else str(sender))


class WithOwnMessages(WithTimers):
    """Also sends messages to itself, which wait for the disk."""

    active = 2

    def take(self, letter):
        super().take(letter)
        if (
            self.node.id == 0
            and letter not in ("", RESTART)
            and len(self.trace) <= 2
            and self.rule("own").random() < 0.7
        ):
            self.node.send(self.node.id, self.ping())


class WithRequests(WithTimers):
    """Also acts on the requests of clients."""

    active = 2
    handlers: ClassVar = {**WithTimers.handlers, Request: lambda self, *_: self.take(REQUEST)}


class WithSleeps(WithTimers, Service):
    """Sleeps in coroutines, which share one timer."""

    active = 2  # its states can't be merged

    def wake(self, timer, after_ns):
        self.spawn(self.take_later(timer, after_ns))

    async def take_later(self, letter, after_ns):
        await self.sleep(after_ns)
        self.take(letter)

    def on_write(self, key, value):
        pass


class WithChangingInvariant(WithClock):
    """Its invariant knows the other servers' traces only from what their invariants have left in its attribute."""

    @cached_property
    def told(self):
        return [""] * len(self.node.peers)

    def check_with_peers(self, peers):
        for peer in peers.values():
            peer.told[self.node.id] = self.trace
        assert len(peers) < len(self.told) or ",".join(self.told) != self.settings.forbidden
