"""docs/guides/own-code.md does what it shows: a system, a fault and a workload in files of the user's."""

import re
from pathlib import Path

import pytest

import splitbrain
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.results.store import load_recording
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of

pytestmark = pytest.mark.costly

ROOT = Path(__file__).parents[2]


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """The document's files, each named by its first line."""
    blocks = re.findall(
        r"```(?:python|yaml)\n# (\S+)\n(.*?)```", (ROOT / "docs/guides/own-code.md").read_text(), flags=re.S
    )
    assert [name for name, _ in blocks] == ["store.py", "brownout.py", "store.yaml", "rules.py", "hot.py"]
    for name, text in blocks:
        (tmp_path / name).write_text(text)
    return tmp_path


def test_its_store_keeps_what_it_writes_to_disk_and_nothing_else(folder: Path) -> None:
    runs = splitbrain.run(folder / "store.yaml", store=folder / "runs")
    assert runs.ok, runs.expect
    assert [run.verdicts["linearizable"].valid for run in runs.runs] == [True, False]
    again = splitbrain.run(runs.runs[0].stored.path / "plan.json", store=folder / "runs").runs[0]
    assert again.stored.summary.digest == runs.runs[0].stored.summary.digest
    assert len(load_recording(again.stored.path).faults) == 1


def test_its_workload_uses_its_setting_and_can_be_judged(folder: Path) -> None:
    (line,) = re.findall(r"`(workload: .*?)`", (ROOT / "docs/guides/own-code.md").read_text())
    file = folder / "store.yaml"
    file.write_text(re.sub("workload: .*", line, file.read_text()))
    (run,) = splitbrain.run(file, variant="durable", store=folder / "runs").runs
    assert run.verdicts["linearizable"].valid is True
    assert {(one.function, one.key) for one in run.recording().history} == {("read", "k7"), ("write", "k7")}


def test_its_store_is_broken_by_the_class_that_the_page_for_teachers_has(folder: Path) -> None:
    (text,) = re.findall(r"```python\n(.*?)```", (ROOT / "docs/guides/claims.md").read_text(), re.DOTALL)
    (folder / "wrong.py").write_text(text)
    file, wrong = folder / "store.yaml", {"system.mutant": f"{folder}/wrong.py:Forgetful"}
    run = splitbrain.run(file, variant="durable", sets=wrong, store=folder / "runs").runs[0]
    assert run.verdicts["linearizable"].valid is False


@pytest.mark.slow
@pytest.mark.ray
def test_its_system_runs_and_its_fault_bites_on_ray(ray_session: None, folder: Path) -> None:
    """The hosts' processes and the coordinator's are sent the user's files."""
    patient = {"workload.register.timeout": "20s", "chaos.0.at": "3s"}
    runs = splitbrain.run(
        folder / "store.yaml", fabric="ray", duration="5s", variant="durable", sets=patient, store=folder / "runs"
    )
    recording = runs.runs[0].recording()
    assert [(fault.fault, fault.nodes) for fault in recording.faults] == [("Brownout", (0,))]
    told = [type(seen.event) for seen in recording.events if seen.node == 0]
    assert told == [NodeStarted, NodeStopped, NodeStarted]
    assert runs.runs[0].verdicts["linearizable"].valid is True


def test_a_hunt_draws_when_its_fault_comes(folder: Path) -> None:
    swarm = swarm_of(folder / "store.yaml")
    steps = [step for seed in range(9) for step in draw_document(swarm, seed)["chaos"]]
    faults = [inner for step in steps for inner in step.get("sequence", [step]) if "wait" not in inner]
    assert {Path(step["fault"]).name for step in faults} == {"brownout.py:Brownout"}
    assert len({step["at"] for step in faults if "at" in step}) > 3
    assert len({step["with"]["time"] for step in faults}) > 3


MISTAKES = {
    "store.py:Stor": ("system.use", "has no class Stor; it has StoreSettings, Store"),
    "nowhere.py:Store": ("system.use", "there is no file"),
    "store.py:StoreSettings": ("system.use", "StoreSettings is no splitbrain.nodes.Actor"),
    "store.py": ("system.use", "write path/to/file.py:ClassName"),
}


@pytest.mark.parametrize("place", MISTAKES)
def test_a_place_without_a_system_is_told_with_its_line(folder: Path, place: str) -> None:
    text = (folder / "store.yaml").read_text()
    (folder / "store.yaml").write_text(text.replace("store.py:Store", place))
    with pytest.raises(InvalidFile) as caught:
        plans_of(str(folder / "store.yaml"), folder, Changes())
    path, message = MISTAKES[place]
    assert {(problem.path, problem.line) for problem in caught.value.problems} == {(path, 3)}
    assert message in caught.value.problems[0].message


def test_a_message_that_could_change_on_its_way_is_refused_with_its_field(folder: Path) -> None:
    """Where the class stands in the file is no matter: also of a message that the system only sends."""
    more = "\n\nclass Log(Message, frozen=True):\n    entries: list[Command]\n"
    imported = "from splitbrain.actors.message import Message\n"
    (folder / "store.py").write_text(imported + (folder / "store.py").read_text() + more)
    with pytest.raises(InvalidFile) as caught:
        plans_of(str(folder / "store.yaml"), folder, Changes())
    assert {(problem.path, problem.line) for problem in caught.value.problems} == {("system.use", 3)}
    says = "Log.entries: a list can change after it was passed on; use tuple[Command, ...]"
    assert says in caught.value.problems[0].message


def test_its_settings_are_checked_as_all_others(folder: Path) -> None:
    with pytest.raises(InvalidFile, match="unknown key 'durabel'; did you mean durable"):
        plans_of(str(folder / "store.yaml"), folder, Changes(sets=("system.with.durabel=true",)))
    with pytest.raises(InvalidFile, match="30 is not a time such as 150ms or 2s"):
        plans_of(str(folder / "store.yaml"), folder, Changes(sets=("chaos.0.with.time=30",)))


def test_a_mistake_in_the_users_code_is_told_with_its_line(folder: Path) -> None:
    """In one process, and in several."""
    text = (folder / "store.py").read_text()
    (folder / "store.py").write_text(text.replace("self.machine.apply(command)\n        self.node.send", "None.gone"))
    line = next(number for number, one in enumerate((folder / "store.py").read_text().splitlines(), 1) if "gone" in one)
    for variant in ("durable", None):
        with pytest.raises(InvalidFile) as caught:
            splitbrain.run(folder / "store.yaml", variant=variant, store=folder / "runs")
        (problem,) = caught.value.problems
        assert (problem.file, problem.line, problem.path) == (str(folder / "store.py"), line, "on_request")
        assert "NoneType" in problem.message
