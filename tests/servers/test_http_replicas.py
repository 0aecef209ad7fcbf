"""`follow_redirects` and `role` of a `client` of HTTP requests, in whole runs and in files."""

import shutil

import duckdb
import pytest
import yaml
from support import redirecting_server
from support.command import splitbrain
from support.real_servers import needs, run_unprivileged
from support.requirements import skip_without

from splitbrain.actors.real.http_requests import functions_in

FOLLOW = {"follow_redirects": True}
ROLE = {"request": "GET /status", "result": "raft.leads", "leader": True, "term": "raft.term"}
KILL = {"at": "1s", "for": "300ms", "kill": {"nodes": "leader"}}
CLOCKS = ["virtual", pytest.param("real", marks=[pytest.mark.ray, pytest.mark.slow, pytest.mark.timeout(300)])]
with_servers = needs("virtual-servers")


def write(folder, client, *, location="http://n1:8000/", status=307, clock="virtual", **keys):
    shutil.copy(redirecting_server.__file__, folder)
    server = {
        "run": 'exec "$PYTHON" -S "$CLIENT_DIR/redirecting_server.py"',
        "variables": {"LOCATION": location, "STATUS": status},
        "client": {"http": 8000, "read": "GET /"} | client,
        "clock": clock,
    }
    workload = {"register": {"mix": {"read": "100%"}, "rate": "20/s"}}
    document = {"name": "web", "cluster": {"nodes": 3}, "system": {"server": server}, "workload": workload}
    (folder / "web.yaml").write_text(yaml.safe_dump(document | {"duration": "2s"} | keys))
    return folder / "web.yaml"


def run(folder, client, **keys):
    """The exit code, the screen on one line, and the errors of the operations that began in the first second."""
    said = run_unprivileged("run", write(folder, client, **keys), folder=folder)
    assert said.code in (0, 1), said.out + said.err
    with duckdb.connect() as database:
        history = database.read_parquet(f"{folder}/runs/*/history.parquet")
        errors = {error for (error,) in history.filter("invoke_ns < 1e9").select("error").fetchall()}
    return said.code, " ".join(said.out.split()), errors


@pytest.mark.slow
@with_servers
@pytest.mark.parametrize(("status", "location"), [(307, "http://{FIRST}:8000/"), (308, "//N1:8000/elsewhere")])
def test_a_redirect_to_another_server_is_followed_also_by_final_reads(tmp_path, status, location):
    code, screen, errors = run(tmp_path, FOLLOW, status=status, location=location, final={"wait": "100ms"})
    assert (code, errors, "not followed" in screen) == (0, {None}, False), screen


@pytest.mark.slow
@with_servers
@pytest.mark.parametrize("location", ["http://n1:8001/", "http://localhost:8000/", "http://{NAME}:8000/"])
def test_any_other_redirect_ends_its_operation(tmp_path, location):
    code, screen, errors = run(tmp_path, FOLLOW, location=location)
    assert (code, errors) == (0, {None, "failed: HTTP 307"}), screen
    assert "`follow_redirects` leads only to" in screen


@pytest.mark.slow
@with_servers
def test_a_loop_pauses_until_the_timeout(tmp_path):
    load = {"mix": {"read": "100%"}, "rate": "20/s", "timeout": "100ms", "retry_pause": "200ms"}
    _, screen, errors = run(tmp_path, FOLLOW, location="http://{peer}:8000/", workload={"register": load})
    assert errors == {None, "no-leader"}, screen


@pytest.mark.slow
@with_servers
@pytest.mark.parametrize("clock", CLOCKS)
def test_a_fault_hits_the_server_that_reports_leading(tmp_path, clock):
    code, screen, errors = run(tmp_path, FOLLOW | {"role": ROLE}, clock=clock, chaos=[KILL], duration="3s")
    assert (code, "failed: HTTP 307" in errors, "n1 killed" in screen) == (0, False, True), screen


@pytest.mark.slow
@with_servers
@pytest.mark.parametrize(
    ("client", "step", "remedy"),
    [
        ({}, KILL, "such as role: {request"),
        ({}, {"when": "leader elected", "for": "1s", "kill": {"nodes": "n2"}}, "such as role: {request"),
        ({"role": ROLE | {"leader": "primary"}}, KILL, "compare `result` and `leader`"),
    ],
)
def test_a_run_names_the_keys_that_it_lacks(tmp_path, client, step, remedy):
    _, screen, errors = run(tmp_path, client, chaos=[step])
    assert errors == {None, "failed: HTTP 307"}
    assert "add `follow_redirects: true`" in screen
    assert remedy in screen
    assert "allow_empty" not in screen


@pytest.mark.costly
@pytest.mark.parametrize(
    ("client", "error"),
    [
        ({"follow_redirects": "always"}, "neither true nor false"),
        ({"redirects": True}, "only follow_redirects is true or false"),
        ({"role": {"request": "GET /", "term": "term"}}, "role.leader: give the one value"),
        ({"role": ROLE | {"term": 3}}, "is not a path"),
        ({"role": ROLE | {"request": "GET /{key}"}}, "{key} has no value here"),
        ({"role": {"request": "GET /", "leader": "yes"}}, "election-safety needs each leader's term"),
    ],
)
def test_a_mistake_is_named_before_the_run(tmp_path, client, error):
    said = splitbrain("validate", write(tmp_path, client, check=["election-safety"]))
    assert (said.code, error in " ".join(said.err.split())) == (2, True), said.err


SEALED = """
import os, socket
listener = socket.create_server(("", 8000))
while True:
    with listener.accept()[0] as peer:
        if request := peer.recv(9999):
            if request.startswith(b"POST /unseal"):
                open("open", "w").close()
            status = 200 if os.path.exists("open") else 503
            body = "leader" if os.environ["NAME"] == "n1" else "follower"
            peer.sendall(f"HTTP/1.1 {status} X\\r\\nContent-Length: {len(body)}\\r\\n\\r\\n{body}".encode())
"""


def run_sealed(folder, clock, bootstrap, ready_within="60s", **keys):
    """A run of servers that reply to everything with 503 until they are unsealed."""
    (folder / "sealed.py").write_text(SEALED)
    server = {
        "run": 'exec "$PYTHON" -S "$CLIENT_DIR/sealed.py"',
        "client": {"http": 8000, "read": "GET /", "role": {"request": "GET /", "leader": "leader"}},
        "bootstrap": bootstrap,
        "ready_within": ready_within,
        "clock": clock,
    }
    file = write(folder, {}, system={"server": server}, cluster={"nodes": 2}, **keys)
    (record,) = run_unprivileged("run", file, "--json", folder=folder).document["runs"]
    return record


@pytest.mark.slow
@with_servers
@skip_without("curl")
@pytest.mark.parametrize("clock", CLOCKS)
def test_an_error_to_role_lets_bootstrap_run_and_ends_a_leader(tmp_path, clock):
    unseal = "for server in $SERVERS; do curl -fsS -X POST http://$server:8000/unseal; done"
    seal = {"at": "500ms", "for": "100ms", "command": {"nodes": "n1", "run": "rm open"}}
    record = run_sealed(tmp_path, clock, unseal, chaos=[seal], duration="3s")
    assert record["verdicts"]["servers-up"]["valid"] is True
    assert [(outage["kind"], outage["lasts_to_end"]) for outage in record["outages"]] == [("no_leader", True)]


@pytest.mark.slow
@with_servers
def test_a_server_whose_role_never_succeeds_is_never_ready(tmp_path):
    verdict = run_sealed(tmp_path, "virtual", "echo done", ready_within="1s")["verdicts"]["servers-up"]
    assert verdict["valid"] is False
    assert "`role` got HTTP 503" in verdict["reason"]


def test_a_function_may_have_the_name_of_a_setting():
    assert functions_in({"role": {"request": "GET /"}, "follow_redirects": "GET /"}) == ("role", "follow_redirects")
    assert functions_in({"role": ROLE, "follow_redirects": False}) == ()
