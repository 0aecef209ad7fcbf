"""Runs on one Ray overlap, and one that this has spoiled is repeated alone if that can help."""

import shutil
import threading
from contextlib import suppress
from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from support.stores.listing import runs
from support.stores.made_harms import grave
from support.stores.stalled_runs import stalled_run, stalls
from support.waiting import PATIENCE_S

from splitbrain.cluster.fabric import FabricError, unwatched
from splitbrain.cluster.ray_fabric import memory
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.store.folder import OpenRun
from splitbrain.experiments.run import analysis, overlap
from splitbrain.experiments.run.batch import ends_batch
from splitbrain.experiments.run.execute import Finished, execute
from splitbrain.experiments.run.overlap import is_spoiled, most_at_once, overlapped


@pytest.fixture(scope="module")
def made(tmp_path_factory):
    folder = tmp_path_factory.mktemp("runs")
    return SimpleNamespace(idle=stalled_run(folder), late=stalled_run(folder, stalls(2_000, 700)))


@pytest.fixture(autouse=True)
def idle_machine(monkeypatch):
    monkeypatch.setattr(overlap, "idle_cores", lambda _: 2.0)


class Attempts:
    """Made-up runs. The first `together` wait for each other, so they end only if they overlap."""

    def __init__(self, folder, plan, summary_of, together):
        self.folder, self.plan, self.summary_of = folder, plan, summary_of
        self.begun = []  # each attempt's index, and how many others were running
        self._running, self._lock, self._first = 0, threading.Lock(), threading.Barrier(together)

    def run(self, index):
        def attempt(plan, watch, machines, replaces=None):
            with self._lock:
                number = sum(begun == index for begun, _ in self.begun)
                self.begun.append((index, self._running))
                self._running += 1
            if index < self._first.parties and not number:
                self._first.wait(PATIENCE_S)
            path = self.folder / f"{index}-{number}"
            path.mkdir()
            if replaces is not None:
                shutil.rmtree(replaces)
            with self._lock:
                self._running -= 1
            return Finished(path=path, plan=plan, summary=self.summary_of(index, number), recording=None)

        return self.plan, attempt

    def outcomes(self, count):
        runs = map(self.run, range(count))
        return overlapped(runs, most=self._first.parties, address=None, watch=unwatched, is_last=ends_batch)


def test_a_spoiled_run_is_repeated_alone_once_and_replaced(made, tmp_path):
    attempts = Attempts(tmp_path, made.idle.plan, lambda index, _: (made.late if index == 1 else made.idle).summary, 4)
    folders = [outcome.path.name for _, outcome in attempts.outcomes(6)]
    assert sorted(folders) == sorted(path.name for path in tmp_path.iterdir())
    assert sorted(folders) == ["0-0", "1-1", "2-0", "3-0", "4-0", "5-0"]
    assert attempts.begun[-1] == (1, 0)


@pytest.mark.parametrize(
    ("idle_cores", "folder"), [([0.0, 0.4, 0.1, 0.2], "1-0"), ([0.0, 0.1, 0.9], "1-1"), ([None], "1-1")]
)
def test_a_spoiled_run_stands_if_other_programs_keep_the_machine_busy(idle_cores, folder, made, tmp_path, monkeypatch):
    samples = iter(idle_cores)
    monkeypatch.setattr(overlap, "idle_cores", lambda _: next(samples))
    attempts = Attempts(tmp_path, made.idle.plan, lambda index, _: (made.late if index == 1 else made.idle).summary, 2)
    assert [outcome.path.name for _, outcome in attempts.outcomes(2)] == ["0-0", folder]
    assert (tmp_path / folder).exists()


@pytest.fixture
def first(made, tmp_path):
    plan = replace(made.idle.plan, fabric="sim", duration_ns=10**8, warm_up_ns=0)
    return execute(plan, tmp_path, group="g1", watch=unwatched)


def complete_runs(store):
    return [run.path for run in runs(store) if run.state == "complete"]


def test_a_run_is_kept_until_its_repetition_has_ended_and_never_counts_beside_it(first, tmp_path, monkeypatch):
    seen, finish, summarise = [], OpenRun.finish, analysis.summarise

    def finish_and_look(*arguments):
        finish(*arguments)
        seen.append(complete_runs(tmp_path))

    def look_and_summarise(*arguments, **options):
        seen.append(complete_runs(tmp_path))
        return summarise(*arguments, **options)

    monkeypatch.setattr(analysis, "summarise", look_and_summarise)
    monkeypatch.setattr(OpenRun, "finish", finish_and_look)
    second = execute(first.plan, tmp_path, group="g1", watch=unwatched, replaces=first.path)
    assert seen == [[first.path], [second.path]]
    assert not list(tmp_path.glob(f"*{first.path.name}"))


@pytest.mark.parametrize("error", [KeyboardInterrupt(), FabricError("a host died")])
def test_a_repetition_that_ends_early_replaces_nothing(error, first, tmp_path):
    def end_early(*_):
        raise error

    with suppress(KeyboardInterrupt):
        execute(first.plan, tmp_path, group="g1", watch=unwatched, simulated=end_early, replaces=first.path)
    assert complete_runs(tmp_path) == [first.path]


def test_a_machine_that_is_always_late_soon_gets_one_run_at_a_time(made, tmp_path):
    attempts = Attempts(tmp_path, made.idle.plan, lambda *_: made.late.summary, 4)
    assert sorted(index for index, _ in attempts.outcomes(30)) == list(range(30))
    assert len(attempts.begun) <= 30 + 10
    assert {others for index, others in attempts.begun if index >= 10} == {0}


@pytest.mark.parametrize("ending", [{"interrupted": True}, {"failed": "a host died"}])
def test_an_early_end_loses_no_run_that_waits_for_its_repetition(ending, made, tmp_path):
    ended = replace(made.idle.summary, **ending)
    attempts = Attempts(tmp_path, made.idle.plan, lambda _, number: ended if number else made.late.summary, 2)
    folders = []
    for _, outcome in attempts.outcomes(2):
        folders.append(outcome.path.name)
        if ends_batch(outcome):
            break
    assert folders == ["1-0", "0-1"]


def test_a_failed_check_a_loss_and_a_double_stand(made):
    late = made.late.summary
    assert (is_spoiled(made.idle.summary), is_spoiled(late)) == (False, True)
    assert not is_spoiled(replace(late, verdicts={"linearizable": Verdict(valid=False, checked=1)}))
    for kind in ("lost", "doubled"):
        assert not is_spoiled(replace(late, impact=replace(late.impact, harms=(grave(kind, count=1),))))


@pytest.mark.parametrize(("limit", "is_repeated"), [("10ms", True), ("1ms", False)])
def test_a_failed_expectation_gets_another_run_only_if_it_would_hold_without_lag(limit, is_repeated, tmp_path):
    summary = stalled_run(tmp_path, stalls(2_000, 30), expect=[f"latency_max_ms < {limit}"]).summary
    assert (summary.ok, summary.impact.machine_late) == (False, ())
    assert is_spoiled(summary) is is_repeated


@pytest.mark.parametrize(("nodes", "free_mb", "most"), [(3, 24_000, 4), (16, 24_000, 1), (3, 2_400, 2), (3, 500, 1)])
def test_two_cores_take_four_small_runs_if_memory_allows(nodes, free_mb, most, made, monkeypatch):
    monkeypatch.setattr(overlap, "cores", lambda: 2)
    monkeypatch.setattr(memory, "_free_mb", lambda: free_mb)
    plan = made.idle.plan
    large = replace(plan, cluster=replace(plan.cluster, regions=plan.cluster.regions[:1] * nodes))
    assert most_at_once([plan, large]) == most
