"""Maps a function over a pool of local processes, with a clean shutdown on an interrupt.

A worker accepts an interrupt only while it works, and exits when its parent is gone. If a process dies, its item is
retried in a pool of its own. A process that may not fork works on the items itself.

Each worker has its own connection, and gets an item only when it is idle, so its death can't block anybody. The workers
of a `ProcessPoolExecutor` share their pipes, and it hangs if a signal ends them while a large message is under way.
"""

import os
import pickle
import signal
import threading
import time
import traceback
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from enum import Enum
from functools import partial
from multiprocessing.connection import Connection, Pipe, wait
from multiprocessing.process import BaseProcess
from multiprocessing.util import Finalize
from types import FrameType
from typing import Any, TypeVar
from weakref import WeakSet

from splitbrain.cluster import forks
from splitbrain.cluster.sim.interrupts import Interrupts
from splitbrain.experiments.run.collecting import collect_between_runs, collect_seldom, seldom_collected
from splitbrain.experiments.run.lingering_threads import limit_wait_at_exit
from splitbrain.experiments.text.bad_request import BadRequest

T = TypeVar("T")
INTERRUPT_EVERY_S = 0.1
SHORT = "is memory short, or are there many processes? See ulimit -v and ulimit -u"


class ProcessDied(RuntimeError):
    """The process that worked on an item died; the system's log may say why."""


def in_pools(function: Callable[[T], Any], items: Iterable[T], workers: int) -> Iterator[tuple[int, Any | Exception]]:
    """Apply a function to each item, in one of several processes, or in this one if it may not fork.

    Args:
        items: may be endless; none is taken ahead. An iterator that has none is tried again after a result.

    Yields: (index of the item, its result, or the exception that it ended with), in the order in which they end.
    Raises: KeyboardInterrupt, after the running items have ended and been yielded; BadRequest if there is too little
        memory for a pool.
    """
    numbered = enumerate(items)
    while forks.can_fork():
        unfinished: dict[int, T] = {}
        for index, outcome in _in_pool(function, numbered, workers, unfinished):
            unfinished.pop(index, None)
            yield index, outcome
        if not unfinished:
            return
        for index, item in list(unfinished.items()):  # it may have killed its process
            alone = dict(_in_pool(function, iter([(index, item)]), 1, {}))
            yield index, alone.get(index, ProcessDied("its process died; the system's log may say why"))
    yield from _in_this_process(function, numbered)


def _in_this_process(
    function: Callable[[T], Any], left: Iterator[tuple[int, T]]
) -> Iterator[tuple[int, Any | Exception]]:
    """Process items one by one. An exception is an outcome here too."""
    with seldom_collected():
        for index, item in left:
            try:
                outcome = function(item)
            except Exception as error:
                outcome = error
            yield index, outcome


def _in_pool(
    function: Callable[[T], Any], left: Iterator[tuple[int, T]], workers: int, under_way: dict[int, T]
) -> Iterator[tuple[int, Any | Exception]]:
    """Process items in one pool, until they are exhausted or one of its processes dies."""
    pool = _Pool(workers)
    try:
        while True:
            while not pool.is_broken and len(pool.busy) < workers and (next_item := next(left, None)) is not None:
                index, item = next_item
                under_way[index] = item
                pool.submit(index, function, item)
            if not (pool.busy or pool.ended):
                return
            yield from pool.outcomes()
    except KeyboardInterrupt:
        pool.interrupt()
        while pool.busy or pool.ended:
            yield from pool.outcomes()
        raise
    finally:
        pool.close()


_unshared = WeakSet[Connection]()
"""Ends of pipes that only this process may hold. A copy in a fork would hide from the other end that they closed."""


def _close_unshared() -> None:
    while _unshared:
        _unshared.pop().close()


os.register_at_fork(after_in_child=_close_unshared)


class _Pool:
    """Worker processes, which start with the first item.

    Each holds the reading end of a pipe whose writing end only this process holds. When the pipe closes, because no
    more results are needed or this process is gone, the running items are interrupted.
    """

    def __init__(self, size: int) -> None:
        self.busy: dict[Connection, int] = {}  # with the index of the item
        self.ended = deque[tuple[int, Any]]()
        self.is_broken = False
        self._size, self._workers = size, dict[Connection, BaseProcess]()
        self._reading, self._writing = Pipe(duplex=False)
        _unshared.add(self._writing)
        # At its exit, Python would wait for the workers of a generator that nobody has closed.
        self._at_exit = Finalize(None, self.close, exitpriority=0)

    def submit(self, index: int, function: Callable[[T], Any], item: T) -> None:
        """Send an item to an idle worker. Raises BadRequest if the workers can't start."""
        try:
            message = pickle.dumps((function, item))
        except Exception as error:
            self.ended.append((index, error))
            return
        with Interrupts():  # Python discards a KeyboardInterrupt in the hooks of a fork
            while len(self._workers) < self._size:
                self._start_worker()
            idle = next(connection for connection in self._workers if connection not in self.busy)
            self.busy[idle] = index
            with suppress(OSError):  # it has died, which `outcomes` notices
                idle.send_bytes(message)

    def outcomes(self) -> Iterator[tuple[int, Any]]:
        """Wait until a worker answers or dies, and yield the outcomes so far. Raises BadRequest as `submit`."""
        ready = [] if self.ended else wait(list(self.busy))
        with Interrupts():  # the rest of half a message could not be read
            for connection in [connection for connection in self.busy if connection in ready]:
                index = self.busy.pop(connection)
                try:
                    self.ended.append((index, _outcome(connection.recv_bytes())))
                except EOFError, OSError:
                    self.is_broken = True
        while self.ended:
            index, outcome = self.ended.popleft()
            if outcome is not _Skipped.ITEM:
                yield index, outcome

    def interrupt(self) -> None:
        self._writing.close()

    def close(self) -> None:
        """Interrupt the workers, and wait for their end."""
        self._at_exit.cancel()
        self.interrupt()
        self._reading.close()
        for connection in self._workers:
            with suppress(OSError), connection:
                connection.send_bytes(b"")  # a fork from C may keep the connection open
        while self._workers:
            self._workers.popitem()[1].join()

    def _start_worker(self) -> None:
        try:
            ours, theirs = Pipe()
            _unshared.add(ours)
            with theirs:
                process = forks.start_fork(partial(self._serve, theirs))
        except OSError as error:
            raise BadRequest(f"the process pool can't start a worker ({error.strerror}): {SHORT}") from error
        self._workers[ours] = process

    def _serve(self, connection: Connection) -> None:
        """The life of a worker."""
        _unshared.add(connection)
        with suppress(EOFError, OSError):  # the parent needs no more results
            try:
                _begin_worker(self._reading)
            except RuntimeError:
                connection.recv_bytes()
                connection.send((_Skipped.NO_THREAD, ""))
                return
            while message := connection.recv_bytes():
                connection.send_bytes(_answer(message))
        limit_wait_at_exit()


class _Skipped(Enum):
    """The outcome of an item that was skipped."""

    ITEM = "skipped"  # no more results were needed
    NO_THREAD = "no thread"  # its worker could not start one


_unwanted = threading.Event()  # in a worker: the process that started it needs no more results


class _InWorker(Exception):
    """The traceback of an error in a worker, as text."""


def _answer(message: bytes) -> bytes:
    """The pickled outcome of a function and an item, with the traceback if it was raised."""
    try:
        return pickle.dumps((_in_worker(*pickle.loads(message)), ""))
    except BaseException as error:
        try:
            return pickle.dumps((error, traceback.format_exc()))
        except Exception as unpicklable:
            return pickle.dumps((unpicklable, traceback.format_exc()))


def _outcome(answer: bytes) -> Any | Exception:
    try:
        outcome, trace = pickle.loads(answer)
    except Exception as error:
        return error
    if outcome is _Skipped.NO_THREAD:
        raise BadRequest(f"the process pool can't start its thread: {SHORT}")
    if trace:
        outcome.__cause__ = _InWorker(trace)
        if not isinstance(outcome, Exception):
            raise outcome
    return outcome


def _in_worker(function: Callable[[T], Any], item: T) -> Any:
    """Process an item, unless the parent needs no more results."""
    if _unwanted.is_set():
        return _Skipped.ITEM
    signal.signal(signal.SIGINT, _interrupt_once)
    try:
        return function(item)
    except KeyboardInterrupt:
        return _Skipped.ITEM
    finally:
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        collect_between_runs()


def _interrupt_once(_: int, __: FrameType | None) -> None:
    """Raise only once: a worker gets both the terminal's interrupt and the one that its parent causes."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    raise KeyboardInterrupt


def _begin_worker(reading: Connection) -> None:
    """Set up a worker: it accepts interrupts only while it processes an item, and exits when its parent is gone."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # the parent decides what a closed terminal means
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    _unwanted.clear()
    collect_between_runs()
    collect_seldom()
    parent = os.getppid()

    def watch_parent() -> None:
        wait([reading])
        _unwanted.set()
        while True:
            time.sleep(INTERRUPT_EVERY_S)  # a process that dies closes its pipes before it is gone
            if os.getppid() != parent:
                os._exit(1)
            os.kill(os.getpid(), signal.SIGINT)

    forks.HarmlessThread(target=watch_parent, name="parent", daemon=True).start()
