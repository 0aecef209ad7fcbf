"""A user's own server, and an application in front of etcd, as a user runs them."""

from collections import Counter

import pytest
from support.command import splitbrain
from support.real_servers import needs

import splitbrain as library

pytestmark = [pytest.mark.ray, pytest.mark.slow, needs()]

APP = """\
import base64, json, os, urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

DATABASE = os.environ["SERVERS_DB"].split()[int(os.environ["NAME"][-1]) - 1]
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def call(path, **fields):
    body = json.dumps({name: base64.b64encode(value).decode() for name, value in fields.items()})
    return json.load(opener.open(f"http://{DATABASE}:2379/v3/kv/{path}", body.encode(), timeout=5))


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        found = call("range", key=self.path.encode()).get("kvs")
        self.answer(base64.b64decode(found[0]["value"]) if found else b"null")

    def do_PUT(self):
        call("put", key=self.path.encode(), value=self.rfile.read(int(self.headers["Content-Length"])))
        self.answer(b"null")

    def answer(self, body):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body)


if not os.path.exists("started"):
    call("put", key=b"schema", value=b"1")  # it exits unless the database is ready
    open("started", "w").close()
ThreadingHTTPServer(("", 8000), Handler).serve_forever()
"""
APP_CLIENT = """\
import json
from http.client import HTTPConnection

from splitbrain.servers import Connection


class Client(Connection):
    def __init__(self, address, settings, timeout_s):
        self.http = HTTPConnection(address, 8000, timeout=timeout_s)
        self.http.connect()

    def invoke(self, function, key, value):
        self.http.request("GET" if function == "read" else "PUT", f"/{key}", json.dumps(value).encode())
        return json.load(self.http.getresponse())

    def close(self):
        self.http.close()
"""
SHOP = """\
name: shop
services:
  app:
    nodes: 2
    server: {run: exec "$PYTHON" "$CLIENT_DIR/app.py", client: "app_client.py:Client", after: [db]}
  db: {nodes: 3, etcd: {election_timeout: 500ms, heartbeat: 50ms}}
workload: {register: {clients: 6, rate: 20/s, keys: 3, timeout: 1s, mix: {read: 50%, write: 50%}}}
duration: 12s
chaos:
  - {at: 2s, partition: {isolate: leader of db}, for: 4s}
  - {at: 8s, crash: {nodes: app1}, for: 1s}
check: [linearizable]
expect: [elections >= 1, availability >= 10%]
"""


@pytest.fixture
def mine(tmp_path):
    assert splitbrain("new", tmp_path / "mine", "--server").code == 0
    return tmp_path / "mine.yaml"


def edit(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def test_the_new_file_is_ok_as_written_and_finds_a_server_that_forgets(mine):
    said = splitbrain("run", mine, store=mine.parent / "runs")
    assert said.code == 0, said.out + said.err
    edit(mine.with_name("mine_server.py"), '"registers.db"', '":memory:"')
    edit(mine, "keys: 4", "keys: 16")
    said = splitbrain("run", mine, "--json", store=mine.parent / "runs")
    assert said.code == 1
    assert said.document["runs"][0]["verdicts"]["linearizable"]["valid"] is False


def test_an_exception_after_a_write_is_an_unknown_outcome(mine):
    failing = 'if function == "write" and value % 5 == 1:\n            raise KeyError(key)\n        return found if'
    edit(mine.with_name("mine_client.py"), "return found if", failing)
    run = library.run(mine, store=mine.parent / "runs", duration="4s", sets={"chaos": "[]"}).runs[0]
    odd = [one for one in run.recording().history if one.function == "write" and one.value % 5 == 1]
    assert {one.outcome for one in odd} == {"info"}
    assert any(one.error.startswith("failed: KeyError") for one in odd if one.error)
    outcomes = Counter(one.outcome for one in run.recording().history)
    row = splitbrain("show", "@last", store=mine.parent / "runs").out.split("\nlan")[1].split()
    failed = unknown = outcomes["info"]  # a failed compare is an answer
    assert row[:4] == [str(count) for count in (outcomes.total(), outcomes["ok"], failed, unknown)]
    assert run.ok


@pytest.mark.parametrize(
    ("old", "new", "code", "says"),
    [
        ("json.loads", "json.lods", 2, ": invoke: AttributeError: module 'json' has no attribute 'lods'"),
        ("def close", "def role(self):\n        return 'master'\n\n    def close", 2, "role returned 'master'"),
        ("def close", "def role(self):\n        return {}['role']\n\n    def close", 1, "role: KeyError: 'role'"),
        ("return found if", "return {}['value'] if", 1, "no read has a known outcome"),
        (
            "return found if",
            "hash(repr(value)) % 9 and value and 1 / 0\n        return found if",
            1,
            "raised an exception",
        ),
    ],
)
def test_a_mistake_in_the_client_is_never_ok(mine, old, new, code, says):
    edit(mine.with_name("mine_client.py"), old, new)
    sets = ("--set", "chaos=[]", "--set", "system.server.ready_within=8s")
    said = splitbrain("run", mine, "--duration", "3s", *sets, store=mine.parent / "runs")
    assert said.code == code
    assert says in " ".join((said.out + said.err).split())


def test_a_server_that_refuses_connections_is_unreachable_and_not_without_a_leader(mine):
    sets = {"chaos": "[{at: 1s, reset: {nodes: all}, for: 3s}]"}
    run = library.run(mine, store=mine.parent / "runs", duration="5s", sets=sets).runs[0]
    errors = {one.error for one in run.recording().history}
    assert "unreachable" in errors
    assert "no-leader" not in errors


def test_a_restarted_server_is_starting_until_it_answers(mine):
    edit(mine, "run: exec", "run: sleep 2; exec")
    chaos = "[{at: 1s, crash: {nodes: n1}, for: 100ms}, {at: 1500ms, crash: {nodes: n1}, for: 100ms}]"
    run = library.run(mine, store=mine.parent / "runs", sets={"chaos": chaos}).runs[0]
    first, second = run.recording().faults
    assert second.injected_ns - first.healed_ns >= 2e9


@needs("etcd")
def test_an_application_starts_after_its_database_and_survives_faults_of_both(tmp_path):
    for name, text in {"app.py": APP, "app_client.py": APP_CLIENT, "shop.yaml": SHOP}.items():
        (tmp_path / name).write_text(text)
    said = splitbrain("run", tmp_path / "shop.yaml", "--full", store=tmp_path / "runs")
    assert said.code == 0, said.out + said.err
    assert "\napp " in said.out
    assert "\ndb " not in said.out  # a row would claim that it got no requests
