"""When servers are probed, and how the built-in probes read their answers. No server is started."""

import socket
import subprocess
import sys
import threading
from contextlib import closing, contextmanager
from io import BytesIO
from unittest import mock

import pytest

from splitbrain.actors.real.server import ServerSettings
from splitbrain.actors.settings import MS
from splitbrain.cluster.processes.clients.etcd import HttpClientGateway
from splitbrain.cluster.processes.clients.etcd_gateway import Gateway
from splitbrain.cluster.processes.clients.redis_probe import read_reply
from splitbrain.cluster.processes.probe_schedule import ANNOUNCED_PERIODS, OutputFilter, ProbeSchedule

PLAIN = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"
REPLY = b"*5\r\n$4\r\na\r\nb\r\n:-1\r\n$-1\r\n*0\r\n*2\r\n+OK\r\n$0\r\n\r\n"


@pytest.mark.parametrize(
    ("most_periods", "every_ns", "is_ready", "expected_ms"),
    [
        (ANNOUNCED_PERIODS, 20 * MS, True, [20, 100, 500, 500, 0, 20, 100]),
        (ANNOUNCED_PERIODS, 20 * MS, False, [20, 100, 100, 100, 0, 20, 100]),
        (ANNOUNCED_PERIODS, 2 * MS, True, [2, 10, 50, 50, 0, 2, 10]),
        (1, 700 * MS, True, [700, 700, 700, 700, 0, 700, 700]),
    ],
)
def test_pauses_grow_until_the_server_logs(most_periods, every_ns, is_ready, expected_ms, monkeypatch):
    def wait(event, timeout_s):
        pauses_s.append(0 if event.is_set() else timeout_s)
        return event.is_set()

    schedule, pauses_s = ProbeSchedule(most_periods), []
    with monkeypatch.context() as patch:
        patch.setattr(threading.Event, "wait", wait)
        for index in range(7):
            if index == 4:
                schedule.on_logged()
            schedule.wait(every_ns, is_ready=is_ready)
    assert [round(1000 * pause_s) for pause_s in pauses_s] == expected_ms


@pytest.mark.parametrize(
    ("lines", "probed_ms"),
    [
        ({0: "a", 19: "b", 20: "c"}, [0, 20]),
        ({0: "9 GET", 20: "10 GET", 120: "11 GET", 220: "12 GET", 230: "13 elected"}, [0, 230]),
        ({0: "leader is 1", 200: "leader is 2"}, [0, 200]),
    ],
)
def test_output_causes_a_probe_unless_it_is_too_soon_or_keeps_repeating(lines, probed_ms):
    output = OutputFilter(20 * MS)
    assert [at_ms for at_ms, line in lines.items() if output.calls_for_probe(line.encode(), at_ms * MS)] == probed_ms


@pytest.mark.parametrize("clock", ["real", "virtual"])
def test_a_client_reads_the_default_period_as_a_number(clock):
    assert ServerSettings(run=("serve",), client="client.py:Client", clock=clock).probe_every_ns == 20 * MS


@contextmanager
def answering(data):
    """The next connection gets these bytes, and then the end of its input."""
    with (
        socket.create_server(("127.0.0.1", 0)) as listener,
        socket.create_connection(listener.getsockname()) as client,
        listener.accept()[0] as server,
        mock.patch("socket.create_connection", return_value=client),
    ):
        server.sendall(data)
        server.shutdown(socket.SHUT_WR)
        yield


def read_etcd(stream, kind=Gateway):
    with answering(stream.read()), closing(kind("127.0.0.1", 1)) as gateway:
        return gateway.post("kv/range")


def test_etcd_gives_its_answer_or_the_reason_for_a_refusal():
    assert read_etcd(BytesIO(PLAIN)) == {}
    with pytest.raises(OSError, match="no leader"):
        read_etcd(BytesIO(b'HTTP/1.1 503 No\r\n\r\n{"message": "no leader"}'))


@pytest.mark.parametrize("kind", [Gateway, HttpClientGateway])
def test_a_chunked_answer_is_read_whole_or_is_an_error(kind):
    header = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
    chunks = b'c\r\n{"kvs":\r\n[1,\r\n4\r\n 2]}\r\n'
    assert read_etcd(BytesIO(header + chunks + b"0\r\nGrpc-Trailer: a\r\n\r\n"), kind) == {"kvs": [1, 2]}
    for length in range(len(chunks) + 1):
        with pytest.raises(ConnectionResetError):
            read_etcd(BytesIO(header + chunks[:length]), kind)


def test_the_agents_of_etcd_start_without_slow_imports():
    """Each start of a node pays for them, which `bench servers` measures."""
    modules = ("agent", "clients.etcd_client", "clients.etcd_member")
    code = f"import sys, {', '.join(f'splitbrain.cluster.processes.{name}' for name in modules)}; print(*sys.modules)"
    loaded = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout.split()
    assert {"msgspec", "http.client", "inspect", "hashlib", "ctypes"}.isdisjoint(loaded)


def test_a_reply_is_read_up_to_the_next():
    stream = BytesIO(REPLY + b"-LOADING wait\r\n")
    assert read_reply(stream) == ["a\r\nb", "-1", None, [], ["OK", ""]]
    with pytest.raises(OSError, match="LOADING wait"):
        read_reply(stream)


@pytest.mark.parametrize(("read", "data"), [(read_etcd, PLAIN), (read_reply, REPLY)])
def test_an_answer_that_is_cut_off_anywhere_is_an_error(read, data):
    for length in range(len(data)):
        with pytest.raises(ConnectionResetError):
            read(BytesIO(data[:length]))
