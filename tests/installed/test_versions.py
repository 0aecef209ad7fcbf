"""The main commands work with the newest versions of the dependencies, which pip chooses for users."""

import json
import re
import time
from urllib.request import ProxyHandler, Request, build_opener

import pytest
from support.command import splitbrain
from support.installations import ROOT, Installation, output_of
from support.requirements import require

from splitbrain.experiments.measure.recording.long_history import HELD

pytestmark = [pytest.mark.slow, pytest.mark.timeout(3600)]  # the first test of a venv compiles and installs

CRASH = """
name: crash
cluster: {nodes: 3}
system: {raft: {election_timeout: 1s..2s}}
workload: {register: {clients: 4, rate: 20/s}}
duration: 12s
chaos: [{at: 3s, crash: {nodes: n1}, for: 1s}]
check: [linearizable, raft-safety]
"""
LONG = f"""
name: long
cluster: {{nodes: 3}}
system: {{raft: {{snapshot_every: 5000}}}}
workload: {{register: {{clients: 100, rate: 5000/s, keys: 50}}}}
duration: {HELD // 5000 + 4}s
chaos: [{{at: 3s, crash: {{nodes: leader}}, for: 1s}}]
check: [linearizable, raft-safety]
"""
TWO_STARTS = """
import os, subprocess, sys, ray
from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster
with ray_cluster(None):
    pass
with ray_cluster(None):
    join = [sys.executable, "-c", f"import ray; ray.init({ray.get_runtime_context().gcs_address!r})"]
    ours = {**os.environ, "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0"}
    for variables in (ours, {**ours, "RAY_AUTH_TOKEN": "another"}):
        print("refused" if subprocess.run(join, env=variables, capture_output=True).returncode else "joined")
"""
"""Starts a private Ray twice, and joins the second with its token and with another."""


@pytest.fixture
def user(programs, tmp_path):
    (tmp_path / "crash.yaml").write_text(CRASH)
    return Installation(programs, tmp_path)


@pytest.fixture
def isolated(user):
    require("hosts")
    with user.isolated() as inside:
        yield inside


def rows(user, query):
    """The result of a query, which must be the same with the versions of constraints.txt."""
    found = json.loads(user.run("splitbrain", "sql", query, "--json"))["rows"]
    pinned = splitbrain("sql", query, "--json", store=user.folder / "runs").document["rows"]
    assert sorted(found, key=str) == sorted(pinned, key=str)
    return found


def read_in_every_way(user):
    """Call the commands that read the last run."""
    assert "invalid" not in user.run("splitbrain", "check", "@last")
    user.run("splitbrain", "show", "@last")
    for file, command in {
        "run.html": "report @last -o",
        "run.edn": "export @last --to edn --out",
        "run.csv": "export @last --to csv --table seconds --out",
        "run.parquet": "export @last --to parquet --table history --out",
        "run.om": "prometheus @last --out",
    }.items():
        user.run("splitbrain", *command.split(), file)
        assert (user.folder / file).stat().st_size > 100


def assert_restarted(user):
    assert len(rows(user, "SELECT time_ns FROM events WHERE kind = 'NodeStarted' AND name = 'n1'")) == 2


def test_the_simulator_gives_the_same_run(user):
    user.run("splitbrain", "run", "crash.yaml")
    assert splitbrain("run", user.folder / "crash.yaml", store=user.folder / "runs").code == 0
    assert len(rows(user, "SELECT DISTINCT digest, latency_p99_ms, availability FROM runs")) == 1
    user.run("splitbrain", "replay", "@last", "--until", "5s")


def test_runs_are_read_compared_and_queried(user):
    user.run("splitbrain", "run", "leader-election", "--repeat", "2", "--set", "record=messages")
    read_in_every_way(user)
    user.run("splitbrain", "check", "run.edn", "--model", "cas-register", "--independent")
    user.run("splitbrain", "compare", "@last~1", "@last")
    user.run("splitbrain", "report", "@last-group", "-o", "group.html")
    user.run("splitbrain", "trace", "@last", "--out", "run.json")
    user.run("splitbrain", "trace", "@last", "--to", "otlp", "--out", "run.jsonl")
    user.run("splitbrain", "trace", "@last", "--why", "p99")
    user.run("splitbrain", "list", "--where", "availability < 0.99")
    queries = re.findall(r"^SELECT [^;]*", (ROOT / "docs/reference/tables.md").read_text(), flags=re.M)
    assert sum(bool(rows(user, query)) for query in queries) >= 4


@pytest.mark.search  # other runs use the same dependencies
def test_services_are_run_read_and_sized(user):
    user.run("splitbrain", "run", "latency-spike", "--set", "repeat=1", "--set", "expect=[]")
    read_in_every_way(user)
    user.run("splitbrain", "why", "@last")
    user.run("splitbrain", "size", "cross-region-replication")
    user.run("splitbrain", "grafana", "push", "--help")


def test_a_hunt_finds_a_mutant_and_a_sweep_writes_its_table(user):
    hunt = "hunt hunt-raft --mutant local-read --until-found --shrink 20 --jobs 1"
    user.run("splitbrain", *hunt.split(), code=1)
    (found,) = (user.folder / "runs/found").glob("*.yaml")
    user.run("splitbrain", "replay", str(found), code=1)
    user.run("splitbrain", "sweep", "crash.yaml", "--over", "cluster.nodes=3,5", "--seeds", "2")


def test_the_ui_lists_a_run_and_shows_its_code(user):
    user.run("splitbrain", "run", "crash.yaml")
    server, opener = user.start("splitbrain", "ui", "@last", "--no-open", "--port", "0"), build_opener(ProxyHandler({}))
    try:
        url = next(line for line in server.stdout if "http" in line).split()[-1]
        assert b"StepDebugger" in opener.open(url).read()
        assert b"crash" in opener.open(url.replace("/debug", "/")).read()
        body, headers = b'{"what": "steps", "details": [1]}', {"Content-Type": "application/json"}
        (details,) = json.load(opener.open(Request(url.replace("/debug", "/api/debug"), body, headers)))["details"]
        assert "start" in [code["source"]["name"] for code in details["code"]]
    finally:
        server.terminate()
    output_of(server)


@pytest.mark.search  # other runs use the same dependencies
def test_a_run_whose_history_stays_on_disk(user):
    (user.folder / "long.yaml").write_text(LONG)
    user.run("splitbrain", "run", "long.yaml")
    assert len(rows(user, f"SELECT run FROM history GROUP BY run HAVING count(*) > {HELD}")) == 1
    read_in_every_way(user)


def test_a_private_ray_listens_on_loopback_only_and_needs_no_home(isolated):
    process = isolated.start("splitbrain", "run", "crash.yaml", "--fabric", "ray")
    listening = set()
    while process.poll() is None:
        listening.update(line.split()[4] for line in isolated.run("ss", "-Hltun").splitlines())
        time.sleep(0.1)
    output_of(process)
    assert len(listening) >= 5
    assert {address.rpartition(":")[0] for address in listening} <= {"127.0.0.1", "[::ffff:127.0.0.1]"}
    assert_restarted(isolated)
    read_in_every_way(isolated)


def test_a_private_ray_requires_its_token(isolated):
    assert isolated.run("python", "-c", TWO_STARTS).split() == ["joined", "refused"]
