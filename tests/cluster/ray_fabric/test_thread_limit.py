"""A run that `ulimit -u` has no room for is refused with the remedy, before Ray aborts."""

import os
import subprocess

import pytest
from support.command import ROOT, ended, write
from support.real_servers import start_unprivileged
from support.requirements import skip_without

from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.ray_fabric import memory, thread_limit
from splitbrain.cluster.ray_fabric.thread_limit import RAY_THREADS, WORKER_THREADS, Process

pytestmark = skip_without("linux")

OTHERS, OURS = 30, 7  # threads
LIMIT = OTHERS + RAY_THREADS + 10 * WORKER_THREADS


@pytest.fixture
def limited(monkeypatch):
    """A user whose limit has room for a Ray with ten workers, beside a shell."""
    shell, driver, raylet, worker = -1, os.getpid(), -2, -3
    processes = {shell: Process(0, OTHERS), driver: Process(shell, 1), raylet: Process(driver, 2)}
    processes[worker] = Process(raylet, OURS - 3)
    monkeypatch.setattr(thread_limit, "_users_processes", lambda: processes)
    monkeypatch.setattr(thread_limit, "_limit", lambda: LIMIT)
    monkeypatch.setattr(thread_limit, "cores", lambda: 2)


def test_the_threads_of_other_programs_count_but_not_those_of_our_own_ray(limited):
    thread_limit.refuse_too_many_threads(workers=10)
    with pytest.raises(
        FabricError, match=rf"`ulimit -u` allows {LIMIT}, and your other processes have {OTHERS}: raise"
    ):
        thread_limit.refuse_too_many_threads(workers=11)


def test_spares_and_overlapping_runs_take_half_of_the_threads_that_are_left(limited):
    assert memory.spares_that_fit(process_mb=100, free_mb=1e6) == 6  # of 13, since Ray's own are among the counted
    assert memory.runs_that_fit(hosts=1, nodes=3, free_mb=1e6) == 2  # of 9 workers, at two a run


def test_a_child_is_found_with_its_parent_and_its_threads():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as child:
        assert thread_limit._users_processes()[child.pid] == Process(parent=os.getpid(), threads=1)


@pytest.mark.ray
@skip_without("real-servers")
@pytest.mark.parametrize("repeat", [1, 2], ids=["a run", "runs that share a Ray"])
def test_a_low_limit_is_one_error(repeat, tmp_path, monkeypatch):
    """The limit is set in the command's process, since here it might stop the tests themselves."""
    text = f"{{name: few, cluster: {{nodes: 1}}, system: raft, workload: register, duration: 2s, repeat: {repeat}}}"
    write(tmp_path, "import resource\nresource.setrlimit(resource.RLIMIT_NPROC, (150, 150))", "sitecustomize.py")
    command = ("run", write(tmp_path, text), "--fabric", "ray", "--quiet")
    said = ended(start_unprivileged(*command, folder=tmp_path, PYTHONPATH=f"{tmp_path}:{ROOT}"))
    assert said.code == 3, said.err
    assert "`ulimit -u` allows 150" in said.err
    assert len(said.err.splitlines()) == 1
