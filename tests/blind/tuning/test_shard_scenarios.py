"""Each mistake in the shard is real: a scenario shows it, and the right code survives that scenario."""

from pathlib import Path

import pytest
from support.scripted_links import failed_checks

FILE = Path(__file__).with_name("shard.yaml")


def go_on_alone(script, server):
    """The master reaches only this copy, which gets a write and has time to fail the others."""
    script.links(f"1{server}", 300)
    script.write(server, 450)


def primary_loses_master_and_replica(script):
    script.links("1234", 20)
    script.links("13 24")
    script.write(2, 400)
    go_on_alone(script, 3)


def recovery_is_reported_late(script):
    script.links("123", 420)
    script.links("1234")
    script.until(2, lambda state: 3 in state.checkpoints)
    script.delay(2, 1, 400)
    script.until(2, lambda state: state.change)
    script.links("13 23", 280)
    script.write(3, 200)
    go_on_alone(script, 4)


def copy_is_cut_off_as_it_joins(script):
    script.links("123", 420)
    script.links("1234")
    script.until(2, lambda state: state.change)
    script.links("23 2>1")
    script.write(2)
    go_on_alone(script, 4)


def new_primary_has_a_gap(script):
    script.links("1234", 20)
    script.links("124")
    script.write(2)
    script.links("123")
    script.write(2)
    script.links("134", 300)
    script.links("1234", 150)


def resync_is_repeated_after_a_write(script):
    script.links("1234", 20)
    script.delay(4, 3, 120)
    script.links("134")
    script.until(3, lambda state: state.is_primary)
    script.links("1234")
    script.write(3, 70)
    script.links("123 4>3", 100)
    go_on_alone(script, 4)


def second_primary_fails_before_its_resync(script):
    script.links("1234", 20)
    script.write(2)
    script.links("13 14", 300)
    go_on_alone(script, 4)


def replica_restarts_before_the_resync(script):
    script.links("1234", 20)
    script.links("124")
    script.write(2)
    script.links("13 14", 300)
    script.restart(4)
    script.links("1234", 60)
    script.write(3, 100)


def master_restarts_after_a_removal(script):
    script.links("123", 420)
    script.write(2)
    script.restart(1)
    go_on_alone(script, 4)


SCENARIOS = {
    "AcksBeforeMasterConfirms": primary_loses_master_and_replica,
    "StartedByFormerPrimary": recovery_is_reported_late,
    "IgnoresJoiningCopy": copy_is_cut_off_as_it_joins,
    "KeepsLocalCheckpoint": new_primary_has_a_gap,
    "TrimsCurrentTerm": resync_is_repeated_after_a_write,
    "FillsGapsOverHistory": second_primary_fails_before_its_resync,
    "ReplaysStaleOperations": replica_restarts_before_the_resync,
    "InSyncSetNotDurable": master_restarts_after_a_removal,
}


@pytest.mark.costly
@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("mistake", SCENARIOS)
def test_a_scenario_breaks_the_mistake_and_not_the_right_code(mistake, tmp_path):
    scenario = SCENARIOS[mistake]
    assert failed_checks(FILE, f"shard_mistakes.py:{mistake}", scenario, duration="2s", store=tmp_path)
    assert not failed_checks(FILE, "shard.py:Shard", scenario, duration="2s", store=tmp_path)
