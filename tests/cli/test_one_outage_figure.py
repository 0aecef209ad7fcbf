"""A screen has one figure for an outage. A downtime appears only on request, and then with its margin."""

import re

import pytest
from support.command import splitbrain, write

STALL = """
name: stall
cluster: {nodes: 3}
system: {raft: {election_timeout: 2s..4s, first_leader: n1}}
workload: {register: {rate: 50/s, late_margin: 2s}}
duration: 4s
warm_up: 1s
chaos: [{at: 2s, for: 900ms, pause: {nodes: leader}}]
"""
MARGIN = "(late_margin 2s)"


def lines_on_outages(text: str) -> list[str]:
    return [line for line in text.splitlines() if re.search(r"\b(downtime|longest.outage)", line)]


@pytest.mark.costly
@pytest.mark.parametrize("repeat", [1, 2])
def test_unless_it_is_asked_for_only_the_cells_give_the_length(tmp_path, repeat):
    store = tmp_path / "runs"
    ran = splitbrain("run", write(tmp_path, STALL), "--repeat", repeat, "--full", store=store)
    assert "outage for all 0.9 s" in ran.out
    for said in (ran, splitbrain("show", store=store), splitbrain("list", store=store)):
        assert lines_on_outages(said.out) == []
    assert f"downtime_ms {MARGIN}" in splitbrain("show", "--labels", store=store).out


@pytest.mark.costly
@pytest.mark.parametrize("repeat", [1, 2])
def test_a_downtime_that_the_file_names_has_its_margin(tmp_path, repeat):
    store, file = tmp_path / "runs", write(tmp_path, STALL + "expect: [downtime_ms < 100ms]\n")
    ran = splitbrain("run", file, "--repeat", repeat, store=store)
    assert re.search(rf"downtime {re.escape(MARGIN)} +0 ms", ran.out)
    for said in (splitbrain("show", store=store), splitbrain("list", "--sort", "downtime_ms", store=store)):
        lines = lines_on_outages(said.out)
        assert lines
        assert all(MARGIN in line for line in lines)
