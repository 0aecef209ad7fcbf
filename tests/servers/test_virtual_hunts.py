"""Hunts of servers in virtual time: what they find, shrink and tell, and what they don't accuse."""

import json

import pytest
from support.real_servers import needs, run_unprivileged
from support.search import sized
from support.shell_servers import SERVE, write_experiment

from splitbrain.experiments.define.spec.finding_header import header_of

pytestmark = [pytest.mark.slow, needs("virtual-servers"), pytest.mark.timeout(900)]

VIRTUAL = {"clock": "virtual"}
STALE_LOCK = f"[ ! -e lock ] || {{ echo fatal: stale lock; exit 3; }}; touch lock; {SERVE}"
SET = {"workload": {"set": {"clients": 3, "rate": "10/s", "timeout": "1s"}}, "final": {"wait": "3s"}, "check": ["set"]}
REGISTER = {
    "workload": {"register": {"clients": 6, "rate": "15/s", "keys": 2, "timeout": "500ms"}},
    "check": ["linearizable"],
}
LATE_CLIENT = """\
import time
from splitbrain.servers import Connection

added = {{}}


class Client(Connection):
    functions = ("add", "read")

    def invoke(self, function, key, value):
        if function == "read":
            return [element for element, time_s in added.items() if time_s + {lag_s} < time.monotonic()]
        added[value] = time.monotonic()
"""
STUCK_CLIENT = """\
import time
from splitbrain.servers import Connection, Refused

began_s = time.monotonic()


class Client(Connection):
    def invoke(self, function, key, value):
        if 1 < time.monotonic() - began_s < {until_s}:
            raise Refused("no quorum")
"""


def hunt(file, *options, code):
    said = run_unprivileged("hunt", file, "--until-found", "--jobs", "1", "--json", *options, folder=file.parent)
    assert said.code == code, said.out + said.err
    return said


def shell_server(folder, run, **keys):
    return write_experiment(folder, run, VIRTUAL, cluster={"nodes": 1}, **keys)


def cluster_of(folder, system, settings, keys):
    document = {"name": system, "cluster": {"nodes": 3}, "system": {system: VIRTUAL | settings}, "duration": "10s"}
    (folder / "hunt.yaml").write_text(json.dumps(document | keys))
    return folder / "hunt.yaml"


def story_of(folder, found):
    """The story of a finding, which must replay."""
    said = run_unprivileged("replay", folder / found["file"], folder=folder)
    assert (said.code, "the same run" in said.out) == (1, True), said.out + said.err
    return "\n".join(header_of((folder / found["file"]).read_text()).story)


@pytest.mark.slow
@pytest.mark.ray
def test_a_hunt_on_ray_shrinks_a_failed_restart_and_confirms_it_in_real_time(tmp_path):
    file = shell_server(tmp_path, STALE_LOCK, duration="6s")
    (found,) = hunt(file, "--address", "local", "--runs", "4", "--reruns", "1", code=1).document["found"]
    assert (found["violation"], found["faults_after"], found["failed_again"]) == ("servers-up", 1, 1)
    assert "it failed in 1 of 1 run." in (tmp_path / found["file"]).read_text()
    story = story_of(tmp_path, found)
    assert story.index("n1 restarts\n") < story.index("n1 logs: fatal: stale lock") < story.index("exits with status 3")


def test_a_hunt_says_why_a_finding_can_t_run_in_real_time(tmp_path):
    chaos = [{"at": "0s", "clock_drift": {"nodes": "n1", "ppm": 100}}]
    file = shell_server(tmp_path, "touch up; sleep 1; exit 3", chaos=chaos)
    (found,) = hunt(file, "--shrink", "0", code=1).document["found"]
    assert found["note"].startswith("Not checked in real time:")
    assert "libfaketime" in found["note"]


@pytest.mark.parametrize(("lag_s", "findings"), [(20, 0), (100, 1)])
def test_writes_that_appear_with_a_longer_wait_are_not_lost(tmp_path, lag_s, findings):
    file = shell_server(tmp_path, SERVE, chaos=[], **SET)
    (tmp_path / "client.py").write_text(LATE_CLIENT.format(lag_s=lag_s))
    said = hunt(file, "--runs", "1", "--shrink", "0", "--reruns", "0", code=findings)
    assert len(said.document["found"]) == findings


@pytest.mark.parametrize(("until_s", "violations"), [(20, []), (100, ["servers-answer"])])
def test_a_server_that_is_ready_but_never_serves_again_is_found(tmp_path, until_s, violations):
    file = shell_server(tmp_path, SERVE, chaos=[], final={"wait": "1s", "timeout": "1s"}, check=["servers-answer"])
    (tmp_path / "client.py").write_text(STUCK_CLIENT.format(until_s=until_s))
    said = hunt(file, "--runs", "1", "--shrink", "0", "--reruns", "0", code=len(violations))
    assert [found["violation"] for found in said.document["found"]] == violations


@pytest.mark.slow
def test_final_reads_last_long_enough_to_find_a_server_that_hangs_in_its_restart(tmp_path):
    run = f"if [ -e up ]; then rm up; touch hung; fi; [ ! -e hung ] || exec sleep 1000; {SERVE}"
    file = shell_server(tmp_path, run, final={"wait": "1s"}, chaos=[{"at": "1s", "kill": {"nodes": "n1"}, "for": "1s"}])
    client = STUCK_CLIENT.format(until_s=100) + "\n    def role(self):\n        open('up').close()\n"
    (tmp_path / "client.py").write_text(client)
    (found,) = hunt(file, "--runs", "1", "--shrink", "0", "--reruns", "0", code=1).document["found"]
    assert "was not ready after its restart" in found["reason"]


def test_a_failure_that_does_not_repeat_is_not_shrunk(tmp_path):
    run = "touch up; echo >> $CLIENT_DIR/starts; sleep 1.$(wc -l < $CLIENT_DIR/starts); exit 3"
    settings = VIRTUAL | {"shared_paths": ["$CLIENT_DIR/starts"]}
    file = write_experiment(tmp_path, run, settings, cluster={"nodes": 1}, chaos=[])
    (found,) = hunt(file, "--reruns", "0", code=1).document["found"]
    assert (found["is_repeatable"], found["shrink_runs"]) == (False, 0)
    assert "with this seed differ" in found["note"]


def test_servers_that_do_not_start_are_no_finding(tmp_path):
    said = hunt(shell_server(tmp_path, "echo no licence; exit 1"), code=2)
    assert "no licence" in said.out + said.err


def test_a_call_that_is_not_emulated_is_no_finding(tmp_path):
    run = "touch up; sleep 1; $PYTHON -S -c 'import ctypes; ctypes.CDLL(None).msgrcv(0, 0, 0, 0, 0)'"
    said = hunt(shell_server(tmp_path, run, chaos=[]), "--runs", "1", "--jobs", "2", "--reruns", "0", code=2)
    assert "msgrcv" in said.out + said.err


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "settings", "keys"),
    [
        pytest.param("redis", {"down_after": "1s", "failover_timeout": "1s"}, SET, marks=needs("redis"), id="redis"),
        pytest.param("etcd", {"reads": "serializable"}, REGISTER, marks=needs("etcd"), id="etcd"),
    ],
)
def test_a_hunt_finds_and_shrinks_lost_writes_and_stale_reads(tmp_path, system, settings, keys):
    file = cluster_of(tmp_path, system, settings, keys)
    (found,) = hunt(file, "--runs", "20", "--reruns", "0", code=1).document["found"]
    assert [found["violation"]] == keys["check"]
    assert found["shrink_runs"] > 0
    assert found["faults_after"] <= 2
    story = story_of(tmp_path, found)
    assert "is leader" in story
    assert "answered by" in story


@pytest.mark.slow
@pytest.mark.parametrize("first_seed", sized([0], search=[0, 5, 10, 15]))
@pytest.mark.parametrize(
    ("system", "settings", "keys"),
    [
        pytest.param("etcd", {}, REGISTER, marks=needs("etcd"), id="etcd"),
        pytest.param("postgres", {"replication": "synchronous"}, SET, marks=needs("postgres"), id="postgres"),
    ],
)
def test_a_hunt_does_not_accuse_a_right_server(tmp_path, system, settings, keys, first_seed):
    runs = sized(2, search=5)
    result = hunt(cluster_of(tmp_path, system, settings, keys), "--seed", first_seed, "--runs", runs, code=0).document
    assert result["faults"] >= result["runs"] == runs
    assert not result["never_judged"]
