"""An HTTP operation is one attempt at one server, and only a whole reply is its result."""

import shutil
from collections import Counter

import duckdb
import pytest
import yaml
from support import web_server
from support.real_servers import needs, run_unprivileged

pytestmark = [pytest.mark.slow, needs("virtual-servers")]

KILL = {"at": "1s", "kill": {"nodes": "n1"}, "for": "2s"}
DEPLOY = {"at": "1s", "rolling_restart": {"nodes": "n1", "down": "500ms"}}
OPEN, CLOSED = {"rate": "150/s"}, {"clients": 4}
ON_RAY = [pytest.mark.ray, pytest.mark.timeout(300), pytest.mark.sampled(every=3)]
CLOCKS = ["virtual", pytest.param("real", marks=ON_RAY)]


def run(folder, style, *, nodes, workload, chaos=(), duration="3s", **settings):
    """Returns a function from SQL over `history` and `events` to its rows."""
    shutil.copy(web_server.__file__, folder)
    command = f'exec "$PYTHON" -S "$CLIENT_DIR/web_server.py" {style}'
    server = {"run": command, "client": {"http": 8000, "read": "GET /"}, "clock": "virtual", "restart": "100ms"}
    document = {
        "name": "web",
        "cluster": {"nodes": nodes},
        "system": {"server": server | settings},
        "workload": {"register": {"mix": {"read": "100%"}} | workload},
        "duration": duration,
        "chaos": list(chaos),
    }
    (folder / "web.yaml").write_text(yaml.safe_dump(document))
    said = run_unprivileged("run", "web.yaml", "--json", folder=folder)
    assert said.code == 0 or style == "exiting", said.out + said.err  # repeated exits fail `servers-up`

    def rows(query):
        with duckdb.connect() as database:
            for table in ("history", "events"):
                database.read_parquet(f"{said.document['runs'][0]['dir']}/{table}.parquet").create_view(table)
            return database.sql(query).fetchall()

    return rows


def shares_during_kill(rows):
    errors = Counter(error for (error,) in rows("SELECT error FROM history WHERE invoke_ns BETWEEN 1.1e9 AND 2.9e9"))
    return {error: count / errors.total() for error, count in errors.items()}


@pytest.mark.sampled(every=3)  # an open and a closed loop
@pytest.mark.parametrize(("nodes", "load"), [(3, OPEN), (2, OPEN), (1, OPEN), (2, CLOSED)])
def test_a_dead_server_costs_its_share_of_the_requests(tmp_path, nodes, load):
    shares = shares_during_kill(
        run(
            tmp_path,
            "healthy",
            nodes=nodes,
            workload=load,
            chaos=[KILL | {"at": "0s", "for": "3s"}] if load is CLOSED else [KILL],
        )
    )
    assert shares["connection-refused"] == pytest.approx(1 / nodes, abs=0.09)  # three standard deviations
    assert shares.keys() <= {None, "connection-refused"}


@pytest.mark.parametrize(
    ("nodes", "keys"),
    [
        (2, {"routing": {"failover": "anywhere"}}),
        (2, {"retry": {"attempts": 2, "after": "100ms"}}),
        (1, {"retry": {"attempts": 4, "after": "500ms"}, "timeout": "5s"}),
    ],
    ids=["failover", "retry-elsewhere", "retry-later"],
)
def test_the_file_can_hide_a_dead_server(tmp_path, nodes, keys):
    rows = run(tmp_path, "healthy", nodes=nodes, workload={"rate": "30/s"} | keys, chaos=[KILL | {"for": "1s"}])
    assert shares_during_kill(rows) == {None: 1}


@pytest.mark.parametrize("keys", [{}, {"routing": {"failover": "anywhere"}, "retry": {"attempts": 3}}])
def test_a_status_moves_no_user_and_its_first_body_is_kept(tmp_path, keys):
    rows = run(tmp_path, "failing", nodes=3, workload={"rate": "150/s"} | keys)
    assert shares_during_kill(rows)["failed: HTTP 500"] == pytest.approx(2 / 3, abs=0.09)
    assert rows("SELECT fields->>'body' FROM events WHERE kind = 'HttpReplied' ORDER BY 1") == [("",), ("no table",)]


@pytest.mark.parametrize("clock", CLOCKS)
@pytest.mark.parametrize(
    ("style", "chaos"),
    [("slow", [KILL]), ("slow", [DEPLOY]), ("exiting", []), ("quitting", [DEPLOY])],
)
def test_a_body_without_a_length_is_unknown_if_its_server_died(tmp_path, clock, style, chaos):
    rows = run(tmp_path, style, nodes=1, workload={"clients": 1}, chaos=chaos, clock=clock)
    assert rows("SELECT DISTINCT result::INT FROM history WHERE outcome = 'ok'") == [(1234,)]
    assert rows("SELECT 1 FROM history WHERE error = 'connection-reset' AND outcome = 'info'")


def test_errors_that_outlast_a_fault_are_no_mistake_of_the_client(tmp_path):
    style = "$(mkdir started && echo healthy || echo failing)"
    rows = run(tmp_path, style, nodes=1, workload={"rate": "5/s"}, chaos=[KILL], duration="15s")
    assert rows("SELECT DISTINCT error FROM history WHERE invoke_ns > 4e9") == [("failed: HTTP 500",)]
