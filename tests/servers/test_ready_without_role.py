"""The request `ready` decides whether a server is ready, but `role` must succeed on some server of its service."""

import json

import duckdb
import pytest
from support.real_servers import needs, run_unprivileged

pytestmark = [pytest.mark.costly, needs("virtual-servers")]

CLOCKS = ["virtual", pytest.param("real", marks=[pytest.mark.ray, pytest.mark.slow, pytest.mark.timeout(300)])]
SERVER = """
import os, socket, time
name, started_s = os.environ["NAME"], time.monotonic()
listener = socket.create_server(("", 8000))
while True:
    with listener.accept()[0] as peer:
        request, status, body = peer.recv(9999), 200, "1"
        if request.startswith(b"GET /health") and name == os.environ.get("SICK"):
            status, body = 500, "sick"
        elif request.startswith(b"GET /role"):
            is_elected = time.monotonic() - started_s >= float(os.environ.get("ELECTION_S", 0))
            leads = name == os.environ.get("LEADER") and is_elected and not os.path.exists("demoted")
            status, body = (200, "leader") if leads else (421, "not the primary")
        if request:
            peer.sendall(f"HTTP/1.1 {status} X\\r\\nContent-Length: {len(body)}\\r\\n\\r\\n{body}".encode())
"""
CLIENT = {"http": 8000, "write": "POST /", "role": {"request": "GET /role", "leader": "leader"}}
READY = {"ready": "GET /health"}


def server(clock="virtual", client=CLIENT | READY, **variables):
    run, ready_within = 'exec "$PYTHON" -S "$CLIENT_DIR/server.py"', "2s" if clock == "virtual" else "20s"
    return {"run": run, "client": client, "variables": variables, "ready_within": ready_within, "clock": clock}


def record_of(folder, settings=None, **keys):
    (folder / "server.py").write_text(SERVER)
    document = {"name": "roles", "workload": {"register": {"rate": "5/s", "mix": {"write": "100%"}}}, "duration": "2s"}
    if settings is not None:
        document |= {"cluster": {"nodes": 3}, "system": {"server": settings}}
    (folder / "roles.yaml").write_text(json.dumps(document | keys))
    (record,) = run_unprivileged("run", "roles.yaml", "--json", folder=folder).document["runs"]
    return record


def roles_in(record):
    """Each change of a role, as the server, its role, and whether the run had begun."""
    with duckdb.connect() as database:
        changes = database.read_parquet(f"{record['dir']}/events.parquet").filter("kind = 'RoleChanged'")
        return changes.order("time_ns").select("name, fields ->> 'role', time_ns > 0").fetchall()


def failure_of(record):
    verdict = record["verdicts"]["servers-up"]
    assert verdict["valid"] is False
    return verdict["reason"]


@pytest.mark.slow
@pytest.mark.parametrize("clock", CLOCKS)
def test_servers_without_a_role_start_and_come_back(tmp_path, clock):
    chaos = [{"at": "200ms", "for": "100ms", "kill": {"nodes": "n1"}}]
    record = record_of(tmp_path, server(clock, LEADER="n2"), chaos=chaos)
    assert record["verdicts"]["servers-up"]["valid"] is True
    assert [change[:2] for change in roles_in(record)] == [("n2", "leader")]


def test_the_run_waits_for_the_first_role(tmp_path):
    assert roles_in(record_of(tmp_path, server(LEADER="n2", ELECTION_S=1))) == [("n2", "leader", False)]


def test_a_leader_that_answers_with_an_error_status_no_longer_leads(tmp_path):
    chaos = [{"at": "500ms", "for": "100ms", "command": {"nodes": "leader", "run": "touch demoted"}}]
    record = record_of(tmp_path, server(LEADER="n2"), chaos=chaos)
    assert roles_in(record) == [("n2", "leader", False), ("n2", "follower", True)]


@pytest.mark.parametrize("clock", CLOCKS)
def test_the_run_fails_if_role_succeeds_nowhere(tmp_path, clock):
    reason = failure_of(record_of(tmp_path, server(clock)))
    assert "`role` got HTTP 421 not the primary; `role` must succeed on at least one server" in reason


@pytest.mark.slow
def test_a_role_in_another_service_does_not_count(tmp_path):
    services = {name: {"nodes": 2, "server": server(LEADER="a1")} for name in "ab"}
    assert failure_of(record_of(tmp_path, services=services)).startswith("b: b1 was not ready")


def test_a_server_that_fails_its_health_check_is_not_ready(tmp_path):
    reason = failure_of(record_of(tmp_path, server(LEADER="n1", SICK="n3")))
    assert reason.startswith("n3 was not ready")
    assert "HTTP 500 sick" in reason


@pytest.mark.slow
def test_without_a_health_check_every_server_needs_a_role(tmp_path):
    reason = failure_of(record_of(tmp_path, server(client=CLIENT, LEADER="n1")))
    assert reason.startswith("n2 was not ready")
