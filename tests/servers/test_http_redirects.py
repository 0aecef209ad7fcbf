"""Redirects to the whole `Location`: on one server as curl follows them, and between servers in whole runs."""

import json
import subprocess
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from support.requirements import skip_without
from support.witnessed_run import witness

from splitbrain.actors.real.agent_messages import MOST_REDIRECTS
from splitbrain.actors.real.server import RealSettings
from splitbrain.cluster.processes.clients.http_connection import HttpConnection

pytestmark = skip_without("linux")  # a container's names are in /etc/hosts

FIRST = "/a/b/c?q=1"
LOCATIONS = [
    "/v2/k",
    "d",
    "../d?x=%2F&y={key}",
    "./",
    "?page=2",
    "/d/../e#part",
    "../../../up",
    "/a b",
    "//127.0.0.1:{port}/d",
    "http://127.0.0.1:{port}",
    "HTTP://127.0.0.1:{port}/D?Q",
]


class Redirector(BaseHTTPRequestHandler):
    """Gives the server's `replies` in turn, and then 200."""

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.received.append((self.command, self.path, self.headers["Host"], self.headers["Content-Type"], body))
        status, location = self.server.replies.pop(0) if self.server.replies else (200, "")
        location = location.replace("{port}", str(self.server.server_port))
        self.wfile.write(f"HTTP/1.1 {status} X\r\nLocation: {location}\r\nContent-Length: 1\r\n\r\n7".encode())

    def do_POST(self):
        self.do_GET()


@pytest.fixture(scope="module")
def server():
    with HTTPServer(("127.0.0.1", 0), Redirector) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        yield server
        server.shutdown()
        thread.join()


def invoke(server, replies, template, value=None, *, follows=True):
    """An operation's result, and the requests that the server has received."""
    server.replies, server.received = list(replies), []
    settings = RealSettings(client={"http": server.server_port, "follow_redirects": follows, "call": template})
    with closing(HttpConnection("127.0.0.1", settings, 30)) as connection:
        return connection.invoke("call", "k", value), server.received


def by_curl(server, replies, *options):
    server.replies, server.received = list(replies), []
    url = f"http://127.0.0.1:{server.server_port}{FIRST}"
    subprocess.run(["curl", "-qsL", "--noproxy", "*", *options, url], check=True, capture_output=True)
    return server.received


@pytest.mark.costly
@skip_without("curl")
@pytest.mark.parametrize("location", LOCATIONS)
def test_a_location_leads_where_curl_goes(server, location):
    replies = [(302, "/x/y/z?p"), (307, location)]
    result, received = invoke(server, replies, f"GET {FIRST}")
    assert (result.error, result.value) == (None, 7)
    assert received == by_curl(server, replies)


@skip_without("curl")
@pytest.mark.parametrize(
    ("statuses", "value"),
    [([301], None), ([302], None), ([303], None), ([303, 307], None), ([308, 303], None), ([307, 308], 5)],
)
def test_only_a_303_changes_the_method_and_the_body(server, statuses, value):
    replies = [(status, f"/{status}") for status in statuses]
    result, received = invoke(server, replies, {"request": f"POST {FIRST}", "body": "query"}, value)
    expected = by_curl(server, replies, "--post301", "--post302", "-d", "query")
    assert result.error is None
    assert [(*request[:3], bool(request[3]), request[4]) for request in received] == [
        (*request[:3], bool(request[3]), request[4]) for request in expected
    ]


@pytest.mark.parametrize(
    ("status", "location", "keys", "value", "error"),
    [
        (303, "/d", {}, 5, None),
        (301, "/d", {}, 5, "failed: HTTP 301"),
        (302, "/d", {}, 5, "failed: HTTP 302"),
        (303, "/d", {"ok": 200}, 5, "failed: HTTP 303"),
        (307, "/d", {"ok": ["2xx", 307]}, 5, None),
        (302, "/d", {"ok": "3xx", "result": "a"}, None, "failed: HTTP 302 without a"),
        (300, "/d", {}, None, "failed: HTTP 300"),
        (307, "", {}, None, "failed: HTTP 307"),
        (307, "http://[", {}, None, "failed: HTTP 307"),
        (307, "https://127.0.0.1:{port}/d", {}, None, "failed: HTTP 307"),
        (307, "http://127.0.0.1/d", {}, None, "failed: HTTP 307"),
    ],
)
def test_a_final_status_is_not_followed(server, *, status, location, keys, value, error):
    result, received = invoke(server, [(status, location)], {"request": "POST /"} | keys, value)
    assert (result.error, result.redirect_host, len(received)) == (error, None, 1)


def test_nothing_is_followed_without_the_key(server):
    result, received = invoke(server, [(307, "/d")], "GET /", follows=False)
    assert (result.error, len(received)) == ("failed: HTTP 307", 1)


@pytest.mark.parametrize(("locations", "requests"), [(["/d", "/e"] * 50, 3), (["d/"] * 100, MOST_REDIRECTS + 1)])
def test_a_loop_on_one_server_ends_with_its_status(server, locations, requests):
    result, received = invoke(server, [(307, location) for location in locations], "GET /")
    assert (result.error, len(received)) == ("failed: HTTP 307", requests)


ROUTER = """
import json, os, socket
routes, listener = json.loads(os.environ["ROUTES"]), socket.create_server(("", 8000))
while True:
    with listener.accept()[0] as peer:
        if request := peer.recv(9999).decode():
            method, target, _ = request.split(maxsplit=2)
            print("got", method, target, flush=True)
            status, location = routes.get(os.environ["NAME"] + target) or routes.get(target) or (404, "")
            peer.sendall(f"HTTP/1.1 {status} X\\r\\nLocation: {location}\\r\\nContent-Length: 0\\r\\n\\r\\n".encode())
"""


def routed(folder, routes, function, workload, **keys):
    """The outcomes and errors of a run whose operations begin with `POST /start`, and how often each reached it."""
    (folder / "router.py").write_text(ROUTER)
    functions = dict.fromkeys(("read", "write", "cas", "enqueue", "dequeue"), "POST /other") | {function: "POST /start"}
    server = {
        "run": 'exec "$PYTHON" -S "$CLIENT_DIR/router.py"',
        "client_dir": str(folder),
        "variables": {"ROUTES": json.dumps(routes | {"/other": (200, "")})},
        "client": {"http": 8000, "follow_redirects": True} | functions,
        "clock": "virtual",
    }
    load = {"rate": "10/s", "timeout": "200ms", "mix": {function: "100%"}}
    run = witness(nodes=3, system={"server": server}, workload={workload: load}, **keys)
    ended = [operation for operation in run.recording.history if operation.ended_ns is not None]
    starts = sum(line.words[-1] == "/start" for line in run.lines)
    return {(operation.outcome, operation.error) for operation in ended}, starts / len(run.recording.history)


@pytest.mark.slow
@skip_without("virtual-servers")
def test_a_write_may_come_back_to_a_server_with_another_path(tmp_path):
    routes = {
        "/start": (307, "http://n1:8000/one?a=b"),
        "n1/one?a=b": (308, "//n2:8000/two/"),
        "n2/two/": (307, "three"),
        "n2/two/three": (307, "http://n1:8000/four"),
        "n1/four": (200, ""),
    }
    assert routed(tmp_path, routes, "write", "register") == ({("ok", None)}, 1)


@pytest.mark.slow
@skip_without("virtual-servers")
@pytest.mark.parametrize(("function", "workload"), [("read", "register"), ("dequeue", "queue")])
@pytest.mark.parametrize("is_refused", [False, True], ids=["loop", "refused"])
def test_a_read_with_an_effect_never_starts_again_after_a_303(tmp_path, function, workload, is_refused):
    routes = {
        "/start": (303, "http://n2:8000/result"),
        "n2/result": (307, "http://n3:8000/result"),
        "n3/result": (307, "http://n2:8000/result"),
    }
    chaos = [{"at": "0s", "for": "900ms", "kill": {"nodes": "n3"}}] if is_refused else []
    outcomes, starts = routed(tmp_path, routes, function, workload, chaos=chaos)
    assert ("info", "no-leader") in outcomes
    assert (starts > 1) == (function == "read")
