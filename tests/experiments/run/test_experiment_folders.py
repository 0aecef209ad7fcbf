"""The folders of an experiment's files count for that experiment alone, whatever else the process has loaded."""

from pathlib import Path

import pytest
from support.fabrics.shop_project import write_files

import splitbrain
from splitbrain.cluster.fabric import FabricError
from splitbrain.cluster.store_folders import INPUTS
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.results.store.inputs import kept_inputs
from splitbrain.experiments.run import batch, runner
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.run.sweep import Axis, plan_sweep
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of

ECHO = """
name: echo
cluster: {nodes: 1}
system: src/echo.py:Echo
workload: {calls: {rate: 10/s, mix: {echo: 100%}}}
duration: 1s
"""
SERVICE = """
from splitbrain.nodes import Service

class Echo(Service):
    def on_echo(self, key, number):
        return number
"""
PROJECT = {
    "echo.yaml": ECHO,
    "src/echo.py": SERVICE,
    "data/table": "",
    "trials/longer.yaml": "{extends: ../echo.yaml, duration: 2s}",
}
UNRELATED = "{name: unrelated, cluster: {nodes: 3}, system: raft, workload: {set: {rate: 10/s}}, duration: 1s}"
FOLDERS = {"echo.yaml": ["."], "trials/longer.yaml": ["trials", "."]}


@pytest.fixture
def project(tmp_path) -> Path:
    """A project below a folder from which an unrelated experiment was loaded."""
    write_files(tmp_path, {"unrelated.yaml": UNRELATED})
    load_spec(tmp_path / "unrelated.yaml")
    write_files(tmp_path / "project", PROJECT)
    return tmp_path / "project"


@pytest.mark.parametrize("name", FOLDERS)
def test_runs_sweeps_and_hunts_know_the_folders_of_their_own_files(project, name):
    path, expected = project / name, tuple(project / folder for folder in FOLDERS[name])
    assert plans_of(str(path), project / "runs", Changes()).folders == expected
    assert plan_sweep(path, [Axis("seed", ("1", "2"))], sets={}, fabric="sim").folders == expected
    assert swarm_of(path).folders == expected


@pytest.mark.costly
@pytest.mark.parametrize("name", FOLDERS)
def test_the_inputs_of_a_run_are_the_files_of_its_project(project, name):
    store = project / "runs"
    splitbrain.run(project / name, store=store)
    (record,) = (store / INPUTS).iterdir()
    assert set(kept_inputs(store, record.name).hashes) == {str(project / file) for file in PROJECT}


@pytest.mark.costly
@pytest.mark.parametrize("fabric", ["sim", "ray"])
@pytest.mark.parametrize("name", FOLDERS)
def test_a_cluster_is_sent_the_project_and_no_folder_above_it(project, name, fabric, monkeypatch):
    sent = []

    def cluster(*_, files, **__):
        sent.append(files.folders)
        raise FabricError("made up")

    monkeypatch.setattr(batch, "map_function", cluster)
    monkeypatch.setattr(runner, "load_fabric", lambda _: cluster)
    with pytest.raises(FabricError, match="made up"):
        splitbrain.run(project / name, fabric=fabric, address="local", store=project / "runs")
    assert sent == [{project, project / "src"}]
