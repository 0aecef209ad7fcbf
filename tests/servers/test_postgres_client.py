"""The statements and outcomes of PostgreSQL's client, against one server that listens only on a socket file."""

import os
import signal
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from support.real_servers import needs
from support.waiting import until

from splitbrain.actors.real.postgres import Postgres, PostgresSettings
from splitbrain.cluster.processes.postgres_supervisor import SCHEMA
from splitbrain.cluster.processes.preflight import search_path
from splitbrain.servers import CompareFailed, Refused

psycopg = pytest.importorskip("psycopg")
pytestmark = [pytest.mark.slow, needs("postgres")]

START = f"""\
initdb --username=postgres --auth=trust --no-sync --locale=C --encoding=UTF8 data
echo '{SCHEMA}' | postgres --single -F -D data postgres
exec postgres -F -D data -h '' -k $PWD -c synchronous_standby_names=absent -c synchronous_commit=local
"""


@pytest.fixture(scope="module")
def connect():
    from splitbrain.cluster.processes.clients.postgres import PostgresConnection

    with tempfile.TemporaryDirectory() as folder:  # the path of a socket must be short
        env = os.environ | {"PATH": search_path(Postgres, PostgresSettings())}
        not_root = ["unshare", "--user", "--map-user=65534", "--map-group=65534"]
        with subprocess.Popen([*not_root, "sh", "-ec", START], cwd=folder, env=env) as server:
            try:
                status = Path(folder, "data", "postmaster.pid")
                until(lambda: Path(folder, ".s.PGSQL.5432").exists() and "ready" in status.read_text())
                yield lambda: PostgresConnection(folder, PostgresSettings(), 30.0)
            finally:
                server.send_signal(signal.SIGQUIT)


def test_keys_and_values_stay_text(connect):
    client, text = connect(), "'); drop table kv; -- %s é"
    assert client.invoke("cas", text, (None, text)) == text
    with pytest.raises(CompareFailed) as failed:
        client.invoke("cas", text, (1, 2))
    assert failed.value.found == text
    assert client.invoke("cas", text, (text, 2)) == client.invoke("read", text, None) == 2


def test_steps_do_what_the_emulated_store_does(connect):
    client = connect()
    client.begin(None)
    amounts = [(-1, 0), (2, 3), (2, 3), (-2, 0)]
    assert [client.step("add", "s1", amount) for amount in amounts] == [(0, 0), (0, 2), (2, 2), (2, 0)]
    for step in [("append", "s2", 1), ("append", "s2", (2, 3)), ("w", "s3", 1), ("w", "s3", None), ("w", "s4", 1)]:
        client.step(*step)
    assert client.step("range", ("s1", "s4"), None) == [("s1", 0), ("s2", [1, [2, 3]])]
    client.abort()
    assert client.step("lock", "s1", None) is None


def test_write_skew_is_refused_at_the_commit(connect):
    first, second = connect(), connect()
    for client, read, written in ((first, "x", "y"), (second, "y", "x")):
        client.begin("serializable")
        client.step("r", read, None)
        client.step("w", written, 1)
    first.commit()
    with pytest.raises(Refused):
        second.commit()
    assert second.invoke("read", "x", None) is None


def test_a_cancelled_wait_for_the_standby_is_unknown(connect):
    client, operator = connect(), connect()
    client.execute("set synchronous_commit = on")
    cancel = "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'"
    with ThreadPoolExecutor() as threads:
        write = threads.submit(client.invoke, "write", "waited", 1)
        until(lambda: operator.execute(cancel))
    assert type(write.exception()).__name__ == "NotReplicated"
    assert operator.invoke("read", "waited", None) == 1
