"""Which changes of a group of users count as confirmed, as probable, or not at all."""

import pytest
from support.stores.compared_runs import PLAN, stored

from splitbrain.experiments.compare.by_phase.groups import group_rows
from splitbrain.experiments.compare.sides.pairing import match
from splitbrain.experiments.define.plan import WorkloadPlan

OPEN_LOOP = (WorkloadPlan(called="register", name="register", settings={"rate": 100.0}),)
EU, US, AP = (f"latency_p50_ms[region={region}]" for region in ("eu", "us", "ap"))
USUAL = {EU: 10.0, US: 10.0, AP: 10.0}


def rows_of(before, after, *, seeds=5, fabric=PLAN.fabric):
    def runs(metrics):
        return [stored(seed, USUAL | metrics, fabric=fabric, workloads=OPEN_LOOP) for seed in range(seeds)]

    return group_rows({"b": match(runs(before), runs(after))}, {})


@pytest.mark.parametrize(
    ("seeds", "fabric", "word", "looks"),
    [
        (5, "ray", "worse", None),  # two modes give this with the chance 2 / 4 ** 5, which is below 0.004
        (4, "ray", "too few runs to say", None),
        (4, "sim", "too few runs to say", "worse"),
        (1, "sim", "no noise estimate", "worse"),
    ],
)
def test_five_seeds_confirm_a_change_and_fewer_repeatable_ones_make_it_probable(seeds, fabric, word, looks):
    (row,) = rows_of({}, {US: 40.0}, seeds=seeds, fabric=fabric)
    assert (row.name, row.word, row.looks) == (US, word, looks)
    assert row.p_holm == pytest.approx(2 / 4**seeds)


def test_the_largest_change_comes_first():
    rows = rows_of({}, {EU: 40.0, US: 1.0, AP: 25.0})
    assert [(row.name, row.word) for row in rows] == [(US, "better"), (EU, "worse"), (AP, "worse")]


@pytest.mark.parametrize(("operations", "changed"), [(4, [US]), (3, [])])
def test_a_median_needs_twenty_operations_on_each_side(operations, changed):
    rows = rows_of({"operations[region=us]": 100}, {US: 40.0, "operations[region=us]": operations})
    assert [row.name for row in rows] == changed


@pytest.mark.parametrize(("operations", "is_judged"), [(5, True), (3, False)])
def test_a_share_answered_must_change_by_ten_operations(operations, is_judged):
    before = {"availability[region=us]": 1.0, "operations[region=us]": operations}
    assert bool(rows_of(before, before | {"availability[region=us]": 0.5})) == is_judged
