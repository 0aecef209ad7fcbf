"""Starts of a private Ray that loses a process, in a folder that hides a module, and on a busy machine."""

import subprocess
import sys
import time
from contextlib import ExitStack, contextmanager

import pytest
from support.command import ROOT, ended, start, write
from support.requirements import skip_without
from support.waiting import PATIENCE_S, until

from splitbrain.cluster.available_cores import cores
from splitbrain.cluster.start_time import START

pytestmark = [pytest.mark.ray, skip_without("linux")]

FILE = "{name: starts, cluster: {nodes: 1}, system: raft, workload: register, duration: 2s}"
BUSY_PROCESSES_PER_CORE = 12
STARTS_WITHIN_S = 120

FIRST_RAYLET_DIES = """
import os
from ray._private.node import Node
from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster

os.getloadavg = lambda: (1e6,) * 3  # so that no timeout ends the wait
start_raylet, nodes = Node.start_raylet, []

def start_and_kill(node, *arguments):
    start_raylet(node, *arguments)
    if not nodes:
        node.all_processes["raylet"][0].process.kill()
    nodes.append(node)

Node.start_raylet = start_and_kill
with ray_cluster("local"):
    print([len(node.live_processes()) > 0 for node in nodes])
"""
DIES_DURING_TASKS = """
import sys
from itertools import count
import ray
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.ray_fabric.tasks import map_tasks

try:
    for _ in map_tasks(abs, count(), address=None):
        ray._private.worker._global_node.all_processes["raylet"][0].process.kill()
except FabricError as error:
    print(error)
"""


def output_of(*arguments, folder=ROOT):
    done = subprocess.run([sys.executable, *arguments], cwd=folder, capture_output=True, text=True, timeout=PATIENCE_S)
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_a_start_whose_raylet_dies_begins_again_and_leaves_no_gcs_server():
    assert output_of("-c", FIRST_RAYLET_DIES) == "[False, True]\n"


def test_tasks_end_with_the_reason_when_the_raylet_dies():
    assert "Ray's raylet was killed by signal 9" in output_of("-c", DIES_DURING_TASKS)


def test_a_file_in_the_working_folder_hides_no_module_from_hosts(tmp_path):
    """With -P, the command's own import path lacks the folder, as that of the installed command does."""
    write(tmp_path, "raise ImportError('not the real one')", "zmq.py")
    file = write(tmp_path, FILE)
    output_of("-Pm", "splitbrain", "run", file, "--fabric", "ray", "--store", tmp_path / "runs", folder=tmp_path)


@contextmanager
def heavy_load():
    """Busy processes, which stop by themselves when the start has had its time."""
    spin = f"import time\nend_s = time.monotonic() + {STARTS_WITHIN_S}\nwhile time.monotonic() < end_s: pass"
    with ExitStack() as stack:
        for _ in range(BUSY_PROCESSES_PER_CORE * cores()):
            # The command has a session of its own too, and Linux may share the cores out by sessions.
            busy = stack.enter_context(subprocess.Popen([sys.executable, "-ISc", spin], start_new_session=True))
            stack.callback(busy.kill)
        yield


@pytest.mark.search
@pytest.mark.parametrize("number", range(20))
def test_under_heavy_load_a_run_begins_or_fails_with_a_reason_within_two_minutes(number, tmp_path):
    """Run it alone: it needs an otherwise idle machine, and its load would fail other tests."""
    store = tmp_path / "runs"

    def has_begun():
        return any(store.glob(f"*/{START}"))

    with heavy_load():
        began_s = time.monotonic()
        command = start("run", write(tmp_path, FILE), "--fabric", "ray", store=store)
        until(lambda: has_begun() or command.poll() is not None)
        waited_s, has_failed = time.monotonic() - began_s, not has_begun()
    said = ended(command)
    assert waited_s < STARTS_WITHIN_S
    if has_failed:
        assert (said.code, "the fabric failed: " in said.err, "Traceback" in said.err) == (3, True, False), said.err
