"""Runs that end before their time: interrupted, killed, or two at once. Their folders tell what became of them."""

import contextlib
import os
import signal
import subprocess
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from support.command import LONG, SMALL, ended, splitbrain, start, write
from support.fabrics.processes import processes_marked
from support.requirements import require
from support.stores.listing import runs
from support.waiting import PATIENCE_S, until

from splitbrain.cluster.available_cores import cores
from splitbrain.experiments.results.store import StoredRun

pytestmark = pytest.mark.costly


@pytest.fixture
def mark() -> Iterator[str]:
    """What the environment of all processes of a test holds; those that are left at its end are killed."""
    require("linux")
    mark = uuid.uuid4().hex
    yield mark
    for pid in processes_marked(mark):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def under_way(store: Path, count: int) -> list[StoredRun]:
    """Wait until so many runs are going on and have written of it."""

    def journals() -> list[StoredRun]:
        found = runs(store)
        written = [run for run in found if any(one.stat().st_size > 10_000 for one in run.path.glob("journal/*"))]
        return written if len(written) >= count else []

    return until(journals, f"{count} runs under way")


def gone(mark: str) -> None:
    until(lambda: not processes_marked(mark), "no process left")


def interrupt_all(process: subprocess.Popen[str]) -> None:
    """As a terminal does it."""
    os.killpg(process.pid, signal.SIGINT)


def interrupt_one(process: subprocess.Popen[str]) -> None:
    """As a supervisor does it: the driver alone hears of it."""
    process.send_signal(signal.SIGINT)


def terminate_one(process: subprocess.Popen[str]) -> None:
    process.terminate()


def terminate_all(process: subprocess.Popen[str]) -> None:
    """As `timeout` does it: the workers end where they stand."""
    os.killpg(process.pid, signal.SIGTERM)


def hang_up_all(process: subprocess.Popen[str]) -> None:
    """As a shell does it when its terminal is closed."""
    os.killpg(process.pid, signal.SIGHUP)


MORE = [(4, interrupt_all), (1, terminate_one), (4, terminate_one)]


def test_workers_that_are_ended_with_the_command_are_no_error_of_ours(tmp_path: Path, mark: str) -> None:
    process = start("run", write(tmp_path, LONG), "--repeat", 4, "--json", store=tmp_path / "s", SPLITBRAIN_TEST=mark)
    under_way(tmp_path / "s", min(4, os.cpu_count() or 1))
    terminate_all(process)
    said = ended(process, PATIENCE_S)
    gone(mark)
    assert (said.code, said.document["error"]) == (130, "interrupted")
    assert "Traceback" not in said.err


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("repeat", "stop"),
    [
        (1, interrupt_all),
        (4, interrupt_one),
        (4, hang_up_all),
        *(pytest.param(*one, marks=pytest.mark.slow) for one in MORE),
    ],
)
def test_an_interrupt_closes_the_folders_properly_and_leaves_no_process(
    tmp_path: Path, mark: str, repeat: int, stop: Callable[[subprocess.Popen[str]], None]
) -> None:
    """Of a single run and of a pool, whose waiting runs never begin."""
    store = tmp_path / "s"
    workers = min(repeat, os.cpu_count() or 1)
    process = start("run", write(tmp_path, LONG), "--repeat", repeat, "--json", store=store, SPLITBRAIN_TEST=mark)
    under_way(store, workers)
    stop(process)
    said = ended(process, PATIENCE_S)
    gone(mark)
    assert said.code == 130
    assert "Traceback" not in said.err
    assert (said.document["ok"], said.document["error"]) == (False, "interrupted")
    left = runs(store)
    assert [run.state for run in left] == ["interrupted"] * workers
    assert not any((run.path / "journal").exists() for run in left)
    checked = splitbrain("check", left[0].path, "--json", store=store)
    assert checked.document["verdicts"]["linearizable"]["checked"] > 0


@pytest.mark.parametrize("repeat", [pytest.param(1, marks=pytest.mark.slow), 2])
def test_a_killed_driver_leaves_folders_that_are_cut_off_and_can_be_judged(
    tmp_path: Path, mark: str, repeat: int
) -> None:
    store = tmp_path / "s"
    file = write(tmp_path, LONG.replace("warm_up: 1s\n", ""))  # a run that is killed in its warm-up has no availability
    process = start("run", file, "--repeat", repeat, "--json", store=store, SPLITBRAIN_TEST=mark)
    under_way(store, min(repeat, os.cpu_count() or 1))
    assert {row["state"] for row in splitbrain("list", "--json", store=store).document["runs"]} == {"running"}
    process.kill()
    ended(process)
    gone(mark)
    rows = splitbrain("list", "--json", store=store).document["runs"]
    assert {row["state"] for row in rows} == {"cut off"}
    assert {row["ok"] for row in rows} == {None}
    checked = splitbrain("check", "@last", "--json", store=store)
    assert checked.document["verdicts"]["linearizable"]["checked"] > 0
    for name in ("@last", "@last-group"):
        shown = splitbrain("show", name, store=store).out
        assert "it has not been checked" in shown
        assert "availability" in shown
    metrics = splitbrain("show", "@last", "--json", store=store).document["metrics"]
    assert metrics["operations"] > 0
    assert "messages_sent" not in metrics  # hosts record it at their end, and 0 would be wrong


@pytest.mark.sampled(every=3)
@pytest.mark.skipif(cores() == 1, reason="a run has a second process only with a second core")
@pytest.mark.parametrize(
    ("stop", "state"),
    [(terminate_all, "interrupted"), (hang_up_all, "interrupted"), (subprocess.Popen.kill, "cut off")],
)
def test_the_second_process_of_a_long_run_ends_with_it(
    tmp_path: Path, mark: str, stop: Callable[[subprocess.Popen[str]], None], state: str
) -> None:
    store = tmp_path / "s"
    process = start("run", write(tmp_path, LONG), "--json", store=store, SPLITBRAIN_TEST=mark)
    under_way(store, 1)  # before that, git is a second process for a moment
    until(lambda: len(processes_marked(mark)) == 2, "the second process")
    stop(process)
    assert "Traceback" not in ended(process).err
    gone(mark)
    assert [run.state for run in runs(store)] == [state]
    assert splitbrain("check", "@last", "--json", store=store).document["verdicts"]["linearizable"]["checked"] > 0


def test_two_runs_started_in_the_same_second_do_not_clash(tmp_path: Path) -> None:
    store = tmp_path / "s"
    path = write(tmp_path, SMALL)
    both = [ended(one) for one in [start("run", path, "--json", store=store) for _ in range(2)]]
    assert [said.code for said in both] == [0, 0]
    one, two = (said.document["runs"][0] for said in both)
    assert one["dir"] != two["dir"]
    assert one["digest"] == two["digest"]
    assert [run.state for run in runs(store)] == ["complete", "complete"]
