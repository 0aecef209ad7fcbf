"""A run with classes of the user's own opens also when their files are gone."""

import subprocess
import sys

import pytest
from support.command import SMALL, ended, refused, start, write
from support.command import splitbrain as called

import splitbrain

pytestmark = pytest.mark.costly

SHOP = """
from prices import PRICE
from splitbrain.actors.service import Service


class Shop(Service):
    def on_price(self, key):
        return PRICE
"""
READ = """
import splitbrain
run = splitbrain.load_run("@last")
assert len(run.recording().history) == run.metrics["operations"] > 0
(again,) = splitbrain.run(run.stored.path / "plan.json").runs
assert again.metrics["operations"] == run.metrics["operations"]
"""
RUN = """
import splitbrain
splitbrain.run({
    "name": "t", "services": {"shop": {"use": "shop.py:Shop"}}, "duration": "1s",
    "workload": {"calls": {"clients": 1, "rate": "20/s", "mix": {"price": "100%"}}},
})
"""


def python(program, folder):
    """A process of its own, which has imported nothing of the user's before."""
    subprocess.run([sys.executable, "-c", program], cwd=folder, check=True)


@pytest.mark.slow
def test_a_run_opens_and_runs_again_without_the_users_files(tmp_path):
    (tmp_path / "shop.py").write_text(SHOP)
    (tmp_path / "prices.py").write_text("PRICE = 5")
    python(RUN, tmp_path)
    python(READ, tmp_path)
    (tmp_path / "shop.py").unlink()
    (tmp_path / "prices.py").unlink()
    python(READ, tmp_path)


OWN = """
from share_of_writes import SHARE
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.workload import Call, Workload
from splitbrain.chaos.fault import Fault, Injected


class Same(Raft):
    pass


class Hot(Workload, frozen=True):
    functions = ("read", "write")

    def call(self, rng, unique, seen):
        return Call("write", "k", unique) if rng.random() < SHARE else Call("read", "k", None)


class Down(Fault, frozen=True):
    def inject(self, control, resolve, rng):
        return Injected((1,), "n2 down", control.crash((1,)))
"""
CELL = """
from splitbrain.experiments.measure.checkers.linearizable.models import REFUSED


class Cell:
    functions = ("read", "write")
    initial = None

    def step(self, state, function, value, result, outcome):
        if function == "write":
            return value
        return state if outcome == "info" or result == state else REFUSED
"""
ALL_OWN = """
name: all-own
cluster: {nodes: 3}
system: {raft: {mutant: "HERE/mine.py:Same"}}
workload: {use: "HERE/mine.py:Hot", clients: 2, rate: 30/s}
duration: 2s
warm_up: 1s
chaos: [{at: 1s, fault: "HERE/mine.py:Down", for: 300ms}]
check: [{linearizable: {model: "HERE/cell.py:Cell"}}]
"""


def command(*words, store):
    """What a command answers in a process of its own."""
    said = ended(start(*words, "--json", store=store))
    assert said.code == 0, said
    return said.document


@pytest.fixture(scope="module")
def gone(tmp_path_factory):
    """The folder of a run whose mutant, workload, fault and model were the user's own, and are gone."""
    folder, store = tmp_path_factory.mktemp("own"), tmp_path_factory.mktemp("runs")
    files = {"mine.py": OWN, "cell.py": CELL, "share_of_writes.py": "SHARE = 0.3"}
    for name, text in files.items():
        write(folder, text, name)
    command("run", write(folder, ALL_OWN.replace("HERE", str(folder))), store=store)
    folder.rename(folder.with_name("moved"))
    (run,) = store.glob("2*")
    return run


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("words", ["replay plan.json", "why plan.json", "run experiment.yaml", "check . --trust"])
def test_a_command_names_and_uses_the_copies_in_a_runs_folder(gone, words, tmp_path):
    name, file, *options = words.split()
    said = called(name, gone / file, *options, "--json", store=tmp_path)
    assert (said.code, "stored_verdicts" in said.document) == (0, False)
    assert [line.split(": ")[0].rpartition("/")[2] for line in sorted(said.err.splitlines()[:3])] == [
        "cell.py",
        "mine.py",
        "share_of_writes.py",
    ]


@pytest.mark.slow
def test_a_repetition_from_copies_is_the_same_run_and_keeps_copies_too(gone, tmp_path):
    digest = splitbrain.load_run(gone).stored.summary.digest
    command("run", gone / "plan.json", "--twice", store=tmp_path)
    assert splitbrain.load_run("@last", store=tmp_path).stored.summary.digest == digest
    assert called("replay", "@last", "--json", store=tmp_path).document["digest"] == digest


def test_copies_that_cannot_be_read_are_named(gone, tmp_path):
    plan = write(tmp_path, (gone / "plan.json").read_text(), "plan.json")
    write(tmp_path, "{", "code.json")
    assert "code.json, the copy of a run's own files, can't be read" in refused(called("run", plan, store=tmp_path))


def test_a_run_keeps_the_text_that_it_ran_with_after_an_edit_was_undone(tmp_path):
    workload = {"calls": {"clients": 1, "rate": "20/s", "mix": {"price": "100%"}}}
    experiment = {"name": "t", "services": {"shop": {"use": f"{tmp_path}/shop.py:Shop"}}, "workload": workload}
    for price in (1, 2, 1):
        write(tmp_path, SHOP.replace("from prices import PRICE", f"PRICE = {price}"), "shop.py")
        (run,) = splitbrain.run(experiment | {"duration": "1s"}, store=tmp_path / "runs").runs
    (tmp_path / "shop.py").unlink()
    (again,) = splitbrain.run(run.stored.path / "plan.json", store=tmp_path / "runs").runs
    assert again.stored.summary.digest == run.stored.summary.digest


def test_a_model_of_ones_own_that_is_not_there_is_refused(tmp_path):
    text = SMALL.replace("[linearizable]", "[{linearizable: {model: cell.py:Cell}}]")
    assert "linearizable.model: there is no file" in refused(called("validate", write(tmp_path, text)))
