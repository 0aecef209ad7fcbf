"""Runs on Ray beside a competing load, and with regressions of about fivefold latency.

Run these tests alone: they need an otherwise idle machine.
"""

import subprocess
import sys
from contextlib import contextmanager

import pytest
from support.command import ended, splitbrain, start, write

pytestmark = [pytest.mark.ray, pytest.mark.search, pytest.mark.timeout(3600)]

PATIENCE_S = 600
FILE = """\
name: busy
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 30/s, timeout: 1s}}
duration: 5s
warm_up: 1s
check: [linearizable]
"""
HARMLESS = "chaos: [{at: 2s, for: 2s, clock_jump: {nodes: n2, by: 1ms}}]\n"
SLOW_CLASSES = """\
import time

from splitbrain.actors.protocols.raft.raft import Raft


def compute():
    end_s = time.thread_time() + 0.012
    while time.thread_time() < end_s:
        pass


class Sleeps(Raft):
    def on_request(self, client, request):
        time.sleep(0.012)
        super().on_request(client, request)


class LeaderComputes(Raft):
    def on_request(self, client, request):
        compute()
        super().on_request(client, request)


class FollowersCompute(Raft):
    def on_append_entries(self, leader, message):
        if message.entries:
            compute()
        super().on_append_entries(leader, message)
"""
LOAD = f"""
import time
while time.process_time() < {PATIENCE_S}:
    if time.monotonic() % 3 > 2:
        time.sleep(0.05)
"""


@contextmanager
def competing_load():
    """Eight processes compute for two seconds in three."""
    processes = [subprocess.Popen([sys.executable, "-c", LOAD], start_new_session=True) for _ in range(8)]
    try:
        yield
    finally:
        for process in processes:
            process.kill()
            process.wait()


def run(file, *options):
    store = file.parent / "runs"
    return ended(start("run", file, "--fabric", "ray", "--json", *options, store=store), PATIENCE_S).document


def gate(folder, a, b):
    compared = splitbrain("compare", a["group"], b["group"], "--fail-on", "worse", "--json", store=folder / "runs")
    return compared.document["gate"]["outcome"]


def test_a_competing_load_is_blamed_on_no_harmless_fault(tmp_path):
    with competing_load():
        runs = run(write(tmp_path, FILE + HARMLESS), "--repeat", 20, "--jobs", 2)["runs"]
    harms = [harm for done in runs for harm in done["harms"] + done["usual_harms"]]
    # If lag spoils all requests before the fault, a run can't tell whether that was harmless, and says so.
    assert (len(runs), [harm for harm in harms if not harm.get("is_unknown")]) == (20, [])
    assert any("machine_late" in done for done in runs)


def test_an_unchanged_file_fails_no_gate_beside_a_competing_load(tmp_path):
    file = write(tmp_path, FILE)
    groups = [run(file, "--repeat", 3) for _ in range(2)]
    with competing_load():
        groups += [run(file, "--repeat", 3, "--jobs", jobs) for jobs in (1, 2, 3)]
    outcomes = [gate(tmp_path, a, b) for a in groups for b in groups if a is not b]
    assert len(outcomes) == 20
    assert "failed" not in outcomes


@pytest.mark.parametrize(
    "change",
    [
        "cluster.fsync=9ms",
        "cluster.inside_region=9ms",
        "system={folder}/slow.py:Sleeps",
        "system={folder}/slow.py:LeaderComputes",
        "system={folder}/slow.py:FollowersCompute",
    ],
)
def test_a_regression_fails_on_an_idle_machine_and_passes_on_no_busy_one(change, tmp_path):
    file = write(tmp_path, FILE)
    write(tmp_path, SLOW_CLASSES, "slow.py")
    options = ("--repeat", 3), ("--repeat", 3, "--set", change.format(folder=tmp_path))
    assert gate(tmp_path, *(run(file, *side) for side in options)) == "failed"
    with competing_load():
        assert gate(tmp_path, *(run(file, *side, "--jobs", 3) for side in options)) != "passed"
