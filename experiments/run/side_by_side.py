"""Runs on Ray at the same time. Their work is done by Ray's actors, so a thread drives each.

On a cluster, a run starts when it has machines of its own; see `cluster/ray_fabric/reservation.py`.
"""

import threading
import time
from collections.abc import Callable, Collection, Generator, Iterable
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import Generic, TypeAlias, TypeVar

from splitbrain.cluster.fabric import Progress, reserve_machines, unwatched
from splitbrain.cluster.machine_wait import MachineWait
from splitbrain.cluster.ray_job import joins_cluster
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.plan.stored import to_run

R = TypeVar("R")
MOST_RUNS = 32  # at a time, by default: the driver's machine has a coordinator for each, and checks them all
RETRY_EVERY_S = 0.5  # for machines that have joined, or that another command has released

Machines: TypeAlias = Collection[str] | None
"""The ids of the Ray nodes that are reserved for a run; None without a cluster."""

Run: TypeAlias = Callable[[Plan, Callable[[Progress], None], Machines], R]
"""Runs a plan with a `watch` for its fabric."""


def side_by_side(
    runs: Iterable[tuple[Plan, Run[R]]],
    *,
    address: str | None,
    most: int | None = None,
    limit: Callable[[], int] | None = None,
    watch: Callable[[int, Progress], None] = unwatched,
    deadline_s: float | None = None,
) -> Generator[tuple[int, R]]:
    """Call each function with its plan, in order, in a Ray that is initialised. Closing it interrupts the runs.

    Args:
        most: runs at a time; by default all that a cluster has machines for, and without a cluster one.
        limit: gives the runs at a time, if their number may fall below `most` meanwhile.
        watch: called with a run's index and its progress, from that run's thread.
        deadline_s: by `time.monotonic`; after it, runs that wait for another command's machines are given up.

    Yields: (index, result), as runs end. After an interrupt, the interrupted runs come before KeyboardInterrupt.
    """
    on_cluster = joins_cluster(address)
    most = most or (MOST_RUNS if on_cluster else 1)
    with ThreadPoolExecutor(most) as executor:
        threads = _Threads[R](executor, watch)
        try:
            for index, (plan, run) in enumerate(runs):
                waiting = MachineWait(plan.duration_ns, unwatched if watch is unwatched else partial(watch, index))
                while (reservation := _reserve(plan, most) if on_cluster else nullcontext()) is None:
                    if not threads.running:
                        if deadline_s is not None and time.monotonic() >= deadline_s:
                            return
                        waiting.sleep(RETRY_EVERY_S)
                    yield from threads.ended(RETRY_EVERY_S)
                threads.start(index, plan, run, reservation)
                yield from threads.ended(0)
                while len(threads.running) >= (most if limit is None else limit()):
                    yield from threads.ended(None)
            while threads.running:
                yield from threads.ended(None)
        except KeyboardInterrupt:
            threads.stop.set()
            for future, index in threads.running.items():
                if not isinstance(future.exception(), KeyboardInterrupt):  # else the run had not begun
                    yield index, future.result()
            raise
        finally:
            threads.stop.set()


def _reserve(plan: Plan, most: int) -> AbstractContextManager[Machines] | None:
    return reserve_machines(topology_of(to_run(plan)), side_by_side=most > 1)


class _Threads(Generic[R]):
    """The runs that are in progress."""

    def __init__(self, executor: ThreadPoolExecutor, watch: Callable[[int, Progress], None]) -> None:
        self.running: dict[Future[R], int] = {}
        self.stop = threading.Event()
        self._executor, self._watch = executor, watch

    def start(self, index: int, plan: Plan, run: Run[R], reservation: AbstractContextManager[Machines]) -> None:
        """Start a run, which releases its machines when it ends."""

        def watch_or_stop(progress: Progress) -> None:
            if self.stop.is_set():
                raise KeyboardInterrupt  # only the main thread gets the signal
            self._watch(index, progress)

        def run_and_release() -> R:
            with reservation as machines:
                return run(plan, watch_or_stop, machines)

        self.running[self._executor.submit(run_and_release)] = index

    def ended(self, timeout_s: float | None) -> Generator[tuple[int, R]]:
        """Wait for a run to end. Yields the index and the result of each that has."""
        for future in wait(self.running, timeout_s, FIRST_COMPLETED).done:
            yield self.running.pop(future), future.result()
