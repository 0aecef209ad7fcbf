"""A cluster that a test drives by hand: it chooses the messages that arrive, the timers that fire, and the crashes.

Whatever a script does is possible with right clocks. No timer fires before its deadline. A server handles its timers
in the order of their deadlines, and before any message that was sent after them. Its messages to itself arrive once,
as soon as its disk is synced. A message that is never delivered is lost, and a server that gets no turn is paused.

A step that matches no message does nothing, so one script can drive both the right code and a mistake.
"""

from dataclasses import dataclass, field
from math import inf
from random import Random

from splitbrain.actors.client import Command, Reply, Request
from splitbrain.actors.errors import outcome_of
from splitbrain.actors.node import Stored


@dataclass
class Sent:
    sender: int
    to: int
    message: object
    at_ns: int
    deliveries: int = 0


@dataclass
class Operation:
    """A client's command. `invoked` and `returned` are steps of the script; `returned` is inf until it is answered."""

    command: Command
    invoked: int
    returned: float = inf
    reply: Reply | None = None


@dataclass
class Disk:
    synced: list = field(default_factory=list)  # writes: (name of the node's method, *arguments)
    unsynced: list = field(default_factory=list)
    is_stalled: bool = False

    def sync(self):
        self.synced += self.unsynced
        self.unsynced.clear()

    def read(self):
        stored = Stored()
        for write in self.synced:
            match write:
                case "save", facts:
                    stored.facts.update(facts)
                case "append", log, items:
                    stored.logs.setdefault(log, []).extend(items)
                case "cut", log, length:
                    del stored.logs.setdefault(log, [])[length:]
                case "snapshot", state, log, drop:
                    stored.snapshot = state
                    del stored.logs.setdefault(log, [])[:drop]
        return stored


class HandNode:
    """The `Node` of one incarnation of a server."""

    def __init__(self, cluster, node_id, incarnation):
        self.cluster, self.id, self.incarnation = cluster, node_id, incarnation
        self.peers = cluster.servers
        self.disk = cluster.disks[node_id]
        self.deadlines_ns = {}
        self.outbox = []  # (to, message, whether it waits for the disk)
        self.streams = {}

    def monotonic_ns(self):
        return self.cluster.now_ns

    now_ns = monotonic_ns

    def random(self, name):
        return self.streams.setdefault(name, Random(f"{self.id} {self.incarnation} {name}"))

    def send(self, to, message):
        self.outbox.append((to, message, True))

    def send_unsaved(self, to, message):
        self.outbox.append((to, message, False))

    def set_timer(self, name, after_ns):
        self.deadlines_ns[name] = self.cluster.now_ns + after_ns

    def cancel_timer(self, name):
        self.deadlines_ns.pop(name, None)

    def save(self, **facts):
        self.disk.unsynced.append(("save", facts))

    def append(self, log, items):
        self.disk.unsynced.append(("append", log, tuple(items)))

    def cut(self, log, length):
        self.disk.unsynced.append(("cut", log, length))

    def snapshot(self, state, *, log, drop):
        self.disk.unsynced.append(("snapshot", state, log, drop))

    def load(self):
        return self.disk.read()

    def emit(self, event):
        pass


class ByHand:
    """Servers 0..n-1 of one class, and their clients. Disks sync after each handler, unless they are stalled."""

    def __init__(self, kind, servers=3):
        self.kind = kind
        self.servers = tuple(range(servers))
        self.client = servers  # the node of all client processes; replies reach it at once
        self.now_ns = 0
        self.steps = 0
        self.disks = [Disk() for _ in self.servers]
        self.starts = [0] * servers
        self.actors = {}  # the running servers
        self.network = []  # every message that has left a node, oldest first
        self.history = {}  # (process, serial) -> Operation
        self.broken_invariants = []
        for server in self.servers:
            self.start(server)

    # clients

    def invoke(self, function, value=None, *, key="k1", process=None):
        """Open an operation, by default of a new process, and return its command. Nothing is sent yet."""
        process = len(self.history) + 100 if process is None else process
        serial = 1 + sum(earlier == process for earlier, _ in self.history)
        command = Command(process, serial, function, key, value)
        self.steps += 1
        self.history[process, serial] = Operation(command, self.steps)
        return command

    def ask(self, server, command):
        """Deliver a request for this command: the first, a retry, or a late copy."""
        self._receive(Sent(self.client, server, Request(command), self.now_ns))

    def request(self, server, function, value=None, **details):
        """`invoke` and `ask` in one step. Returns the command."""
        command = self.invoke(function, value, **details)
        self.ask(server, command)
        return command

    def reply_to(self, command):
        """The first reply to a command, or None."""
        return self.history[command.process, command.serial].reply

    # the network

    def pending(self, kind=object, sender=None, to=None, where=None):
        """The matching messages that were neither delivered nor dropped, oldest first."""
        return [
            sent
            for sent in self.network
            if not sent.deliveries and isinstance(sent.message, kind) and sender in (None, sent.sender)
            if to in (None, sent.to) and (where is None or where(sent.message))
        ]

    def take(self, kind=object, sender=None, to=None, where=None):
        """Take the matching pending messages out of the network: they are lost, unless given to `arrive` later."""
        taken = self.pending(kind, sender, to, where)
        self.network = [sent for sent in self.network if not any(sent is other for other in taken)]
        return taken

    def deliver(self, kind=object, sender=None, to=None, where=None):
        """Deliver the matching pending messages, and return them, so that `arrive` can duplicate them."""
        return self.arrive(self.pending(kind, sender, to, where))

    def arrive(self, messages):
        """Deliver these results of `pending`, `take` or `deliver`, whether or not they have arrived before."""
        for sent in messages:
            self._receive(sent)
        return messages

    def settle(self, *servers, kind=object):
        """Deliver messages of this kind among these servers (by default all), oldest first, until none is left."""
        among = servers or self.servers
        for _ in range(10_000):
            ready = [sent for sent in self.pending(kind) if sent.sender in among and sent.to in among]
            if not ready:
                return
            self._receive(ready[0])
        raise RuntimeError("the servers never stop sending")

    # time

    def wait(self, time_ns):
        """Advance the clock. Timers that become due fire when their server next has a turn."""
        self.now_ns += time_ns

    def fire(self, server, name):
        """Wait for the deadline of a timer, if it is set, and fire it after the server's earlier timers."""
        if server in self.actors and name in (deadlines_ns := self.actors[server].node.deadlines_ns):
            self._fire_until(server, deadlines_ns[name])

    # disks and crashes

    def stall(self, server):
        """Make a disk slow: writes stay unsynced, and messages wait behind them, until `sync` or a crash."""
        self.disks[server].is_stalled = True

    def sync(self, server, *, stays_stalled=False):
        """Make the writes so far durable, and let the messages behind them leave."""
        self.disks[server].sync()
        self.disks[server].is_stalled = stays_stalled
        self._flush(server)

    def crash(self, server):
        """Stop a server. It loses its unsynced writes, and the messages that waited for them."""
        del self.actors[server]
        self.disks[server].unsynced.clear()
        self.disks[server].is_stalled = False

    def start(self, server):
        actor = self.kind(HandNode(self, server, self.starts[server]), self.kind.settings_type())
        self.starts[server] += 1
        self.actors[server] = actor
        actor.start()
        self._end_turn(server)

    def restart(self, server):
        self.crash(server)
        self.start(server)

    # verdicts

    def violations(self):
        """The messages of the invariants that failed at any step, and "not linearizable" if the history is not."""
        keys = {operation.command.key for operation in self.history.values()}
        possible = [op for op in self.history.values() if op.reply is None or outcome_of(op.reply.error) != "fail"]
        is_linearizable = all(can_order([op for op in possible if op.command.key == key], None) for key in keys)
        return list(dict.fromkeys(self.broken_invariants)) + ([] if is_linearizable else ["not linearizable"])

    def _fire_until(self, server, until_ns):
        actor = self.actors[server]
        deadlines_ns = actor.node.deadlines_ns
        while deadlines_ns and min(deadlines_ns.values()) <= until_ns:
            name = min(deadlines_ns, key=deadlines_ns.get)
            self.now_ns = max(self.now_ns, deadlines_ns.pop(name))
            actor.timers[name](actor)
            self._end_turn(server)

    def _receive(self, sent):
        sent.deliveries += 1
        if sent.to in self.actors:
            self._fire_until(sent.to, sent.at_ns - 1)
            actor = self.actors[sent.to]
            actor.handlers[type(sent.message)](actor, sent.sender, sent.message)
            self._end_turn(sent.to)

    def _end_turn(self, server):
        try:
            self.actors[server].check()
            self.actors[server].check_with_peers(self.actors)
        except AssertionError as error:
            self.broken_invariants.append(str(error))
        self._flush(server)

    def _flush(self, server):
        node = self.actors[server].node
        if not node.disk.is_stalled:
            node.disk.sync()
        must_wait = bool(node.disk.unsynced)
        leaving = [Sent(server, to, what, self.now_ns) for to, what, waits in node.outbox if not (waits and must_wait)]
        node.outbox = [(to, what, waits) for to, what, waits in node.outbox if waits and must_wait]
        for sent in leaving:
            if sent.to == self.client:
                self._answer(sent.message)
            elif sent.to != server:
                self.network.append(sent)
        for sent in leaving:
            if sent.to == server:
                self._receive(sent)

    def _answer(self, message):
        if isinstance(message, Reply) and (operation := self.history[message.process, message.serial]).reply is None:
            self.steps += 1
            operation.reply = message
            operation.returned = self.steps if message.error is None else inf


def can_order(operations, value):
    """Whether reads and writes of one register that holds `value` are linearizable, by trying every order."""
    first_return = min((operation.returned for operation in operations), default=inf)
    if first_return == inf:
        return True  # unanswered operations need not take effect
    for operation in operations:
        if operation.invoked < first_return:
            rest = [other for other in operations if other is not operation]
            if operation.command.function == "write":
                if can_order(rest, operation.command.value):
                    return True
            elif operation.returned < inf and operation.reply.value == value and can_order(rest, value):
                return True
    return False
