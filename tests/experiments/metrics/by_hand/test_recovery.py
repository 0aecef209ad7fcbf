"""The time from a fault until clients are served again."""

import pytest
from support.histories.timelines import EU, every_100_ms, fault, metrics_of, ok

CRASH = fault("crash", 3_000, 3_500)


def test_a_recovery_lasts_from_the_injection_to_the_first_answer_after_the_failures():
    faults = [
        fault("crash", 1_000, 1_050),
        fault("pause", 3_000, 3_050),
        fault("crash", 6_000, 6_050),
        fault("crash", 8_500, 8_550),
    ]
    history = every_100_ms((1_000, 1_100), (3_000, 3_800), (8_500, 8_900))  # the third fault does no harm
    metrics = metrics_of(history, faults=faults)
    assert metrics["recovery_p50_ms"] == 110  # of 110, 810, 10 and 410
    assert metrics["recovery_p99_ms"] == 810
    assert metrics["recovery_max_ms"] == 810
    assert metrics["recovery_max_ms[fault=crash]"] == 410
    assert metrics["faults_injected"] == 4
    assert metrics["faults_injected[fault=crash]"] == 3
    assert metrics["unrecovered"] == 0


def test_the_median_recovery_is_the_middle_one():
    faults = [CRASH, fault("crash", 6_000, 6_500), fault("crash", 9_000, 9_500)]
    history = every_100_ms((3_000, 3_700), (6_000, 6_300), (9_000, 9_100))
    assert metrics_of(history, faults=faults)["recovery_p50_ms"] == 310


def test_a_recovery_waits_for_the_last_client_node():
    history = every_100_ms((3_000, 3_200)) + every_100_ms((3_000, 3_600), node=EU)
    assert metrics_of(history, faults=[CRASH])["recovery_max_ms"] == 610


@pytest.mark.parametrize(("failure_ms", "recovery_ms"), [(4_300, 1_410), (4_500, 510)])
def test_a_later_failure_prolongs_the_recovery_if_less_than_90_percent_were_up_meanwhile(failure_ms, recovery_ms):
    """After the outage, 8 of 9 operations are answered, or 10 of 11."""
    history = every_100_ms((3_000, 3_500), (failure_ms, failure_ms + 100))
    assert metrics_of(history, faults=[CRASH])["recovery_max_ms"] == recovery_ms


def test_a_recovery_lasts_through_later_faults_until_clients_stop_sending():
    faults = [CRASH, fault("crash", 5_000, 5_500), fault("pause", 8_000, 8_500)]
    metrics = metrics_of(every_100_ms((3_000, 11_000)), faults=faults)
    assert metrics["unrecovered"] == 3
    assert metrics["recoveries_cut_short"] == 2
    assert metrics["recovery_max_ms[fault=crash]"] == 11_000 - 3_000
    assert metrics["recovery_max_ms[fault=pause]"] == 11_000 - 8_000


def test_a_fault_after_the_last_operation_has_no_recovery():
    assert metrics_of([ok(2_000, 10)], faults=[CRASH])["recovery_max_ms"] is None


@pytest.mark.parametrize(("served_from_ms", "unrecovered"), [(10_000, 0), (10_200, 2)])
def test_ten_answers_or_a_second_show_the_recovery_from_simultaneous_faults(served_from_ms, unrecovered):
    faults = [CRASH, fault("pause", 3_000, 3_500, node=1)]
    assert metrics_of(every_100_ms((3_000, served_from_ms)), faults=faults)["unrecovered"] == unrecovered
