"""docs/guides/services.md does what it shows, and `splitbrain new --services` writes its first example."""

import re
from pathlib import Path

import pytest
from support.command import splitbrain as called

import splitbrain
from splitbrain.experiments.measure.recording.services import calls

pytestmark = pytest.mark.costly

ROOT = Path(__file__).parents[2]
FILES = ["shop.py", "shop.yaml", "locks.py", "locks.yaml", "priced.py"]

FORGETFUL = """
from locks import Locks


class Forgetful(Locks):
    def note(self, lock, is_held):
        self.held[lock] = is_held
"""


@pytest.fixture
def folder(tmp_path):
    """The files of the guide and its reference, each named by its first line."""
    text = (ROOT / "docs/guides/services.md").read_text() + (ROOT / "docs/reference/own-code.md").read_text()
    blocks = re.findall(r"```(?:python|yaml)\n# (\S+)\n(.*?)```", text, flags=re.S)
    assert [name for name, _ in blocks] == FILES
    for name, code in blocks:
        (tmp_path / name).write_text(code)
    return tmp_path


@pytest.mark.sampled(every=10)
@pytest.mark.parametrize("seed", range(20))
def test_the_database_is_not_to_blame_for_what_web_servers_remember(folder, seed):
    runs = splitbrain.run(folder / "shop.yaml", seed=seed, store=folder / "runs")
    assert runs.ok, runs.expect
    assert {name: one.valid for name, one in runs.runs[0].verdicts.items()} == {
        "linearizable of db": True,
        "linearizable": False,
    }


@pytest.mark.ray
def test_the_same_services_run_on_ray(ray_session, folder):
    (run,) = splitbrain.run(folder / "shop.yaml", fabric="ray", duration="4s", store=folder / "runs").runs
    assert run.verdicts["linearizable of db"].valid is True
    assert run.metrics["operations[service=db]"] > 0


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.sampled(every=4)
def test_the_saga_books_both_or_neither(folder, seed):
    (run,) = splitbrain.run(ROOT / "tests/support/programs/trips.yaml", seed=seed, store=folder / "runs").runs
    recording = run.recording()
    held = {"hotel": set(), "flight": set()}
    for service, trips in held.items():
        answered = [call for call in calls(recording)[service].operations if call.outcome == "ok"]
        for call in sorted(answered, key=lambda call: call.return_ns):
            (trips.add if call.function == "reserve" else trips.discard)(call.key)
    booked = [one for one in recording.history if one.result == "booked"]
    assert held["hotel"] == held["flight"]
    assert 50 < len(booked) <= len(held["hotel"]) <= 100


@pytest.mark.slow
def test_a_lock_is_held_by_one_unless_a_crash_makes_the_server_forget(folder):
    (folder / "wrong.py").write_text(FORGETFUL)
    wrong = {"services.locks.mutant": f"{folder}/wrong.py:Forgetful"}
    judged = {}
    for name, sets in (("right", {}), ("wrong", wrong)):
        runs = [
            splitbrain.run(folder / "locks.yaml", seed=seed, sets=sets, store=folder / "runs") for seed in range(12)
        ]
        judged[name] = {run.runs[0].verdicts["linearizable of locks"].valid for run in runs}
    assert judged["right"] == {True}
    assert False in judged["wrong"]


def test_a_service_has_settings_of_its_own(folder):
    asked = {"calls": {"clients": 1, "rate": "10/s", "mix": {"price": "100%"}}}
    priced = {"use": str(folder / "priced.py") + ":Priced", "with": {"price": 12}}
    spec = {"name": "priced", "services": {"priced": priced}, "workload": asked, "duration": "1s"}
    (run,) = splitbrain.run(spec, store=folder / "runs").runs
    assert {one.result for one in run.recording().history} == {12}


def test_a_new_file_with_services_is_that_of_the_document(folder, monkeypatch):
    monkeypatch.chdir(folder)
    assert called("new", "own", "--services", "--json").document == {"file": "own.yaml", "code": "own.py"}
    assert "own.py" in called("new", "own.yml", "--services").err
    (theirs,) = splitbrain.run(folder / "own.yaml", store=folder / "runs").runs
    (documented,) = splitbrain.run(folder / "shop.yaml", store=folder / "runs").runs
    assert theirs.stored.summary.digest == documented.stored.summary.digest
