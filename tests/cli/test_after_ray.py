"""Commands do not pass off a simulation as a run on Ray, nor the other way round."""

import json
from pathlib import Path

import pytest
from support.command import ended, refused, splitbrain, start, write
from support.stores.damage import without_checksums

pytestmark = pytest.mark.costly

CRASH = """
name: crash
cluster: {nodes: 3}
system: raft
workload: {register: {clients: 2, rate: 20/s}}
duration: 2s
chaos:
  - {at: 1s, crash: {nodes: n1}, for: 200ms}
"""


def store_with_a_run(folder: Path, fabric: str) -> Path:
    """A store with one simulated run, whose plan names the given fabric."""
    store = folder / "runs"
    assert splitbrain("run", write(folder, CRASH), store=store).code == 0
    without_checksums(*store.glob("2*"))
    for file in (*store.glob("*/plan.json"), *store.glob("*/summary.json")):
        file.write_text(json.dumps(json.loads(file.read_text()) | {"fabric": fabric}))
    return store


@pytest.mark.sampled(every=9)
@pytest.mark.parametrize("fabric", ["sim", "ray"])
@pytest.mark.parametrize(
    "command", ["replay --until 1s", "replay --node n1", "replay --around 1s", "replay --watch n1.term", "why"]
)
def test_a_simulation_in_place_of_a_run_on_ray_is_announced(tmp_path: Path, command: str, fabric: str) -> None:
    said = splitbrain(*command.split(), "@last", store=store_with_a_run(tmp_path, fabric))
    assert (said.code, "@last ran on Ray" in said.err) == (0, fabric == "ray")


def test_the_remedy_for_a_trace_keeps_the_fabric(tmp_path: Path) -> None:
    said = splitbrain("trace", "@last", store=store_with_a_run(tmp_path, "ray"))
    assert (said.code, "--fabric ray --set record=messages" in said.err) == (2, True)


@pytest.mark.parametrize("fabric", ["sim", "ray"])
def test_a_page_promises_the_same_run_only_on_the_simulator(tmp_path: Path, fabric: str) -> None:
    page = tmp_path / "page.html"
    assert splitbrain("report", "@last", "-o", page, store=store_with_a_run(tmp_path, fabric)).code == 0
    assert ("Run it again, exactly" in page.read_text()) == (fabric == "sim")


@pytest.mark.parametrize(("fabric", "word"), [("sim", "replay:"), ("ray", "rerun: ")])
def test_only_a_simulated_failure_is_offered_as_a_replay(tmp_path: Path, fabric: str, word: str) -> None:
    store = store_with_a_run(tmp_path, fabric)
    (plan,) = store.glob("*/plan.json")
    plan.write_text(json.dumps(json.loads(plan.read_text()) | {"expect": ["latency_p50_ms <= 1ns"]}))
    hint = splitbrain("check", "@last", store=store).out.splitlines()[-2]
    assert (hint.startswith(f"{word} splitbrain run "), "a new run on Ray" in hint) == (True, fabric == "ray")


def test_the_list_of_groups_names_the_fabric(tmp_path: Path) -> None:
    head, row, *_ = splitbrain("list", "groups", store=store_with_a_run(tmp_path, "sim")).out.splitlines()
    assert row[head.index(" on ") :].split()[0] == "sim"


def test_explain_sends_who_names_a_run_to_show() -> None:
    assert "splitbrain show @last" in refused(splitbrain("explain", "@last"))


MISTYPED = """from splitbrain.actors.protocols.raft.raft import Raft


class Mistyped(Raft):
    def propose(self, client, command):
        self.node.sned(client, command)
"""


@pytest.mark.parametrize("fabric", ["sim", pytest.param("ray", marks=pytest.mark.ray)])
def test_a_mistake_in_an_own_handler_is_named_with_its_line(tmp_path: Path, fabric: str) -> None:
    write(tmp_path, MISTYPED, "mine.py")
    file = write(tmp_path, CRASH.replace("system: raft", "system: {raft: {mutant: mine.py:Mistyped}}"))
    said = ended(start("run", file, "--fabric", fabric, "--duration", "60s", store=tmp_path / "runs"))
    assert said.code == 2, said
    assert "mine.py:6: propose: AttributeError" in " ".join((said.out + said.err).split()), said
