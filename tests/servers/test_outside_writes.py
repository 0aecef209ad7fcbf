"""In real time, a server's writes outside its folder are named, and its /run lasts until its machine crashes."""

import os
import pickle
import sys
from types import SimpleNamespace

import pytest
from support.real_servers import HOSTS, needs
from support.waiting import until

from splitbrain.actors.real.addresses import NETMASK, address_of
from splitbrain.actors.real.connection import Connection
from splitbrain.actors.real.container import ChangesOutside, Exited
from splitbrain.actors.real.events import WroteOutside
from splitbrain.actors.real.server import RealServer, RealSettings
from splitbrain.cluster.processes.agent import AgentSpec
from splitbrain.cluster.processes.container import LinuxContainer
from splitbrain.cluster.processes.environment import inherited, shared_paths
from splitbrain.cluster.processes.init import ContainerSpec, boot_request
from splitbrain.cluster.processes.preflight import search_path
from splitbrain.cluster.user_payload import Payload
from splitbrain.experiments.measure.recording import outside_writes

pytestmark = needs()

SETUP = "mkdir $OUT/of-setup; touch $OUT/linked $OUT/removed $OUT/moved; ln $OUT/linked hard; ln -s $OUT/behind soft"
HARMLESS = """
    for file in /dev/null /dev/stderr /tmp/own-$$ /run/own /dev/shm/own /run/node/own; do echo > $file; done
    ln own twice; echo >> twice; cat $OUT/linked; rm -f $OUT/missing; mkdir -p $OUT/of-setup
    mkdir $OUT/__pycache__ $OUT/hsperfdata_user $OUT/listed; echo > $OUT/listed/log
"""
CHANGES = "echo > $OUT/new; echo > soft; echo > hard; cd $OUT/of-setup; mkdir ../folder; rm ../removed; mv ../moved to"


def named_by(command, folder, setup="", *, watches_names=True):
    """The paths that a new incarnation of a container reports."""
    spec = ContainerSpec(
        name="n1", address=address_of(0), netmask=NETMASK, mtu=1500, hosts=HOSTS, folder=folder / "data" / "n1",
        is_wiped=False, setup=setup, run=(command,), environment=os.environ | {"OUT": str(folder)},
        has_strict_files=True, shared_paths=(f"{folder}/listed",), watches_names=watches_names,
    )  # fmt: skip
    agent = Payload((), (), pickle.dumps(AgentSpec(Connection, RealSettings(), None)))
    container, reports = LinuxContainer(spec, agent, log=folder / "n1.log", nodes=1), []

    def exits():
        reports.extend(container.take_reports())
        return [report for report in reports if isinstance(report, Exited)]

    try:
        (exited,) = until(exits)
    finally:
        container.close()
        container.wait()
    assert exited.status == 0, exited.log
    return {os.path.relpath(report.path, folder) for report in reports if isinstance(report, ChangesOutside)}


@pytest.mark.costly
def test_each_change_outside_is_named_and_nothing_else(tmp_path):
    expected = {"new", "behind", "data/n1/hard", "folder", "removed", "moved", "of-setup/to"}
    assert named_by(HARMLESS + CHANGES, tmp_path, SETUP) == expected


RENAMES_UNDER_SIGNALS = """
import os, signal
signal.signal(signal.SIGALRM, lambda *_: None)
signal.setitimer(signal.ITIMER_REAL, 0.001, 0.001)
for _ in range(100):
    open("a", "w").close()
    os.rename("a", "b")
    os.unlink("b")
signal.setitimer(signal.ITIMER_REAL, 0)
"""


@pytest.mark.costly
def test_without_a_fault_on_the_disk_no_signal_interrupts_a_rename(tmp_path):
    command = f"{sys.executable} -S -c '{RENAMES_UNDER_SIGNALS}'; echo > $OUT/new"
    assert named_by(command, tmp_path, watches_names=False) == {"new"}


@pytest.mark.slow
@pytest.mark.timeout(60)
def test_run_lasts_until_the_machine_crashes(tmp_path):
    named_by("mkdir /run/lock/store", tmp_path)
    named_by("test -d /var/run/lock/store", tmp_path)
    boot_request(tmp_path / "data" / "n1").touch()
    named_by("mkdir /run/lock/store", tmp_path)


@pytest.mark.parametrize(
    ("fault", "node", "doubts"), [("power_loss", 0, 1), ("wipe", 0, 1), ("power_loss", 1, 0), ("kill", 0, 0)]
)
def test_only_a_fault_on_the_writers_disk_is_in_doubt(monkeypatch, fault, node, doubts):
    monkeypatch.setattr(outside_writes, "of_kinds", lambda *_: [SimpleNamespace(node=0, event=WroteOutside("/log"))])
    record = SimpleNamespace(fault=fault, nodes=(node,), traits=SimpleNamespace(loses_saved_data=fault == "wipe"))
    run = SimpleNamespace(whole=None, events=(), faults=[record], topology=SimpleNamespace(name=str))
    assert ["/log" in reason for reason in outside_writes.unreached_files(run)] == [True] * doubts


def test_shared_paths_may_have_variables():
    settings = RealSettings(shared_paths=("$CLIENT_DIR/$NAME.log", "$UNSET/log"))
    assert shared_paths(settings, {"CLIENT_DIR": "/project", "NAME": "n1"}) == ("/project/n1.log",)


def test_only_the_caches_of_tools_are_shared():
    shared = shared_paths(RealSettings(), {"HOME": "/user", "XDG_CACHE_HOME": "/caches"})
    assert {"/user/.cache/go-build", "/caches/go-build"} <= set(shared)
    assert {"/user/.cache", "/caches"}.isdisjoint(shared)


def test_a_relative_shared_path_is_refused():
    assert [key for key, _ in RealSettings(shared_paths=("logs",)).problems()] == ["shared_paths"]


def test_relative_entries_of_search_paths_start_at_the_users_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in ("PYTHONPATH", "CLASSPATH", "PATH", "API_PATH"):
        monkeypatch.setenv(name, "lib:/usr/bin")
    variables, absolute = inherited(RealServer), f"{tmp_path}/lib:/usr/bin"
    assert variables["PYTHONPATH"] == variables["CLASSPATH"] == search_path(RealServer, RealSettings()) == absolute
    assert variables["API_PATH"] == "lib:/usr/bin"
