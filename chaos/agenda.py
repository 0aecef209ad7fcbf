"""A scheduler for tasks: generators that wait for a time, a condition, or another task's end.

A task yields what it waits for, and is resumed with the time at which that happened: the planned time, or the time of
the event that made the condition true. So a late wake-up does not delay later steps. At equal times, heals run first.
"""

import heapq
from collections.abc import Generator
from typing import NamedTuple, TypeAlias

from splitbrain.chaos.cluster_view import ClusterView
from splitbrain.chaos.conditions import Test


class At(NamedTuple):
    """Wait for a time."""

    time_ns: int
    heals: bool = False  # whether the task heals a fault then
    late_ns: int = 0  # extra delay of this entry; later entries stay behind it


class Until(NamedTuple):
    """Wait until a condition holds, or until the deadline."""

    test: Test
    deadline_ns: int


class Ended(NamedTuple):
    """Wait until a task of this name has ended, and one of each of `others`; earlier ends don't count."""

    name: str
    others: tuple[str, ...] = ()


class Done(NamedTuple):
    """Wait until all of these tasks have finished."""

    tasks: tuple[Task, ...]


Wait: TypeAlias = At | Until | Ended | Done
Moment = int
"""The time at which a wait ended, in ns since the start of the run."""
TaskSteps: TypeAlias = Generator[Wait, "Moment | None", Moment]
"""A task's generator. It receives None if a wait for a condition timed out, and returns the time of its end."""


class Task:
    """A running generator."""

    def __init__(self, steps: TaskSteps) -> None:
        self.steps = steps
        self.wait: Wait | None = None
        self.turn = 0  # counts its waits; heap entries of earlier waits are stale
        self.over = False


class Entry(NamedTuple):
    """The wake-up of a task at a time. The first three fields give the order."""

    time_ns: int
    no_heal: bool
    order: int
    turn: int
    task: Task
    timed_out: bool
    late_ns: int

    @property
    def due_ns(self) -> int:
        return self.time_ns + self.late_ns


class Agenda:
    """Runs tasks as their time comes."""

    def __init__(self) -> None:
        self._heap: list[Entry] = []
        self._order = 0
        self._watching: list[Task] = []
        self._waiting: list[Task] = []  # tasks that wait for other tasks to end

    def due_ns(self) -> int | None:
        """When the next task is due."""
        heap = self._heap
        while heap:
            first = heap[0]
            if first.turn == first.task.turn:
                return first.time_ns + first.late_ns
            heapq.heappop(heap)  # something else has woken the task since
        return None

    def begin(self, steps: TaskSteps, at_ns: int = 0) -> Task:
        """Start a task at a time."""
        task = Task(steps)
        self._push(task, at_ns, no_heal=True)
        return task

    def advance(self, now_ns: int) -> None:
        """Run all tasks that are due."""
        while (due_ns := self.due_ns()) is not None and due_ns <= now_ns:
            entry = heapq.heappop(self._heap)
            self._resume(entry.task, None if entry.timed_out else entry.due_ns)

    def look(self, view: ClusterView) -> None:
        """Wake the tasks whose condition has become true, as of the time of the last event."""
        if not self._watching:
            return
        for task in list(self._watching):
            assert isinstance(task.wait, Until)
            if task.wait.test(view):
                self._watching.remove(task)
                self._push(task, view.now_ns, no_heal=True)

    def ended(self, name: str, time_ns: int) -> None:
        """Wake the tasks that wait only for the end of the task called `name`."""
        for task in list(self._waiting):
            if isinstance(task.wait, Ended) and name in (awaited := (task.wait.name, *task.wait.others)):
                if remaining := tuple(other for other in awaited if other != name):
                    task.wait = Ended(remaining[0], remaining[1:])
                else:
                    self._waiting.remove(task)
                    self._push(task, time_ns, no_heal=True)

    def clear(self) -> None:
        """Drop all tasks."""
        self._heap.clear()
        self._watching.clear()
        self._waiting.clear()

    def _push(self, task: Task, time_ns: int, *, no_heal: bool, timed_out: bool = False, late_ns: int = 0) -> None:
        if not timed_out:
            task.turn += 1
        heapq.heappush(self._heap, Entry(time_ns, no_heal, self._order, task.turn, task, timed_out, late_ns))
        self._order += 1

    def _resume(self, task: Task, moment: Moment | None) -> None:
        """Run a task up to its next wait."""
        if task in self._watching:
            self._watching.remove(task)
        try:
            # A generator that has not started accepts only None.
            task.wait = next(task.steps) if task.wait is None else task.steps.send(moment)
        except StopIteration as stop:
            task.over = True
            self._wake_after(stop.value)
            return
        match task.wait:
            case At(time_ns, heals, late_ns):
                self._push(task, time_ns, no_heal=not heals, late_ns=late_ns)
            case Until(_, deadline_ns):
                task.turn += 1
                self._watching.append(task)
                self._push(task, deadline_ns, no_heal=True, timed_out=True)
            case Done(tasks) if all(other.over for other in tasks):
                self._push(task, moment or 0, no_heal=True)
            case _:
                self._waiting.append(task)

    def _wake_after(self, time_ns: int) -> None:
        for task in list(self._waiting):
            if isinstance(task.wait, Done) and all(other.over for other in task.wait.tasks):
                self._waiting.remove(task)
                self._push(task, time_ns, no_heal=True)
