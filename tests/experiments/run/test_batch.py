"""Many plans of one command: all run, whatever becomes of one of their processes."""

import io
import os
import signal
import tarfile
import threading
import time
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace
from support.plans.small import SMALL, plans_of
from support.stores.listing import runs
from support.waiting import PATIENCE_S, until

from splitbrain.cluster.fabric import FabricError
from splitbrain.experiments.define.plan import Plan, encode
from splitbrain.experiments.results.store import StoreError, create
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.run import batch as batches
from splitbrain.experiments.run.archive import unpack
from splitbrain.experiments.run.batch import Batch, RunTask, ends_batch, run_batch, run_task
from splitbrain.experiments.run.execute import Finished

pytestmark = pytest.mark.usefixtures("may_fork")


@pytest.fixture
def plans(tmp_path: Path) -> list[Plan]:
    return plans_of(tmp_path, SMALL + "repeat: 4\n")


def batch(plans: list[Plan], tmp_path: Path, **more: Any) -> Batch:
    return Batch(plans=plans, store=tmp_path / "s", group="g1", **more)


def run_all(wanted: Batch) -> dict[int, Finished | Exception]:
    return dict(run_batch(wanted, lambda *_: None))


def digests(ended: dict[int, Finished | Exception]) -> list[str | None]:
    return [done.summary.digest for _, done in sorted(ended.items()) if isinstance(done, Finished)]


@pytest.mark.costly
def test_a_pool_gives_what_one_process_gives_run_by_run(plans: list[Plan], tmp_path: Path) -> None:
    alone = run_all(batch(plans, tmp_path, workers=1))
    pooled = run_all(batch(plans, tmp_path, workers=2))
    assert sorted(pooled) == list(range(4))
    assert digests(alone) == digests(pooled)
    assert len(set(digests(alone))) == 4
    assert len(runs(tmp_path / "s")) == 8
    assert {run.origin.group for run in runs(tmp_path / "s")} == {"g1"}


def test_a_worker_gets_its_own_plan_and_only_the_number_of_the_others(plans, tmp_path, monkeypatch):
    def run_one(wanted, *_):
        raise LookupError(len(wanted.plans), wanted.total)

    monkeypatch.setattr(batches, "_run_one", run_one)
    ended = run_all(batch(plans, tmp_path, workers=2, keep_going=True))
    assert [error.args for error in ended.values()] == [(0, 4)] * 4


@pytest.mark.costly
def test_runs_are_in_the_order_of_their_plans_although_a_worker_is_late(
    plans: list[Plan], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    true_run = batches._run_one

    def run_one(wanted: Batch, plan: Plan, *more: Any) -> Finished:
        until(lambda: plan.seed == 2 or entries(wanted.store), "the second run")
        return true_run(wanted, plan, *more)

    monkeypatch.setattr(batches, "_run_one", run_one)
    run_all(batch(plans[:2], tmp_path, workers=2))
    assert [entry.seed for entry in entries(tmp_path / "s")] == [1, 2]


def test_a_retry_comes_after_the_runs_that_were_cut_off(plans: list[Plan], tmp_path: Path) -> None:
    for _ in range(5):
        with create(tmp_path, plans[0], group="g1", queued_ns=1):
            pass
    with create(tmp_path, plans[0], group="g1", queued_ns=1) as retry:
        assert entries(tmp_path)[-1].run == runs(tmp_path)[-1].origin.run == retry.origin.run


def killer(plans: list[Plan], when: Any) -> Any:
    """Runs a plan, or kills its own process at some of them."""
    true_run = batches._run_one

    def run_one(wanted: Batch, plan: Plan, *more: Any) -> Finished:
        if when(plan):
            os.kill(os.getpid(), signal.SIGKILL)
        return true_run(wanted, plan, *more)

    return run_one


@pytest.mark.costly
def test_a_process_that_dies_once_loses_no_run(
    plans: list[Plan], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The run under way is tried again alone."""
    once = tmp_path / "once"

    def first_time(plan: Plan) -> bool:
        if plan.seed != 3 or once.exists():
            return False
        once.touch()
        return True

    monkeypatch.setattr(batches, "_run_one", killer(plans, first_time))
    ended = run_all(batch(plans, tmp_path, workers=2, keep_going=True))
    assert sorted(ended) == list(range(4))
    assert all(isinstance(done, Finished) for done in ended.values())


@pytest.mark.costly
def test_a_plan_that_always_kills_its_process_is_lost_and_no_other_is(
    plans: list[Plan], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(batches, "_run_one", killer(plans, lambda plan: plan.seed == 3))
    ended = run_all(batch(plans, tmp_path, workers=2, keep_going=True))
    assert sorted(ended) == list(range(4))
    assert {place for place, done in ended.items() if isinstance(done, Exception)} == {2}
    assert "its process died" in str(ended[2])


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("workers", [1, 2])
@pytest.mark.parametrize("error", [ZeroDivisionError("a bug"), StoreError("disk full")])
def test_a_bug_ends_a_command_and_loses_a_sweep_one_point(
    plans: list[Plan], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, workers: int, error: Exception
) -> None:
    true_run = batches._run_one

    def run_one(wanted: Batch, plan: Plan, *more: Any) -> Finished:
        if plan.seed == 2:
            raise error
        return true_run(wanted, plan, *more)

    monkeypatch.setattr(batches, "_run_one", run_one)
    ended = run_all(batch(plans, tmp_path, workers=workers, keep_going=True))
    assert sorted(ended) == list(range(4))
    assert str(ended[1]) == str(error)
    with pytest.raises(type(error), match=str(error)):
        run_all(batch(plans, tmp_path, workers=workers))


@pytest.mark.costly
@pytest.mark.parametrize("workers", [1, 2])
def test_a_fabric_that_fails_is_the_last_word_unless_the_batch_keeps_going(
    plans: list[Plan], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, workers: int
) -> None:
    def fail(*_: object, **__: object) -> None:
        raise FabricError("no room")

    monkeypatch.setattr("splitbrain.experiments.run.execute.runner.run_plan", fail)
    ended = run_all(batch(plans, tmp_path, workers=workers))
    assert len(ended) == 1
    assert all(isinstance(done, Finished) and ends_batch(done) for done in ended.values())
    kept = run_all(batch(plans, tmp_path, workers=workers, keep_going=True))
    assert len(kept) == 4
    assert {done.summary.failed for done in kept.values() if isinstance(done, Finished)} == {"no room"}


@pytest.mark.parametrize("workers", [1, 2])
def test_an_interrupt_of_the_driver_alone_ends_what_runs_and_begins_nothing_more(tmp_path: Path, workers: int) -> None:
    text = SMALL.replace("duration: 1s", "duration: 3000s").replace("50/s", "200/s")
    plans = plans_of(tmp_path, text + "repeat: 6\n")
    threading.Thread(target=_interrupt_once_running, args=(tmp_path / "s", workers), daemon=True).start()
    ended: dict[int, Any] = {}
    try:
        for place, done in run_batch(batch(plans, tmp_path, workers=workers), lambda *_: None):
            ended[place] = done
    except KeyboardInterrupt:
        pass  # it came between two runs
    assert all(done.summary.interrupted for done in ended.values())
    assert [run.state for run in runs(tmp_path / "s")] == ["interrupted"] * workers


def _interrupt_once_running(store: Path, count: int) -> None:
    while sum(one.stat().st_size > 10_000 for one in store.glob("*/journal/*")) < count:
        time.sleep(0.05)
    os.kill(os.getpid(), signal.SIGINT)


def test_a_folder_of_a_task_comes_home_whole(plans: list[Plan], tmp_path: Path) -> None:
    """What a Ray task does, without Ray."""
    delivery = run_task(RunTask(plans[0], "g7", b"name: small\n"))
    path = unpack(delivery.parcel, tmp_path / "s")
    (run,) = runs(tmp_path / "s")
    assert (run.path, run.state, run.origin.group) == (path, "complete", "g7")
    assert (path / "experiment.yaml").read_bytes() == b"name: small\n"
    assert encode(run.plan) == encode(plans[0])


def test_a_parcel_with_a_path_that_leads_outside_is_refused(tmp_path: Path) -> None:
    parcel = io.BytesIO()
    with tarfile.open(fileobj=parcel, mode="w:gz") as archive:
        for name in ("run/plan.json", "run/../../../outside"):
            archive.addfile(tarfile.TarInfo(name))
    with pytest.raises(StoreError, match="can't be brought into"):
        unpack(parcel.getvalue(), tmp_path / "s")
    assert not list(tmp_path.rglob("outside"))


@pytest.mark.parametrize("jobs", [None, 4], ids=["by default", "with jobs"])
def test_runs_on_ray_overlap_only_while_they_wait_for_it(jobs, plans, tmp_path, monkeypatch) -> None:
    all_waiting, counts = threading.Barrier(len(plans)), []
    working: list[int] = []

    def work(seed: int) -> None:
        working.append(seed)
        time.sleep(0.005)
        counts.append(len(working))
        working.remove(seed)

    def execute(plan, store, *, while_running, **_):
        work(plan.seed)
        with while_running():
            all_waiting.wait(PATIENCE_S)
        work(plan.seed)
        raise FabricError("made up")

    monkeypatch.setattr(batches, "execute", execute)
    monkeypatch.setattr(batches, "fabric_session", lambda *_: nullcontext())
    monkeypatch.setattr("splitbrain.experiments.run.overlap.cores", lambda: 2)
    monkeypatch.setattr("splitbrain.cluster.ray_fabric.memory._free_mb", lambda: 24_000)
    on_ray = [replace(plan, fabric="ray") for plan in plans]
    run_all(batch(on_ray, tmp_path, workers=jobs, keep_going=True))
    assert counts == [1] * 2 * len(plans)
