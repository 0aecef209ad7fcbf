"""Hunts of programs find the wrong ones, spare the right ones, and leave a short story that replays."""

import re
from pathlib import Path

import pytest
import yaml
from support.command import splitbrain
from support.maelstrom import maelstrom
from support.search import sized
from support.toolchains import needs_stepper

from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of

pytestmark = [pytest.mark.costly, needs_stepper]
NEMESES = ("", "--nemesis none")
RUNS = sized(5, search=15)  # of a hunt that must find nothing


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def hunt(line, way=""):
    return maelstrom(f"hunt {line} --jobs 1", "challenge_node.py", way)


def found_file():
    (path,) = Path("runs/found").iterdir()
    return path, yaml.safe_load(path.read_text())


def documents(line, **sets):
    Path("made.yaml").write_text(maelstrom(f"file {line}").out)
    swarm = swarm_of(Path("made.yaml"), sets)
    return [draw_document(swarm, seed) for seed in range(60)]


def faults_in(drawn):
    return {key for document in drawn for step in document["chaos"] for key in step} - {"at", "for"}


def test_seeds_vary_the_load_the_latency_and_the_faults():
    drawn = documents("-w broadcast --topology line")
    workloads = [document["workload"]["broadcast"] for document in drawn]
    assert {workload["clients"] for workload in workloads} == {5, 10, 20}
    assert len({workload["rate"] for workload in workloads}) > 3
    assert len({str(document["cluster"]["latency"]) for document in drawn}) > 10
    assert {len(document["chaos"]) for document in drawn} >= {0, 1, 2}
    assert faults_in(drawn) == {"partition"}
    assert {workload["topology"] for workload in workloads} == {"line"}


def test_a_hunt_keeps_to_the_named_faults_and_to_set_values():
    drawn = documents("-w echo --nemesis kill,pause", **{"workload.echo.rate": "7/s"})
    assert faults_in(drawn) - {"allow_empty", "max_affected"} == {"kill", "pause"}
    assert {document["workload"]["echo"]["rate"] for document in drawn} == {"7/s"}


def test_a_finding_is_a_file_that_replays():
    said = hunt("-w broadcast --node-count 2 --shrink 0", "once")
    assert (said.code, "final-reads failed" in said.out) == (1, True)
    assert splitbrain("replay", found_file()[0]).code == 1


def test_runs_with_faults_are_followed_by_orders():
    counts = [hunt(f"-w echo --node-count 2 --runs 1 --json {more}").document["orders"]["orders"] for more in NEMESES]
    assert counts == [1, 0]


def test_a_program_that_answers_nothing_does_not_pass():
    said = hunt("-w unique-ids --node-count 1 --runs 2", "mute")
    assert (said.code, "no identifier was given out" in said.out) == (2, True)  # as Maelstrom exits for unknown


@pytest.mark.slow
def test_a_lost_message_shrinks_to_its_story():
    said = hunt("-w broadcast --node-count 5 --orders 0", "once")
    path, file = found_file()
    assert said.code == 1
    assert (file["cluster"]["nodes"], len(file["chaos"])) == (2, 1)
    story = [row for row in said.out.splitlines() if " -> " in row]
    value = re.search(r"lacks (\d+)", said.out)[1]
    assert len(story) <= 10
    assert any(f'broadcast {{"message":{value}}}' in row for row in story)
    assert re.search(rf"sends gossip \S+:{value}}}+ to n\d \(lost\)", " ".join(said.out.split()))
    again = splitbrain("replay", path)
    assert (again.code, "the same run" in again.out) == (1, True)


@pytest.mark.slow
def test_a_race_needs_no_fault():
    said = hunt("-w g-counter --node-count 3 --nemesis none", "shared-counter")
    assert (said.code, "wrong sum" in said.out, "-> lin-kv: write" in said.out) == (1, True, True)
    assert not found_file()[1].get("chaos")


@pytest.mark.slow
def test_a_server_that_hangs_is_found():
    said = hunt("-w broadcast --node-count 2 --nemesis none", "hangs")
    assert (said.code, "n0 responds to no read" in said.out) == (1, True)


@pytest.mark.slow
@pytest.mark.parametrize(
    "line",
    [
        "-w unique-ids --availability total",
        "-w broadcast --nemesis partition,pause",
        "-w g-counter",
        "-w kafka",
        "-w txn-rw-register --consistency-models read-committed",
    ],
)
def test_a_right_program_is_not_accused(line):
    said = hunt(f"{line} --node-count 3 --runs {RUNS}")
    assert said.code == 0, said.out


@pytest.mark.slow
def test_a_program_that_is_only_slow_is_not_accused():
    line = "-w broadcast --node-count 2 --time-limit 5 --rate 20 --nemesis partition"
    assert maelstrom(f"test {line}", "challenge_node.py", "slow").code == 1
    assert hunt(f"{line} --runs {RUNS}", "slow").code == 0
