"""Spare processes for restarting hosts. They start before the run, since a start takes a second of CPU time or more."""

import threading
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.cluster.director import Crashes

MOST_READY = 16  # on a Ray node, unless one fault kills more hosts there


class Demand(NamedTuple):
    """The hosts that a run may kill on one Ray node."""

    total: int
    at_once: int

    @property
    def ready(self) -> int:
        """How many spares to start before the run."""
        return min(self.total, max(self.at_once, MOST_READY))


def demand_of(crashes: Iterable[Crashes], hosts: Sequence[tuple[NodeId, ...]]) -> Demand:
    """The demand of a Ray node with these hosts. A host is killed only when all of its nodes have crashed."""
    total = at_once = 0
    for crash in crashes:
        if crash.with_hosts:
            sizes = [1 for nodes in hosts if not crash.servers.isdisjoint(nodes)]
        else:
            sizes = [len(nodes) for nodes in hosts if crash.servers.issuperset(nodes)]
        killed = min(len(sizes), crash.size // min(sizes)) if sizes and crash.times else 0
        total, at_once = total + killed * crash.times, max(at_once, killed)
    return Demand(total, at_once)


class Spares:
    """Processes that are ready or starting, by the Ray node that they are on."""

    def __init__(self, start: Callable[[str], Any], await_ready: Callable[[Any], object] = lambda _: None) -> None:
        """`start` starts a process on a Ray node, and `await_ready` returns when a process is ready or has failed."""
        self._start = start
        self._await_ready = await_ready
        self._waiting: dict[str, deque[Any]] = defaultdict(deque)
        self._reserved = Counter[str]()  # for hosts that are down
        self._unstarted = Counter[str]()  # processes that the run may need in addition
        self._refills = Counter[str]()  # those of them that are due
        self._lock = threading.RLock()

    def add(self, ray_node: str) -> Any:
        """Start a spare on a Ray node, and return it."""
        with self._lock:
            process = self._start(ray_node)
            self._waiting[ray_node].append(process)
            self._unstarted[ray_node] -= 1
        return process

    def expect(self, totals: Mapping[str, int]) -> None:
        """Set how many spares the run may need on each Ray node. Call it before adding any."""
        self._unstarted.update(totals)

    def reserve(self, ray_node: str) -> None:
        """Set a spare aside for a killed host. Another is started only if there is none, or the run may need it."""
        with self._lock:
            self._reserved[ray_node] += 1
            if self._reserved[ray_node] > len(self._waiting[ray_node]):
                self.add(ray_node)
            elif self._unstarted[ray_node] > 0:
                self._refills[ray_node] += 1
                if self._refills[ray_node] == 1:
                    threading.Thread(target=self._refill, args=(ray_node,), name="spares", daemon=True).start()

    def _refill(self, ray_node: str) -> None:
        """Start the spares that are due one at a time, which leaves the other cores to the run."""
        while True:
            with self._lock:
                process = self.add(ray_node) if self._unstarted[ray_node] > 0 else None
            if process is not None:
                self._await_ready(process)
            with self._lock:
                self._refills[ray_node] -= 1
                if not self._refills[ray_node]:
                    return

    def take(self, ray_node: str) -> Any:
        """Take the oldest spare on a Ray node; start a new process if there is none."""
        with self._lock:
            self._reserved[ray_node] = max(0, self._reserved[ray_node] - 1)
            waiting = self._waiting[ray_node]
            return waiting.popleft() if waiting else self._start(ray_node)

    def take_all(self) -> list[Any]:
        """Remove and return all spares, and start no more."""
        with self._lock:
            left = [process for waiting in self._waiting.values() for process in waiting]
            self._waiting.clear()
            self._unstarted.clear()
        return left
