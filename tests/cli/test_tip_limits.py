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


def limit_of(folder, text, *options):
    """The exit code, and the JSON of the only design."""
    said = splitbrain("tip", write(folder, text), "--by", "expect", *options, "--json", store=folder / "s")
    (limit,) = said.document["limits"]
    return said.code, limit


def test_sizes_at_which_a_later_step_is_not_tested_are_skipped_and_the_step_is_named(tmp_path):
    steps = "[{sequence: [{pause: {nodes: n1}, for: 200ms}, {wait: 1s}, {crash: {nodes: n1}, for: 200ms}], at: 500ms}]"
    file = write(tmp_path, OUTAGE.replace("80%", "1%").replace("20/s", "60/s"))
    said = splitbrain("tip", file, "--by", "expect", "--set", f"chaos={steps}", store=tmp_path / "s")
    assert said.code == 0
    assert said.out.startswith("chaos.0.sequence.0.for")
    assert re.search(r"unknown at .* 3s: crash", said.out)
    assert re.fullmatch(r"outage +1\.3s +- +unknown", said.out.splitlines()[-1])


@pytest.mark.parametrize("allowed", ["false", "true"])
def test_a_fault_that_outlasts_the_run_neither_holds_nor_fails(tmp_path, allowed):
    """The second step begins 1 s before the end."""
    first = "{name: first, at: 1s, for: 1s, delay: {nodes: all, time: 1ms}}"
    steps = f"[{first}, {{after: first, for: 200ms, pause: n1, allow_empty: {allowed}}}]"
    options = ("--set", f"chaos={steps}", "--trigger", "chaos.1.for=200ms..3s")
    code, limit = limit_of(tmp_path, OUTAGE.replace("80%", "10%"), *options)
    assert (code, limit["holds_at"], limit["fails_at"], limit["tried"]["3s"]) == (0, "1s", None, "unknown")


def test_a_fault_too_short_to_meet_a_request_is_skipped(tmp_path):
    text = OUTAGE.replace("availability >= 80%", '"availability[during=pause] >= 0%"')
    code, limit = limit_of(tmp_path, text, "--trigger", "chaos.0.for=100us..1s")
    assert (code, limit["holds_at"], limit["fails_at"], limit["tried"]["100us"]) == (0, "1s", None, "unknown")


def test_a_partial_loss_is_found_although_a_total_one_is_survived(tmp_path):
    """A leader that loses all messages is replaced, but one that loses most of them stays."""
    text = """\
name: grey
cluster: {nodes: 3}
system: {raft: {first_leader: n1, election_timeout: 1s..1200ms, pre_vote: true, check_quorum: true}}
workload: {register: {rate: 30/s, timeout: 500ms}}
duration: 12s
warm_up: 1s
chaos: [{at: 2s, for: 10s, loss: {nodes: n1, peers: [n2, n3], share: 100%}}]
expect: [availability >= 55%]
"""
    _, limit = limit_of(tmp_path, text, "--trigger", "chaos.0.loss.share=70%..100%")
    assert limit["tried"]["100%"] == "holds"
    assert limit["fails_at"] is not None


def test_the_exit_code_is_1_if_the_mildest_size_fails(tmp_path):
    code, limit = limit_of(tmp_path, OUTAGE, "--trigger", "chaos.0.for=1500ms..2s")
    assert (code, limit["holds_at"], limit["fails_at"]) == (1, None, "1.5s")


@pytest.mark.parametrize(("limit", "results"), [("80%", [True, False]), ("40%", [True, False]), ("1%", [True, True])])
def test_a_size_that_ran_in_full_on_each_side_of_the_breaking_point_is_run_on_ray(
    tmp_path, monkeypatch, limit, results
):
    def run_batch(batch, watch):
        plans = [msgspec.structs.replace(plan, fabric="sim") for plan in batch.plans]
        return batches.run_batch(msgspec.structs.replace(batch, plans=plans), watch)

    opened = []
    monkeypatch.setattr(confirm, "run_batch", run_batch)
    monkeypatch.setattr("webbrowser.open", opened.append)
    file, options = write(tmp_path, OUTAGE.replace("80%", limit)), ("--trigger", "chaos.0.for=200ms..3s", "--confirm")
    said = splitbrain("tip", file, "--by", "expect", *options, "--open", "--json", store=tmp_path / "s")
    assert said.code == 0
    confirmed, sizes = said.document["confirmed"], said.document["sizes"]
    assert [run["simulated"] for run in confirmed] == [run["on_ray"] for run in confirmed] == results
    assert sizes.index(confirmed[-1]["size"]) <= sizes.index("2.4s"), "the run ends 2.5 s after the fault begins"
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
