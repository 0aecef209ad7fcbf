"""No finding replaces another, and the same failure keeps its file."""

import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Barrier

import pytest
import yaml
from support.command import splitbrain

from splitbrain.experiments.tools.search.counterexample.finding_paths import own_path

pytestmark = pytest.mark.costly

CODE = """
from splitbrain.nodes import Service


class Store(Service):
    def start(self):
        self.values = {}

    def on_read(self, key):
        return self.values.get(key)

    def on_write(self, key, value):
        self.values[key] = value


class Other(Store):
    pass
"""
FILE = {
    "name": "memory",
    "services": {"store": {"use": "store.py:Store"}},
    "workload": {"register": {"clients": 2, "rate": "100/s", "keys": 3, "mix": {"read": "50%", "write": "50%"}}},
    "duration": "600ms",
    "chaos": [
        {"at": "200ms", "crash": {"nodes": "store"}, "for": "20ms"},
        {"at": "100ms", "loss": {"nodes": "store", "share": "10%"}, "for": "20ms"},
    ],
    "check": ["linearizable"],
}
OTHER = ("--set", "services.store.use=store.py:Other")


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(
        "splitbrain.experiments.tools.search.hunt.confirmation.named_files", lambda _: ()
    )  # saves new processes
    Path("store.py").write_text(CODE)
    Path("memory.yaml").write_text(yaml.safe_dump(FILE))


def hunt(*options, shrink=0):
    words = ("hunt", "memory.yaml", "--runs=1", "--orders=0", "--jobs=1", "--json", f"--shrink={shrink}", *options)
    said = splitbrain(*words, store=Path("runs").absolute())
    assert said.code == 1, said.out
    (finding,) = said.document["found"]
    return Path(finding["file"]).name


def stored():
    return {str(path.relative_to("runs/found")): path.read_text() for path in Path("runs/found").rglob("*.yaml")}


def save(document, violation="linearizable", store="runs"):
    with own_path(Path(store, "found", "a.yaml").absolute(), document, violation) as path:
        path.parent.mkdir(exist_ok=True)
        path.touch()
    return path.name


@pytest.mark.slow
def test_hunts_with_other_settings_keep_their_own_files_and_timed_runs():
    assert hunt(shrink=5) == "memory-0.yaml"
    first = stored()
    assert [hunt(*OTHER, shrink=5), hunt(*OTHER, "--resume", shrink=5)] == ["memory-0-2.yaml"] * 2
    assert first.items() < stored().items()
    assert set(stored()) == {"memory-0.yaml", "memory-0-2.yaml", "timed/memory-0.yaml", "timed/memory-0-2.yaml"}


def test_a_resumed_hunt_finds_its_file_and_never_takes_that_of_another():
    raft = {"cluster": {"nodes": 3}, "system": "raft", "expect": ["elections >= 99"]}
    Path("memory.yaml").write_text(yaml.safe_dump(raft | {key: FILE[key] for key in ("name", "workload", "duration")}))
    other = ("--set", "duration=700ms")
    assert [hunt(), hunt(*other)] == ["memory-0.yaml", "memory-0-2.yaml"]
    assert hunt(*other, "--resume") == "memory-0-2.yaml"
    Path("runs/found/memory-0.yaml").unlink()
    assert hunt("--set", "duration=800ms") == "memory-0.yaml"
    before = stored()
    assert hunt("--resume") == "memory-0-3.yaml"
    assert before.items() < stored().items()


def test_explorations_with_other_settings_keep_their_own_files():
    Path("store.py").write_text(CODE.replace("self.values.get(key)", "99"))
    words = ("explore", "memory.yaml", "--json")
    said = [splitbrain(*words, *options, store=Path("runs").absolute()) for options in ((), OTHER, ())]
    names = [Path(one.document["found"]["file"]).stem for one in said]
    assert names == ["memory-explored", "memory-explored-2", "memory-explored"]


@pytest.mark.parametrize("change", [{"seed": 1}, {"order": []}, {"cluster": {"nodes": 5}}])
def test_another_document_or_violation_is_another_failure(change):
    names = [save(FILE), save(FILE | change), save(FILE, "liveness"), save(FILE | {"description": "Reworded."})]
    assert names == ["a.yaml", "a-2.yaml", "a-3.yaml", "a.yaml"]


@pytest.mark.parametrize(
    ("service", "edited"),
    [
        ({"use": "store.py:Store"}, "store.py"),
        ({"use": "store.py:Store"}, "imported.py"),
        ({"program": {"command": "node main.js"}}, "main.js"),
        ({"program": {"command": "node main.js"}}, "required.js"),
    ],
)
def test_edited_code_is_another_failure_but_other_files_do_not_count(service, edited):
    Path("store.py").write_text("import imported")
    for name in ("imported.py", "main.js", "required.js"):
        Path(name).touch()
    document = FILE | {"services": {"store": service}}
    first = save(document)
    Path("notes.txt").write_text("It fails.")
    again = save(document)
    Path(edited).write_text("edited = 1")
    assert [first, again, save(document)] == ["a.yaml", "a.yaml", "a-2.yaml"]


def test_a_file_of_unknown_origin_stays_and_its_name_is_free_once_it_is_deleted():
    Path("runs/found").mkdir(parents=True)
    Path("runs/found/a.yaml").touch()
    assert save(FILE) == "a-2.yaml"
    Path("runs/found/a.yaml").unlink()
    assert [save(FILE), save(FILE | {"seed": 1})] == ["a-2.yaml", "a.yaml"]


def test_a_project_that_moves_with_its_store_keeps_its_files(tmp_path_factory, monkeypatch):
    save(FILE)
    monkeypatch.chdir(shutil.copytree(".", tmp_path_factory.mktemp("moved") / "project"))
    assert save(FILE) == "a.yaml"


def test_failures_that_are_saved_at_once_get_a_file_each():
    start = Barrier(8)

    def save_seed(seed):
        start.wait()
        return save({"seed": seed})

    with ThreadPoolExecutor(8) as pool:
        assert len(set(pool.map(save_seed, range(8)))) == 8
