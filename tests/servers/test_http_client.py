"""A `client` of HTTP requests, driven by the agent against a local server that records what it receives."""

import json
import select
import socket
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from types import SimpleNamespace
from unittest.mock import patch
from urllib.parse import parse_qsl, unquote, urlsplit

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from support.requirements import skip_without
from support.search import sized

from splitbrain.actors.errors import meaning_of
from splitbrain.actors.real.agent_messages import HttpResult, Invocation
from splitbrain.actors.real.connection import ErrorReply
from splitbrain.actors.real.server import RealSettings
from splitbrain.cluster.processes.agent import Agent, AgentSpec
from splitbrain.cluster.processes.clients import http_exchange
from splitbrain.cluster.processes.clients.http_connection import HttpConnection
from splitbrain.cluster.processes.clients.http_probe import HttpProbe

FORM = {"content-type": "application/x-www-form-urlencoded"}
REQUESTS = {
    "headers": {"Host": "shop", "X-Key": "none"},
    "ready": "GET /health",
    "read": "GET /{key}",
    "cas": "POST /{key}/{value}",
    "path": {"request": "POST /café/{key}?v={value}", "headers": {"x-key": "{key}"}},
    "json": {"request": "POST /", "body": {"{key}": ["{value}", "<{value}>", 1]}},
    "json-text": {"request": "POST /", "body": '{"k": "{key}"}', "headers": {"Content-Type": "application/json"}},
    "form": {"request": "POST /", "body": "k={key}&v={value}", "headers": FORM},
    "text": {"request": "POST /", "body": "{key}:{value}"},
    "page": "GET /",
    "login": {"request": "POST /", "ok": [302, "4xx"]},
    "rows": {"request": "GET /", "result": "data.{key}.id", "ok": 200},
    "jq": {"request": "GET /", "result": ".data.k[].id"},
    "first": {"request": "GET /", "result": "$.data.k[0].id"},
}


class Recorder(BaseHTTPRequestHandler):
    """Closes each connection after its reply without saying so, as a server does with idle ones."""

    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        self.server.received.append(self)
        self.wfile.write(self.server.reply)

    def do_POST(self):
        self.do_GET()


class LocalConnection(HttpConnection):
    def __init__(self, address, settings, timeout_s):
        super().__init__("127.0.0.1", settings, timeout_s)


def reply_of(status, body=b""):
    return b"HTTP/1.1 %d X\r\nLocation: /\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body)


@pytest.fixture(scope="module")
def server():
    with HTTPServer(("127.0.0.1", 0), Recorder) as server:
        server.received, server.reports = [], []
        server.settings = RealSettings(client={"http": server.server_port, **REQUESTS})
        spec = AgentSpec(LocalConnection, server.settings, None)
        server.agent = Agent(spec, SimpleNamespace(send=server.reports.append))
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        yield server
        server.shutdown()
        thread.join()


def call(server, function, key, value, reply):
    """The only request that an operation has caused, and the agent's first report."""
    server.reply, server.received[:], server.reports[:] = reply, [], []
    command = SimpleNamespace(process=0, serial=1, function=function, key=key, value=value)
    server.agent.invoke(Invocation(0, 0, command, 30))
    (request,) = server.received
    report = server.reports[0]
    return request, report.value if isinstance(getattr(report, "value", None), HttpResult) else report


@pytest.mark.costly
@given(key=st.text(), value=st.text() | st.integers())
@example(key='../{value}?a=b&c#"\\%2F+ \r\nX: y', value="{key}")
def test_the_server_receives_one_request_with_the_exact_text(server, key, value):
    def received(function):
        request, answer = call(server, function, key, value, reply_of(200))
        assert (answer.error, request.command, request.headers.get_all("Host")) == (None, "POST", ["shop"])
        return request

    request = received("path")
    url = urlsplit(request.path)
    assert [unquote(part) for part in url.path.split("/")] == ["", "café", key]
    assert parse_qsl(url.query, keep_blank_values=True) == [("v", str(value))]
    assert [unquote(text) for text in request.headers.get_all("X-Key")] == [key]
    assert json.loads(received("json").body) == {key: [value, f"<{value}>", 1]}
    assert json.loads(received("json-text").body) == {"k": key}
    assert parse_qsl(received("form").body, keep_blank_values=True) == [("k", key), ("v", str(value))]
    assert received("text").body == f"{key}:{value}"


@pytest.mark.parametrize(
    ("status", "body", "result"),
    [(200, b"[1, 2]", (1, 2)), (200, b"7\n", 7), (200, b"seven\n", "seven"), (204, b"", None), (404, b"<p>", None)],
)
def test_a_read_returns_json_or_text_or_nothing(server, status, body, result):
    _, answer = call(server, "read", "k", None, reply_of(status, body))
    assert (answer.error, answer.value) == (None, result)


@given(status=st.integers(300, 599).filter(lambda status: status != 303))
@example(status=404)
def test_any_other_status_is_no_answer_and_has_its_number(server, status):
    _, answer = call(server, "text", "k", 1, reply_of(status))
    assert answer.error == f"failed: HTTP {status}"
    assert meaning_of(answer.error)[:2] == ("info", False)


def test_a_reply_that_is_no_http_is_unknown(server):
    assert meaning_of(call(server, "read", "k", None, b"hello\r\n\r\n")[1].error).outcome == "info"


CHUNKS = b"3\r\n1\n\n\r\n1\r\n2\r\n0\r\n\r\n"
ODD_HEADERS = (b"X Y: z", b"X-Y : z", b"X(Y): \xff", b"X: a\r\n Content-Length: 1", b"Content-Length : 4")


@pytest.mark.slow
@skip_without("curl")
@pytest.mark.parametrize(
    ("framing", "body"),
    [
        ([], b"1\n\n2"),
        ([b"content-length: 4"], b"1\n\n2, and more"),
        ([b"Transfer-Encoding: identity"], b"1\n\n2"),
        ([b"Transfer-Encoding: Identity", b"Content-Length: 4"], b"1\n\n2"),
        ([b"Transfer-Encoding: chunked"] * 2, CHUNKS),
        ([b"Transfer-Encoding: chunked, chunked"], CHUNKS),
    ],
    ids=["none", "length", "identity", "identity-and-length", "two-headers", "two-codings"],
)
@settings(max_examples=sized(25, search=100))
@given(odd=st.lists(st.sampled_from(ODD_HEADERS), max_size=3), data=st.data())
def test_a_reply_that_breaks_the_rfc_is_read_as_curl_reads_it(server, framing, body, odd, data):
    interim = data.draw(st.sampled_from([[], [b"HTTP/1.1 103 X", *odd, b""]]))
    lines = [*interim, b"HTTP/1.1 200 OK", *data.draw(st.permutations(framing + odd)), b"", body]
    reply = data.draw(st.sampled_from([b"\r\n", b"\n"])).join(lines)
    with patch.object(http_exchange, "CHUNK_BYTES", data.draw(st.integers(1, len(reply)))):
        _, answer = call(server, "read", "k", None, reply)
    curl = ["curl", "-q", "-sS", "--noproxy", "*", f"http://127.0.0.1:{server.server_port}/k"]
    assert (answer.error, answer.value) == (None, subprocess.check_output(curl, timeout=30).decode())


@pytest.mark.parametrize(
    "rest", [b"Transfer-Encoding: gzip\r\n\r\n1", b"Content-Length: 1\r\nContent-Length: 2\r\n\r\n12", b"X" * 101]
)
def test_an_unknown_coding_two_lengths_or_an_endless_head_is_an_error(server, rest, monkeypatch):
    monkeypatch.setattr(http_exchange, "MOST_HEADER_BYTES", 100)
    assert "RemoteProtocolError" in call(server, "read", "k", None, b"HTTP/1.1 200 OK\r\n" + rest)[1].error


@given(interim=st.lists(st.sampled_from([100, 102, 103]), max_size=2), is_chunked=st.booleans(), data=st.data())
def test_only_the_whole_final_reply_is_a_result(server, interim, is_chunked, data):
    chunked = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n12\r\n2\r\n34\r\n0\r\n\r\n"
    reply = b"".join(b"HTTP/1.1 %d X\r\nLink: </a>\r\n\r\n" % status for status in interim)
    reply += chunked if is_chunked else reply_of(200, b"1234")
    assert call(server, "read", "k", None, reply)[1] == HttpResult(200, has_length=True, body="", value=1234)
    cut = reply[: data.draw(st.integers(0, len(reply) - 1))]
    assert not isinstance(call(server, "read", "k", None, cut)[1], HttpResult)


@pytest.mark.parametrize(
    ("function", "value", "good", "bad"),
    [
        ("text", 1, [201, 303], [302, 307]),
        ("text", None, [200], [303]),
        ("page", 1, [200], [303, 404]),
        ("login", 1, [302, 418], [200, 303]),
        ("rows", None, [200], [201, 404]),
    ],
)
def test_the_good_statuses(server, function, value, good, bad):
    errors = [call(server, function, "k", value, reply_of(status))[1].error for status in (*good, *bad)]
    assert errors == [None] * len(good) + [f"failed: HTTP {status}" for status in bad]


@given(ids=st.lists(st.integers(0, 99) | st.text() | st.none(), max_size=3))
def test_a_path_finds_the_values_inside_objects(server, ids):
    reply = reply_of(200, json.dumps({"data": {"k": [{"id": one, "more": {}} for one in ids]}}).encode())
    values = [call(server, function, "k", None, reply)[1].value for function in ("rows", "jq", "first")]
    assert values == [tuple(ids), tuple(ids), ids[0] if ids else None]
    assert call(server, "rows", "unwritten", None, reply)[1] == HttpResult(200, has_length=True, body="")


@pytest.mark.parametrize("body", ['{"error": "no database"}', "<p>Maintenance</p>", '{"data": {"k": [1]}}'])
def test_a_body_that_lacks_the_path_is_unknown_and_is_quoted(server, body):
    _, result = call(server, "rows", "k", None, reply_of(200, body.encode()))
    assert (result.error, result.body) == ("failed: HTTP 200 without data.{key}.id", body)


@pytest.mark.parametrize("answered", [0, 1])
def test_a_health_check_may_be_slow_or_get_no_reply(answered):
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor() as pool, ExitStack() as stack:
        settings = RealSettings(client={"http": listener.getsockname()[1], **REQUESTS}, restart_within_ns=300_000_000)
        is_ready = pool.submit(HttpProbe("127.0.0.1", settings, 30).is_ready)
        _, *checks = (stack.enter_context(listener.accept()[0]) for _ in range(3))
        checks[answered].sendall(reply_of(200))
        assert is_ready.result()


def test_a_conflict_refuses_a_compare_and_set(server):
    assert call(server, "cas", "k", (1, 2), reply_of(409))[1].error == "refused: HTTP 409"


def test_an_object_is_a_mistake_only_as_the_result_of_a_read(server):
    reply = reply_of(200, b'{"n": 1}')
    assert call(server, "text", "k", 1, reply)[1].error is None
    assert '{"n": 1}' in call(server, "read", "k", None, reply)[1].text


def test_a_server_is_ready_once_the_request_succeeds(server):
    server.reply = reply_of(200)
    connection = LocalConnection("", server.settings, 30)
    assert connection.is_ready()
    server.reply = reply_of(404)
    with pytest.raises(ErrorReply, match="HTTP 404"):
        connection.is_ready()
    connection.close()


def connection_with(server, **keys):
    return LocalConnection("", RealSettings(client=server.settings.client | keys), 30)


@pytest.mark.costly
@skip_without("linux")  # where all of 127.0.0.0/8 is loopback
@given(
    scheme=st.sampled_from(["http://", "HTTP://", "//", "https://", "/", "http://["]),
    user=st.sampled_from(["", "n1@", "n1:80@"]),
    path=st.sampled_from(["", "/", "/?to=http://n1", "#@n1", "/é"]),
    status=st.sampled_from([301, 302, 307, 308]),
    is_same_port=st.booleans(),
)
@example(scheme="http://", user="n1@", path="/", status=307, is_same_port=True)
def test_a_location_is_reported_and_never_connected_to(server, *, scheme, user, path, status, is_same_port):
    with socket.create_server(("127.0.0.2", server.server_port if is_same_port else 0)) as listener:
        port = listener.getsockname()[1]
        server.reply = f"HTTP/1.1 {status} X\r\nLocation: {scheme}{user}127.0.0.2:{port}{path}\r\n\r\n".encode()
        with closing(connection_with(server, follow_redirects=True)) as connection:
            result = connection.invoke("read", "k", None)
        assert not select.select([listener], (), (), 0)[0]
    names_host = scheme.lower() in ("http://", "//") and port == server.server_port
    assert (result.error, result.redirect_host) == (f"failed: HTTP {status}", "127.0.0.2" if names_host else None)


@pytest.mark.parametrize(
    ("keys", "status", "body", "expected"),
    [
        ({"result": "state", "term": "term"}, 200, b'{"state": "Leader", "term": "12"}', ("leader", 12)),
        ({"result": "a.0", "term": "a.1"}, 200, b'{"a": ["Candidate", 3]}', ("follower", 3)),
        ({"result": "standby", "leader": False}, 200, b'{"standby": false}', ("leader", 0)),
        ({"result": "0", "term": "1", "group": "2"}, 200, b'["leader", 3, 7]', ("leader", 3, 7)),
        ({"ok": [200, 503]}, 503, b"replica\n", ("follower", 0)),
        ({}, 503, b"leader", "`role` got HTTP 503 leader"),
        ({"result": "role"}, 200, b'{"state": "Leader"}', "`result: role` of `role` selects no value"),
        ({"result": "state", "term": "state"}, 200, b'{"state": "Leader"}', "selects no whole number"),
    ],
)
def test_one_request_gives_the_role(server, keys, status, body, expected):
    server.reply, server.received[:] = reply_of(status, body), []
    connection = connection_with(server, role={"request": "GET /status", "leader": "leader"} | keys)
    if isinstance(expected, str):
        with pytest.raises(ValueError, match=expected):
            connection.role()
    else:
        assert connection.role() == expected
    assert [request.path for request in server.received] == ["/status"]
