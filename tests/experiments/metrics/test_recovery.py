"""Recovery times of histories whose truth is known by construction."""

from random import Random

import pytest
from msgspec.structs import replace
from support.histories.made import MS, fault, operation, recording

from splitbrain.experiments.measure.metrics import measure, recoveries
from splitbrain.experiments.measure.metrics.reading import is_lower_bound
from splitbrain.experiments.measure.recording import Unsent

END_MS = 20_000


def lost(at_ms, **more):
    return operation(at_ms, 2_000, outcome="info", error="timed-out", **more)


def run_of(history, *faults_ms, **more):
    faults = [replace(fault(ms, number=n), healed_ns=(ms + 1) * MS) for n, ms in enumerate(faults_ms)]
    return recording(history, faults=faults, duration_ns=END_MS * MS, end_ns=(END_MS + 2_000) * MS, **more)


def shown(history, *faults_ms, **more):
    """Each fault's recovery time in ms; a bound is a text."""
    rows = recoveries(run_of(history, *faults_ms, **more))
    return [f"> {row.recovery_ns // MS}" if row.open else row.recovery_ns // MS for row in rows]


def failing(*spans, every_ms=50, took_ms=1, node=3):
    due = range(0, END_MS, every_ms)
    return [
        lost(ms, node=node) if any(ms in range(*span) for span in spans) else operation(ms, took_ms, node=node)
        for ms in due
    ]


def patient(begin_ms, end_ms):
    return [operation(ms, end_ms - ms if begin_ms <= ms < end_ms else 1) for ms in range(0, END_MS, 50)]


def closed_loop(begin_ms, end_ms):
    """One client that needs 2 ms for an operation, or else its time-out."""
    before, after = range(0, begin_ms, 2), range(end_ms, end_ms + 100, 2)
    return [*(operation(ms, 2) for ms in (*before, *after)), *map(lost, range(begin_ms, end_ms, 2_000))]


CASES = {
    "nothing happens": (failing(), 1),
    "operations fail": (failing((5_000, 8_000)), 3_001),
    "they fail only at the heal": (failing((9_000, 11_000)), 6_001),
    "a few fail long after": (failing((15_000, 15_200)), 1),
    "they fail until the end": (failing((5_000, END_MS)), "> 15000"),
    "too few answers follow": (failing((5_000, 19_800)), "> 14801"),
    "few users, and some seconds follow": (failing((5_000, 17_000), every_ms=500), 12_001),
    "clients wait": (patient(5_000, 7_000), 2_000),
    "clients wait later on": (patient(8_000, 10_000), 5_000),
    "a short stall later on": (patient(6_000, 6_500), 1),
    "one region is cut off": ([*failing(), *failing((5_000, 9_000), node=4)], 4_001),
    "a region with few users is not hit": ([*failing(), *failing(every_ms=4_000, node=4)], 1),
    "a closed loop hangs later on": (closed_loop(7_000, 11_000), 6_002),
}


@pytest.mark.parametrize("case", CASES)
def test_recovery_from_a_fault_at_five_seconds(case):
    history, expected = CASES[case]
    assert shown(history, 5_000) == [expected]


def test_operations_that_were_never_sent_count_as_failures():
    unsent = [Unsent(3, ms * MS) for ms in range(5_010, 9_000, 50)]
    assert shown(failing(), 5_000, abandoned=unsent) == [4_001]


def test_slow_operations_that_the_next_fault_hits_do_not_count_against_the_earlier_one():
    assert shown(failing((7_200, 10_000), took_ms=800), 5_000, 8_000)[0] == 800


def test_an_outage_that_runs_into_the_next_fault_lasts_until_users_recover():
    history = failing((5_000, 12_000))
    assert shown(history, 5_000, 7_000) == [7_001, 5_001]
    assert shown([*failing(), *failing((5_000, 12_000), node=4)], 5_000, 5_500) == [7_001, 6_501]
    assert not is_lower_bound("recovery_max_ms", measure(run_of(history, 5_000, 7_000)))


def test_an_outage_that_runs_through_all_faults_gives_bounds():
    history = failing((5_000, END_MS))
    assert shown(history, 5_000, 7_000) == ["> 15000", "> 13000"]
    metrics = measure(run_of(history, 5_000, 7_000))
    assert is_lower_bound("recovery_max_ms", metrics)
    assert (metrics["unrecovered"], metrics["recoveries_cut_short"]) == (2, 1)


def test_users_who_recover_between_frequent_faults_have_short_recoveries():
    assert shown(failing(), 5_000, 5_300, 5_600) == [1, 1, 1]
    assert shown(failing((5_000, 5_900), (7_000, 7_900)), 5_000, 7_000) == [901, 901]


def test_a_stored_recovery_that_ended_at_the_next_fault_stays_a_bound():
    assert is_lower_bound("recovery_max_ms", {"recovery_max_ms": 2_000, "recoveries_cut_short": 1})


def test_faults_of_one_moment_have_the_same_recovery():
    assert shown(failing((5_000, 8_000)), 5_000, 5_000) == [3_001, 3_001]


def test_a_fault_after_which_nothing_is_due_has_no_recovery_time():
    metrics = measure(run_of([operation(100, 1)], 5_000))
    assert (metrics["recovery_max_ms"], metrics["unrecovered"], metrics["faults_injected"]) == (None, None, 1)


def at_random(share_at, every_ms=10):
    rng = Random(0)
    return [lost(ms) if rng.random() < share_at(ms) else operation(ms, 1) for ms in range(0, END_MS, every_ms)]


@pytest.mark.parametrize(("share", "every_ms"), [(1 / 3, 5), (1 / 3, 100), (0.2, 10)])
def test_recovery_lasts_while_a_share_fails(share, every_ms):
    assert shown(at_random(lambda ms: share * (3_000 <= ms < 11_000), every_ms), 3_000) == [
        pytest.approx(8_000, rel=0.1)
    ]
    (row,) = recoveries(run_of(at_random(lambda ms: share * (ms >= 3_000), every_ms), 3_000))
    assert row.recovery_ns > 16_000 * MS


def test_the_usual_failures_are_no_bad_stretch():
    assert shown(at_random(lambda _: 0.15), 6_000)[0] < 500
