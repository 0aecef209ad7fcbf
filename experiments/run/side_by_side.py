"""Runs of real servers at the same time. Their work is done by Ray's actors, so a thread drives each."""

import threading
from collections.abc import Callable, Generator, Iterable
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from itertools import islice
from typing import TypeVar

from splitbrain.cluster.fabric import Progress, cluster_cores
from splitbrain.experiments.plan import Plan

T = TypeVar("T")
R = TypeVar("R")
SERVERS_PER_CORE = 3  # three etcd members at 60 operations a second, with their relay, take two thirds of a core


def runs_that_fit(plans: Iterable[Plan]) -> int:
    """How many runs like the largest of these fit on the Ray cluster that this process has joined."""
    servers = max(len(plan.cluster.regions) for plan in plans)
    return max(1, cluster_cores() * SERVERS_PER_CORE // max(servers, SERVERS_PER_CORE))


def side_by_side(
    run: Callable[[T, Callable[[Progress], None]], R],
    items: Iterable[T],
    width: int,
    watch: Callable[[int, Progress], None],
) -> Generator[tuple[int, R], None, None]:
    """Call `run` with each item and a `watch` for its fabric, `width` at a time. Closing it interrupts the runs.

    Args:
        watch: called with the index and the progress of the oldest run that is in progress.

    Yields: (index, result), as runs end. After an interrupt, the interrupted runs come before KeyboardInterrupt.
    """
    waiting, running, stop = enumerate(items), dict[Future[R], int](), threading.Event()

    def start(index: int, item: T) -> None:
        def watch_or_stop(progress: Progress) -> None:
            if stop.is_set():
                raise KeyboardInterrupt  # only the main thread gets the signal
            if index == min(running.copy().values(), default=index):
                watch(index, progress)

        running[threads.submit(run, item, watch_or_stop)] = index

    with ThreadPoolExecutor(width) as threads:
        try:
            while True:
                for index, item in islice(waiting, width - len(running)):
                    start(index, item)
                if not running:
                    return
                for future in wait(running, return_when=FIRST_COMPLETED).done:
                    yield running.pop(future), future.result()
        except KeyboardInterrupt:
            stop.set()
            yield from ((index, future.result()) for future, index in running.items())
            raise
        finally:
            stop.set()
