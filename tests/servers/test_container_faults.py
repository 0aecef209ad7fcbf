"""Faults on one container, without Ray: during its start, on each kind of sync call, and on real programs' clocks."""

import os
import shlex
import signal
import sys
import time
from collections import Counter
from contextlib import ExitStack

import pytest
from support.real_servers import HOSTS, needs, needs_libfaketime
from support.waiting import until

from splitbrain.actors.real.addresses import NETMASK, address_of
from splitbrain.actors.real.connection import Connection
from splitbrain.actors.real.faults import CLOCK_FUNCTIONS
from splitbrain.actors.real.postgres import Postgres, PostgresSettings
from splitbrain.actors.real.redis import Redis, RedisSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.processes import fsyncs, preflight, wall_clock
from splitbrain.cluster.processes.agent import AgentSpec
from splitbrain.cluster.processes.container import LinuxContainer
from splitbrain.cluster.processes.init import ContainerSpec
from splitbrain.cluster.processes.resets import Resetter
from splitbrain.cluster.ray_fabric.payload import pack

pytestmark = [pytest.mark.costly, needs()]

DAY_S = 86_400
SYNC_CALLS = """\
import ctypes, mmap, time
libc, file = ctypes.CDLL(None, use_errno=True), open("file", "w+b")
file.truncate(4096)
page, zero = ctypes.byref(ctypes.c_char.from_buffer(mmap.mmap(file.fileno(), 0))), ctypes.c_int64(0)
calls = {
    "fsync": (file.fileno(),), "fdatasync": (file.fileno(),), "syncfs": (file.fileno(),), "msync": (page, 4096, 4),
    "sync_file_range": (file.fileno(), zero, zero, 7), "msync async": (page, 4096, 1),
    "sync_file_range async": (file.fileno(), zero, zero, 2),
}
for name, arguments in calls.items():
    began = time.monotonic()
    error = getattr(libc, name.split()[0])(*arguments) and ctypes.get_errno()
    print(name, error, time.monotonic() - began, sep=",")
"""
CONNECT = """\
import socket
try:
    socket.create_connection(("10.77.0.2", 80))
except OSError as error:
    print(type(error).__name__)
"""


def python(code):
    return f"{shlex.join([sys.executable, '-Ic', code])} > draft; mv draft result"


class Node:
    """Starts the incarnations of one node."""

    def __init__(self, folder, stack):
        self.folder, self._stack = folder / "n1", stack

    def start(self, run, *, setup="", is_wiped=False, **hooks):
        name, address, environment = "n1", address_of(0), dict(os.environ)
        spec = ContainerSpec(name, address, NETMASK, 1500, HOSTS, self.folder, is_wiped, setup, (run,), environment)
        agent = pack(AgentSpec(Connection, None, None))
        container = LinuxContainer(spec._replace(**hooks), agent, log=self.folder.with_suffix(".log"), nodes=2)
        self._stack.callback(container.wait)
        self._stack.callback(lambda: container.channels[0].fileno() < 0 or container.close())  # unless it has crashed
        return container

    def read(self, name):
        """A file of the node, once it exists."""
        until((self.folder / name).exists)
        return (self.folder / name).read_text()

    def clock(self, functions=CLOCK_FUNCTIONS):
        """A wall clock, and the arguments of `start` for it."""
        clock = wall_clock.WallClock(self.folder.with_suffix(".clock"), wall_clock.find_library(), functions)
        return clock, {"preload": clock.variables(dict(os.environ))}


@pytest.fixture
def node(tmp_path):
    with ExitStack() as stack:
        yield Node(tmp_path, stack)


def test_a_setup_that_a_crash_interrupts_begins_again_in_an_empty_folder(node):
    container = node.start("touch served", setup="touch half; sleep 600")
    node.read("half")
    container.close()
    node.start("ls > draft; mv draft result", setup="touch whole")
    assert node.read("result").split() == ["draft", "whole"]


def test_a_crash_at_the_next_start_does_not_undo_a_wipe(node):
    container = node.start("touch old")
    node.read("old")
    container.close()
    node.start("true", is_wiped=True).close()
    node.start("ls > draft; mv draft result")
    assert node.read("result").split() == ["draft"]


def test_after_a_crash_a_file_with_the_servers_id_names_no_process_or_thread(node):
    container = node.start("echo $$ > draft; mv draft id; sleep 600")
    node.read("id")
    container.close()
    node.start("if kill -0 $(cat id); then echo taken; else echo free; fi > draft; mv draft result")
    assert node.read("result") == "free\n"


@pytest.mark.slow
def test_a_pause_holds_commands_that_have_yet_to_start_and_a_crash_ends_them(node):
    container = node.start("touch served; sleep 600", setup="sleep 0.2", version="sleep 0.2")
    container.signal(signal.SIGSTOP)
    until(node.folder.exists)
    time.sleep(2)
    assert not (node.folder / "served").exists()
    container.signal(signal.SIGCONT)
    node.read("served")
    container.signal(signal.SIGSTOP)
    container.close()
    container.wait()


def test_a_reset_refuses_a_new_connection(node):
    container, counts = node.start(python(CONNECT)), Counter()
    container.resetter = Resetter({1: 7}, container.put_packet, counts)

    def relay():
        container.take_reports()
        assert container.take_packets() == []
        return (node.folder / "result").exists()

    until(relay)
    assert (node.read("result"), counts) == ("ConnectionRefusedError\n", {7: 1})


def test_each_call_that_waits_for_the_disk_is_delayed_and_fails(node):
    state = fsyncs.shared_state(file := node.folder.with_suffix(".syncs"))
    state.extra_ns, state.fails = 50 * MS, True
    node.start(python(SYNC_CALLS), sync_file=file)
    for name, error, seconds in (line.split(",") for line in node.read("result").splitlines()):
        assert (error == "0") if " async" in name else (error == "5" and float(seconds) >= 0.05), name
    assert (state.delayed, state.failed) == (5, 5)


def test_the_preflight_names_the_remedy_only_for_the_faults_of_the_run(monkeypatch):
    def problems(*faults):
        return [line for line in preflight.problems(Redis, RedisSettings(), faults) if " faults need " in line]

    assert problems("slow_fsync") == []
    monkeypatch.setattr(wall_clock, "FOLDERS", ())
    monkeypatch.delenv("LD_LIBRARY_PATH", raising=False)
    monkeypatch.setattr(fsyncs, "OLDEST_KERNEL", (999, 0))
    assert problems("crash") == []
    assert problems("clock_jump") == [wall_clock.MISSING]
    assert "use Linux 999.0 or later" in problems("failed_fsync")[0]


@pytest.mark.sampled(every=2)
@needs_libfaketime
@pytest.mark.parametrize(
    ("command", "reason"),
    [
        ("sleep 600", None),
        ("env -u LD_PRELOAD sleep 600", "sleep has not loaded libfaketime"),
        pytest.param("etcd", "etcd is written in Go", marks=needs("etcd")),
    ],
)
def test_a_process_that_keeps_the_true_time_is_found(node, command, reason):
    container = node.start(f"{command} & sleep 0.3; touch started; wait", **node.clock()[1])
    node.read("started")
    if reason is None:
        assert wall_clock.why_unreached(container.pid) is None
    else:
        until(lambda: reason in (wall_clock.why_unreached(container.pid) or ""))


@pytest.mark.slow
@needs_libfaketime
@pytest.mark.parametrize(
    ("kind", "settings", "serve", "query"),
    [
        pytest.param(
            *(Redis, RedisSettings(), "redis-server", "redis-cli time | head -1 | grep ."),
            marks=needs("redis", "redis-cli"),
        ),
        pytest.param(
            *(Postgres, PostgresSettings(), "initdb -N db; postgres -D db -k ''"),
            "psql -h localhost postgres -Atc 'select extract(epoch from now())'",
            marks=needs("postgres"),
        ),
    ],
    ids=["redis", "postgres"],
)
def test_a_running_server_sees_its_clock_jump(node, kind, settings, serve, query):
    clock, hooks = node.clock(kind.clock_functions(settings))
    queries = f"while sleep 0.1; do {query} > draft && mv draft result; done"
    container = node.start(f"({serve}) > log 2>&1 & {queries}", **hooks)
    for offset_s in (0, DAY_S, -DAY_S, 0):
        clock.set(offset_s * SECOND, is_frozen=False)
        until(lambda: abs(float(node.read("result")) - time.time() - offset_s) < 5)  # noqa: B023 - called at once
    assert wall_clock.why_unreached(container.pid) is None
