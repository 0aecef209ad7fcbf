"""Executes numbered calls in order, since Ray does not keep the order of calls to an actor with two threads."""

import threading
from collections.abc import Callable


class InOrder:
    """Takes calls numbered from 0, and executes each after all earlier ones."""

    def __init__(self) -> None:
        self._waiting: dict[int, Callable[[], None]] = {}
        self._next = 0
        self._lock = threading.Lock()

    def take(self, number: int, call: Callable[[], None]) -> None:
        """Queue a call, and execute all queued calls whose predecessors have run."""
        with self._lock:
            self._waiting[number] = call
            while (following := self._waiting.pop(self._next, None)) is not None:
                self._next += 1
                following()
