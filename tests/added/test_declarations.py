"""A fabric is one file and one row. What a fabric or a system declares about faults and repeatability has effects."""

from pathlib import Path

import pytest
import yaml
from support.command import splitbrain as called
from support.fabrics.reseeded import RESEEDED

import splitbrain
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.define.plan.repeatable import is_repeatable
from splitbrain.experiments.define.spec import InvalidFile, load_spec
from splitbrain.experiments.define.spec.fitted import why_left_out
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of

OWN = """
from splitbrain.actors.service import Service
from splitbrain.chaos.faults.crash import Crash

class Server(Service):
    is_repeatable = False
    supported_faults = ("crash", "partition", "Kill")

    def on_read(self, key):
        return -1

    def on_write(self, key, value):
        return None

class NoClocks(Server):
    @classmethod
    def why_unsupported(cls, fault, settings):
        return "it is linked statically" if fault.startswith("clock") else None

class Kill(Crash, frozen=True): pass

class Stop(Crash, frozen=True): pass
"""
FILE = """\
name: declared
{systems}
workload: {{register: {{clients: 2, rate: 20/s}}}}
duration: 2s
check: [linearizable]
chaos: {chaos}
"""
RAFT = "system: raft\ncluster: {nodes: 3}"
SERVER = "system: {use: own.py:Server}\ncluster: {nodes: 3}"
BOTH = "services: {db: {nodes: 3, raft: {}}, app: {nodes: 3, use: own.py:Server}}\ncluster: {}"
CRASH = "[{at: 500ms, crash: {nodes: random}, for: 200ms}]"
JUMP = "\n  - at: 1s\n    sequence:\n      - clock_jump: {nodes: TARGET, by: 1s}"


@pytest.fixture(autouse=True)
def _row(monkeypatch, tmp_path):
    monkeypatch.setitem(FABRIC_TABLE, "reseeded", RESEEDED)
    monkeypatch.chdir(tmp_path)
    Path("own.py").write_text(OWN)


def file_of(systems: str, chaos: str, more: str = "") -> Path:
    Path("file.yaml").write_text(FILE.format(systems=systems, chaos=chaos) + more)
    return Path("file.yaml")


def problems_of(file: Path, fabric: str = "sim") -> list[tuple[int, str]]:
    try:
        load_spec(file, fabric=fabric)
    except InvalidFile as error:
        return [(problem.line, problem.message) for problem in error.problems]
    return []


@pytest.mark.costly
def test_a_third_fabric_runs_a_file_and_nothing_promises_the_same_run(tmp_path):
    run = splitbrain.run(file_of(RAFT, CRASH), fabric="reseeded", store=tmp_path).runs[0]
    assert run.verdicts["linearizable"].valid is True
    assert [fault.fault for fault in run.recording().faults] == ["crash"]
    assert "its plan on the simulator, another run" in called("replay", "@last", store=tmp_path).out
    assert "ran on the reseeded simulator" in called("why", "@last", store=tmp_path).err
    assert called("run", "@last", "--twice", store=tmp_path).code == 2
    called("report", "@last", "-o", "page.html", store=tmp_path)
    assert "Run its plan again; the result may differ" in Path("page.html").read_text()


def test_a_fabric_refuses_a_fault_with_its_line_and_the_reason():
    reason = "it models neither clocks nor disks; it supports crash, partition"
    file = file_of(RAFT, JUMP.replace("TARGET", "all"))
    assert problems_of(file, "reseeded") == [(10, f"clock_jump can't be injected on the reseeded simulator: {reason}")]
    assert problems_of(file) == []


def test_a_stored_plan_is_refused_on_a_fabric_that_lacks_its_faults(tmp_path):
    splitbrain.run(file_of(RAFT, JUMP.replace("TARGET", "all")), store=tmp_path)
    with pytest.raises(BadRequest, match="clock_jump can't be injected"):
        plans_of("@last", tmp_path, Changes(fabric="reseeded"))


def test_an_unknown_fabric_is_refused(tmp_path):
    with pytest.raises(BadRequest, match="no fabric 'docker'; there are sim, ray"):
        splitbrain.run(file_of(RAFT, CRASH), fabric="docker", store=tmp_path)


@pytest.mark.parametrize(
    ("systems", "fabric", "why"), [(RAFT, "reseeded", "on the reseeded simulator"), (SERVER, "sim", "can't do it")]
)
def test_a_mix_leaves_out_what_is_not_supported(systems, fabric, why, tmp_path):
    (plan,) = plans_of(str(file_of(systems, "standard")), tmp_path, Changes(fabric=fabric)).plans
    assert {step.fault for step in plan.chaos} == {"crash", "partition"}
    assert any(why in line and "pause" in line for line in why_left_out(plan.left_out, "it", fabric))


@pytest.mark.parametrize(
    ("systems", "target", "message"),
    [
        (SERVER, "all", "Server does not support clock_jump: it supports crash, partition, Kill"),
        (SERVER.replace("Server", "NoClocks"), "all", "NoClocks does not support clock_jump: it is linked statically"),
        (BOTH, "random", "Server does not support clock_jump, and this step may hit app"),
        (BOTH, "app2", "Server does not support clock_jump, and this step may hit app"),
    ],
)
def test_a_system_refuses_a_fault_that_may_hit_it(systems, target, message):
    said = called("validate", file_of(systems, JUMP.replace("TARGET", target)))
    assert said.code == 2
    assert "file.yaml:10" in said.out + said.err
    assert message in said.out + said.err


def test_a_fault_may_be_aimed_at_another_service():
    assert problems_of(file_of(BOTH, JUMP.replace("TARGET", "leader of db"))) == []


@pytest.mark.parametrize(("fault", "refused"), [("Kill", 0), ("Stop", 1)])
def test_a_users_fault_is_supported_by_the_name_of_its_class(fault, refused):
    assert len(problems_of(file_of(SERVER, f"[{{at: 1s, fault: own.py:{fault}, with: {{nodes: n1}}}}]"))) == refused


@pytest.mark.costly
def test_a_hunt_draws_only_schedules_that_validate():
    chaos = "{mixes: [standard], steps: [{every: 500ms, pause: {nodes: leader of db}, for: 100ms}]}"
    swarm, steps = swarm_of(file_of(BOTH, chaos)), 0
    for seed in range(15):
        document = draw_document(swarm, seed)
        steps += len(document["chaos"])
        Path("drawn.yaml").write_text(yaml.safe_dump(document))
        assert problems_of(Path("drawn.yaml")) == []
    assert steps > 15


@pytest.mark.costly
def test_nothing_promises_the_same_run_of_a_system_that_is_not_repeatable(tmp_path):
    file = file_of(SERVER, CRASH, "crash_points: all\n")
    said = called("run", file, store=tmp_path)
    assert "rerun: " in said.out
    assert "replay: " not in said.out
    assert "crash_points: Server is not repeatable" in said.out
    replayed = called("replay", "@last", "--json", store=tmp_path)
    assert replayed.document["same"] is None
    for refused in (called("run", file, "--twice", store=tmp_path), called("why", "@last", store=tmp_path)):
        assert (refused.code, "Server is not repeatable" in refused.err) == (2, True)
    Path("own.py").write_text("raise RuntimeError")
    assert not is_repeatable(find_run(tmp_path, "@last").plan)
    called("report", "@last", "-o", "page.html", store=tmp_path)
    assert "Run its plan again; the result may differ" in Path("page.html").read_text()


@pytest.mark.costly
def test_a_hunt_saves_a_failure_of_such_a_system_without_shrinking_it(tmp_path):
    said = called("hunt", file_of(SERVER, "standard"), "--until-found", "--runs", 3, "--jobs", 1, store=tmp_path)
    assert said.code == 1
    assert "Not shrunk: Server is not repeatable" in said.out
    assert "replay" not in said.out


@pytest.mark.costly
@pytest.mark.parametrize(
    ("line", "message"),
    [
        ('supported_faults = ("crash")', "supported_faults is 'crash'; make it a tuple"),
        ("supported_faults = (3,)", "make it a tuple of names"),
        ("retried_calls = None", "retried_calls is None"),
        ('is_repeatable = "no"', "set it to True or False"),
        ("why_unsupported = classmethod(lambda cls, fault: None)", "with the parameters (cls, fault, settings)"),
        ("why_unsupported = classmethod(lambda cls, fault, settings: settings.nope)", "AttributeError"),
        ("why_unsupported = classmethod(lambda cls, fault, settings: False)", "returns False"),
    ],
)
@pytest.mark.parametrize("chaos", [CRASH, "{mixes: [standard]}"])
def test_a_wrong_declaration_of_a_system_is_reported(line, message, chaos):
    Path("own.py").write_text(f"{OWN}\nclass Wrong(Server):\n    {line}\n")
    ((_, problem),) = problems_of(file_of(SERVER.replace("Server", "Wrong"), chaos))
    assert message in problem


@pytest.mark.parametrize("line", ["loses_saved_data = 1", "loses_saved_data: bool = True"])
def test_a_trait_that_would_be_ignored_is_reported(line):
    Path("own.py").write_text(f"{OWN}\nclass Wrong(Crash, frozen=True):\n    {line}\n")
    ((_, problem),) = problems_of(file_of(RAFT, "[{at: 1s, fault: own.py:Wrong, with: {nodes: n1}}]"))
    assert "write `loses_saved_data = True`" in problem


def test_crash_points_are_refused_for_a_system_that_supports_no_crash():
    Path("own.py").write_text(f"{OWN}\nclass Stays(Server):\n    supported_faults = ()\n")
    ((_, problem),) = problems_of(file_of(SERVER.replace("Server", "Stays"), "[]", "crash_points: all\n"))
    assert problem == "Stays does not support crash: it supports no fault"
