"""Maps a function over Ray's workers: sweeps and hunts use all cores of a machine or a cluster.

Ray schedules the tasks, also on machines that join later, and repeats those whose worker, machine or result is lost.
So a task must have no effect but its result.
"""

import time
from collections.abc import Callable, Iterable, Iterator, Reversible
from contextlib import suppress
from itertools import islice
from typing import Any, TypeVar

import ray

from splitbrain.cluster.fabric import FabricError
from splitbrain.cluster.guard.watchdog import GRACE_S, warn
from splitbrain.cluster.processes.sent_paths import UserFiles
from splitbrain.cluster.ray_fabric.connection import check_own_node, from_head
from splitbrain.cluster.ray_fabric.payload import pack, send, unpack
from splitbrain.cluster.ray_fabric.started_tasks import StartedTasks
from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster
from splitbrain.cluster.ray_fabric.startup.ray_init import last_line
from splitbrain.cluster.ray_job import joins_cluster
from splitbrain.cluster.user_payload import Payload

T = TypeVar("T")
AHEAD = 2  # tasks submitted for each core, so that none is idle
BACKLOG = 256  # further tasks that wait in Ray's queue, where an autoscaler sees them as demand
RETRIES = 5  # of a task; a limit, because the task itself may be what kills its worker
POLL_EVERY_S = 1.0  # for machines that have joined or died
OVERDUE_S = 3.0  # how long later tasks may overtake the oldest one; see `_Tasks._move_backlog_to_end`
WARN_AFTER_S = 2.0  # without a core; Ray's count of free cores lags a little
WAITING_FOR_CORES = "waiting for a free core on the Ray cluster; see `ray status`"


def map_tasks(
    function: Callable[[T], Any] | Callable[[T, float], Any],
    items: Iterable[T],
    *,
    address: str | None,
    files: UserFiles | None = None,
    deadline_s: float | None = None,
) -> Iterator[tuple[int, Any | Exception]]:
    """Apply a function to each item, in one Ray task per item.

    Args:
        items: may be endless; a bounded number is read ahead. An iterator that has none is tried again after a result.
        address: of a running Ray cluster; None starts one on this machine.
        files: the workers of a running cluster get copies of them; see `sent_folders.py`.
        deadline_s: by `time.monotonic`; soon after it, items that still wait for a core are given up, without a result.
            The function gets it as a second argument, by the clock of its own machine.

    Yields: (index of the item, its result or the exception that its task raised), in order of completion.
    Raises: splitbrain.cluster.fabric.FabricError if Ray is unavailable or lost, or a folder can't be sent.
    """
    with ray_cluster(address):
        sent = send(files, address)
        started = StartedTasks(deadline_s) if joins_cluster(address) or deadline_s is not None else None
        waiting, tasks = enumerate(items), _Tasks(started)
        try:
            while True:
                for index, item in islice(waiting, tasks.room()):
                    tasks.submit(index, pack((function, item), sent))
                is_late = deadline_s is not None and time.monotonic() > deadline_s + GRACE_S
                if not tasks.pending or (is_late and tasks.waits_for_cores):
                    return
                yield from tasks.wait()
        finally:
            with suppress(Exception):  # the connection may be lost, and then Ray ends the tasks
                tasks.cancel(tasks.pending, force=True)


class _Tasks:
    """The items that have been submitted, and have no result yet."""

    def __init__(self, started: StartedTasks | None = None) -> None:
        self._started = started  # may be None on a private Ray, whose cores no other job takes
        self._is_idle = False  # the last `wait` had no result
        self.pending: dict[int, tuple[Payload, list[Any]]] = {}  # by index, in order: the input, and its tasks
        self._losses = 0  # how often a poll has found newly dead machines
        self._task = _task_after(self._losses)
        self._ahead, self._dead, self._polled_s = 0, set[str](), 0.0
        self._overtaken_s: float | None = None  # when a later item first ended before the oldest one
        self._no_core_s: float | None = None  # when no core was free for us, if no item has ended since
        self.waits_for_cores = False
        self._poll()

    def room(self) -> int:
        """How many more items to submit, for the cores that the cluster has now."""
        if time.monotonic() - self._polled_s >= POLL_EVERY_S:
            self._poll()
        return max(0, self._ahead + BACKLOG - len(self.pending))

    def submit(self, index: int, parcel: Payload) -> None:
        """Add a task for an item to the end of Ray's queue."""
        _, references = self.pending.setdefault(index, (parcel, []))
        references.append(self._task.remote(parcel, self._started.reporter(index) if self._started else None))

    def wait(self) -> Iterator[tuple[int, Any | Exception]]:
        """The index and the result of the next item that ends; nothing if none does for a while."""
        indexes = {reference: index for index, (_, references) in self.pending.items() for reference in references}
        done, _ = ray.wait(list(indexes), timeout=POLL_EVERY_S)
        self._is_idle = not done
        for reference in done:
            index = indexes[reference]
            self._no_core_s, self.waits_for_cores = None, False
            is_oldest = index == next(iter(self.pending))
            self._overtaken_s = None if is_oldest else self._overtaken_s or time.monotonic()
            self.pending[index][1].remove(reference)
            self.cancel([index])
            del self.pending[index]
            if self._overtaken_s is not None and time.monotonic() - self._overtaken_s > OVERDUE_S:
                self._move_backlog_to_end()
            yield index, _result(reference)

    def cancel(self, indexes: Reversible[int], *, force: bool = False) -> None:
        """End the items' tasks. The newest come first, so that none starts on a worker that has just become free."""
        for index in reversed(indexes):
            _, references = self.pending[index]
            while references:
                ray.cancel(references.pop(), force=force)

    def _poll(self) -> None:
        """Count the cores. If a machine has died, submit a second task for each item that may have been on it.

        Ray repeats a task only when its connection breaks, which takes seven minutes if the machine has gone silent.
        """
        nodes = from_head(ray.nodes)
        check_own_node([node["NodeID"] for node in nodes if node["Alive"]])
        dead = {node["NodeID"] for node in nodes if not node["Alive"]}
        if dead - self._dead:
            self._losses += 1
            self._task = _task_after(self._losses)
            for index, (parcel, _) in islice(self.pending.items(), self._ahead):
                self.submit(index, parcel)
            self._move_backlog_to_end()
        cores = sum(node["Resources"].get("CPU", 0) for node in nodes if node["Alive"])
        has_core = self._started.has_any(self.pending, dead) if self._started and self._is_idle else None
        if has_core:
            self._no_core_s, self.waits_for_cores = None, False
        needs_core = not self._polled_s or has_core is False  # otherwise our own tasks are what keeps cores busy
        self._note_wait(has_no_core=not cores or (needs_core and from_head(ray.available_resources).get("CPU", 0) < 1))
        self._ahead, self._dead, self._polled_s = AHEAD * max(1, int(cores)), dead, time.monotonic()

    def _note_wait(self, *, has_no_core: bool) -> None:
        """Tell the user once of each wait for cores."""
        if self._no_core_s is None:
            self._no_core_s = time.monotonic() if has_no_core else None
        elif not self.waits_for_cores and time.monotonic() - self._no_core_s >= WARN_AFTER_S:
            self.waits_for_cores = True
            warn(WAITING_FOR_CORES)

    def _move_backlog_to_end(self) -> None:
        """Submit the items again that can't have started.

        A repeated task is at the end of Ray's queue. A hunt takes results in order, so it would notice neither a
        finding nor the end of its budget until the whole backlog has run.
        """
        backlog = list(self.pending)[self._ahead :]
        self.cancel(backlog)
        for index in backlog:
            self.submit(index, self.pending[index][0])
        self._overtaken_s = None


def _task_after(losses: int) -> Any:
    """`carry_out` as a task, in a scheduling class of its own for each number of losses.

    Ray allows a class ten open requests for workers. Those that a silent machine has got stay open after its death, and
    then no task of the class starts anywhere. Tasks that ask for another number of bytes are of another class.
    """
    return ray.remote(carry_out).options(num_cpus=1, memory=losses, max_retries=RETRIES)


def carry_out(parcel: Payload, report_start: Callable[[], float | None] | None = None) -> Any:
    """Call a function with an item; runs on a worker."""
    deadline_s = report_start() if report_start else None
    function, item = unpack(parcel)
    return function(item) if deadline_s is None else function(item, deadline_s)


def _result(reference: Any) -> Any | Exception:
    try:
        return ray.get(reference)
    except ray.exceptions.RayTaskError as error:
        return error.cause if isinstance(error.cause, Exception) else FabricError(last_line(error))
    except ray.exceptions.WorkerCrashedError, ray.exceptions.NodeDiedError:
        return FabricError(
            f"its process died in each of {RETRIES + 1} attempts; run it without --address, or see Ray's logs for why"
        )
    except ray.exceptions.RayError as error:
        return FabricError(last_line(error))
