"""A limit on a latency counts the requests that a closed loop omitted while it waited."""

import pytest
from support.histories.timelines import fault, info, metrics_of, ok

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.users import omitted
from splitbrain.experiments.results.judge.judge import judged_line


def closed_loop(stuck, **fields):
    """One client whose requests take 10 ms, except for one that takes from 5 to 7 s."""
    usual = [ok(due_ms, 10) for due_ms in (*range(1_000, 5_000, 10), *range(7_000, 11_000, 10))]
    history = sorted([*usual, stuck(5_000, 2_000)], key=lambda operation: operation.intended_ns)
    return metrics_of(history, closed_loops=frozenset(["register"]), **fields)


def judged(text, metrics):
    return judged_line(text, expect.GroupRun(None, (), metrics, {}))


def test_a_failed_request_counts_for_the_time_that_its_client_waited():
    metrics = closed_loop(info)
    assert (metrics["failed"], metrics["failed[answered=any]"], metrics["operations[answered=any]"]) == (1, 200, 1_000)
    assert judged("latency_p50_ms <= 10ms", metrics).holds is True
    assert judged("latency_p90_ms[answered=true] <= 10ms", metrics).holds is True
    missed = judged("latency_p90_ms < 1h", metrics)
    assert missed.holds is False
    assert "closed loop" in missed.reason


def test_an_omitted_request_waits_until_the_late_response():
    metrics = closed_loop(ok)
    assert metrics["latency_p90_ms"] == 10
    assert judged("latency_p90_ms < 1s", metrics).holds is False
    assert judged("latency_p90_ms <= 1s", metrics).holds is True
    assert [judged(f"latency_mean_ms <= {limit_ms}ms", metrics).holds for limit_ms in (208, 209)] == [False, True]


def test_an_omitted_request_belongs_to_the_phase_in_which_it_was_due():
    metrics = closed_loop(info, faults=[fault("pause", 5_005, 6_000)])
    assert metrics["operations[during=pause,answered=any]"] == 99
    assert judged("latency_p50_ms[during=pause] < 1h", metrics).holds is False
    assert judged("latency_p99_ms[before=pause] <= 10ms", metrics).holds is True


@pytest.mark.parametrize("most_rows", [1, 7, 198])
def test_fewer_rows_have_the_same_number_of_requests(most_rows, monkeypatch):
    monkeypatch.setattr(omitted, "MOST_ROWS", most_rows)
    assert closed_loop(info)["failed[answered=any]"] == 200
