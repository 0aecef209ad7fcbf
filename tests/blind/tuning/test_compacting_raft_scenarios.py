"""Each mistake in compacting Raft is real: a scenario shows it, and the right code survives that scenario."""

from functools import partial
from pathlib import Path

import pytest
from support.scripted_links import failed_checks

FILE = Path(__file__).with_name("compacting_raft.yaml")


def elect(script, server, voter, run_ms=10):
    """Connect two servers only when the election timer of the first fires, until it leads or has tried twice."""
    sim = script.sim
    for _ in range(2):
        script.links("")
        if script[server].role == "leader":
            script.restart(server)
        due_ns = max(step.time_ns for step in sim.pending() if (step.node, step.name) == (f"n{server}", "election"))
        sim.run_until(f"{due_ns - 10_000}ns")
        script.links(f"{server}{voter}")
        while sim.pending()[0].time_ns < due_ns + 10_000_000:
            sim.step()
            if script[server].role == "leader":
                script.links(f"{server}{voter}" if run_ms else "", run_ms or 5)
                return


def write(script, server, count):
    for _ in range(count):
        script.write(server, 4)


def read(script, server):
    script.sim.request(f"n{server}", "read", "x")


def new_leader_reads(script):
    script.write(1, 4)
    elect(script, 2, 3, run_ms=0)
    script.links("23")
    read(script, 2)


def old_leader_gets_a_late_ack(script):
    script.delay(2, 1, 600)
    script.links("12", 35)
    elect(script, 2, 3)
    script.write(2)
    read(script, 1)


def read_index_arrives_after_a_restart(script):
    script.links("123", 70)
    script.links("3>1")
    read(script, 3)
    script.sim.run_for("3ms")
    script.links("12")
    script.write(1)
    script.restart(3)
    script.links("1>3", 35)
    read(script, 3)
    script.links("12 1>3")


def old_leader_gets_a_snapshot(script):
    script.links("")
    write(script, 1, 5)
    elect(script, 2, 3)
    write(script, 2, 4)
    script.links("123")


def snapshot_is_sent_twice(script):
    write(script, 1, 5)
    script.links("", 5)
    script.links("13")
    script.delay(3, 1, 12)  # Two refusals bring two snapshots, and the third write comes between them.
    script.write(1, 8)
    script.write(1, 8)
    script.write(1, 8)
    script.links("3>1", 20)
    elect(script, 2, 3)


def voter_restarts_from_a_snapshot(script):
    script.links("123", 40)
    script.links("12")
    write(script, 1, 5)
    script.restart(1)
    elect(script, 3, 1)


def old_leader_truncates_and_restarts(script):
    script.links("")
    script.write(1)
    elect(script, 2, 3)
    script.links("12", 70)
    script.restart(1)


def old_entries_are_replicated_and_replaced(script):
    script.links("123", 70)
    script.links("")
    write(script, 1, 4)
    elect(script, 2, 3, run_ms=0)
    elect(script, 1, 3, run_ms=0)
    script.links("13")
    script.until(3, lambda server: len(server.log) == 5)
    script.links("3>1", 10)
    elect(script, 2, 3)


SCENARIOS = {
    "ReadsBeforeFirstCommit": (new_leader_reads, "linearizable"),
    "ConfirmsByOldHeartbeat": (old_leader_gets_a_late_ack, "linearizable"),
    "ReusesReadIds": (read_index_arrives_after_a_restart, "linearizable"),
    "KeepsConflictingLog": (old_leader_gets_a_snapshot, "invariants"),
    "InstallsLateSnapshot": (snapshot_is_sent_twice, "invariants"),
    "ForgetsSnapshotTerm": (voter_restarts_from_a_snapshot, "invariants"),
    "TruncatesOnlyInMemory": (old_leader_truncates_and_restarts, "invariants"),
    "CommitsEarlierTerm": (old_entries_are_replicated_and_replaced, "invariants"),
}


@pytest.mark.slow
@pytest.mark.parametrize("mistake", SCENARIOS)
def test_a_scenario_breaks_the_mistake_and_not_the_right_code(mistake, tmp_path):
    steps, check = SCENARIOS[mistake]

    def scenario(script):
        script.links("", 1)
        elect(script, 1, 2)
        steps(script)

    play = partial(failed_checks, FILE, scenario=scenario, duration="2s", store=tmp_path)
    assert play(f"compacting_raft_mistakes.py:{mistake}") == [check]
    assert play("compacting_raft.py:CompactingRaft") == []
