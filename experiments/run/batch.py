"""Runs the plans of one command: in a process pool or as Ray tasks on the simulator, or on the Ray fabric.

Starting Ray takes seconds and a simulated run often less than one, so a single machine uses a process pool. Runs
on Ray go side by side if a cluster has separate machines for them, if the user gives a number of jobs, or if their
systems are emulated: see `overlap.py`. Their designs take turns: see `start_order.py`.
"""

import contextlib
import os
import tempfile
import threading
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple, TypeAlias, TypeVar

import msgspec

from splitbrain.cluster.available_cores import cores
from splitbrain.cluster.fabric import FabricError, Progress, fabric_session, map_function, unwatched
from splitbrain.cluster.fabric_table import RAY
from splitbrain.cluster.ray_job import joins_cluster
from splitbrain.cluster.system_kinds import EMULATED
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.programs import has_programs, is_real_time
from splitbrain.experiments.define.plan.real_servers import check_machine
from splitbrain.experiments.define.spec.program_command import why_not_executable
from splitbrain.experiments.results.store.activity import Activity, published
from splitbrain.experiments.run.execute import Finished, execute
from splitbrain.experiments.run.runner import WhileRunning

R = TypeVar("R")

Ended: TypeAlias = tuple[int, Finished | Exception]
"""A plan's index, and its run or the error that killed its worker. Such an error is no verdict on the experiment."""

Export: TypeAlias = Callable[[Callable[..., Finished], Callable[[Progress], None]], Finished]
"""Given a run and its `watch`, calls `run(watch=...)` and exports its metrics. Runs may overlap, each in its thread."""


class Batch(msgspec.Struct, frozen=True, kw_only=True):
    """Plans to be run together."""

    plans: Sequence[Plan]
    store: Path
    group: str
    source: bytes | None = None  # the bytes of the experiment file
    folders: Sequence[Path] = ()  # as in `Spec`
    address: str | None = None  # of a running Ray cluster; simulator runs become its tasks
    workers: int | None = None  # runs at a time; None: one per core, and on a local Ray see `overlap.py`
    metered: bool = False  # pass the metrics to `watch` too
    export: Export | None = None  # of runs in real time that are `metered`
    keep_going: bool = False  # continue after a run that failed
    second_core: bool = False  # as in `execute`, for simulator runs that have the machine to themselves
    group_size: int = 0  # the runs of the whole group, if it has more than these plans
    is_sweep: bool = False
    may_reuse: bool = False  # copy the runs that the store has: see `equal_runs.py`
    keeps_recordings: bool = True  # False: several runs leave theirs in their folders, so that memory stays flat
    queued_ns: Sequence[int] = ()  # when each run counts as created, since 1970; empty: when its turn comes

    @property
    def total(self) -> int:
        """The expected number of runs in the group."""
        return self.group_size or len(self.plans)

    def dated_plans(self) -> Iterator[tuple[Plan, int]]:
        """Each plan, with the time at which its run counts as created."""
        for index, plan in enumerate(self.plans):
            yield plan, self.queued_ns[index] if self.queued_ns else time.time_ns()


def run_batch(batch: Batch, watch: Callable[[int, Progress], None]) -> Iterator[Ended]:
    """Run all plans. Stops after an interrupted run, and after a failed fabric unless `keep_going` is set.

    Args:
        watch: called with a plan's index and its progress, if plans run in this process.

    Yields: in the order in which the runs end.

    Raises: FabricError, before anything starts, if this machine can't run the plans' real servers.
    """
    check_machine(batch.plans, batch.address)
    is_shown_by_folder = batch.total <= 1 and batch.address is None
    for index, ended in _all(batch, watch) if is_shown_by_folder else _all_published(batch, watch):
        yield index, ended
        if ends_batch(ended, keep_going=batch.keep_going):
            return


def ends_batch(ended: Finished | Exception, *, keep_going: bool = False) -> bool:
    """Whether this result ends the batch."""
    if isinstance(ended, Exception):
        return not keep_going
    return ended.summary.interrupted or (ended.summary.failed is not None and not keep_going)


def _all_published(batch: Batch, watch: Callable[[int, Progress], None]) -> Iterator[Ended]:
    """Run the plans, and keep their count in the store."""
    name = ", ".join(dict.fromkeys(plan.experiment for plan in batch.plans))
    done, failed = batch.total - len(batch.plans), 0
    activity = Activity(
        kind="sweep" if batch.is_sweep else "experiment", name=name, group=batch.group, total=batch.total, done=done
    )
    with published(batch.store, activity) as update:
        for index, ended in _all(batch, watch):
            done, failed = done + 1, failed + (isinstance(ended, Exception) or not ended.summary.ok)
            update(done=done, failed=failed)
            yield index, ended


def _all(batch: Batch, watch: Callable[[int, Progress], None]) -> Iterator[Ended]:
    if any(map(is_real_time, batch.plans)):
        return _in_turns(batch, watch)
    if not batch.may_reuse:
        return _run_each(batch, watch)
    from splitbrain.experiments.run.equal_runs import once_each  # lazy: a plain run copies nothing

    return once_each(batch, partial(_run_some, batch, watch))


def _in_turns(batch: Batch, watch: Callable[[int, Progress], None]) -> Iterator[Ended]:
    """Run the plans in their `start_order`. They are dated in their own order, in which the store lists them."""
    from splitbrain.experiments.run.start_order import start_order  # lazy: only runs in real time need it

    order, now_ns = start_order(batch.plans), time.time_ns()
    if order == sorted(order):
        return _run_each(batch, watch)
    return _run_some(batch, watch, {index: now_ns + index for index in order})


def _run_some(batch: Batch, watch: Callable[[int, Progress], None], queued_ns: Mapping[int, int]) -> Iterator[Ended]:
    """Run the plans whose indexes are the keys of `queued_ns`, in that order."""
    indexes = list(queued_ns)
    plans = [batch.plans[index] for index in indexes]
    part = msgspec.structs.replace(batch, plans=plans, group_size=batch.total, queued_ns=list(queued_ns.values()))

    def watch_part(number: int, progress: Progress) -> None:
        watch(indexes[number], progress)

    for number, ended in _run_each(part, watch if watch is unwatched else watch_part):
        yield indexes[number], ended


def _run_each(batch: Batch, watch: Callable[[int, Progress], None]) -> Iterator[Ended]:
    simulated = not any(map(is_real_time, batch.plans))
    workers = min(batch.workers or cores(), len(batch.plans))
    if simulated and batch.address is not None:
        return _as_tasks(batch)
    if simulated and workers > 1:
        return _in_pools(batch, workers)
    if len(batch.plans) < 2 or any(plan.fabric != RAY for plan in batch.plans):
        return _one_by_one(batch, watch)
    if joins_cluster(batch.address) or (batch.workers or 1) > 1:
        from splitbrain.experiments.run.side_by_side import side_by_side  # lazy: only runs on Ray need it

        return _on_ray(batch, partial(side_by_side, address=batch.address, most=batch.workers, watch=watch))
    if batch.workers is None and all(map(_may_overlap, batch.plans)):
        from splitbrain.experiments.run.overlap import most_at_once, overlapped  # lazy: as above

        if (most := most_at_once(batch.plans)) > 1:
            is_last = partial(ends_batch, keep_going=batch.keep_going)
            return _on_ray(batch, partial(overlapped, address=batch.address, most=most, watch=watch, is_last=is_last))
    return _one_by_one(batch, watch)


def _may_overlap(plan: Plan) -> bool:
    """Hosts don't measure the lag of programs and real servers, nor any in a steered run."""
    return kind_of(plan) is EMULATED and plan.order is None


def _on_ray(batch: Batch, schedule: Callable[..., Iterator[Ended]]) -> Iterator[Ended]:
    """Run the plans in one session. `schedule` takes each with its function, as `side_by_side` does.

    Their threads overlap only while they wait for Ray. The rest loads the user's code, and msgspec crashes if two
    threads decode a type for the first time.
    """
    working = threading.Lock()

    @contextlib.contextmanager
    def waiting() -> Iterator[None]:
        working.release()
        try:
            yield
        finally:
            working.acquire()

    def run(
        queued_ns: int,
        plan: Plan,
        watch_this: Callable[[Progress], None],
        machines: Collection[str] | None,
        *,
        replaces: Path | None = None,
    ) -> Finished | Exception:
        run_this = partial(_run_one, batch, plan, watch_this, queued_ns)
        with working:
            return _outcome(batch, partial(run_this, machines=machines, while_running=waiting, replaces=replaces))

    with fabric_session(RAY, batch.address):
        yield from schedule((plan, partial(run, queued_ns)) for plan, queued_ns in batch.dated_plans())


def _one_by_one(batch: Batch, watch: Callable[[int, Progress], None]) -> Iterator[Ended]:
    with contextlib.ExitStack() as sessions:
        if len(batch.plans) > 1:
            for fabric in dict.fromkeys(plan.fabric for plan in batch.plans):
                sessions.enter_context(fabric_session(fabric, batch.address))
        for index, (plan, queued_ns) in enumerate(batch.dated_plans()):
            watch_this = watch if watch is unwatched else partial(watch, index)
            yield index, _outcome(batch, partial(_run_one, batch, plan, watch_this, queued_ns))


def _outcome(batch: Batch, run: Callable[[], R]) -> R | Exception:
    """A run's result. With `keep_going` any exception, even from a bug, is returned and ends only that run."""
    try:
        return run()
    except Exception as error:
        if not batch.keep_going:
            raise
        return error


def _run_one(
    batch: Batch,
    plan: Plan,
    watch: Callable[[Progress], None],
    queued_ns: int | None = None,
    *,
    machines: Collection[str] | None = None,
    while_running: WhileRunning = contextlib.nullcontext,
    replaces: Path | None = None,
) -> Finished:
    run = partial(
        execute,
        plan,
        batch.store,
        group=batch.group,
        source=batch.source,
        folders=batch.folders,
        address=batch.address,
        metered=batch.metered,
        second_core=batch.second_core,
        group_size=batch.total,
        queued_ns=queued_ns,
        machines=machines,
        while_running=while_running,
        replaces=replaces,
    )
    finished = run(watch=watch) if batch.export is None else batch.export(run, watch)
    return finished if batch.keeps_recordings or batch.total == 1 else msgspec.structs.replace(finished, recording=None)


# processes


def _in_pools(batch: Batch, workers: int) -> Iterator[Ended]:
    """Run the plans in a process pool."""
    from splitbrain.experiments.run.pool import ProcessDied, in_pools  # imported here: a single run needs no pool

    # This is sent with each run, so it must not grow with their number.
    shared = msgspec.structs.replace(batch, plans=(), queued_ns=(), group_size=batch.total, second_core=False)
    # The runs are dated here, so that their order and `@last` don't depend on which worker is faster.
    for index, outcome in in_pools(partial(_in_worker, shared), batch.dated_plans(), workers):
        if isinstance(outcome, Exception) and not isinstance(outcome, ProcessDied) and not batch.keep_going:
            raise outcome
        yield index, outcome


def _in_worker(batch: Batch, queued: tuple[Plan, int]) -> Finished:
    """Run a plan. The recording stays in its folder, because sending it to the parent is expensive."""
    plan, queued_ns = queued
    return msgspec.structs.replace(_run_one(batch, plan, unwatched, queued_ns), recording=None)


# Ray's tasks


class RunTask(NamedTuple):
    """The input of a task."""

    plan: Plan
    group: str
    source: bytes | None
    group_size: int = 0
    queued_ns: int | None = None


class Delivery(NamedTuple):
    """The result of a task: an archive of the run's folder, and the finished run."""

    parcel: bytes
    finished: Finished


def _as_tasks(batch: Batch) -> Iterator[Ended]:
    """Run each plan as a Ray task on any machine, and unpack its folder into the local store."""
    from splitbrain.experiments.define.plan.user_files import user_files  # lazy: only a cluster is sent files
    from splitbrain.experiments.run.archive import unpack  # lazy: only runs on a cluster are packed

    # The runs are dated here, so that their order doesn't depend on which were repeated, or on other machines' clocks.
    tasks = (
        RunTask(plan, batch.group, batch.source, batch.total, queued_ns) for plan, queued_ns in batch.dated_plans()
    )
    files = user_files(batch.plans, batch.folders)
    for index, outcome in map_function(run_task, tasks, address=batch.address, files=files):
        if isinstance(outcome, Exception):
            yield index, outcome
            continue
        path = unpack(outcome.parcel, batch.store)
        summary = msgspec.structs.replace(outcome.finished.summary, dir=str(path))
        yield index, msgspec.structs.replace(outcome.finished, path=path, summary=summary)


def run_task(task: RunTask) -> Delivery:
    """Run a plan in a folder of this machine, and pack the run's folder."""
    from splitbrain.experiments.run.archive import pack  # lazy: only runs on a cluster are packed

    settings = task.plan.system.settings
    if has_programs(task.plan) and (
        why := why_not_executable(settings["command"], settings.get("env", {}).get("PATH"))
    ):
        raise FabricError(f"the machine {os.uname().nodename} lacks a part of the program that is not sent: {why}")
    with tempfile.TemporaryDirectory() as store:
        finished = execute(
            task.plan,
            Path(store),
            group=task.group,
            watch=unwatched,
            source=task.source,
            group_size=task.group_size,
            queued_ns=task.queued_ns,
        )
        return Delivery(pack(finished.path), msgspec.structs.replace(finished, recording=None))
