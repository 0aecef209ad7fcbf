"""Latencies, waits for a free client, and open operations."""

import pytest
from support.histories.timelines import EU, US, fail, info, metrics_of, ok, unsent

from splitbrain.actors.load import Backlog


def shuffled_latencies(count):
    """Operations that take 1, 2, ... `count` ms, with the extremes in the middle."""
    return [ok(1_000 + index, (index + count // 3) % count + 1) for index in range(count)]


def test_latency_lasts_from_the_due_time_to_the_answer():
    answered = [
        ok(1_000, 30),
        ok(2_000, 20, late_ms=100),
        ok(3_000, 10, node=EU),
        fail(4_000, 40, error="compare-failed", node=EU),
        ok(5_000, 50, "write"),
        ok(6_000, 20, "write"),
    ]
    metrics = metrics_of([ok(999, 900), *answered, fail(7_000, 700), info(8_000, 800)])
    assert metrics["latency_mean_ms"] == (30 + 120 + 10 + 40 + 50 + 20) / 6
    assert metrics["latency_p50_ms"] == 30  # the third of six, not a mean of two
    assert metrics["latency_p90_ms"] == 120  # rank 5.4 is rounded up
    assert metrics["latency_max_ms"] == 120
    assert metrics["latency_max_ms[region=eu]"] == 40
    assert metrics["latency_max_ms[op=write]"] == 50


def test_percentiles_go_by_nearest_rank():
    metrics = metrics_of(shuffled_latencies(1_000))
    assert metrics["latency_p50_ms"] == 500
    assert metrics["latency_p90_ms"] == 900
    assert metrics["latency_p95_ms"] == 950
    assert metrics["latency_p99_ms"] == 990
    assert metrics["latency_p99_9_ms"] == 999
    assert metrics["latency_max_ms"] == 1_000


def test_the_highest_percentile_needs_a_thousand_answers():
    assert metrics_of(shuffled_latencies(999))["latency_p99_9_ms"] is None


def test_the_wait_for_a_client_is_over_all_operations_that_were_sent():
    history = [
        ok(900, 10, late_ms=500),
        ok(2_000, 10, late_ms=20),
        info(3_000, 10, late_ms=90),
        ok(4_000, 10),
        ok(5_000, 10, late_ms=30),
    ]
    metrics = metrics_of(history, abandoned=[unsent(6_000)])
    assert metrics["client_wait_mean_ms"] == (20 + 90 + 0 + 30) / 4
    assert metrics["client_wait_max_ms"] == 90


def test_a_late_start_is_a_wait_only_in_a_run_with_a_backlog():
    history = [ok(2_000, 10, late_ms=20)]
    assert metrics_of(history)["client_wait_max_ms"] == 0
    assert metrics_of(history, events=[(2_000, US, Backlog(1))])["client_wait_max_ms"] == 20


def test_an_operation_is_in_flight_from_its_sending_to_its_end():
    history = [
        *(ok(due_ms, 100) for due_ms in range(5)),  # five at once, but in the warm-up
        ok(900, 300),  # 200 ms of it are measured
        ok(2_000, 1_000),
        info(2_100, 2_000),
        ok(2_200, 300),
        ok(2_300, 400, late_ms=200),  # sent just as the previous one ends
        ok(10_900, 500),  # 100 ms of it are measured
    ]
    metrics = metrics_of(history)
    assert metrics["in_flight_max"] == 3
    assert metrics["in_flight_mean"] == pytest.approx((200 + 1_000 + 2_000 + 300 + 400 + 100) / 10_000)
