"""In real time an injection or a heal takes a while. What follows its start belongs to its step."""

import pytest
from support.fabrics.stage import Stage, crash, step

from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.faults.pause import Pause
from splitbrain.cluster.journal import NOBODY
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.measure.recording import record
from splitbrain.experiments.measure.recording.leadership import Belief, deposals
from splitbrain.experiments.results.harms.evidence.gather import evidence_of_requests


def recording_of(*steps, slow):
    """The recording of a controller for which one method of `Control` takes 400 ms."""
    stage = Stage(*steps, duration_s=10)

    def take_a_while(_):
        stage.levers.now_ns += 400 * MS

    setattr(stage.levers, slow, take_a_while)
    entries = [(time_ns, NOBODY, event) for time_ns, event in stage.until(10).records]
    return record(stage.levers.topology, 10 * SECOND, 0, entries, told_until_ns=10 * SECOND)


def turns_of(recording):
    return evidence_of_requests(recording, table_of(recording), {}, {}).facts.turns


def pause(node):
    return Pause(nodes=(node,))


@pytest.mark.parametrize(("at_ms", "row"), [(4_999, 1), (5_000, 2)])
def test_a_row_begins_when_its_injection_begins(at_ms, row):
    recording = recording_of(step(pause("n2"), at=2, for_=1), step(crash("n1"), at=5, for_=3), slow="stop_nodes")
    assert [fault.injected_ns for fault in recording.faults] == [2_000 * MS, 5_400 * MS]
    assert turns_of(recording).row_at(at_ms * MS) == row


def test_the_turn_of_a_heal_begins_with_it_and_its_fault_is_in_force_until_it_ends():
    turns = turns_of(
        recording_of(step(pause("n2"), at=2, for_=5), step(crash("n1"), at=3, for_=1), slow="resume_nodes")
    )
    assert [turns.row_at(at_ms * MS) for at_ms in (6_999, 7_000)] == [2, 1]
    assert [turns.is_in_force(1, at_ms * MS) for at_ms in (7_399, 7_400)] == [True, False]


def test_a_leader_that_is_replaced_during_the_injection_was_deposed_by_it():
    recording = recording_of(step(pause("n1"), at=5, for_=3), slow="pause_nodes")
    first = Belief(node=0, term=1, start_ns=SECOND, end_ns=8_400 * MS)
    second = Belief(node=1, term=2, start_ns=5_200 * MS, end_ns=10 * SECOND)
    assert [(found.leader, found.at_ns) for found in deposals([first, second], recording.faults)] == [
        (first, 5 * SECOND)
    ]
