"""The timers of many replicas, multiplexed onto one timer of their server."""

from collections.abc import Callable
from heapq import heappop, heappush
from typing import TypeAlias

from splitbrain.actors.node import Node

Timer: TypeAlias = tuple[int, str]
"""A group and the name of its timer."""

TIMER = "alarm"


class GroupTimers:
    """When the timers of each group are due. Times are by the server's monotonic clock."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.due_ns: dict[Timer, int] = {}
        self.queue: list[tuple[int, Timer]] = []  # a heap of the times at which to check each timer
        self.looks: dict[Timer, int] = {}  # the time of each timer's valid heap entry
        self.next_ns: int | None = None  # when the server's timer fires

    def set(self, timer: Timer, after_ns: int) -> None:
        due_ns = self.due_ns[timer] = self.node.monotonic_ns() + after_ns
        if self.looks.get(timer, due_ns + 1) > due_ns:  # else an earlier check comes, and requeues it
            self._enqueue(due_ns, timer)
            if self.next_ns is None or due_ns < self.next_ns:
                self.next_ns = due_ns
                self.node.set_timer(TIMER, after_ns)

    def cancel(self, timer: Timer) -> None:
        self.due_ns.pop(timer, None)

    def run(self, fire: Callable[[Timer], None]) -> None:
        """Fire the timers that are due, and set the server's timer for the next one."""
        now_ns, self.next_ns = self.node.monotonic_ns(), None
        expired = []
        while self.queue and self.queue[0][0] <= now_ns:
            expired.append(heappop(self.queue))
        for queued_ns, timer in expired:
            if self.looks.get(timer) != queued_ns:
                continue  # an earlier entry has replaced this one
            del self.looks[timer]
            due_ns = self.due_ns.get(timer)
            if due_ns is not None and due_ns > now_ns:
                self._enqueue(due_ns, timer)
            elif due_ns is not None:
                del self.due_ns[timer]
                fire(timer)
        if self.queue and (self.next_ns is None or self.queue[0][0] < self.next_ns):
            self.next_ns = self.queue[0][0]
            self.node.set_timer(TIMER, max(0, self.next_ns - now_ns))

    def _enqueue(self, due_ns: int, timer: Timer) -> None:
        self.looks[timer] = due_ns
        heappush(self.queue, (due_ns, timer))
