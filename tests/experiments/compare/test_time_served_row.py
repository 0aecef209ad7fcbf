"""Two sides with a closed loop have a row for their time served, in place of their availability."""

import pytest
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.designs import time_served
from splitbrain.experiments.define.plan import WorkloadPlan
from splitbrain.experiments.views.designs.usual_numbers import usual_numbers

OPEN = WorkloadPlan(called="open", name="register", settings={"rate": 10.0})
CLOSED = WorkloadPlan(called="closed", name="register", settings={"rate": None})


@pytest.fixture(autouse=True)
def _shares_from_metrics(monkeypatch):
    """Made-up runs have no history to measure."""
    monkeypatch.setattr(time_served, "time_served_share", lambda run: run.summary.metrics.get("served"))


def runs(shares, workloads=(CLOSED,)):
    made = []
    for seed, share in enumerate(shares, 1):
        metrics = {"availability": 0.995} | ({} if share is None else {"served": share})
        made.append(stored(seed, metrics, workloads=workloads))
    return made


def rows(baseline, side):
    comparison = compare_sides([Runs("a", baseline), Runs("b", side)])
    return {row.title: row.texts for row in usual_numbers(comparison, [comparison], has_cells=True, with_named=False)}


@pytest.mark.parametrize(
    ("shares", "text"),
    [
        ([0.9, 0.12, 0.4], "40% (worst seed 12%)"),
        ([0.9, 0.398, 0.4], "40%"),
        ([None, 0], "0%"),
        ([None], ""),
    ],
)
def test_the_time_served_is_the_median_with_a_far_worse_seed(shares, text):
    assert time_served.time_served_text(runs(shares)) == text


def test_closed_loops_have_no_availability():
    assert rows(runs([0.4]), runs([0.75])) == {"time served": {"a": "40%", "b": "75%"}}


def test_an_open_loop_beside_a_closed_one_keeps_its_availability():
    assert list(rows(runs([0.4], (CLOSED, OPEN)), runs([0.75], (CLOSED, OPEN)))) == ["time served", "availability"]


def test_a_side_without_a_closed_loop_has_no_time_served():
    found = rows(runs([None], (OPEN,)), runs([0.75]))
    assert (list(found), found["time served"]) == (["time served", "availability"], {"b": "75%"})


@pytest.mark.parametrize("workload", [OPEN, CLOSED])
def test_without_a_time_served_the_availability_stays(workload):
    assert list(rows(runs([None], (workload,)), runs([None], (workload,)))) == ["availability"]
