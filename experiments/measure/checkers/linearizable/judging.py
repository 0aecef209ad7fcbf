"""Decides all objects: large histories on several processors, and timed-out objects again if time is left."""

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import TYPE_CHECKING, NamedTuple

from splitbrain.cluster.available_cores import cores
from splitbrain.experiments.measure.checkers.linearizable.models import Model
from splitbrain.experiments.measure.checkers.linearizable.objects import ObjectHistory
from splitbrain.experiments.measure.checkers.linearizable.search import Finding, Limits, search

if TYPE_CHECKING:
    from splitbrain.experiments.measure.checkers.linearizable.workers import Workers

WORTHWHILE = 20_000  # operations: with fewer, starting processes takes longer than they save


class Judged(NamedTuple):
    """One object and its result."""

    history: ObjectHistory
    finding: Finding


def judge_objects(objects: Sequence[ObjectHistory], model: Model, limits: Limits) -> list[Judged]:
    """Decide each object, short ones first, within one deadline.

    In each round every undecided object gets an equal share of the remaining time; one that uses it up is tried again
    with the time that faster ones left.
    """
    waiting = sorted(range(len(objects)), key=lambda number: len(objects[number].definite))
    findings: dict[int, Finding] = {}
    with _searcher(objects, model) as (search_all, workers):
        share_s = 0.0
        while waiting:
            left_s = max(0.0, limits.deadline_s - time.monotonic())
            if findings and (left_s <= 0 or left_s * workers / len(waiting) < 2 * share_s):
                break
            share_s = left_s * workers / len(waiting)
            findings.update(search_all(waiting, share_s, limits))
            waiting = [
                number for number in waiting if findings[number].linearizable is None and findings[number].timed_out
            ]
    return [Judged(history, findings[number]) for number, history in enumerate(objects)]


class SearchTask(NamedTuple):
    """A task for a worker process."""

    number: int  # index of the object
    share_s: float
    limits: Limits


class _Serial:
    """Searches one after the other, in this process."""

    def __init__(self, objects: Sequence[ObjectHistory], model: Model) -> None:
        self.objects = objects
        self.model = model

    def __call__(self, waiting: Sequence[int], share_s: float, limits: Limits) -> Iterator[tuple[int, Finding]]:
        """Search these objects in turn. Time that one does not use goes to the others."""
        end_s = time.monotonic() + share_s * len(waiting)
        for done, number in enumerate(waiting):
            now_s = time.monotonic()
            mine_s = max(share_s, (end_s - now_s) / (len(waiting) - done))
            deadline_s = min(now_s + mine_s, max(limits.deadline_s, now_s - 1))
            yield number, search(self.objects[number], self.model, limits._replace(deadline_s=deadline_s))


class _Parallel:
    """Searches on all processors, in forked processes that inherit the histories."""

    def __init__(self, workers: Workers[SearchTask]) -> None:
        self.workers = workers

    def __call__(self, waiting: Sequence[int], share_s: float, limits: Limits) -> Iterator[tuple[int, Finding]]:
        """Search these objects, longest first, so that the last one to finish is short."""
        tasks = (SearchTask(number, share_s, limits) for number in reversed(waiting))
        for task, finding in self.workers.results(tasks):
            yield task.number, finding or Finding(None, 0, "the process that searched it died; is memory short?")


@contextmanager
def _searcher(objects: Sequence[ObjectHistory], model: Model) -> Iterator[tuple[_Serial | _Parallel, int]]:
    """The search function, and the number of processors that it uses."""
    is_large = sum(len(history.definite) for history in objects) >= WORTHWHILE
    count = min(cores(), len(objects)) if is_large else 1  # `cores` reads files
    workers = _started(objects, model, count) if count > 1 else None
    if workers is None:
        yield _Serial(objects, model), 1
        return
    try:
        yield _Parallel(workers), len(workers)
    finally:
        workers.close()


def _started(objects: Sequence[ObjectHistory], model: Model, count: int) -> Workers[SearchTask] | None:
    """The workers; None if no process can be started."""
    # Imported late: short histories need no other process.
    from splitbrain.experiments.measure.checkers.linearizable.workers import Workers

    def search_one(task: SearchTask) -> Finding:
        deadline_s = min(time.monotonic() + task.share_s, task.limits.deadline_s)
        try:
            return search(objects[task.number], model, task.limits._replace(deadline_s=deadline_s))
        except MemoryError:
            return Finding(None, 0, "its search ran out of memory")

    try:
        return Workers(search_one, count)
    except OSError:
        return None
