"""The baseline for the simulator: a bare heapq loop that runs the same handlers and does nothing else.

It has a constant latency and no loss, digest, journal or barrier, so it is the least that simulating these actors costs
in pure Python. With constant latency Raft works in lockstep and sends more entries per message. `UnevenLoop` therefore
takes latencies from a list drawn beforehand, which gives the same mix of messages as in the simulator.
"""

import heapq
from collections.abc import Sequence
from itertools import cycle
from random import Random
from typing import Any

from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.meters import Meters
from splitbrain.actors.node import Actor, Stored
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.models.latency import profile_of

TRIP_NS = 150_000


class BareNode(Meters):
    """A minimal node API: messages and timers go on a heap, saves and events are discarded."""

    def __init__(self, loop: HeapLoop, node_id: NodeId, peers: Sequence[NodeId], regions: Sequence[str]) -> None:
        self.loop, self.id, self.peers, self.regions = loop, node_id, peers, regions
        self.services = {"n": peers}
        self.incarnation = self.version = 0
        self.memory_left = 1.0
        self.deadlines: dict[str, int] = {}
        self.scheduled: dict[str, int] = {}  # per timer, the time of its valid wake-up on the heap

    def now_ns(self) -> int:
        return self.loop.now_ns

    def monotonic_ns(self) -> int:
        return self.loop.now_ns

    def random(self, name: str) -> Random:
        return Random(f"{self.id}/{name}")

    def send(self, to: NodeId, message: Message) -> None:
        loop = self.loop
        loop.sequence += 1
        heapq.heappush(loop.heap, (loop.now_ns + TRIP_NS, loop.sequence, to, self.id, message))

    def send_unsaved(self, to: NodeId, message: Message) -> None:
        self.send(to, message)

    def set_timer(self, name: str, after_ns: int, value: Any = None) -> None:
        assert value is None, "no benchmarked protocol gives its timers values"
        due_ns = self.deadlines[name] = self.loop.now_ns + after_ns
        scheduled_ns = self.scheduled.get(name)
        if scheduled_ns is None or due_ns < scheduled_ns:
            self.wake(name, due_ns)

    def wake(self, name: str, due_ns: int) -> None:
        """Schedule a wake-up for a timer. A timer that every message postpones must not fill the heap."""
        loop = self.loop
        loop.sequence += 1
        self.scheduled[name] = due_ns
        heapq.heappush(loop.heap, (due_ns, loop.sequence, self.id, -1, name))

    def fires(self, name: str) -> bool:
        """Whether the timer is due at this wake-up; a postponed timer gets a new wake-up."""
        now_ns, due_ns = self.loop.now_ns, self.deadlines.get(name)
        if self.scheduled.get(name) != now_ns:
            return False
        del self.scheduled[name]
        if due_ns is not None and due_ns > now_ns:
            self.wake(name, due_ns)
        elif due_ns is not None:
            del self.deadlines[name]
        return due_ns == now_ns

    def cancel_timer(self, name: str, value: Any = None) -> None:
        self.deadlines.pop(name, None)

    def has_timer(self, name: str, value: Any = None) -> bool:
        return name in self.deadlines

    def save(self, **facts: Any) -> None: ...

    def append(self, log: str, items: Sequence[Any]) -> None: ...

    def cut(self, log: str, length: int) -> None: ...

    def snapshot(self, state: Any, *, log: str, drop: int) -> None: ...

    def load(self) -> Stored:
        return Stored()

    def emit(self, event: Event) -> None: ...

    def fails(self, point: str) -> bool:
        return False


class UnevenNode(BareNode):
    """A node whose messages take the loop's next latency each, in FIFO order per link."""

    loop: UnevenLoop

    def __init__(self, loop: HeapLoop, node_id: NodeId, peers: Sequence[NodeId], regions: Sequence[str]) -> None:
        super().__init__(loop, node_id, peers, regions)
        self.last_due_ns = dict.fromkeys(range(len(regions)), 0)

    def send(self, to: NodeId, message: Message) -> None:
        loop = self.loop
        loop.sequence += 1
        due_ns = loop.now_ns + loop.next_trip_ns()
        if due_ns < self.last_due_ns[to]:
            due_ns = self.last_due_ns[to]
        self.last_due_ns[to] = due_ns
        heapq.heappush(loop.heap, (due_ns, loop.sequence, to, self.id, message))


class HeapLoop:
    """Runs a setup's actors on `BareNode`s."""

    node_kind: type[BareNode] = BareNode

    def __init__(self, setup: Setup) -> None:
        self.heap: list[tuple[int, int, NodeId, NodeId, Any]] = []
        self.now_ns = self.sequence = 0
        self.nodes: list[BareNode] = []
        self.actors: list[Actor] = []
        for node_id, spec in enumerate(setup.actors):
            node = self.node_kind(self, node_id, setup.topology.servers, setup.topology.regions)
            self.nodes.append(node)
            self.actors.append(spec.kind(node, spec.settings))
        for actor in self.actors:
            actor.start()

    def run(self, messages: int) -> int:
        """Deliver about this many messages; returns the exact number."""
        heap, pop, nodes, actors = self.heap, heapq.heappop, self.nodes, self.actors
        delivered = 0
        while delivered < messages:
            self.now_ns, _, to, sender, payload = pop(heap)
            actor = actors[to]
            if sender >= 0:
                delivered += 1
                actor.handlers[type(payload)](actor, sender, payload)
            elif nodes[to].fires(payload):
                actor.timers[payload](actor)
        return delivered


class UnevenLoop(HeapLoop):
    """Takes its latencies from the profile's table for one region, shuffled."""

    node_kind = UnevenNode

    def __init__(self, setup: Setup) -> None:
        trips = list(profile_of(setup.latency).trip("lan", "lan", setup.inside_region_rtt_ns).table())
        Random(setup.seed).shuffle(trips)
        self.next_trip_ns = cycle(trips).__next__
        super().__init__(setup)
