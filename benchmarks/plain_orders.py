"""The baseline for the speed of a hunt: a plain random search over orders of events, without the engine.

Each turn delivers a message, fires any timer, restarts a server, holds some links, or sends a request. Each run draws
its own weights. It checks the servers' invariants and the history of one register, but can't save or explain a failure.
Don't tune it: measured ratios stay comparable only while it stays the same.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise
from math import inf
from random import Random
from typing import Any, cast

from splitbrain.actors.client import Command, Redirect, Reply, Request
from splitbrain.actors.message import Event, Message, NodeId, Value
from splitbrain.actors.node import Actor, Node, Stored
from splitbrain.actors.settings import Settings

CLIENT = 99
TURNS = (150, 400, 1000)  # of a run
MOST_REDIRECTS = 2
LATE_DELIVERY = 0.05  # the share of turns that deliver a parked message


@dataclass(slots=True)
class Operation:
    """A read or a write. Its times are turns."""

    request: Request
    value: Value
    start: int
    end: float = inf
    redirects: int = 0


class Server:
    """The part of `Node` that the measured protocols use. A handler's saves are durable when it returns."""

    def __init__(self, run: PlainRun, node: NodeId) -> None:
        self.run, self.id, self.peers, self.incarnation = run, node, run.ids, -1
        self.facts: dict[str, Any] = {}
        self.logs: dict[str, list[Any]] = {}
        self.timers: dict[str, int] = {}  # the weight of each pending timer
        self.deadlines_ns: dict[str, int] = {}

    def restart(self) -> None:
        run = self.run
        self.incarnation += 1
        self.timers = {}
        run.actors[self.id] = actor = run.kind(cast(Node, self), run.settings)
        actor.start()

    def send(self, to: NodeId, message: Message) -> None:
        self.run.send(self.id, to, message)

    send_unsaved = send

    def monotonic_ns(self) -> int:
        return self.run.now_ns

    now_ns = monotonic_ns

    def set_timer(self, name: str, after_ns: int) -> None:
        self.timers[name] = self.run.timer_weight(name)
        self.deadlines_ns[name] = self.run.now_ns + after_ns

    def cancel_timer(self, name: str) -> None:
        self.timers.pop(name, None)

    def save(self, **facts: Any) -> None:
        self.facts.update(facts)

    def append(self, log: str, items: Sequence[Any]) -> None:
        self.logs.setdefault(log, []).extend(items)

    def cut(self, log: str, length: int) -> None:
        del self.logs.get(log, [])[length:]

    def load(self) -> Stored:
        return Stored(dict(self.facts), {name: list(log) for name, log in self.logs.items()})

    def random(self, name: str) -> Random:
        return self.run.rng

    def emit(self, event: Event) -> None:
        pass


class PlainRun:
    """One random order."""

    def __init__(self, kind: type[Actor], settings: Settings, *, servers: int, seed: int) -> None:
        self.kind, self.settings, self.ids = kind, settings, tuple(range(servers))
        self.turns = self.now_ns = 0
        self.actors: dict[NodeId, Actor] = {}
        self.pending: list[tuple[NodeId, NodeId, Message]] = []
        self.parked: list[tuple[NodeId, NodeId, Message]] = []  # they arrive much later, if at all
        self.held_links: set[tuple[NodeId, NodeId]] = set()
        self.open: dict[int, Operation] = {}  # by process
        self.history: list[Operation] = []
        self.history_variables: dict[Any, Any] = {}
        self.has_check = kind.check is not Actor.check
        self.has_history_check = kind.check_with_history is not Actor.check_with_history

        self.rng = rng = Random(seed)
        self.timer_weights: dict[str, int] = {}
        self.timer_share, self.request_share = rng.choice((0.03, 0.06, 0.12)), rng.choice((0.02, 0.05, 0.1))
        self.restart_share, self.link_share = rng.choice((0, 0, 0.01, 0.04, 0.1)), rng.choice((0, 0.01, 0.03, 0.06))
        self.drop_share, self.duplicate_share = rng.choice((0, 0, 0.05, 0.2)), rng.choice((0, 0, 0.05, 0.2))
        self.park_share, self.in_order_share = rng.choice((0, 0.02, 0.1, 0.2)), rng.choice((0, 0.7, 0.95))
        self.servers = [Server(self, node) for node in self.ids]

    def run(self) -> int:
        """Take all turns, and return their number. Raises AssertionError if a check fails."""
        for server in self.servers:
            server.restart()
        for _ in range(self.rng.choice(TURNS)):
            self._turn()
        assert is_linearizable(self.history), "not linearizable"
        return self.turns

    def timer_weight(self, name: str) -> int:
        if name not in self.timer_weights:
            self.timer_weights[name] = self.rng.choice((1, 3, 10))
        return self.timer_weights[name]

    def send(self, source: NodeId, target: NodeId, message: Message) -> None:
        if target == CLIENT:
            self._answer(message)
            return
        chance = self.rng.random
        if chance() < self.drop_share:
            return
        sent = source, target, message
        if (source, target) in self.held_links or chance() < self.park_share:
            self.parked.append(sent)
        else:
            self.pending.append(sent)
        if chance() < self.duplicate_share:
            self.parked.append(sent)

    def _answer(self, message: Any) -> None:
        """End or redirect an operation. After an error it stays open, with an unknown outcome."""
        if (operation := self.open.get(message.process)) is None:
            return
        if isinstance(message, Reply) and message.error is None:
            del self.open[message.process]
            operation.end = self.turns
            if operation.request.command.function == "read":
                operation.value = message.value
        elif isinstance(message, Redirect) and message.leader is not None and operation.redirects < MOST_REDIRECTS:
            operation.redirects += 1
            self.pending.append((CLIENT, message.leader, operation.request))

    def _turn(self) -> None:
        self.turns += 1
        rng, roll = self.rng, self.rng.random()
        if (roll := roll - self.restart_share) < 0:
            rng.choice(self.servers).restart()
        elif (roll := roll - self.link_share) < 0:
            one, others = rng.choice(self.ids), rng.sample(self.ids, rng.randrange(len(self.ids) + 1))
            self.held_links = {link for other in others if other != one for link in ((one, other), (other, one))}
        elif (roll := roll - self.request_share) < 0:
            self._request()
        elif self.parked and (roll := roll - LATE_DELIVERY) < 0:
            self._deliver(*self.parked.pop(rng.randrange(len(self.parked)) if rng.random() < 0.5 else -1))
        elif self.pending and roll >= self.timer_share:
            index = 0 if rng.random() < self.in_order_share else rng.randrange(len(self.pending))
            self._deliver(*self.pending.pop(index))
        elif timers := [(server, name, weight) for server in self.servers for name, weight in server.timers.items()]:
            server, name, _ = rng.choices(timers, [weight for _, _, weight in timers])[0]
            del server.timers[name]
            self.now_ns = max(self.now_ns, server.deadlines_ns[name])
            actor = self.actors[server.id]
            self.kind.timers[name](actor)
            self._check(actor)

    def _request(self) -> None:
        function = self.rng.choice(("read", "write"))
        value = self.turns if function == "write" else None
        operation = Operation(Request(Command(self.turns, 0, function, "k", value)), value, self.turns)
        self.history.append(operation)
        self.open[self.turns] = operation
        self.pending.append((CLIENT, self.rng.choice(self.ids), operation.request))

    def _deliver(self, source: NodeId, target: NodeId, message: Message) -> None:
        actor = self.actors[target]
        self.kind.handlers[type(message)](actor, source, message)
        self._check(actor)

    def _check(self, actor: Actor) -> None:
        if self.has_check:
            actor.check()
        actor.check_with_peers(self.actors)
        if self.has_history_check:
            actor.check_with_history(self.history_variables)


def is_linearizable(history: Sequence[Operation]) -> bool:
    """Of one register with unique writes, by zones (Gibbons and Korach, "Testing shared memories", 1997)."""
    zones: dict[Value, list[float]] = {None: [-1, -1, -1]}  # the last start, the first end, and the write's start
    for write in history:
        if write.request.command.function == "write":
            zones[write.value] = [write.start, write.end, write.start]
    for read in history:
        if read.request.command.function == "read" and read.end < inf:
            zone = zones.get(read.value)
            if zone is None or read.end < zone[2]:
                return False
            zone[:2] = max(zone[0], read.start), min(zone[1], read.end)
    forward = sorted((end, start) for start, end, _ in zones.values() if end < start)
    backward = [(start, end) for start, end, _ in zones.values() if start <= end < inf]
    if any(earlier[1] > later[0] for earlier, later in pairwise(forward)):
        return False
    return not any(low < start and end < high for low, high in forward for start, end in backward)
