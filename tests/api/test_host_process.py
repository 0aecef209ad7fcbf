"""Importing and calling the library changes nothing in the process that does so."""

import json
import pickle
import subprocess
import sys
from pathlib import Path

import pytest
from support.requirements import skip_without

import splitbrain

HOST = Path(__file__).with_name("host.py")


def changes(fabric, folder):
    done = subprocess.run([sys.executable, HOST, fabric], cwd=folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


@pytest.mark.slow
@skip_without("linux")
def test_no_call_changes_the_process(tmp_path):
    assert changes("sim", tmp_path) == {}


@pytest.mark.slow
@pytest.mark.ray
@skip_without("linux")
def test_a_run_on_ray_leaves_only_what_ray_needs(tmp_path):
    assert {call: set(parts) - {"atexit", "open files"} for call, parts in changes("ray", tmp_path).items()} == {
        "run": set()
    }


@pytest.mark.costly
def test_two_experiments_each_import_the_module_beside_their_file(tmp_path):
    service = "class Store(Service):\n    def on_get(self, key):\n        return beside.ANSWER\n"
    for answer in (1, 2, 1):
        folder = tmp_path / str(answer)
        folder.mkdir(exist_ok=True)
        (folder / "beside.py").write_text(f"ANSWER = {answer}")
        (folder / "store.py").write_text(f"import beside\nfrom splitbrain.nodes import Service\n{service}")
        services, workload = {"db": {"use": f"{folder}/store.py:Store"}}, {"calls": {"mix": {"get": "100%"}}}
        experiment = {"name": "t", "services": services, "workload": workload, "duration": "100ms"}
        (run,) = splitbrain.run(experiment, store=tmp_path / "runs").runs
        assert {operation.result for operation in run.recording().history} == {answer}
        assert "beside" in json.loads((run.stored.path / "code.json").read_text())["modules"]


EMITTING = """
import beside
from splitbrain.nodes import Event, Service

class Answered(Event, frozen=True):
    answer: int

class Store(Service):
    events = (Answered,)

    def on_get(self, key):
        self.node.emit(Answered(beside.ANSWER))
"""


@pytest.mark.costly
def test_calls_return_the_same_classes_until_an_imported_module_is_edited(tmp_path):
    (tmp_path / "store.py").write_text(EMITTING)
    (tmp_path / "beside.py").write_text("ANSWER = 1")
    services, workload = {"db": {"use": f"{tmp_path}/store.py:Store"}}, {"calls": {"mix": {"get": "100%"}}}
    experiment = {"name": "t", "services": services, "workload": workload, "duration": "100ms"}

    def event_of(run):
        return next(seen.event for seen in run.recording().events if hasattr(seen.event, "answer"))

    first, second = (splitbrain.run(experiment, store=tmp_path / "runs").runs[0] for _ in range(2))
    event = event_of(first)
    assert event == event_of(first) == event_of(second) == pickle.loads(pickle.dumps(event))
    assert "beside" not in sys.modules

    (tmp_path / "beside.py").write_text("ANSWER = 22")
    assert event_of(splitbrain.run(experiment, store=tmp_path / "runs").runs[0]).answer == 22
    assert event_of(splitbrain.run(first.stored.path, store=tmp_path / "runs").runs[0]).answer == 1
    assert event_of(splitbrain.run(experiment, store=tmp_path / "runs").runs[0]).answer == 22
