"""Calls from several threads give the results that they give one after the other."""

from concurrent.futures import ThreadPoolExecutor

import pytest

import splitbrain
from splitbrain.cluster.user_class import load_class

EXPERIMENT = """
name: threads
cluster: {nodes: 1}
system: store.py:Store
workload: {register: {rate: 20/s}}
duration: 500ms
"""
STORE = """
import time
from splitbrain.nodes import Actor, Reply, Request

time.sleep(0.05)  # here and below, the other threads get to run

class Store(Actor):
    def on_request(self, client, request):
        time.sleep(0.001)
        self.node.gauge("version", VERSION)
        self.node.send(client, Reply(request.command.process, request.command.serial, None, None))

    handlers = {Request: on_request}

"""


@pytest.fixture
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "threads.yaml").write_text(EXPERIMENT)
    (tmp_path / "store.py").write_text(STORE + "VERSION = 1\n")
    return tmp_path


def test_no_thread_sees_a_file_that_is_half_loaded(project):
    with ThreadPoolExecutor(4) as pool:
        assert len(set(pool.map(load_class, ["store.py:Store"] * 4))) == 1


def test_a_file_whose_loading_was_interrupted_is_loaded_again(project):
    (project / "once.py").write_text("import os\nif not os.path.exists('go'): raise KeyboardInterrupt\nclass A: pass")
    with pytest.raises(KeyboardInterrupt):
        load_class("once.py:A")
    (project / "go").touch()
    assert load_class("once.py:A")


@pytest.mark.costly
def test_a_stored_run_and_its_edited_file_keep_their_own_code(project):
    (stored,) = splitbrain.run("threads.yaml").runs
    (project / "store.py").write_text(STORE + "VERSION = 2\n")

    def versions(experiment):
        return [run.metrics["version"] for run in splitbrain.run(experiment, repeat=2, jobs=2).runs]

    with ThreadPoolExecutor(4) as pool:
        assert (
            list(pool.map(versions, [stored.stored.path / "experiment.yaml", "threads.yaml"] * 2))
            == [
                [1, 1],
                [2, 2],
            ]
            * 2
        )


@pytest.mark.costly
def test_a_run_gets_its_own_modules_while_another_thread_reads_runs(project):
    for version in (1, 2):
        (folder := project / f"v{version}").mkdir()
        (folder / "threads.yaml").write_text(EXPERIMENT)
        (folder / "helper.py").write_text(f"VERSION = {version}")
        (folder / "store.py").write_text(STORE + "from helper import VERSION\n")
    splitbrain.run("threads.yaml")
    with ThreadPoolExecutor(1) as pool:
        versions = pool.submit(
            lambda: [splitbrain.run(f"v{n}/threads.yaml").runs[0].metrics["version"] for n in (1, 2)]
        )
        while not versions.done():
            splitbrain.load_runs(experiment="threads")
    assert versions.result() == [1, 2]
