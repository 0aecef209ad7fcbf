"""A history that is too long for memory is counted in SQL, by the same definitions."""

from unittest.mock import patch

import pytest
from support.histories.long import lengthened
from support.histories.timelines import fail, info, ok, recording, unsent

from splitbrain.experiments.measure.metrics import METRICS, Sample, after_warm_up, columns
from splitbrain.experiments.measure.metrics.all_requests import percentiles_of_all
from splitbrain.experiments.measure.metrics.shared_counts import SharedCounts

HISTORY = [
    ok(999, 1),
    ok(1_000, 30),
    ok(2_000, 20, late_ms=100),
    ok(3_000, 10, "write", late_ms=8),
    info(4_000, 220),
    fail(4_100, 100),
    fail(4_200, 40, error="compare-failed"),  # sent just as the previous one ends
]


@pytest.fixture(scope="module")
def sample():
    with patch.object(columns, "MOST", 0), lengthened(recording(HISTORY, abandoned=[unsent(10_900)])) as run:
        yield Sample(run, after_warm_up(run), run.abandoned, shared=SharedCounts(run))


def test_outcomes(sample):
    assert METRICS["failed"].of(sample) == 3
    assert METRICS["rejected"].of(sample) == 1
    assert METRICS["availability"].of(sample) == 4 / 7


def test_latencies(sample):
    assert METRICS["latency_mean_ms"].of(sample) == (30 + 120 + 18 + 40) / 4
    assert METRICS["latency_p50_ms"].of(sample) == 30
    assert METRICS["latency_max_ms"].of(sample) == 120
    assert percentiles_of_all(sample, "") == {"operations[answered=any]": 7, "latency_p50_ms[answered=any]": 120}


def test_waits_for_a_client(sample):
    assert METRICS["client_wait_mean_ms"].of(sample) == (100 + 8) / 6
    assert METRICS["client_wait_max_ms"].of(sample) == 100


def test_operations_in_flight(sample):
    assert METRICS["in_flight_max"].of(sample) == 2
    assert METRICS["in_flight_mean"].of(sample) == pytest.approx((30 + 20 + 10 + 220 + 100 + 40) / 10_000)


def test_uptime(sample):
    assert METRICS["uptime"].of(sample) == (10_000 - 200 - 100) / 10_000
