"""The search: tries the documents of consecutive seeds, on all cores or a cluster, until one fails.

Seeds are tried in chunks and their results are processed in seed order. So the number of workers does not
change what a hunt finds: it always reports the lowest failing seed. A seed has one run with timed faults, and if that
passes, some orders (`orders.py`). Seeds of servers in virtual time wait for earlier results (`guidance.py`).
"""

import time
from collections import Counter
from collections.abc import Callable, Generator, Iterator
from contextlib import closing
from functools import partial
from itertools import starmap
from typing import Any, NamedTuple, TypeAlias

from msgspec.structs import replace

from splitbrain.cluster.available_cores import cores
from splitbrain.cluster.fabric import map_function
from splitbrain.cluster.guard.watchdog import GRACE_S, CallTooLarge, Watchdog
from splitbrain.cluster.sim.interrupts import Interrupts
from splitbrain.experiments.define.plan.user_files import user_files
from splitbrain.experiments.run.collecting import collect_last_run, own_process, seldom_collected
from splitbrain.experiments.run.pool import in_pools
from splitbrain.experiments.tools.search.hunt.attempt import Attempt, Effort
from splitbrain.experiments.tools.search.hunt.guidance import is_guided, plan_ahead
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.schedule import Schedule
from splitbrain.experiments.tools.search.hunt.stopped import Stopped
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, try_seed

CHUNK = 8  # seeds per batch of a worker process
MAX_JOBS = 1_024  # processes; more would change no result
CLUSTER_CHUNK = 64  # the most seeds in a batch of a Ray task
BATCH_SHARE = 64  # a batch grows to this part of the seeds before it, so that a short hunt has work for many cores


class SeedBatch(NamedTuple):
    """The seeds that a worker tries in one task."""

    target: HuntTarget
    seeds: range
    unseen: tuple[str, ...]  # lines of `sometimes` that no run has satisfied yet
    until_found: bool
    orders: int | None = 0  # as in `Effort`
    deadline_s: float | None = None  # by `time.monotonic`; no further seed or order starts after it
    left_s: float | None = None  # replaces `deadline_s` on other machines, which have other clocks
    schedule: Schedule | None = None  # of its only seed, if the hunt has planned that


def try_seeds(batch: SeedBatch) -> list[Attempt]:
    """Try a batch of seeds. With `until_found`, stop at the first failing one.

    The deadline, an interrupt, or a call that fills the memory ends the batch with an attempt that is `stopped`.
    """
    attempts: list[Attempt] = []
    unseen = dict.fromkeys(batch.unseen)
    deadline_s = batch.deadline_s if batch.left_s is None else time.monotonic() + batch.left_s
    try_one = partial(try_seed, batch.target, orders=batch.orders, deadline_s=deadline_s, schedule=batch.schedule)
    with seldom_collected(), Watchdog(None if deadline_s is None else deadline_s + GRACE_S) as watchdog:
        for seed in batch.seeds:
            if deadline_s is not None and time.monotonic() >= deadline_s + (0 if attempts else GRACE_S):
                return [*attempts, Attempt(seed=seed, violated={}, stopped=Stopped(seed=seed, by="budget"))]
            attempts.append(_unless_stopped(partial(try_one, seed, tuple(unseen)), seed, watchdog))
            collect_last_run()
            for line in attempts[-1].met:
                unseen.pop(line, None)
            if (batch.until_found and attempts[-1].is_found) or attempts[-1].is_unfinished or attempts[-1].ends_hunt:
                break
    return attempts


def _unless_stopped(try_one: Callable[[], Attempt], seed: int, watchdog: Watchdog) -> Attempt:
    began_s = time.monotonic()
    watchdog.label, watchdog.ended, watchdog.samples = f"seed {seed}", ("", 0.0), Counter()
    try:
        return replace(try_one(), samples=dict(watchdog.samples))
    except CallTooLarge as error:
        stopped = Stopped(seed=seed, by="memory", call=str(error))
    except KeyboardInterrupt:
        is_overdue, (call, call_s) = watchdog.is_overdue and not watchdog.is_interrupted, watchdog.ended
        stopped = Stopped(seed=seed, by="budget" if is_overdue else "interrupt", call=call, call_s=call_s)
    return Attempt(seed=seed, violated={}, stopped=replace(stopped, took_s=time.monotonic() - began_s))


Outcomes: TypeAlias = Callable[[Iterator[SeedBatch]], Iterator[tuple[int, Any]]]
"""Tries batches, and yields the index of each with its attempts, or with the exception that lost them."""


def search(
    target: HuntTarget,
    progress: Progress,
    effort: Effort,
    told: Callable[[Progress], None],
    real: Outcomes | None = None,
    *,
    remote: Outcomes | None = None,
) -> Attempt | None:
    """Continue a hunt until its budget is spent or, with `effort.until_found`, until a run fails.

    The seeds that it has lost before are tried again first.

    Args:
        progress: updated in place after each seed, in order, so it is valid after an interrupt.
        told: progress callback, called after each seed.
        real: runs real servers, one seed in a batch.
        remote: runs servers in virtual time on a cluster, one seed in a batch.

    Returns: the seed that is unfinished, if any. `progress` lacks it, so a resumed hunt tries it again.
    Raises: KeyboardInterrupt; splitbrain.cluster.fabric.FabricError if the Ray cluster is unavailable.
    """
    deadline_s = None if effort.budget_s is None else time.monotonic() + effort.budget_s
    chunk = CHUNK if effort.address is None else CLUSTER_CHUNK
    if real or target.swarm.is_slow:
        chunk = 1
    batches = _batches(target, progress, effort._replace(orders=0) if real else effort, chunk, deadline_s)
    if has_plans := is_guided(target):
        plan_ahead(target, progress)
        batches = _PlannedBatches(batches, progress)
    outcomes, slowest_s = (
        real or remote or partial(_outcomes, target=target, effort=effort, chunk=chunk, deadline_s=deadline_s),
        0.0,
    )
    with closing(_in_order(batches, outcomes, deadline_s)) as attempts:
        for attempt in attempts:
            if attempt.stopped is not None and attempt.stopped.by == "interrupt":
                raise KeyboardInterrupt
            if attempt.is_unfinished:
                progress.profile.take(attempt.samples)  # slow code may not finish a single seed
                return replace(attempt, stopped=attempt.stopped and attempt.stopped.judged(slowest_s))
            slowest_s = max(slowest_s, attempt.wall_s)
            with Interrupts() as interrupts:  # a hunt could not resume from half a seed
                progress.take(attempt)
                if has_plans:
                    plan_ahead(target, progress)
                interrupts.end()
            told(progress)
            if _is_last(attempt, progress, effort, target.swarm.kind.most_lost):
                break
    return None


def _is_last(attempt: Attempt, progress: Progress, effort: Effort, most_lost: int | None) -> bool:
    """Whether the hunt ends with this attempt, which `progress` has taken."""
    is_all_lost = most_lost is not None and len(progress.lost) == progress.done >= most_lost
    is_enough = effort.patience is not None and progress.runs_since_new_kind() >= effort.patience
    return (attempt.is_found and effort.until_found) or attempt.ends_hunt or is_all_lost or is_enough


def _batches(
    target: HuntTarget, progress: Progress, effort: Effort, chunk: int, deadline_s: float | None
) -> Iterator[SeedBatch]:
    """The batches of a hunt."""
    for seeds in _seed_ranges(progress, effort, chunk):
        if deadline_s is not None and time.monotonic() >= deadline_s:
            return
        unseen = tuple(line for line in target.swarm.sometimes if line not in progress.seen)
        yield SeedBatch(target, seeds, unseen, effort.until_found, effort.orders, deadline_s)


class _PlannedBatches(Iterator[SeedBatch]):
    """Batches of one seed, with their schedules. It has none while the next seed is not planned, and then goes on."""

    def __init__(self, batches: Iterator[SeedBatch], progress: Progress) -> None:
        self._batches, self._progress = batches, progress
        self._next_seed = progress.first + progress.done  # the first that has never been tried

    def __next__(self) -> SeedBatch:
        if self._next_seed not in self._progress.planned:
            raise StopIteration
        batch = next(self._batches)
        self._next_seed = max(self._next_seed, batch.seeds.stop)
        return batch._replace(schedule=self._progress.planned.get(batch.seeds.start))


def _seed_ranges(progress: Progress, effort: Effort, chunk: int) -> Iterator[range]:
    """Each lost seed alone, in case it kills its worker, and then the new ones. Orders make a seed slow."""
    start, found = progress.done, progress.found[:1] if effort.until_found else []
    lost = [attempt.seed for attempt in progress.lost if not found or attempt.seed < found[0].seed]
    yield from (range(seed, seed + 1) for seed in lost)
    while start < effort.runs and not found:
        size = min(chunk, max(CHUNK if effort.orders == 0 else 1, start // BATCH_SHARE))
        yield range(progress.first + start, progress.first + min(start + size, effort.runs))
        start += size


def _in_order(tasks: Iterator[SeedBatch], outcomes: Outcomes, deadline_s: float | None = None) -> Generator[Attempt]:
    """The attempts in seed order, whichever worker finishes first, up to the first batch that ends too late."""
    submitted: dict[int, SeedBatch] = {}
    waiting: dict[int, list[Attempt]] = {}
    next_index = 0
    noted = starmap(submitted.setdefault, enumerate(tasks))  # unlike a generator, it goes on after `tasks` had none
    for index, outcome in outcomes(noted):
        seeds = submitted.pop(index).seeds
        lost = isinstance(outcome, Exception)
        waiting[index] = [Attempt(seed=seed, violated={}, lost=str(outcome)) for seed in seeds] if lost else outcome
        is_next = index == next_index
        while next_index in waiting:
            yield from waiting.pop(next_index)
            next_index += 1
        if is_next and deadline_s is not None and time.monotonic() >= deadline_s:
            return


def _outcomes(
    tasks: Iterator[SeedBatch], target: HuntTarget, effort: Effort, chunk: int, deadline_s: float | None
) -> Iterator[tuple[int, Any]]:
    batches = -(-effort.runs // (chunk if effort.orders == 0 else 1))
    jobs = min(effort.jobs or cores(), max(2, batches), MAX_JOBS)  # a pool starts them all at once
    if effort.address is not None:
        files = user_files(target, target.swarm.folders)
        return map_function(try_seeds_on_ray, tasks, address=effort.address, files=files, deadline_s=deadline_s)
    if jobs > 1:
        return in_pools(try_seeds, tasks, jobs)
    return _in_this_process(tasks)


def try_seeds_on_ray(batch: SeedBatch, deadline_s: float | None = None) -> list[Attempt]:
    """As `try_seeds`, in a Ray task. The batch's deadline is replaced, since this machine has another clock."""
    own_process()
    return try_seeds(batch._replace(left_s=None if deadline_s is None else deadline_s - time.monotonic()))


def _in_this_process(tasks: Iterator[SeedBatch]) -> Iterator[tuple[int, Any]]:
    """Try the batches one by one. The garbage collector is set up once, since that takes a full collection."""
    with seldom_collected():
        for index, batch in enumerate(tasks):
            yield index, try_seeds(batch)
