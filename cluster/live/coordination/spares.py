"""Spare processes for restarting hosts, started in advance since a start takes up to a second of CPU time."""

import threading
from collections import defaultdict, deque
from collections.abc import Callable
from typing import Any


class Spares:
    """Processes that are ready or starting, by the Ray node that they are on."""

    def __init__(self, start: Callable[[str], Any]) -> None:
        """`start` starts a process on a Ray node."""
        self._start = start
        self._waiting: dict[str, deque[Any]] = defaultdict(deque)
        self._lock = threading.Lock()

    def add(self, ray_node: str) -> Any:
        """Start a spare on a Ray node, and return it."""
        process = self._start(ray_node)
        with self._lock:
            self._waiting[ray_node].append(process)
        return process

    def take(self, ray_node: str) -> Any:
        """Take the oldest spare on a Ray node; start a new process if there is none."""
        with self._lock:
            waiting = self._waiting[ray_node]
            if waiting:
                return waiting.popleft()
        return self._start(ray_node)

    def take_all(self) -> list[Any]:
        """Remove and return all spares."""
        with self._lock:
            left = [process for waiting in self._waiting.values() for process in waiting]
            self._waiting.clear()
        return left
