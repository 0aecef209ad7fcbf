"""`splitbrain tip`: where it tips, what is kept, and what it can't search."""

import json
import os
import signal
from pathlib import Path

import msgspec
import pytest
from support.command import refused, splitbrain, start, write
from support.waiting import PATIENCE_S, until

from splitbrain.cluster.failures import FabricError
from splitbrain.experiments.run import batch as batches
from splitbrain.experiments.tools.capacity.tip import confirm

QUEUE = """\
name: queue
services: {shop: {api: {request: 20ms, cores: 1, workers: 1}}}
workload:
  calls: {clients: 500, rate: 30/s, mix: {read: 100%}, timeout: 1s, retry: {attempts: 2, after: 400ms}}
duration: 7s
chaos: [{at: 500ms, surge: {factor: 6}, for: 2s}]
matrix: {workload.calls.retry.attempts: [1, 2]}
"""


def kept_runs(store: Path) -> int:
    return len((store / "tips/queue.jsonl").read_text().splitlines())


@pytest.mark.slow
def test_the_change_that_moves_the_tipping_point_most_is_named_and_no_run_is_made_twice(tmp_path):
    asked = ("tip", write(tmp_path, QUEUE, "queue.yaml"), "--seeds", 2)
    said = splitbrain(*asked, "--json", store=tmp_path / "s")
    document = said.document
    assert [case["name"] for case in document["cases"]] == ["as the file has it", "attempts=1"], "2 is no change"
    assert document["moves_it_most"] == ["attempts=1"]
    runs = kept_runs(tmp_path / "s")
    assert runs == document["runs"] <= 2 * (2 * 73) / 4, "of a full grid, the longer runs included"
    assert "attempts=1" in Path(document["page"]).read_text()
    shown = splitbrain(*asked, store=tmp_path / "s")
    assert "largest effect on the tipping point: attempts=1" in shown.out
    assert f"--set chaos.0.for={document['cases'][0]['tips_at']}" in shown.out
    assert kept_runs(tmp_path / "s") == runs


@pytest.mark.slow
def test_an_interrupted_search_goes_on_where_it_was(tmp_path):
    file = write(tmp_path, QUEUE.replace("rate: 30/s", "rate: 31/s").partition("matrix")[0], "queue.yaml")
    store = tmp_path / "s"
    process = start("tip", file, "--seeds", 2, store=store)
    until(lambda: (store / "tips/queue.jsonl").exists() and kept_runs(store) >= 3)
    os.killpg(process.pid, signal.SIGINT)
    _, err = process.communicate(timeout=PATIENCE_S)
    assert process.returncode == 130
    assert "continues from here" in err
    before = (store / "tips/queue.jsonl").read_text()
    splitbrain("tip", file, "--seeds", 2, store=store)
    after = (store / "tips/queue.jsonl").read_text()
    assert after.startswith(before)
    names = [json.loads(line)[0] for line in after.splitlines()]
    assert len(names) == len(set(names))


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("text", "options", "says"),
    [
        (QUEUE.replace("duration: 7s", "duration: 4s"), (), "--set duration=7s"),
        (QUEUE.replace(", for: 2s", ""), (), "no step of `chaos:` has both `at` and `for`"),
        (QUEUE.replace("chaos: [", "chaos: [{at: 1s, crash: {nodes: shop}, for: 1s}, "), (),
         "name one by --trigger: chaos.0.for, chaos.1.for"),
        (QUEUE, ("--trigger", "chaos.3.for"), "--trigger chaos.3.for: the file has no such size; it has chaos.0.for"),
        (QUEUE, ("--trigger", "duration"), "name the size of a step, such as chaos.0.for"),
        (QUEUE, ("--trigger", "chaos.0.for=3s"), "write a range after the path, such as 10ms..3s"),
        (QUEUE, ("--trigger", "chaos.0.for=3s..1s"), "there is nothing to search between 3s and that"),
        (QUEUE, ("--trigger", "chaos.0.surge.factor=1ms..6"), "write both ends in the same unit"),
        (QUEUE.replace("for: 2s", "for: 2s, probability: 0.1%"), (), "the trigger was not injected"),
        (QUEUE.replace("for: 2s", "for: 2s, repeat: 3"), ("--trigger", "chaos.0.surge.factor"), "lasts until 6.5 s"),
        (QUEUE.replace("rate: 30/s", "phases: [{for: 3s, rate: 30/s}, {for: 1s, rate: 0.0001/s}]"), (), "no operation"),
        (QUEUE.replace("[1, 2]", "1"), (), "write the values that it takes as a list"),
        (QUEUE.replace("attempts: [1", "attemps: [1"), (), "did you mean attempts?"),
    ],
)  # fmt: skip
def test_what_can_not_be_searched_is_refused_with_a_remedy(tmp_path, text, options, says):
    assert says in refused(splitbrain("tip", write(tmp_path, text, "queue.yaml"), *options, store=tmp_path / "s"))


@pytest.mark.costly
@pytest.mark.parametrize(
    "steps",
    [
        "[{at: 1s, for: 1s, rolling_restart: {nodes: all, down: 2s}}]",
        "[{at: 800ms, crash: n1}, {at: 1s, for: 1s, crash: n1}]",
    ],
)
def test_a_trigger_that_is_not_tested_does_not_count_as_survived(tmp_path, steps):
    text = "name: x\ncluster: {nodes: 3}\nsystem: raft\nworkload: {register: {rate: 20/s, timeout: 200ms}}\n"
    file = write(tmp_path, f"{text}duration: 3s\nwarm_up: 500ms\nchaos: {steps}\n")
    assert "was not tested" in refused(splitbrain("tip", file, "--seeds", 1, store=tmp_path / "s"))


@pytest.fixture
def ray_simulated(monkeypatch):
    """What is meant for Ray runs on the simulator, which a test has time for."""

    def run_batch(batch, watch):
        plans = [msgspec.structs.replace(plan, fabric="sim") for plan in batch.plans]
        return batches.run_batch(msgspec.structs.replace(batch, plans=plans, workers=1), watch)

    monkeypatch.setattr(confirm, "run_batch", run_batch)


@pytest.mark.smoke
def test_a_size_on_each_side_of_the_tipping_point_is_run_on_ray(tmp_path, ray_simulated):
    file = write(tmp_path, QUEUE.partition("matrix")[0], "queue.yaml")
    said = splitbrain("tip", file, "--seeds", 1, "--confirm", "--json", store=tmp_path / "s")
    assert said.code == 0
    below, above = said.document["confirmed"]
    sizes, tips_at = said.document["sizes"], said.document["cases"][0]["tips_at"]
    assert sizes.index(below["size"]) + 7 == sizes.index(tips_at) == sizes.index(above["size"]) - 7
    assert (below["on_ray"], above["on_ray"]) == (below["simulated"], above["simulated"]) == (True, False)
    assert Path(above["run"], "summary.json").exists()


@pytest.mark.slow
def test_what_was_found_is_told_though_ray_fails(tmp_path, monkeypatch):
    def fail(*_):
        raise FabricError("no room")

    monkeypatch.setattr(confirm, "run_batch", fail)
    file = write(tmp_path, QUEUE.partition("matrix")[0], "queue.yaml")
    said = splitbrain(
        "tip", file, "--seeds", 1, "--trigger", "chaos.0.for=1800ms..2s", "--confirm", "--json", store=tmp_path / "s"
    )
    assert (said.code, said.document["error"]) == (3, "no room")
    assert said.document["cases"][0]["tips_at"]
