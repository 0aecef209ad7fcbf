"""`splitbrain tip --by expect`: its screen, the hint that leads to it, and what it keeps."""

import os
import re
import shlex
import signal
from pathlib import Path

import msgspec
import pytest
from support.command import ended, splitbrain, start, write
from support.waiting import until

from splitbrain.experiments.run import batch as batches
from splitbrain.experiments.tools.capacity.tip import confirm

pytestmark = pytest.mark.costly

OUTAGE = """\
name: outage
cluster: {nodes: 1}
system: {dynamo: {n: 1, r: 1, w: 1}}
workload: {register: {rate: 20/s, timeout: 100ms}}
duration: 3s
chaos: [{at: 500ms, for: 200ms, pause: {nodes: n1}}]
expect: [availability >= 80%]
"""
BY_EXPECT = ("--by", "expect", "--trigger", "chaos.0.for=200ms..2s")


def test_the_hint_of_a_run_leads_to_a_table_and_its_command_to_the_failure(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write(tmp_path, OUTAGE, "outage.yaml")
    (hint,) = re.findall(r"breaking point: `splitbrain (.*)`", splitbrain("run", "outage.yaml", "--seed", 4).out)
    said = splitbrain(*shlex.split(hint))
    *_, head, row = said.out.splitlines()
    assert re.split(r"  +", head) == ["design", "holds at", "fails at", "what fails first"]
    assert re.fullmatch(r"outage +\d+ms +\d+ms +availability >= 80%", row)
    assert "with seed 4," in said.out
    (look,) = re.findall(r"look: +splitbrain (.*)", said.out)
    failed = splitbrain(*shlex.split(look))
    assert failed.code == 1
    assert "breaking point" not in failed.out


def test_a_step_that_is_not_tested_is_named(tmp_path):
    steps = "[{sequence: [{pause: {nodes: n1}, for: 200ms}, {wait: 1s}, {crash: {nodes: n1}, for: 1ms}], at: 500ms}]"
    file = write(tmp_path, OUTAGE.replace("80%", "1%"))
    said = splitbrain("tip", file, "--by", "expect", "--set", f"chaos={steps}", "--json", store=tmp_path / "s")
    (limit,) = said.document["limits"]
    assert said.document["trigger"] == "chaos.0.sequence.0.for"
    assert re.match("crash.* was not tested", limit["expectation"])


def test_a_size_on_each_side_of_the_breaking_point_is_run_on_ray(tmp_path, monkeypatch):
    def run_batch(batch, watch):
        plans = [msgspec.structs.replace(plan, fabric="sim") for plan in batch.plans]
        return batches.run_batch(msgspec.structs.replace(batch, plans=plans), watch)

    opened = []
    monkeypatch.setattr(confirm, "run_batch", run_batch)
    monkeypatch.setattr("webbrowser.open", opened.append)
    said = splitbrain("tip", write(tmp_path, OUTAGE), *BY_EXPECT, "--confirm", "--open", "--json", store=tmp_path / "s")
    assert said.code == 0
    assert [(run["simulated"], run["on_ray"]) for run in said.document["confirmed"]] == [(True, True), (False, False)]
    assert opened == [Path(said.document["page"]).as_uri()]


@pytest.mark.slow
def test_an_interrupted_search_goes_on_where_it_was(tmp_path):
    asked, store = ("tip", write(tmp_path, OUTAGE), *BY_EXPECT, "--seeds", 30), tmp_path / "s"
    saved = store / "tips/outage.expect.jsonl"
    process = start(*asked, store=store)
    until(lambda: saved.exists() and saved.read_text().count("\n") >= 3)
    os.killpg(process.pid, signal.SIGINT)
    interrupted = ended(process)
    assert (interrupted.code, "continues from here" in interrupted.err) == (130, True)
    before = saved.read_text().count("\n")
    said = splitbrain(*asked, "--json", store=store)
    assert f"reused {before} of" in said.err
    assert saved.read_text().count("\n") == said.document["runs"]


def test_the_hint_keeps_the_variant_that_ran_and_only_that_is_searched(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write(tmp_path, OUTAGE + "variants: {a: {}, b: {cluster.fsync: 2ms}}", "outage.yaml")
    (hint,) = re.findall(r"breaking point: `splitbrain (.*)`", splitbrain("run", "outage.yaml", "--variant", "b").out)
    assert [limit["design"] for limit in splitbrain(*shlex.split(hint), "--json").document["limits"]] == ["b"]
    assert "no such variant" in splitbrain("tip", "outage.yaml", "--by", "expect", "--variant", "c").err
