"""`splitbrain mystery`: a failing run is handed out without its answer, and works wherever its folder is."""

import re
import shutil
from pathlib import Path

import pytest
from support.command import splitbrain
from support.file_limit import files_of_at_most

from splitbrain.experiments.tools.learn.teaching import evidence

pytestmark = pytest.mark.costly

SEARCHES_PAGE = Path(__file__).parents[2] / "docs/reference/searches.md"
RAFT = "{raft: {mutant: wrong.py:AnswersTooSoon}}"
STORE = """\
from splitbrain.actors.client import Command, Reply, Request
from splitbrain.actors.node import Actor
from splitbrain.actors.state.key_value import KeyValue
from words import LOG


class Store(Actor):
    logs = {LOG: Command}

    def __init__(self, node, settings):
        super().__init__(node, settings)
        self.machine = KeyValue()

    def start(self):
        for command in self.node.load().logs.get(LOG, []):
            self.machine.apply(command)

    def on_request(self, client, request):
        self.node.append(LOG, [request.command])
        self.answer(client, request.command)

    def answer(self, client, command):
        error, value = self.machine.apply(command)
        self.node.send(client, Reply(command.process, command.serial, error, value))

    handlers = {Request: on_request}
"""
WRONG = """\
from ledger import Store


class Forgetful(Store):
    \"\"\"Answers before it writes.\"\"\"

    def on_request(self, client, request):
        self.answer(client, request.command)
"""
SYSTEM = "{use: ledger.py:Store, mutant: wrong.py:Forgetful}"
EXPERIMENT = """\
name: forgetful
description: A forgetful store.
cluster: {nodes: 1}
system: {use: ledger.py:Store, mutant: wrong.py:Forgetful}
workload: {register: {clients: 6, rate: 60/s, keys: 3, timeout: 200ms}}
duration: 2s
chaos: [{at: 1s, crash: {nodes: n1}, for: 50ms, max_affected: all}]
check: [linearizable]
"""


@pytest.fixture
def teacher(tmp_path: Path) -> Path:
    """A folder with a store, a wrong variant of it, and an experiment that the wrong one fails."""
    folder = tmp_path / "teacher"
    folder.mkdir()
    for name, text in (("ledger.py", STORE), ("wrong.py", WRONG), ("words.py", 'LOG = "commands"\n')):
        (folder / name).write_text(text)
    (folder / "forgetful.yaml").write_text(EXPERIMENT)
    return folder


@pytest.mark.smoke
def test_a_sheet_works_where_only_its_folder_is_and_does_not_tell_the_answer(teacher: Path, tmp_path: Path) -> None:
    made = splitbrain("mystery", teacher / "forgetful.yaml", "--out", teacher / "sheet", "--json")
    assert made.code == 0, made.err
    assert "on_request" in made.document["suspects"]
    student = tmp_path / "student"
    shutil.copytree(teacher / "sheet", student)
    shutil.rmtree(teacher)
    assert {path.name for path in student.iterdir()} == {
        "README.md",
        "mystery.json",
        "mystery.yaml",
        "server.py",
        "ledger.py",
        "words.py",
    }
    texts = [path.read_text() for path in student.iterdir()]
    assert not [word for word in ("orgetful", "wrong.py", str(tmp_path)) if any(word in text for text in texts)]
    again = splitbrain("replay", student / "mystery.yaml", "--json")
    assert (again.code, again.document["same"]) == (1, True)
    assert splitbrain("mystery", student, "--answer", "on_request").code == 0
    assert splitbrain("mystery", student, "--answer", "answer").code == 1
    assert splitbrain("mystery", student, "--reveal").code == 2


def test_a_full_disk_leaves_no_half_of_a_sheet(teacher: Path, tmp_path: Path) -> None:
    with files_of_at_most(1_000):
        said = splitbrain("mystery", teacher / "forgetful.yaml", "--out", tmp_path / "sheet")
    assert (said.code, "sheet can't be written: File too large" in said.err) == (2, True)
    assert list(tmp_path.iterdir()) == [teacher]


def test_hints_come_one_at_a_time_and_the_answer_lies_beside_the_folder(teacher: Path) -> None:
    sheet = teacher / "sheet"
    count = splitbrain("mystery", teacher / "forgetful.yaml", "--out", sheet, "--json").document["hints"]
    assert "failed. Its rule is" in splitbrain("mystery", sheet, "--hint", 1).out
    left = [splitbrain("mystery", sheet, "--hint", place, "--json").document["left"] for place in range(1, count + 1)]
    assert left == [*reversed(range(count))]
    assert splitbrain("mystery", sheet, "--hint", count + 1).code == 2
    assert "Answers before it writes" in splitbrain("mystery", sheet, "--reveal").out


def test_an_answer_is_for_the_mystery_shown_last_unless_another_is_chosen(teacher: Path) -> None:
    store = teacher / "runs"
    easy, hard = store / "mysteries" / "easy-1", store / "mysteries" / "hard-5"
    assert splitbrain("mystery", teacher / "forgetful.yaml", "--out", easy).code == 0
    shutil.copytree(easy, hard)  # without its answer, which distinguishes it
    assert splitbrain("mystery", "--reveal", store=store).code == 0
    assert splitbrain("mystery", "--level", "hard", "--seed", 5, store=store).code == 0
    assert "hard-5-answer.yaml" in splitbrain("mystery", "--reveal", store=store).err
    assert splitbrain("mystery", "--level", "easy", "--reveal", store=store).code == 0
    shutil.rmtree(hard)
    assert splitbrain("mystery", "--reveal", store=store).code == 0


@pytest.mark.slow
def test_one_of_the_zoo_stands_among_others(teacher: Path) -> None:
    text = EXPERIMENT.replace(
        "{use: ledger.py:Store, mutant: wrong.py:Forgetful}", "{raft: {like: paper, mutant: half-is-majority}}"
    )
    text = text.replace("nodes: 1", "nodes: 5").replace("[linearizable]", "[raft-safety]")
    (teacher / "raft.yaml").write_text(text.replace("crash: {nodes: n1}, for: 50ms", "partition: {halves: random}"))
    made = splitbrain("mystery", teacher / "raft.yaml", "--level", "medium", "--out", teacher / "sheet", "--json")
    assert made.code == 0, made.err
    assert (len(made.document["suspects"]), "half-is-majority" in made.document["suspects"]) == (5, True)
    assert "half" not in (teacher / "sheet" / "mystery.yaml").read_text()
    assert splitbrain("replay", teacher / "sheet" / "mystery.yaml", "--json").document["same"]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("change", "told"),
    [
        (("mutant: wrong.py:Forgetful", "with: {}"), "passes every check"),
        (("wrong.py:Forgetful", "ledger.py:Forgetful"), "a file of its own"),
        (("seed: 1", "seed: [1, 2]"), "2 runs"),
    ],
)
def test_what_can_not_be_handed_out_is_refused_with_the_remedy(
    teacher: Path, change: tuple[str, str], told: str
) -> None:
    (teacher / "ledger.py").write_text(STORE + WRONG.partition("\n\n")[2])
    file = teacher / "other.yaml"
    file.write_text((EXPERIMENT + "seed: 1\n").replace(*change))
    said = splitbrain("mystery", file, "--out", teacher / "sheet")
    assert said.code == 2
    assert told in said.err
    assert not (teacher / "sheet").exists()


@pytest.mark.slow
def test_a_wrong_class_is_hunted_down_and_handed_out(teacher: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(evidence, "SHRINK_RUNS", 20)
    monkeypatch.chdir(teacher)
    (teacher / "store.yaml").write_text(EXPERIMENT.replace(", mutant: wrong.py:Forgetful", ""))
    asked = ("store.yaml", "--mutant", "wrong.py:Forgetful", "--out", "sheet")
    assert splitbrain("mystery", *asked, store=teacher / "runs").code == 0
    assert splitbrain("replay", "sheet/mystery.yaml").code == 1


def test_the_wrong_raft_of_the_document_fails(teacher: Path) -> None:
    (text,) = re.findall(r"```python\n# mine.py\n(.*?)```", SEARCHES_PAGE.read_text(), re.DOTALL)
    (teacher / "wrong.py").write_text(text)
    raft = EXPERIMENT.replace(SYSTEM, RAFT).replace("nodes: 1", "nodes: 3")
    (teacher / "raft.yaml").write_text(raft.replace("keys: 3", "keys: 1"))
    assert splitbrain("run", teacher / "raft.yaml", store=teacher / "runs").code == 1
