"""How a run's time is divided among the rows of its steps. Times are in ms, and a run lasts 20 s."""

from collections import Counter

import pytest

from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.harms.evidence.evidence import Planned
from splitbrain.experiments.results.harms.evidence.turns import RowTurns, Turn
from splitbrain.experiments.results.store.harms import NO_ROW

END_MS = 20_000


def span(begin_ms, end_ms):
    return Span(begin_ms * MS, end_ms * MS)


def step(name, begin_ms, end_ms=END_MS, **planned):
    """One injection of a step. `planned` has fields of `Planned`."""
    return name, span(begin_ms, end_ms), Planned(**{"key": name, "at_ns": begin_ms * MS} | planned)


def turns_of(*steps):
    occurrences, faults, planned = Counter(), [], {}
    for name, in_force, place in steps:
        occurrences[name] += 1
        faults.append(FaultSpan(name, occurrences[name], in_force))
        planned[faults[-1].label] = place
    return RowTurns(faults, planned, END_MS * MS)


def begins(turns):
    return [(turn.row, turn.begin_ns / MS) for turn in turns.all]


def labels(turns):
    return [[fault.label for fault in turns.faults_of(row)] for row in turns.numbers]


NESTED = (step("partition", 2_000, 9_000), step("crash", 4_000, 6_000))


def test_the_heal_of_an_earlier_fault_begins_another_turn_of_its_row():
    assert turns_of(*NESTED).all == [
        Turn(1, 2_000 * MS),
        Turn(2, 4_000 * MS),
        Turn(1, 9_000 * MS, is_of_heal=True),
    ]


@pytest.mark.parametrize(("healed_ms", "rows"), [(8_900, [1, 2, 1]), (8_901, [1, 2]), (12_000, [1, 2])])
def test_a_heal_takes_over_only_from_a_row_that_was_healed_100_ms_before(healed_ms, rows):
    turns = turns_of(step("a", 2_000, 9_000), step("b", 4_000, healed_ms))
    assert [turn.row for turn in turns.all] == rows


def test_a_fault_that_lasts_to_the_end_has_no_turn_of_its_heal():
    assert begins(turns_of(step("a", 2_000), step("b", 4_000, 6_000))) == [(1, 2_000), (2, 4_000)]


def test_an_injection_wins_over_a_heal_at_the_same_time():
    assert begins(turns_of(*NESTED, step("pause", 9_000))) == [(1, 2_000), (2, 4_000), (3, 9_000)]


def test_a_turn_begins_with_a_slow_heal_but_the_fault_is_in_force_until_its_end():
    turns = turns_of(step("a", 2_000, 9_000, heal_took_ns=500 * MS), step("b", 4_000, 6_000))
    assert begins(turns)[-1] == (1, 8_500)
    assert [turns.is_in_force(1, at_ms * MS) for at_ms in (1_999, 2_000, 8_999, 9_000)] == [False, True, True, False]
    assert [turns.is_healed(1, at_ms * MS) for at_ms in (1_999, 8_999, 9_000)] == [False, False, True]


def test_a_turn_has_its_beginning_but_not_its_end():
    turns = turns_of(*NESTED)
    assert [turns.row_at(at_ms * MS) for at_ms in (0, 3_999, 4_000, 8_999, 9_000)] == [1, 1, 2, 2, 1]


def test_the_row_in_force_is_the_newest_that_is_not_healed_or_else_that_of_the_turn():
    turns = turns_of(*NESTED)
    assert [turns.row_in_force(at_ms * MS) for at_ms in (3_999, 4_000, 5_999, 6_000, 9_000)] == [1, 2, 2, 1, 1]


def test_a_run_without_faults_is_one_turn_of_no_row():
    assert turns_of().row_at(5) == NO_ROW


@pytest.mark.parametrize(
    ("planned_ms", "begin_ms", "rows"), [(2_010, 2_010, 1), (2_011, 2_011, 2), (2_000, 3_000, 1), (2_000, 3_001, 2)]
)
def test_faults_are_one_batch_within_10_ms_or_within_a_second_if_planned_for_one_time(planned_ms, begin_ms, rows):
    assert len(turns_of(step("a", 2_000), step("b", begin_ms, at_ns=planned_ms * MS)).numbers) == rows


def test_a_batch_is_measured_from_its_first_fault():
    turns = turns_of(step("a", 2_000), step("b", 2_008), step("c", 2_016))
    assert labels(turns) == [["a", "b"], ["c"]]
    assert begins(turns) == [(1, 2_000), (2, 2_016)]


def test_repeating_steps_share_a_row_if_they_ever_begin_together():
    turns = turns_of(step("a", 1_000), step("b", 2_000), step("a", 3_000), step("b", 3_000))
    assert labels(turns) == [["a", "b", "a#2", "b#2"]]
    assert begins(turns) == [(1, 1_000)]


def test_a_batch_with_a_step_that_comes_once_has_its_own_row():
    turns = turns_of(step("a", 1_000), step("a", 3_000), step("once", 3_000), step("a", 5_000))
    assert labels(turns) == [["a", "a#3"], ["a#2", "once"]]


@pytest.mark.parametrize(("steps", "rows"), [(20, 20), (21, 1)])
def test_steps_of_one_name_share_a_row_only_if_there_are_more_than_20(steps, rows):
    crashes = [step("crash", 100 * number, key=str(number)) for number in range(steps)]
    assert len(turns_of(*crashes).numbers) == rows


def test_a_command_is_momentary_unless_it_is_undone():
    turns = turns_of(step("remove", 1_000, is_command=True), step("drain", 2_000, 3_000, is_command=True))
    assert [turns.last_in_force(row, 5_000 * MS) for row in (1, 2)] == [None, span(2_000, 3_000)]
    assert not turns.is_healed(1, 5_000 * MS)


def test_a_stored_row_names_the_other_steps_that_were_in_force_at_each_of_its_batches():
    turns = turns_of(step("long", 1_000), step("short", 2_000, 4_000), step("a", 3_000, 3_500), step("a", 5_000, 5_500))
    assert [(row.begin_ms, row.in_force) for row in turns.rows()] == [
        (1_000, ()),
        (2_000, ("long",)),
        (3_000, ("long",)),
    ]


def test_a_stored_step_has_the_labels_of_its_first_50_faults():
    (row,) = turns_of(*(step("a", 100 * number) for number in range(51))).rows()
    assert row.steps[0].labels == ("a", *(f"a#{number}" for number in range(2, 51)))
