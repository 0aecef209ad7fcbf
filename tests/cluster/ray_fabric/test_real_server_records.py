"""What a host of real servers records of their restarts and their syncs, in real time and without Ray."""

import threading
import time
from contextlib import contextmanager
from types import SimpleNamespace

import pytest
import zmq
from support.fabrics.host_loops import close_loops
from support.real_servers import needs
from support.shell_servers import CLIENT
from support.waiting import until

from splitbrain.actors.real.container import RunShell
from splitbrain.actors.real.events import Answering, ProcessExited, ServerNotReady, ShellEnded
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.journal import DiskCallAffected, NodeStarted, RestartAwaited
from splitbrain.cluster.journal_reader import read_journal
from splitbrain.cluster.models.node_impairments import HEALTHY, NodeImpairments
from splitbrain.cluster.ray_fabric.hosts.host import Host
from splitbrain.cluster.ray_fabric.hosts.host_plan import Home, HostPlan
from splitbrain.cluster.ray_fabric.socket import LOOPBACK, new_keys
from splitbrain.experiments.run.runner import setup_of
from splitbrain.experiments.run.trial import plan_of

pytestmark = [pytest.mark.costly, needs()]

FILE = {
    "name": "records",
    "cluster": {"nodes": 1},
    "workload": {"register": {}},
    "duration": "1s",
    "chaos": [{"at": "1ms", "slow_fsync": {"nodes": "n1", "time": "1ms"}}],
}


@pytest.fixture(autouse=True)
def untuned(monkeypatch):
    monkeypatch.setattr("splitbrain.cluster.ray_fabric.hosts.host_loop.tune_for_latency", lambda: None)


@contextmanager
def hosted(folder, **settings):
    """A host of one server, which is ready once its folder has the file `up`. Afterwards it has its `entries`."""
    from splitbrain.cluster.ray_fabric.hosts.container_loop import ContainerLoop  # it needs Linux

    (folder / "data").mkdir()
    (folder / "own.py").write_text(CLIENT)
    system = {"server": {"run": "sleep 600", "client": f"{folder}/own.py:Client", **settings}}
    setup = setup_of(plan_of(FILE | {"system": system}), name="records")
    context, home, host = zmq.Context(), Home(LOOPBACK, "", False), Host.__new__(Host)
    plan = HostPlan(name="host", number=0, life=0, folder=folder, keys=new_keys(), home=home, ip=LOOPBACK)
    loop = host._loop = ContainerLoop(setup, plan, context)
    host._begun, run = True, SimpleNamespace(host=host, seen=[])
    loop.starts, loop.forwarder.note = {0: 0}, lambda entry: run.seen.append(type(entry[2]))
    loop.connect({}, {0: "host"}, loop.inbox.address)
    thread = threading.Thread(target=loop.run, args=(time.monotonic_ns(),), daemon=True)
    thread.start()
    try:
        loop.up.wait()
        yield run
    finally:
        loop.command(loop.stop)
        thread.join()
        close_loops([loop], context)
        for node in loop._hosted.values():
            node.hooks.syncs = None  # its mapping holds a descriptor
    assert loop.failure is None
    run.entries = list(read_journal(folder / "journal/host-0.msgpack", setup.actors[0].kind.events))
    run.events = [entry.item for entry in run.entries]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("comes_back", "restart_within"), [(True, "10min"), (False, "300ms")])
def test_the_wait_for_a_restart_records_only_its_outcome(tmp_path, comes_back, restart_within):
    with hosted(tmp_path, restart_within=restart_within) as run:
        run.host.crash_nodes((0,))
        run.host.start_nodes({0: 1})
        until(lambda: run.seen.count(NodeStarted) == 2, "the restart")
        run.host.await_restarts((0,), 0)
        run.host._catch_up()
        waiting_ns = time.monotonic_ns() - run.host._loop.origin_ns
        if comes_back:
            assert run.host.is_awaiting_restarts()
            run.host.deliver((0,), RunShell(1, "touch up", 60 * SECOND, has_network=False))
        until(lambda: not run.host.is_awaiting_restarts(), "the end of the wait")
    assert RestartAwaited(comes_back) in run.events
    assert {Answering, ServerNotReady} & set(map(type, run.events)) == (set() if comes_back else {ServerNotReady})
    assert max(entry.time_ns for entry in run.entries) < waiting_ns


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("settings", "outcome"), [({}, ProcessExited), ({"restart": "50ms"}, ServerNotReady)])
def test_an_exit_ends_the_wait_unless_the_server_restarts(tmp_path, settings, outcome):
    command = "until [ -e go ]; do sleep 0.01; done; exit 1"
    with hosted(tmp_path, run=command, restart_within="1s" if settings else "10min", **settings) as run:
        run.host.crash_nodes((0,))
        run.host.start_nodes({0: 1})
        until(lambda: run.seen.count(NodeStarted) == 2, "the restart")
        run.host.await_restarts((0,), 0)
        run.host.deliver((0,), RunShell(1, "touch go", 60 * SECOND, has_network=False))
        run.host._catch_up()
        until(lambda: not run.host.is_awaiting_restarts(), "the end of the wait")
    assert {ProcessExited, ServerNotReady} & set(map(type, run.events)) == {outcome}


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("syncs", [True, False])
@pytest.mark.parametrize(
    ("fault", "impairments"),
    [("slow_fsync", NodeImpairments(fsync_extra_ns=MS)), ("failed_fsync", NodeImpairments(fsync_fails=True))],
)
def test_each_fault_that_affects_a_sync_is_recorded_once(tmp_path, fault, impairments, syncs):
    with hosted(tmp_path) as run:
        for number in (1, 2):
            run.host.change_impairments({0: impairments})
            command = "touch file; sync file; sync file" if syncs else "touch file"
            run.host.deliver((0,), RunShell(number, command, 60 * SECOND, has_network=False))
            until(lambda number=number: run.seen.count(ShellEnded) == number, "the command's end")
            run.host.change_impairments({0: HEALTHY})
    affected = [event.fault for event in run.events if isinstance(event, DiskCallAffected)]
    assert affected == ([fault, fault] if syncs else [])
