"""A fault that acts on disk calls is tested exactly if it has affected one, whatever the system is."""

import shlex

import pytest
from msgspec.structs import replace
from support.requirements import skip_without
from support.witnessed_run import SERVE, experiment, server, witness

import splitbrain
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.journal import DISK_CALL_FAULTS, DiskCallAffected
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.experiments.results.judge.shortfalls import DISK_CALLS
from splitbrain.experiments.run.effects import effects_of
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.run.trial import plan_of

FILE = {
    "name": "disks",
    "cluster": {"nodes": 3},
    "workload": {"register": {"rate": "20/s", "timeout": "200ms"}},
    "duration": "2s",
    "check": [],
}
OWN_CLASS = """
from splitbrain.nodes import Actor, Request
from splitbrain.actors.settings import MS


class Writer(Actor):
    logs = {"items": int}

    def start(self):
        if self.node.id == 0 and not self.node.incarnation:
            self.node.set_timer("write", AT_MS * MS)

    def on_write(self):
        CALL

    def on_request(self, client, request):
        pass

    handlers = {Request: on_request}
    timers = {"write": on_write}
"""
CALLS = {"append": 'self.node.append("items", [1])', "save": "self.node.save(item=1)", "none": "pass"}
REAL_WRITER = """
import os, sys, time
file = os.open("file", os.O_CREAT | os.O_WRONLY)
os.write(file, b"reserved")
while True:
    began_s = time.monotonic()
    try:
        os.pwrite(file, b"x", os.fstat(file).st_size if "grow" in sys.argv else 0)
        if "sync" in sys.argv:
            os.fsync(file)
    except OSError:
        print("affected")
    if time.monotonic() - began_s > 0.1:
        print("affected")
    time.sleep(0.05)
"""


def step_of(fault, at="1s", nodes="n1"):
    settings = {"time": "150ms"} if fault == "slow_fsync" else {}
    return {"at": at, "for": "500ms", "max_affected": "all", fault: {"nodes": nodes, **settings}}


def finished(**keys):
    run = InMemoryRun(plan_of(FILE | keys), with_digest=True)
    run.run()
    assert run.failure is None
    return run


def steps_of(**keys):
    return effects_of(plan_of(FILE | keys), finished(**keys).recording()).steps


def own_system(folder, call, at_ms):
    (folder / "own.py").write_text(OWN_CLASS.replace("CALL", CALLS[call]).replace("AT_MS", str(at_ms)))
    return {"use": f"{folder}/own.py:Writer"}


def test_each_such_fault_names_its_call():
    assert set(DISK_CALLS) == set(DISK_CALL_FAULTS) <= set(FAULTS)


@pytest.mark.costly
@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("fault", DISK_CALL_FAULTS)
@pytest.mark.parametrize(("call", "at_ms"), [("append", 500), ("append", 1200), ("append", 1700), ("save", 1200)])
def test_a_users_class_tests_a_fault_only_by_a_write_meanwhile(tmp_path, fault, call, at_ms):
    """A full disk still replaces a fact in place."""
    (step,) = steps_of(system=own_system(tmp_path, call, at_ms), chaos=[step_of(fault)])
    assert step.is_untested == (at_ms != 1200 or (fault, call) == ("disk_full", "save"))


@pytest.mark.sampled(every=8)
@pytest.mark.parametrize("fault", ["disk_full", "read_only", "slow_fsync"])
@pytest.mark.parametrize("system", [{"raft": {}}, {"dynamo": {}}, {"dynamo": {"sync_every": "100ms"}}])
@pytest.mark.parametrize("mix", [{"read": "50%", "write": "50%"}, {"read": "100%"}])
def test_a_built_in_system_has_tested_a_fault_exactly_if_its_syncs_change(monkeypatch, fault, system, mix):
    """The oracle is the same run without the fault. These faults restart no server."""
    syncs_ns = []

    def sync_ns(loop, node, original=SimLoop.sync_ns):
        took_ns = original(loop, node)
        syncs_ns[-1].append(loop.now_ns + took_ns)
        return took_ns

    def steps_with(fault):
        syncs_ns.append([])
        workload = {"register": FILE["workload"]["register"] | {"mix": mix}}
        slower = {"at": "0s", "slow_cpu": {"nodes": "all", "time": "1us"}}  # no sync takes the fast path
        return steps_of(system=system, workload=workload, chaos=[slower, *fault])[1:]

    monkeypatch.setattr(SimLoop, "sync_ns", sync_ns)
    steps_with([])
    (step,) = steps_with([step_of(fault, nodes="all")])
    assert step.is_untested == (syncs_ns[0] == syncs_ns[1])


@pytest.mark.costly
@pytest.mark.sampled(every=5)
@skip_without("virtual-servers")
@pytest.mark.parametrize("fault", ["disk_full", "failed_fsync", "slow_fsync"])
@pytest.mark.parametrize("calls", ["grow", "sync"])
def test_a_real_server_has_tested_a_fault_exactly_if_it_has_noticed_it(fault, calls):
    system = server(run=f'"$PYTHON" -Suc {shlex.quote(REAL_WRITER)} {calls} & {SERVE}')
    keys = {"nodes": 1, "system": system, "chaos": [step_of(fault, at="200ms")]}
    run = witness(**keys)
    (step,) = effects_of(plan_of(experiment(**keys)), run.recording).steps
    assert step.is_untested == (not run.logged("n1", "affected")) == ((fault == "disk_full") == (calls == "sync"))


@pytest.mark.parametrize(("at_ms", "untested"), [(1100, [False, True]), (1300, [False, False]), (1600, [True, False])])
def test_faults_that_overlap_are_judged_one_by_one(tmp_path, at_ms, untested):
    chaos = [step_of("slow_fsync"), step_of("slow_fsync", at="1200ms")]
    steps = steps_of(system=own_system(tmp_path, "save", at_ms), chaos=chaos)
    assert [step.is_untested for step in steps] == untested


def test_a_fault_that_misses_some_of_its_servers_is_tested_and_names_them(tmp_path):
    (step,) = steps_of(system=own_system(tmp_path, "save", 1200), chaos=[step_of("slow_fsync", nodes="all")])
    assert step.note == "slow_fsync at 1 s: no effect on n2,n3, which made no sync call"


def test_a_full_disk_that_misses_saves_advises_read_only():
    (step,) = steps_of(system="dynamo", chaos=[step_of("disk_full")])
    assert step.remedy.startswith("write read_only")


@pytest.mark.slow
@pytest.mark.parametrize(("changes", "is_advised"), [({}, False), ({"disk-stall": [step_of("slow_fsync")]}, True)])
def test_allow_empty_is_advised_only_for_a_step_that_the_user_wrote(tmp_path, changes, is_advised):
    file = FILE | {"system": own_system(tmp_path, "none", 0), "scenarios": {"extends": "common", **changes}}
    run, *_ = splitbrain.run(file, scenario="disk-stall", store=tmp_path).runs
    (step,) = run.stored.summary.untested_steps
    assert ("allow_empty" in step.text) == is_advised


def test_a_run_of_an_earlier_release_is_not_judged_by_a_record_that_it_lacks(tmp_path):
    keys = {"system": own_system(tmp_path, "none", 0), "chaos": [step_of("read_only")]}
    recording = finished(**keys).recording()
    old = replace(recording, faults=[replace(fault, is_on_disk_calls=False) for fault in recording.faults])
    assert [effects_of(plan_of(FILE | keys), run).steps[0].is_untested for run in (recording, old)] == [True, False]


@pytest.mark.parametrize("fault", DISK_CALL_FAULTS)
def test_the_record_changes_no_digest(monkeypatch, fault):
    """With a stop condition, the controller observes all events."""
    keys = {"system": "raft", "chaos": {"steps": [step_of(fault, nodes="all")], "stop_when": ["term > 99"]}}
    recorded = finished(**keys)
    assert any(isinstance(seen.event, DiskCallAffected) for seen in recorded.recording().events)
    monkeypatch.setattr(SimLoop, "record_disk_call", lambda *_: None)
    assert finished(**keys).loop.hexdigest() == recorded.loop.hexdigest()
