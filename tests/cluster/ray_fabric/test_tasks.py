"""Simulator runs as Ray tasks: the same runs, whose folders come home."""

import os
import signal
import time
from contextlib import closing, nullcontext
from functools import partial
from itertools import count
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from support.stores.listing import runs

from splitbrain.cluster.available_cores import cores
from splitbrain.cluster.fabric import FabricError
from splitbrain.cluster.ray_fabric import connection, started_tasks, tasks
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.results.store import load_recording
from splitbrain.experiments.run.batch import Batch, run_batch
from splitbrain.experiments.run.execute import Finished

FILE = """
name: tasks
cluster: {nodes: 3}
system: raft
workload: {register: {clients: 2, rate: 40/s}}
duration: 2s
repeat: 4
"""


@pytest.mark.ray
def test_a_task_gives_the_run_that_this_process_gives(ray_session: None, tmp_path: Path) -> None:
    path = tmp_path / "tasks.yaml"
    path.write_text(FILE)
    plans = unfold(load_spec(path), fabric="sim")
    digests = {}
    for name, address in (("here", None), ("there", "local")):
        batch = Batch(plans=plans, store=tmp_path / name, group="g", address=address)
        ended = dict(run_batch(batch, lambda *_: None))
        assert all(isinstance(one, Finished) for one in ended.values())
        digests[name] = {place: one.summary.digest for place, one in ended.items()}
    assert digests["here"] == digests["there"]
    home = runs(tmp_path / "there")
    assert [run.state for run in home] == ["complete"] * 4
    assert all(load_recording(run.path).history for run in home)


def deadline_after(sleep_s, deadline_s):
    time.sleep(sleep_s)
    return deadline_s


@pytest.mark.ray
def test_a_task_that_gets_its_core_late_has_the_same_deadline(ray_session, monkeypatch):
    """The driver's clock is an hour ahead of the workers'."""
    monkeypatch.setattr(started_tasks, "time", SimpleNamespace(monotonic=lambda: time.monotonic() + 3_600))
    deadline_s, sleeps_s = time.monotonic() + 600, [2] * cores() + [0]
    ended = dict(tasks.map_tasks(deadline_after, sleeps_s, address=None, deadline_s=deadline_s + 3_600))
    assert ended[cores()] == pytest.approx(deadline_s, abs=1.5)


@pytest.mark.ray
@pytest.mark.slow
def test_tasks_get_their_deadline_after_its_actor_was_killed(ray_session):
    started = started_tasks.StartedTasks(deadline_s := time.monotonic() + 600)
    os.kill(tasks.ray.get(started._actor.__ray_call__.remote(lambda _: os.getpid())), signal.SIGKILL)
    assert started.reporter(0)() == pytest.approx(deadline_s, abs=1.5)


@pytest.fixture
def cluster(monkeypatch):
    """A Ray that only queues tasks. A test changes its `nodes`, and `finish`es tasks by their position in `queue`.

    A task in the queue is its parcel, and an object with its options.
    """
    nodes, queue, finished = [], [], []
    head = {"NodeID": "head", "Alive": True, "Resources": {}}

    def with_options(**options):
        return SimpleNamespace(remote=lambda parcel, _: queue.append((parcel, Mock(options=options))) or queue[-1])

    fake = SimpleNamespace(
        nodes=lambda: [head, *nodes],
        available_resources=dict,
        remote=lambda _: SimpleNamespace(options=with_options),
        cancel=lambda reference, force: queue.remove(reference),
        wait=lambda *_, **__: ([finished.pop()], []),
        get=lambda reference: reference[0],
    )
    monkeypatch.setattr(tasks, "ray", fake)
    monkeypatch.setattr(tasks, "POLL_EVERY_S", 0)
    monkeypatch.setattr(connection.ray, "get_runtime_context", lambda: SimpleNamespace(get_node_id=lambda: "head"))
    return SimpleNamespace(
        head=head, nodes=nodes, queue=queue, finish=lambda position: finished.append(queue.pop(position))
    )


def test_the_window_follows_the_cores_and_has_a_backlog(cluster):
    window = tasks._Tasks()
    alone = window.room()
    cluster.nodes.append({"NodeID": "a", "Alive": True, "Resources": {"CPU": 1001.0}})
    assert (alone > 100, window.room() - alone) == (True, 2000)


def test_what_a_silent_machine_may_have_run_is_submitted_again_before_the_backlog(cluster):
    cluster.nodes.append({"NodeID": "a", "Alive": True, "Resources": {"CPU": 1.0}})
    window = tasks._Tasks()
    for index, item in enumerate("abcd"):
        window.submit(index, item)
    cluster.nodes[0]["Alive"] = False
    window.room()
    window.room()
    assert "".join(item for item, _ in cluster.queue) == "ababcd"
    cluster.finish(2)
    assert list(window.wait()) == [(0, "a")]
    assert "".join(item for item, _ in cluster.queue) == "bbcd"


def test_after_each_lost_machine_tasks_are_of_a_new_scheduling_class(cluster):
    """Ray starts no task of a class whose requests for workers have all gone to a silent machine."""
    cluster.nodes.extend({"NodeID": name, "Alive": True, "Resources": {"CPU": 1.0}} for name in "ab")
    window = tasks._Tasks()
    window.submit(0, "item")
    for node in cluster.nodes:
        node["Alive"] = False
        window.room()
    assert len({task.options["memory"] for _, task in cluster.queue}) == len(cluster.queue) == 3


def test_tasks_are_not_awaited_without_the_drivers_own_node(cluster):
    window = tasks._Tasks()
    cluster.head["Alive"] = False
    with pytest.raises(FabricError, match="node of this command has left"):
        window.room()


@pytest.mark.parametrize(("total", "free"), [(0, 0), (4, 0), (4, 1)])
def test_a_wait_for_cores_is_told_once_and_ends_at_the_deadline(cluster, monkeypatch, total, free):
    cluster.nodes.append({"NodeID": "a", "Alive": True, "Resources": {"CPU": total}})
    polls, warnings = count(), []
    monkeypatch.setattr(tasks, "warn", warnings.append)
    tasks.ray.available_resources = lambda: {"CPU": free}
    tasks.ray.wait = lambda references, **_: (references if next(polls) > 5 else [], [])
    monkeypatch.setattr(tasks, "ray_cluster", nullcontext)
    monkeypatch.setattr(tasks, "StartedTasks", lambda _: None)
    monkeypatch.setattr(tasks, "pack", lambda value, _: value)
    monkeypatch.setattr(tasks, "WARN_AFTER_S", 0)
    assert len(list(tasks.map_tasks(abs, [1], address=None, deadline_s=time.monotonic() - 60))) == free
    assert warnings.count(tasks.WAITING_FOR_CORES) == 1 - free


def test_busy_cores_are_a_wait_exactly_while_none_of_our_tasks_runs(cluster, monkeypatch):
    cluster.nodes.append({"NodeID": "a", "Alive": True, "Resources": {"CPU": 1}})
    free, started, warnings = {"CPU": 1}, Mock(), []
    monkeypatch.setattr(tasks, "warn", warnings.append)
    monkeypatch.setattr(tasks, "WARN_AFTER_S", 0)
    tasks.ray.available_resources, tasks.ray.wait = free.copy, lambda *_, **__: ([], [])
    window = tasks._Tasks(started)
    free.clear()
    for has_core in (None, True, False, True):
        started.has_any.return_value = has_core
        for _ in range(3):
            assert not list(window.wait())
            window.room()
        assert window.waits_for_cores == (has_core is False)
    assert warnings == [tasks.WAITING_FOR_CORES]


def die_at_first(folder, deaths, number):
    """Task 0 ends its worker a few times. The others take a while."""
    if number:
        time.sleep(0.3)
    elif (attempt := len(os.listdir(folder))) < deaths:
        (folder / str(attempt)).touch()
        os.kill(os.getpid(), (signal.SIGKILL, signal.SIGTERM)[attempt % 2])
        time.sleep(60)
    return number


@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.timeout(600)
class TestLostWorkers:
    def test_a_repeated_task_does_not_wait_for_the_backlog(self, ray_session, tmp_path, monkeypatch):
        monkeypatch.setattr(tasks, "OVERDUE_S", 0.5)
        monkeypatch.setattr(tasks, "BACKLOG", 200 * cores())
        with closing(tasks.map_tasks(partial(die_at_first, tmp_path, 2), count(), address=None)) as results:
            ended = list(iter(results.__next__, (0, 0)))
        assert len(ended) < tasks.BACKLOG
        assert ended == [(index, index) for index in dict(ended)], "each has one result"

    def test_a_task_that_always_kills_its_worker_ends_with_an_error(self, ray_session, tmp_path):
        ended = dict(tasks.map_tasks(partial(die_at_first, tmp_path, 1000), range(3), address=None))
        assert (type(ended[0]), ended[1], ended[2]) == (FabricError, 1, 2)
        assert f"died in each of {len(os.listdir(tmp_path))} attempts" in str(ended[0])
