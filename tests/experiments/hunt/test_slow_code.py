"""A hunt names the user's function that takes most of its time."""

import pytest

import splitbrain
from splitbrain.cluster.guard import watchdog
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.slow_code import Profile

STORE = """\
import time
from splitbrain.nodes import Actor, Reply, Request

class Store(Actor):
    def look_up(self):
        return [time.sleep(0.02) for _ in range(1)][0]

    def on_request(self, client, request):
        self.node.send(client, Reply(request.command.process, request.command.serial, None, self.look_up()))

    handlers = {Request: on_request}
"""
FILE = """\
name: store
cluster: {nodes: 1}
system: {use: store.py:Store}
workload: {register: {clients: 1, rate: 100/s, mix: {read: 100%}}}
duration: 200ms
chaos: []
check: [linearizable]
"""


@pytest.mark.costly
def test_a_hunt_samples_the_innermost_function_that_has_a_name(tmp_path, monkeypatch):
    taken = []
    monkeypatch.setattr(watchdog, "SAMPLE_EVERY_S", 0.005)
    monkeypatch.setattr(Profile, "notes", lambda profile: taken.append(profile.counts) or ["slow"])
    (tmp_path / "store.py").write_text(STORE)
    (tmp_path / "store.yaml").write_text(FILE)
    result = splitbrain.hunt(tmp_path / "store.yaml", runs=1, jobs=1, orders=0, store=tmp_path / "store")
    assert max(filter(None, taken[0]), key=taken[0].get) == "Store.look_up (store.py:5)"
    assert "slow" in result.notes


def test_the_note_has_the_shares_of_all_seeds():
    profile = Profile()
    profile.take({"": 10, "merge (a.py:9)": 20, "check (a.py:3)": 30})
    profile.take({"merge (a.py:9)": 40})
    (note,) = profile.notes()
    assert note.startswith("your own code took about 90% of the time, and merge (a.py:9) alone 60%")


@pytest.mark.parametrize("counts", [{}, {"": 70, "f": 30}, {"f": 5}, {"": 45, "f": 55}])
def test_there_is_no_note_unless_the_samples_prove_it(counts):
    assert not list(Profile(counts).notes())


def test_samples_are_no_part_of_a_hunt_s_result():
    assert Progress(first=0, profile=Profile({"": 2})) == Progress(first=0) != Progress(first=1)
