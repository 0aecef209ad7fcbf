"""Sweeps, hunts and repeats on a cluster whose head has no cores, and whose other machines come and go."""

import json
import re
import time
from itertools import combinations, pairwise

import pytest
from support.fabrics.machines import STORE, Machines
from support.fabrics.network import Network
from support.requirements import require
from support.stores.listing import runs
from support.waiting import PATIENCE_S, until

from splitbrain.actors.settings import SECOND
from splitbrain.cluster.journal import HostClock

pytestmark = [pytest.mark.ray, pytest.mark.slow, pytest.mark.timeout(900)]

FILE = """
name: changing
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 20/s}}
duration: 2s
chaos: [{at: 1s, for: 300ms, crash: {nodes: random}}]
check: [linearizable, held.py:held]
"""
HELD = """
import time
from pathlib import Path

def held(run):
    Path("/home/has-worked").touch()
    while Path("/home/hold").exists():
        time.sleep(0.1)
"""
REAL = """
name: real
cluster: {nodes: 3}
system: {raft: {election_timeout: 1s..2s}}
workload: {register: {rate: 10/s}}
duration: 10s
"""
DURATION_NS = 10 * SECOND
GOES_ON_WITHIN_S = 60


@pytest.fixture
def head_alone():
    require("hosts")
    with Network() as network:
        yield Machines(network, ahead_s=(0, 0, 0), joined=(), has_status=True)


def demand(machines):
    """How many tasks wait for a core, as `ray status` shows it to a person."""
    status = machines.head.run(f"ray status --address {machines.head.ip}:6379").stdout
    return sum(map(int, re.findall(r"'CPU': 1(?:\.0)?}: (\d+)\+ pending", status)))


def disturbed(machines, command, *, tasks):
    """Run a command. A machine joins, and goes silent in its first task; then another joins."""
    head, first, second = machines.hosts
    head.path("/home/held.py").write_text(HELD)
    first.path("/home/hold").touch()
    running = machines.start(FILE, command)
    until(lambda: demand(machines) == tasks)
    machines.join(1)
    until(first.path("/home/has-worked").exists)
    first.cut(head, second)
    first.power_off()
    machines.join(2)
    return running.end()


def undisturbed(machines, command):
    return machines.head.run(f"splitbrain {command} /home/experiment.yaml --store /home/alone", timeout_s=PATIENCE_S)


def assert_same_as_undisturbed_sweep(machines, ended, *, seeds):
    assert ended.code == undisturbed(machines, f"sweep --seeds {seeds}").returncode == 0, ended.out + ended.said
    there, here = (runs(machines.head.path(store)) for store in (STORE, "/home/alone"))
    assert [(run.plan.seed, run.summary.digest) for run in there] == [
        (run.plan.seed, run.summary.digest) for run in here
    ]
    folders = [path for path in machines.head.path(STORE).glob("*changing*") if path.is_dir()]
    assert len(there) == len(folders) == seeds


@pytest.mark.search  # it takes over three minutes, and the next test also compares a disturbed sweep
def test_a_sweep_has_the_runs_of_an_undisturbed_one(head_alone):
    ended = disturbed(head_alone, "sweep --seeds 12", tasks=12)
    assert_same_as_undisturbed_sweep(head_alone, ended, seeds=12)


def is_dead(machines, host):
    """Whether Ray has noticed that a machine is gone."""
    dead = "[node['NodeManagerAddress'] for node in ray.nodes() if not node['Alive']]"
    script = f"import ray; ray.init('{machines.address}'); print({dead})"
    return host.ip in machines.head.run(f'python -c "{script}"').stdout


def test_a_sweep_goes_on_within_a_minute_after_ray_has_noticed_a_silent_machine(head_alone):
    """The machine has all of Ray's requests for workers. It stays on, so no connection breaks and they stay open."""
    head, first, second = head_alone.hosts
    head.path("/home/held.py").write_text(HELD)
    first.path("/home/hold").touch()
    head_alone.join(1)
    running = head_alone.start(FILE, "sweep --seeds 36")
    until(first.path("/home/has-worked").exists)
    first.cut(head, second)
    until(lambda: is_dead(head_alone, first))
    head_alone.join(2)
    deadline_s, has_gone_on = time.monotonic() + GOES_ON_WITHIN_S, second.path("/home/has-worked").exists
    until(lambda: has_gone_on() or time.monotonic() > deadline_s)
    assert has_gone_on()
    assert_same_as_undisturbed_sweep(head_alone, running.end(), seeds=36)


def test_a_hunt_has_the_result_of_an_undisturbed_one(head_alone):
    command = "hunt --runs 64 --orders 0 --json"
    ended = disturbed(head_alone, command, tasks=8)
    assert ended.code == 0, ended.out + ended.said
    there, here = (json.loads(out) | {"runs_s": 0} for out in (ended.out, undisturbed(head_alone, command).stdout))
    assert there == here
    assert (there["runs"], there["lost"]) == (64, [])


def test_runs_in_real_time_overlap_only_on_separate_machines(head_alone):
    """Repeats start on one machine, and go on side by side when another has joined. A second command runs too."""
    head = head_alone.head
    head_alone.join(1)
    repeats = head_alone.start(f"{REAL}repeat: 4")
    repeats.until(lambda entry: isinstance(entry.item, HostClock))
    single = head.start(
        f"splitbrain run /home/experiment.yaml --fabric ray --set repeat=1 --address auto --store {STORE}"
    )
    head_alone.join(2)
    assert repeats.end().code == 0
    said = single.communicate(timeout=PATIENCE_S)
    assert single.returncode == 0, said
    stored = runs(head.path(STORE))
    assert len(stored) == 5
    for one, other in combinations(stored, 2):
        if abs(one.start_wall_ns - other.start_wall_ns) < DURATION_NS:
            assert not one.summary.machines.keys() & other.summary.machines.keys()
    repeated = sorted((run for run in stored if run.origin.group_size == 4), key=lambda run: run.origin.created_ns)
    assert any(later.origin.created_ns < one.start_wall_ns + DURATION_NS for one, later in pairwise(repeated))
