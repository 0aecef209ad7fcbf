"""When a design's worst seed is shown, and the share of time in which a closed loop was served."""

import dataclasses

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import stored
from support.stores.steady_users import READERS, steady

from splitbrain.experiments.compare.designs import time_served
from splitbrain.experiments.compare.designs.time_served import time_served_share
from splitbrain.experiments.compare.designs.worst_seed import differs_enough, is_set_by_arrivals
from splitbrain.experiments.define.plan import WorkloadPlan
from splitbrain.experiments.measure.users.constants import DELIVERY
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


@pytest.fixture
def down_for_a_quarter(monkeypatch):
    """Every run's readers are down for 5 s of 20. Its deliveries and its open loop are down for longer."""
    table = steady(down_s=(5, 10))
    longer = steady(down_s=(2, 18)).requests[READERS]
    others = {READERS._replace(workload="open"): longer, READERS._replace(region="us", function=DELIVERY): longer}
    table = dataclasses.replace(table, requests=others | table.requests, closed_loops=[READERS.workload])
    monkeypatch.setattr(time_served, "classified_table", lambda _: table)


@pytest.mark.usefixtures("down_for_a_quarter")
def test_the_time_served_is_that_of_the_clients_in_closed_loops(tmp_path):
    assert time_served_share(replace(CLOSED, path=tmp_path)) == pytest.approx(0.75, abs=0.001)


@pytest.mark.usefixtures("down_for_a_quarter")
def test_only_a_stored_and_ended_closed_loop_has_a_time_served(tmp_path):
    assert time_served_share(replace(OPEN, path=tmp_path)) is None
    assert time_served_share(replace(CLOSED, path=tmp_path, summary=None)) is None
    assert time_served_share(replace(CLOSED, path=tmp_path / "removed")) is None


def test_a_run_that_cannot_be_read_has_no_time_served(tmp_path):
    assert time_served_share(replace(CLOSED, path=tmp_path)) is None
