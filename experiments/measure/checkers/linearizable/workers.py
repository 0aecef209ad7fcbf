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

from splitbrain.cluster.forks import fork

Task = TypeVar("Task")
CHECK_PARENT_EVERY_S = 0.5  # interval at which a busy worker checks that its parent is alive


class Workers(Generic[Task]):
    """A pool of processes that apply one function to the tasks that they are sent."""

    def __init__(self, function: Callable[[Task], Any], count: int) -> None:
        """Fork up to `count` workers. Raises OSError if none can be started."""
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
        parent_end, child_end = Pipe()
        parent = os.getpid()
        process = fork()
        if not process:
            for connection in (parent_end, *self._processes):  # so that they close when the parent exits
                connection.close()
            _work(self._function, child_end, parent)
        child_end.close()
        self._processes[parent_end] = process

    def results(self, tasks: Iterable[Task]) -> Iterator[tuple[Task, Any]]:
        """Each task with its result, in order of completion. The result is None if the task's process died."""
        pending = iter(tasks)
        running: dict[Connection, Task] = {}
        while True:
            for connection in self._processes.keys() - running.keys():
                for task in islice(pending, 1):
                    connection.send(task)
                    running[connection] = task
            if not running:
                break
            for ended in wait(list(running)):
                connection = cast(Connection, ended)
                task = running.pop(connection)
                try:
                    yield task, connection.recv()
                except EOFError:
                    self._replace(connection)
                    yield task, None
        yield from ((task, None) for task in pending)  # no worker is left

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


def _work(function: Callable[[Task], Any], connection: Connection, parent: int) -> NoReturn:
    """Run tasks until the connection closes. An interrupt ends the worker silently: the parent reports it."""

    def look(*_: object) -> None:
        if os.getppid() != parent:
            os._exit(1)

    try:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_DFL)
        signal.signal(signal.SIGHUP, signal.SIG_IGN)  # the parent decides what a closed terminal means
        signal.signal(signal.SIGALRM, look)
        signal.setitimer(signal.ITIMER_REAL, CHECK_PARENT_EVERY_S, CHECK_PARENT_EVERY_S)
        gc.freeze()  # inherited objects stay shared with the parent unless they are changed
        while True:
            connection.send(function(connection.recv()))
    except EOFError, OSError, MemoryError:
        pass
    finally:
        os._exit(0)
