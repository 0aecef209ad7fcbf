"""The first things that a user does: read the help, copy an experiment, change it, and write a protocol."""

import re
from pathlib import Path

import pytest
import yaml
from support.command import TWO, refused, splitbrain, write
from support.search import sized

from splitbrain.experiments.cli import COMMANDS
from splitbrain.experiments.cli.tools.replay_difference import difference
from splitbrain.experiments.define.spec.catalogue import CATALOG, names_of_experiments

COUNTER = """\
from splitbrain.nodes import MS, Actor, Request


class Counter(Actor):
    def start(self):
        self.ticks, self.seen, self.rng, self.cycle = 0, {}, self.node.random("any"), []
        self.cycle.append(self.cycle)
        self.on_tick()

    def on_tick(self):
        self.ticks += 1
        self.seen[self.ticks] = "yes"
        self.node.set_timer("tick", 100 * MS)

    handlers = {Request: lambda self, client, request: None}
    timers = {"tick": on_tick}
"""
OWN = "name: own\ncluster: {nodes: 3}\nsystem: {use: counter.py:Counter}\nworkload: register\nduration: 1s\n"


@pytest.fixture(autouse=True)
def _empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("SPLITBRAIN_STORE", raising=False)


@pytest.fixture
def own(tmp_path):
    (tmp_path / "counter.py").write_text(COUNTER)
    return write(tmp_path, OWN)


def test_the_help_names_every_command_on_one_screen():
    text = splitbrain("--help").out
    assert set(COMMANDS) <= set(re.findall(r"\w+", text))
    assert len(text.splitlines()) <= 32
    assert text.index("splitbrain run raft-vs-dynamo") < text.index("Main commands") < text.index("--version")


@pytest.mark.costly
@pytest.mark.parametrize("seeds", [1, pytest.param(sized(5, search=30), marks=pytest.mark.slow)])
def test_the_expectations_of_raft_vs_dynamo_hold(seeds):
    result = splitbrain("run", "raft-vs-dynamo", "--repeat", seeds, "--json")
    assert (result.code, len(result.document["runs"])) == (0, 2 * seeds)


@pytest.mark.costly
def test_a_copy_of_a_built_in_experiment_differs_only_in_name_and_has_no_description(tmp_path):
    for name in names_of_experiments():
        assert splitbrain("new", "123", "--from", name, "--force").code == 0
        original = (CATALOG / f"{name}.yaml").read_text()
        copy = (tmp_path / "123.yaml").read_text()
        expected = yaml.load(original, yaml.CBaseLoader) | {"name": "123"}
        assert expected.pop("description")  # its own, also if it extends another file
        assert yaml.load(copy, yaml.CBaseLoader) == expected
        assert copy.count("# ") == original.count("# ")
    assert splitbrain("validate", "123.yaml").code == 0


@pytest.mark.parametrize(
    "option", ["", "--actor", "--services", "--server", "--program", "--tests", "--from dynamo-vs-cassandra"]
)
def test_no_new_experiment_names_a_revision(option, tmp_path):
    assert splitbrain("new", "mine", *option.split()).code == 0
    assert {"defaults" in yaml.safe_load(file.read_text()) for file in tmp_path.rglob("*.yaml")} == {False}


def test_a_copy_comes_with_its_go_module_and_the_command_that_builds_it(tmp_path):
    said = splitbrain("new", "mine", "--from", "real-hashicorp-raft")
    assert "go build -C raft_store && splitbrain run mine.yaml" in said.out
    assert {path.name for path in (tmp_path / "raft_store").iterdir()} == {"main.go", "store.go", "go.mod", "go.sum"}


@pytest.mark.costly
def test_a_copy_comes_with_the_files_that_it_builds_on(tmp_path):
    assert splitbrain("new", "mine", "--from", "dynamo-vs-cassandra").code == 0
    written = {path.name for path in tmp_path.iterdir() if path.is_file()}
    assert written == {"mine.yaml", "real-cassandra.yaml", "cassandra_client.py", "cassandra_server.py"}
    assert "description:" not in (tmp_path / "real-cassandra.yaml").read_text()
    assert splitbrain("validate", "mine.yaml").code == 0


@pytest.mark.parametrize(
    ("options", "error"),
    [
        (("--from", "raft-vs-dinamo"), "did you mean raft-vs-dynamo"),
        (("--from", "../catalog/split-brain"), "no built-in experiment"),
        (("--from", "split-brain", "--services"), "leave one of them out"),
    ],
)
def test_a_wrong_source_writes_nothing(options, error, tmp_path):
    assert error in refused(splitbrain("new", "mine", *options))
    assert list(tmp_path.iterdir()) == []


def test_validate_takes_the_changes_that_run_takes(tmp_path):
    file, changes = write(tmp_path, TWO), ("--set", "cluster.fsync=7ms", "--variant", "b")
    plans = splitbrain("validate", file, *changes, "--plan", "--json").document["plans"]
    assert [(plan["variant"], plan["cluster"]["fsync_ns"]) for plan in plans] == [("b", 7_000_000)] * 2
    assert " ".join(changes) in splitbrain("validate", file, *changes, "--plan").out
    assert "cluster.nodse" in refused(splitbrain("validate", file, "--set", "cluster.nodse=3"))


@pytest.mark.parametrize("command", ["hunt", "validate"])
def test_an_unknown_variant_is_refused(command):
    assert "did you mean raft?" in refused(splitbrain(command, "raft-vs-dynamo", "--variant", "rafd"))


@pytest.mark.costly
def test_a_hunt_searches_only_the_chosen_variant(tmp_path):
    text = TWO.replace("{cluster.fsync: 20ms}", "{system: {dynamo: {r: 1, w: 1}}, cluster.inside_region: 50ms}")
    file, options = write(tmp_path, text.replace("expect:", "#")), ("--runs", 4, "--jobs", 1, "--shrink", 0, "--json")
    found = {name: splitbrain("hunt", file, "--variant", name, *options).document["found"] for name in "ab"}
    assert found["a"] == []
    assert found["b"]
    assert all("dynamo" in Path(finding["file"]).read_text() for finding in found["b"])


def test_a_users_system_without_a_leader_is_pointed_to_the_event(own):
    chaos = ("--set", "chaos=[{at: 0.5s, crash: {nodes: leader}}]")
    assert "emit RoleChanged and list that class in its `events`" in refused(splitbrain("validate", own, *chaos))
    assert "RoleChanged" not in refused(splitbrain("validate", own, *chaos, "--set", "system=gossip"))


def test_replay_shows_the_attributes_of_an_actor_that_declares_no_state(own):
    state = splitbrain("replay", own, "--until", "150ms", "--json").document["nodes"]["n1"]["state"]
    assert state == {"ticks": 2, "seen": {"1": "yes", "2": "yes"}, "rng": "Random", "cycle": "list"}
    assert "n1  ticks 2" in splitbrain("replay", own, "--until", "150ms").out
    assert splitbrain("replay", own, "--watch", "n1.rng").code == 0


def test_a_watch_prints_only_the_items_that_changed(own):
    text = splitbrain("replay", own, "--until", "250ms", "--watch", "n1.seen").out
    assert re.findall(r"ms  (\[.*?)  by", text) == ["[2] added yes", "[3] added yes"]


@pytest.mark.parametrize(
    ("old", "new", "text"),
    [
        (1, 2, "1 -> 2"),
        (None, {}, "None -> {}"),
        ({"a": 1, "b": 2, "c": 3}, {"a": 1, "b": 4, "d": 5}, "[b] 2 -> 4; [c] removed 3; [d] added 5"),
        ({"a": {"b": [1]}}, {"a": {"b": [1, 1]}}, "[a][b][1:] added [1]"),
        ([1, 2, 3, 4], [1, 9, 4], "[1:] removed [2, 3], added [9]"),
        ([1, 2, 3], [1, 9, 3], "[1] 2 -> 9"),
        ((1, 2), (1, 3), "(1, 2) -> (1, 3)"),
    ],
)
def test_the_text_of_a_change(old, new, text):
    assert difference(old, new) == text
