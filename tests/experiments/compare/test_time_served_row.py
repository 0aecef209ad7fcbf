"""The row of the availability of two sides with closed loops, which is a share of their time."""

import pytest
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.define.plan import WorkloadPlan
from splitbrain.experiments.views.designs.usual_numbers import usual_numbers

OPEN = WorkloadPlan(called="open", name="register", settings={"rate": 10.0})
CLOSED = WorkloadPlan(called="closed", name="register", settings={"rate": None})


def runs(shares, workloads=(CLOSED,)):
    return [stored(seed, {"availability": share}, workloads=workloads) for seed, share in enumerate(shares, 1)]


def rows(baseline, side):
    comparison = compare_sides([Runs("a", baseline), Runs("b", side)])
    return {row.title: row.texts for row in usual_numbers(comparison, [comparison], has_cells=True, with_named=False)}


@pytest.mark.parametrize(("shares", "text"), [([0.9, 0.38, 0.6], "60% (worst seed 38%)"), ([0.9, 0.42, 0.6], "60%")])
def test_the_time_served_is_the_median_of_the_availability_with_a_far_worse_seed(shares, text):
    assert rows(runs(shares), runs(shares)) == {"availability": {"a": text, "b": text}}


@pytest.mark.parametrize(("baseline", "side"), [((OPEN,), (OPEN,)), ((OPEN,), (CLOSED,)), ((CLOSED, OPEN), (CLOSED,))])
def test_with_any_open_loop_the_row_is_called_availability(baseline, side):
    assert list(rows(runs([0.4], baseline), runs([0.75], side))) == ["availability"]
