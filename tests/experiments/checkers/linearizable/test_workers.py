"""Processes that search: their results come back, and none is left, however the one ends that started them."""

import os
import signal
import time

import pytest
from support.requirements import skip_without

from splitbrain.experiments.measure.checkers.linearizable import judging
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import Register
from splitbrain.experiments.measure.checkers.linearizable.objects import ObjectHistory
from splitbrain.experiments.measure.checkers.linearizable.workers import Workers

pytestmark = pytest.mark.usefixtures("may_fork")

PATIENCE_S = 60  # of a machine under load


def work(task: int) -> int:
    if task == 3:
        os.kill(os.getpid(), signal.SIGKILL)
    return task * task


@pytest.mark.costly
def test_each_task_gets_its_result_but_the_one_that_kills_its_process():
    workers = Workers(work, 2)
    assert dict(workers.results(range(7))) == {0: 0, 1: 1, 2: 4, 3: None, 4: 16, 5: 25, 6: 36}
    assert dict(workers.results([8])) == {8: 64}
    workers.close()


def gone(process: int) -> bool:
    """Whether it ended: nobody waits for an orphan but the system's first process, which may take its time."""
    try:
        with open(f"/proc/{process}/stat") as file:
            return file.read().rpartition(")")[2].split()[0] == "Z"
    except FileNotFoundError:
        return True


@pytest.mark.costly
@skip_without("linux")
@pytest.mark.parametrize("busy", [False, True])
def test_workers_end_with_a_parent_that_is_killed(busy):
    reading, writing = os.pipe()
    parent = os.fork()
    if not parent:
        workers = Workers(time.sleep, 2)
        os.write(writing, " ".join(map(str, workers._processes.values())).encode())
        for _ in workers.results([600, 600] if busy else []):
            pass
        time.sleep(600)
        os._exit(0)
    numbers = [int(number) for number in os.read(reading, 100).split()]
    os.close(reading)
    os.close(writing)
    os.kill(parent, signal.SIGKILL)
    os.waitpid(parent, 0)
    end_s = time.monotonic() + PATIENCE_S
    while not all(map(gone, numbers)) and time.monotonic() < end_s:
        time.sleep(0.05)
    assert [number for number in numbers if not gone(number)] == []


def test_where_no_process_can_be_started_it_is_searched_here(monkeypatch):
    def refuse():
        raise OSError("Cannot allocate memory")

    monkeypatch.setattr(os, "fork", refuse)
    monkeypatch.setattr(judging, "WORTHWHILE", 0)
    monkeypatch.setattr(judging, "cores", lambda: 2)
    history = ObjectHistory("x", [], [])
    with judging._searcher([history, history], Register()) as (search, count):
        assert (type(search).__name__, count) == ("_Serial", 1)
