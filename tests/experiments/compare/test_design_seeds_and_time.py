"""When a design's worst seed is shown."""

import pytest
from support.stores.compared_runs import stored

from splitbrain.experiments.compare.designs.worst_seed import differs_enough, is_set_by_arrivals
from splitbrain.experiments.define.plan import WorkloadPlan
from splitbrain.experiments.results.overview.readings import THROUGHPUT


def with_rate(rate, **more):
    return stored(workloads=(WorkloadPlan(called="register", name="register", settings={"rate": rate}),), **more)


OPEN, CLOSED = with_rate(10.0), with_rate(None)


@pytest.mark.parametrize(
    ("metric", "runs", "expected"),
    [(THROUGHPUT, [OPEN, OPEN], True), (THROUGHPUT, [OPEN, CLOSED], False), ("latency_p99_ms", [OPEN], False)],
)
def test_arrivals_set_only_the_throughput_of_open_loops(metric, runs, expected):
    assert is_set_by_arrivals(metric, runs) is expected


@pytest.mark.parametrize(
    ("metric", "median", "worst", "expected"),
    [
        ("availability", 0.5, 0.494, True),  # half a point matters, whatever the median
        ("availability", 0.5, 0.496, False),
        ("availability", 0.005, 0, True),
        ("availability", 0, 0.001, True),
        ("latency_p99_ms", 200, 220, True),  # a tenth of the median
        ("latency_p99_ms", 200, 219, False),
        ("latency_p99_ms", 200, 180, True),
        ("latency_p99_ms", 200, 181, False),
        ("writes_lost", 200, 210, True),  # it defines no change, so a twentieth
        ("writes_lost", 200, 209, False),
        ("writes_lost", 0, 1, True),
        ("writes_lost", 0, 0, False),
    ],
)
def test_a_worst_seed_differs_by_the_smallest_change_that_matters(metric, median, worst, expected):
    assert differs_enough(metric, median, worst) is expected
