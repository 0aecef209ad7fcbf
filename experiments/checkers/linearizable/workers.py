"""Forked worker processes that inherit their data, and end whenever the parent ends.

No threads are used: if memory is short no thread can start, and a pool that relies on one waits forever.
"""

import gc
import os
import signal
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from itertools import islice
from multiprocessing.connection import Connection, Pipe, wait
from typing import Any, Generic, NoReturn, TypeVar, cast

Task = TypeVar("Task")
LOOK_EVERY_S = 0.5  # how often a busy worker checks that its parent is alive


class Workers(Generic[Task]):
    """Some processes that apply one function to whatever they are sent."""

    def __init__(self, function: Callable[[Task], Any], count: int) -> None:
        """Start them. Raises OSError if none can be."""
        self._function = function
        self._processes: dict[Connection, int] = {}
        for _ in range(count):
            try:
                self._start()
            except OSError:
                if not self._processes:
                    raise
                return

    def __len__(self) -> int:
        return len(self._processes)

    def _start(self) -> None:
        here, there = Pipe()
        parent = os.getpid()
        process = os.fork()
        if not process:
            for connection in (here, *self._processes):  # they close with the parent, if no other process has them
                connection.close()
            _work(self._function, there, parent)
        there.close()
        self._processes[here] = process

    def results(self, tasks: Iterable[Task]) -> Iterator[tuple[Task, Any]]:
        """Each task with its result, in order of completion. The result is None if the task's process died."""
        left = iter(tasks)
        going: dict[Connection, Task] = {}
        while True:
            for connection in self._processes.keys() - going.keys():
                for task in islice(left, 1):
                    connection.send(task)
                    going[connection] = task
            if not going:
                break
            for ended in wait(list(going)):
                connection = cast(Connection, ended)
                task = going.pop(connection)
                try:
                    yield task, connection.recv()
                except EOFError:
                    self._replace(connection)
                    yield task, None
        yield from ((task, None) for task in left)  # no worker is left

    def begin(self, task: Task) -> Callable[[], Any]:
        """Give a task to the first process. Returns a function that waits for its result (None if it died)."""
        connection = next(iter(self._processes))
        connection.send(task)

        def result() -> Any:
            try:
                return connection.recv()
            except EOFError:
                return None

        return result

    def _replace(self, dead: Connection) -> None:
        """Replace a worker that died, if possible."""
        os.waitpid(self._processes.pop(dead), 0)
        dead.close()
        with suppress(OSError):
            self._start()

    def close(self) -> None:
        """Kill all workers at once."""
        for connection, process in self._processes.items():
            os.kill(process, signal.SIGKILL)
            connection.close()
        for process in self._processes.values():
            os.waitpid(process, 0)
        self._processes.clear()


def _work(function: Callable[[Task], Any], there: Connection, parent: int) -> NoReturn:
    """Work until nothing more comes. An interrupt ends it silently: the parent reports it."""

    def look(*_: object) -> None:
        if os.getppid() != parent:
            os._exit(1)

    try:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_DFL)
        signal.signal(signal.SIGALRM, look)
        signal.setitimer(signal.ITIMER_REAL, LOOK_EVERY_S, LOOK_EVERY_S)
        gc.freeze()  # inherited objects stay shared with the parent unless they are changed
        while True:
            there.send(function(there.recv()))
    except (EOFError, OSError, MemoryError):
        pass
    finally:
        os._exit(0)
