"""While a real server's writes are undone, its host goes on, and everything that needs its files waits."""

import threading
import time
from functools import partial
from types import SimpleNamespace

import pytest
import zmq
from support.fabrics.host_loops import close_loops
from support.real_servers import needs
from support.waiting import until

from splitbrain.actors.real.container import RunShell
from splitbrain.actors.real.events import PowerLost, ShellEnded
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.journal import NodePaused, NodeStarted
from splitbrain.cluster.models.power_cut import PowerCut
from splitbrain.cluster.ray_fabric.hosts.host import Host
from splitbrain.cluster.ray_fabric.hosts.host_plan import Home, HostPlan
from splitbrain.cluster.ray_fabric.socket import LOOPBACK, new_keys
from splitbrain.experiments.run.runner import setup_of
from splitbrain.experiments.run.trial import plan_of

pytestmark = needs()

CLIENT = """
from splitbrain.servers import Connection

class Client(Connection):
    def __init__(self, address, settings, timeout_s): ...
    def invoke(self, function, key, value): ...
"""
FILE = {
    "name": "undo",
    "cluster": {"nodes": 2},
    "workload": {"register": {}},
    "duration": "1s",
    "chaos": [{"at": "1ms", "power_loss": {"nodes": "n1"}}],
}


@pytest.fixture
def run(tmp_path, monkeypatch):
    """A host of two servers, without Ray. The first has lost its power, and the undo waits for `may_undo`."""
    from splitbrain.cluster.ray_fabric.hosts import container_loop, hosted_node  # they need Linux

    def slow_cut(cut_power, *arguments, **options):
        is_undoing.set()
        run.may_undo.wait()
        if run.errors:
            raise run.errors.pop()
        return cut_power(*arguments, **options)

    monkeypatch.setattr(hosted_node, "cut_power", partial(slow_cut, hosted_node.cut_power))
    monkeypatch.setattr("splitbrain.cluster.ray_fabric.hosts.host_loop.tune_for_latency", lambda: None)
    (tmp_path / "data").mkdir()
    (tmp_path / "own.py").write_text(CLIENT)
    file = FILE | {"system": {"server": {"run": "sleep 600", "client": f"{tmp_path}/own.py:Client"}}}
    context, home, host = zmq.Context(), Home(LOOPBACK, "", False), Host.__new__(Host)
    plan = HostPlan(name="host", number=0, life=0, folder=tmp_path, keys=new_keys(), home=home, ip=LOOPBACK)
    loop = host._loop = container_loop.ContainerLoop(setup_of(plan_of(file), name="undo"), plan, context)
    run = SimpleNamespace(host=host, loop=loop, events=[], errors=[], may_undo=threading.Event())
    run.file, is_undoing = tmp_path / "data/n1/file", threading.Event()
    loop.starts, loop.forwarder.note = {0: 0, 1: 0}, run.events.append
    loop.connect({}, {0: "host", 1: "host"}, loop.inbox.address)
    thread = threading.Thread(target=loop.run, args=(time.monotonic_ns(),), daemon=True)
    thread.start()
    loop.up.wait()
    execute(run, 0, "printf synced > file; sync")
    run.file.write_text("syncedlost")
    host.crash_nodes((0,))
    host.deliver((0,), PowerCut())
    is_undoing.wait()
    run.events.clear()
    yield run
    run.may_undo.set()
    loop.command(loop.stop)
    thread.join()
    close_loops([loop], context)
    for node in loop._hosted.values():
        node.hooks.syncs = None  # its mapping holds a descriptor


def kinds(run, node):
    watched = PowerLost | ShellEnded | NodeStarted | NodePaused
    return [type(event) for _, at, event in run.events if at == node and isinstance(event, watched)]


def execute(run, node, command):
    run.host.deliver((node,), RunShell(1, command, 60 * SECOND, has_network=False))
    until(lambda: ShellEnded in kinds(run, node), "the command's end")


@pytest.mark.slow
def test_other_nodes_go_on_while_the_faults_of_the_node_wait_in_order(run):
    run.host.deliver((0,), RunShell(2, "cp file seen; sync", 60 * SECOND, has_network=False))
    run.host.deliver((0,), PowerCut())
    run.host.start_nodes({0: 1})
    run.host.pause((0,))
    execute(run, 1, "true")
    assert (kinds(run, 0), run.file.read_text()) == ([], "syncedlost")
    run.may_undo.set()
    until(lambda: NodePaused in kinds(run, 0), "the pause")
    assert kinds(run, 0) == [PowerLost, ShellEnded, PowerLost, NodeStarted, NodePaused]
    assert run.file.with_name("seen").read_text() == "synced"


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("fails", [False, True])
def test_a_host_ends_only_after_the_undo(run, fails):
    run.host.start_nodes({0: 1})
    run.loop.command(partial(int, "no number") if fails else run.loop.stop)
    assert not run.loop.over.wait(0.1)
    until(lambda: run.loop.failure or not run.loop._running, "the loop's last turn")
    run.may_undo.set()
    run.loop.over.wait()
    assert (kinds(run, 0), run.file.read_text()) == ([] if fails else [PowerLost], "synced")


@pytest.mark.costly
def test_an_undo_that_fails_ends_the_run(run):
    run.errors.append(error := FabricError("no space left"))
    run.host.start_nodes({0: 1})
    run.may_undo.set()
    run.loop.over.wait()
    assert (run.loop.failure, kinds(run, 0)) == (error, [])
