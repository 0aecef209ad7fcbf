"""Which of a command's tasks have got a core, and how much time each has left then.

Without its dashboard, Ray doesn't tell a queued task from a slow one. Nor does a task know how long it was queued,
since its machine has another clock than the driver's. So both read the clock of one actor.
"""

import time
from collections.abc import Callable, Container
from functools import partial
from typing import Any

import ray

from splitbrain.cluster.ray_fabric.connection import from_head
from splitbrain.cluster.ray_fabric.run_folder import answer_of, on_drivers_node

TIMEOUT_S = 1.0
RESTARTS = 5


class StartedTasks:
    """The driver's side of an actor to which tasks report their start. The actor ends with this object."""

    def __init__(self, deadline_s: float | None = None) -> None:
        """The deadline is by `time.monotonic`. Raises FabricError."""
        # Tasks need its answer, so Ray restarts it if it is killed. On the same machine it has the same clock.
        actor: Any = ray.remote(_LastStarts).options(
            num_cpus=0, scheduling_strategy=on_drivers_node(), max_restarts=RESTARTS, max_task_retries=RESTARTS
        )
        self._actor = from_head(actor.remote)
        if deadline_s is not None:
            deadline_s += answer_of(self._actor.now_s.remote(), "the cluster starts no process") - time.monotonic()
        self._deadline_s = deadline_s  # by the actor's clock

    def reporter(self, index: int) -> Callable[[], float | None]:
        """What the task of an item calls when it starts. It returns the deadline by that machine's clock."""
        return partial(_report, self._actor, index, self._deadline_s)

    def has_any(self, indexes: Container[int], dead_nodes: Container[str]) -> bool | None:
        """Whether one of these items has started on a Ray node that is alive; None before the first report."""
        try:
            starts = ray.get(self._actor.read.remote(), timeout=TIMEOUT_S)
        except ray.exceptions.RayError:
            return None
        return any(index in indexes and node not in dead_nodes for index, node in starts) if starts else None


def _report(actor: Any, index: int, deadline_s: float | None) -> float | None:
    context = ray.get_runtime_context()
    actor.note.remote(context.get_worker_id(), index, context.get_node_id())
    if deadline_s is None:
        return None
    now_s: float = actor.now_s.remote().future().result()  # `ray.get` would give this task's core to another one
    return time.monotonic() + deadline_s - now_s


class _LastStarts:
    """The item that each worker has started last, and the worker's Ray node."""

    def __init__(self) -> None:
        self._starts: dict[str, tuple[int, str]] = {}

    def note(self, worker: str, index: int, node: str) -> None:
        self._starts[worker] = index, node

    def now_s(self) -> float:
        return time.monotonic()

    def read(self) -> list[tuple[int, str]]:
        return list(self._starts.values())
