"""Whole runs of incidents whose screens could state more than the history shows."""

import pytest
from support.command import splitbrain, write

RARE_READS = """
name: rare
cluster: {nodes: 1}
system: raft
workload: {register: {rate: 40/s, timeout: 4s, mix: {write: 92%%, read: 8%%}}}
duration: 30s
warm_up: 2s
seed: %d
max_affected: all
chaos: [{at: 4s, loss: {nodes: n1, share: 30%%}}]
"""
LOST_ONLY_COPY = """
name: only
cluster: {nodes: 3}
system: {dynamo: {like: cassandra, n: 1, r: one, w: one, spares: 1}}
workload: {register: {rate: 20/s, keys: 200}}
duration: 45s
warm_up: 2s
chaos: [{at: 3s, wipe: n1}, {at: 8s, replace_node: {nodes: n1, by: n3}, allow_empty: true}]
"""
EMPTY_PRIMARY = """
name: empty
services:
  db: {nodes: 2, log-shipping: {confirm: none}}
  monitor: {nodes: 1, monitor: {session: 5s, mutant: trusts-empty-server}}
workload: {register: {rate: 50/s, keys: 2, preload: 20}}
duration: 6s
warm_up: 2s
chaos: [{at: 3s, for: 1s, wipe: primary of db}]
"""
LAST_WRITE_WINS = """
name: last
cluster: {nodes: 3}
system: {dynamo: {conflicts: lww, r: 2, w: 2}}
workload: {siblings: {rate: 50/s, keys: 20}}
duration: 3s
variants: {%s}
"""


@pytest.mark.parametrize("seed", range(3))
def test_rare_reads_that_fail_as_often_as_writes_have_no_outage_of_their_own(seed, tmp_path):
    screen = " ".join(splitbrain("run", write(tmp_path, RARE_READS % seed), store=tmp_path / "runs").out.split())
    assert " fail " in screen
    assert "outage of reads" not in screen


@pytest.mark.parametrize("designs", [2, 3])
def test_a_read_of_the_last_write_is_stale_neither_on_the_screen_nor_in_the_metric(designs, tmp_path):
    variants = ", ".join(f"f{number}: {{cluster: {{fsync: {number + 1}ms}}}}" for number in range(designs))
    store = tmp_path / "runs"
    assert "stale reads" not in splitbrain("run", write(tmp_path, LAST_WRITE_WINS % variants), store=store).out
    assert splitbrain("show", "@last", "--json", store=store).document["metrics"]["stale_reads_share"] == 0


def test_failures_that_go_on_through_a_blocked_replacement_are_a_harm_of_each_period(tmp_path):
    splitbrain("run", write(tmp_path, LOST_ONLY_COPY), store=tmp_path / "runs")
    run = splitbrain("show", "@last", "--json", store=tmp_path / "runs").document
    assert {harm["fault"] for harm in run["harms"] if harm["kind"] == "failed"} == {"wipe", "replace_node"}
    assert [outage["lasts_to_end"] for outage in run["outages"]] == [True]


def test_a_loss_of_registers_is_a_bound_if_the_servers_record_has_more(tmp_path):
    screen = splitbrain("run", write(tmp_path, EMPTY_PRIMARY), store=tmp_path / "runs").out
    assert "at least 20 writes lost" in screen
