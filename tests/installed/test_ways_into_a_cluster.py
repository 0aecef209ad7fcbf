"""A cluster with a token and the newest Ray, used by jobs and from a laptop. No two machines share a disk."""

import json
import shlex
import sys
import zipfile
from typing import NamedTuple

import pytest
from support import shell_servers
from support.fabrics.machines import RAY
from support.fabrics.network import Host, Network
from support.installations import venv
from support.requirements import skip_without
from support.waiting import PATIENCE_S, until

from splitbrain import load_run
from splitbrain.cluster.ray_fabric.connection import LOST

pytestmark = [pytest.mark.slow, pytest.mark.timeout(1800), skip_without("hosts", "real-servers")]

HEAD = "10.77.0.1"
CLIENT = f"--address ray://{HEAD}:10001"
TOKEN = {"RAY_AUTH_MODE": "token", "RAY_AUTH_TOKEN": "a" * 64}
OFFLINE = "echo '{}' > ~/ray_bootstrap_config.yaml; export RAY_USAGE_STATS_REPORT_URL="
RAY_WITH_DASHBOARD = RAY.replace(", without_api_server():", ":")
SIZE = "--num-cpus 1 --object-store-memory 80000000 --include-log-monitor false"
OWN = """
from splitbrain.actors.protocols.raft.raft import Raft

class Own(Raft):
    pass
"""
EXPERIMENT = """
name: own
cluster:
  regions: {us-east-1: 1, eu-west-1: 1}
  latency: {us-east-1: {eu-west-1: 1ms}}
system: {use: "own.py:Own", with: {election_timeout: 1s..2s}}
workload: {register: {clients: 1, rate: 20/s, timeout: 3s}}
duration: 6s
check: [linearizable]
"""


class Cluster(NamedTuple):
    head: Host
    worker: Host
    laptop: Host


def call(host, line, code=0, **variables):
    done = host.run(f"cd /home/work && {line}", timeout_s=PATIENCE_S, **TOKEN | variables)
    assert done.returncode == code, done.stdout + done.stderr
    assert "Traceback" not in done.stderr
    return " ".join((done.stdout + done.stderr).split())


def start_node(host, role, region):
    options = f"--node-ip-address {host.ip} {SIZE} --resources '{json.dumps({f'region_{region}': 1000})}'"
    call(host, f"{OFFLINE}; {RAY_WITH_DASHBOARD} start {role} {options} >log 2>&1 || (cat log; false)")


def last_run(host):
    return load_run("@last", store=host.path("/home/work/runs"))


def recorded_bytes(cluster):
    return sum(path.stat().st_size for path in cluster.head.path("/tmp").glob("splitbrain-*/run/journal/*.msgpack"))


def folders_of_runs(cluster):
    return [path for host in cluster for path in host.path("/tmp").glob("splitbrain-[0-9]*")]


@pytest.fixture(scope="module")
def with_extras(built_wheel, tmp_path_factory):
    folder = tmp_path_factory.mktemp("extras")
    return venv(sys.executable, folder, built_wheel, "ray[default,client]").parent


@pytest.fixture(scope="module")
def cluster(with_extras):
    with Network() as network:
        hosts = Cluster(*(network.add(number, venv=with_extras) for number in (1, 2, 3)))
        for host in hosts:
            host.path("/home/work").mkdir()
        start_node(hosts.head, "--head", "us-east-1")
        start_node(hosts.worker, f"--address {HEAD}:6379", "eu-west-1")
        until(lambda: hosts.laptop.run(f"echo > /dev/tcp/{HEAD}/10001").returncode == 0)
        hosts.laptop.path("/home/work/own.py").write_text(OWN)
        hosts.laptop.path("/home/work/own.yaml").write_text(EXPERIMENT)
        yield hosts


def test_a_laptop_is_told_the_ways_in(cluster):
    said = call(cluster.laptop, f"splitbrain run own.yaml --address {HEAD}:6379", code=3)
    assert "not a node" in said
    assert "token" not in said


@pytest.mark.parametrize("address", [f"{HEAD}:6379", f"ray://{HEAD}:10001"])
@pytest.mark.parametrize("wrong", [{"RAY_AUTH_TOKEN": "b" * 64}, {"RAY_AUTH_MODE": "disabled"}], ids=["other", "none"])
def test_a_refused_token_is_named(cluster, address, wrong):
    line = f"splitbrain run raft-under-partition --address {address}"
    assert "RAY_AUTH_TOKEN_PATH" in call(cluster.worker, line, code=3, **wrong)


def test_a_client_gets_the_recording_of_its_own_class(cluster):
    call(cluster.laptop, f"splitbrain run own.yaml --fabric ray --set record=inputs {CLIENT}")
    assert last_run(cluster.laptop).metrics["availability"] > 0
    call(cluster.laptop, "splitbrain replay @last")
    until(lambda: not folders_of_runs(cluster))


def test_a_client_gets_the_recording_after_an_interrupt(cluster):
    line = f"splitbrain run own.yaml --fabric ray --set duration=1h {CLIENT}"
    running = cluster.laptop.start(f"cd /home/work && echo $$ > pid && exec {line}", **TOKEN)
    until(lambda: recorded_bytes(cluster) > 10_000)
    call(cluster.laptop, "kill -INT $(cat pid)")
    running.communicate(timeout=PATIENCE_S)
    assert last_run(cluster.laptop).stored.summary.interrupted
    assert last_run(cluster.laptop).history().fetchall()
    until(lambda: not folders_of_runs(cluster))


def test_a_run_whose_journal_is_gone_has_failed(cluster):
    running = cluster.laptop.start(f"cd /home/work && splitbrain run own.yaml --fabric ray {CLIENT}", **TOKEN)
    until(lambda: recorded_bytes(cluster) > 1_000)  # a host that is still starting would notice the loss itself
    next(cluster.head.path("/tmp").glob("splitbrain-*/run/journal/n1-0.msgpack")).unlink()
    running.communicate(timeout=PATIENCE_S)
    assert running.returncode == 3
    assert "n1-0.msgpack is missing" in last_run(cluster.laptop).stored.summary.failed


def test_a_client_gets_the_logs_and_folders_of_real_servers(cluster):
    run = f"echo started; {shell_servers.SERVE}"
    system = {"server": {"run": run, "client": "client.py:Client", "ready_within": "5min"}}
    document = {"name": "shell", "cluster": {"nodes": 2}, "system": system, "duration": "3s"}
    document |= {"workload": {"register": {"clients": 1, "rate": "10/s"}}, "expect": ["operations < 1"]}
    cluster.laptop.path("/home/work/client.py").write_text(shell_servers.CLIENT)
    cluster.laptop.path("/home/work/shell.yaml").write_text(json.dumps(document))
    call(cluster.laptop, f"splitbrain run shell.yaml {CLIENT}", code=1)
    folder = last_run(cluster.laptop).stored.path
    assert {path.parent.name for path in folder.glob("nodes/*/up")} == {"n1", "n2"}
    assert [path.read_text() for path in folder.glob("logs/n?.log")] == ["started\n"] * 2
    until(lambda: not folders_of_runs(cluster))


@pytest.mark.parametrize("command", ["run own.yaml --repeat 3", "hunt own.yaml --runs 4 --budget 9min"])
def test_a_client_spreads_simulated_runs(cluster, command):
    call(cluster.laptop, f"splitbrain {command} {CLIENT}")


def test_a_job_keeps_its_runtime_environment(cluster):
    """The class needs a module, a package and a variable of the job on every machine."""
    files = {
        "tools/__init__.py": "",
        "job/own.py": f"import os, tools, extra\nos.environ['OF_JOB']\n{OWN}",
        "job/own.yaml": EXPERIMENT,
    }
    for name, text in files.items():
        cluster.head.path(f"/home/work/{name}").parent.mkdir(exist_ok=True)
        cluster.head.path(f"/home/work/{name}").write_text(text)
    for host in (cluster.head, cluster.worker):
        write_wheel(host.path("/home/extra-1-py3-none-any.whl"))
    environment = {
        "py_modules": ["tools"],
        "pip": ["/home/extra-1-py3-none-any.whl"],
        "env_vars": {"OF_JOB": "1", "PIP_NO_INDEX": "1"},
        "excludes": ["profiles", "coordination"],  # names of folders in splitbrain too
    }
    submit = f"ray job submit --working-dir job --runtime-env-json {shlex.quote(json.dumps(environment))}"
    call(cluster.head, f"{submit} -- python -m splitbrain run own.yaml --fabric ray --store /home/work/runs")
    assert last_run(cluster.head).stored.summary.ok


def test_a_lost_connection_is_one_line_and_the_finished_runs_are_kept(cluster):
    line = f"splitbrain run own.yaml --repeat 1000 --quiet --store lost {CLIENT}"
    running = cluster.laptop.start(f"cd /home/work && {line}", **TOKEN)
    until(lambda: list(cluster.laptop.path("/home/work").glob("lost/*/summary.json")))
    cluster.laptop.cut(cluster.head)
    try:
        out, err = running.communicate(timeout=PATIENCE_S)
    finally:
        cluster.laptop.heal()
    assert (running.returncode, out, err) == (3, "", f"the fabric failed: {LOST}\n")
    assert load_run("@last", store=cluster.laptop.path("/home/work/lost")).stored.summary.ok


def write_wheel(path):
    files = {
        "extra.py": "",
        "extra-1.dist-info/METADATA": "Metadata-Version: 2.1\nName: extra\nVersion: 1\n",
        "extra-1.dist-info/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
        "extra-1.dist-info/RECORD": "",
    }
    with zipfile.ZipFile(path, "w") as wheel:
        for name, text in files.items():
            wheel.writestr(name, text)
