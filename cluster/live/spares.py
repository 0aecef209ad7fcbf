"""Processes that run no host yet: to start one takes up to a second of CPU time, so they start ahead."""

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
        """Start one more. Returns it."""
        process = self._start(ray_node)
        with self._lock:
            self._waiting[ray_node].append(process)
        return process

    def take(self, ray_node: str) -> Any:
        """The one that started first; a new one if there is none."""
        with self._lock:
            waiting = self._waiting[ray_node]
            if waiting:
                return waiting.popleft()
        return self._start(ray_node)

    def take_all(self) -> list[Any]:
        """All that are left."""
        with self._lock:
            left = [process for waiting in self._waiting.values() for process in waiting]
            self._waiting.clear()
        return left
