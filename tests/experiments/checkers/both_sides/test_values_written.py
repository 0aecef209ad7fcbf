"""`values-written` from both sides."""

import random

from support.histories import objects
from support.histories.planting import NEW, Do, planted

from splitbrain.experiments.measure.checkers.final_state.written import VALUES_WRITTEN, values_written

PUT, GET = Do(0, "put", "k0", (NEW,)), Do(1, "get", "k0", None, (NEW,))
PLANTERS = {
    "foreign-value": [
        [GET],
        [PUT._replace(key="k1"), GET],
        [PUT._replace(outcome="fail", error="unavailable"), GET],
        [PUT._replace(function="delete"), GET],
        [GET, PUT],
    ]
}


def test_a_correct_history_is_valid() -> None:
    assert {values_written(objects.siblings(seed), str).valid for seed in range(40)} == {True}


def test_each_kind_is_found_where_it_is_planted() -> None:
    assert set(VALUES_WRITTEN.finds) == set(PLANTERS)
    for seed, done in ((seed, done) for seed in range(5) for done in PLANTERS["foreign-value"]):
        verdict = values_written(planted(objects.siblings(seed), done, among=random.Random(seed)), str)
        assert (verdict.valid, verdict.evidence["found"]) == (False, 1), done


def test_gets_that_show_no_value_test_nothing() -> None:
    assert values_written(planted([], [PUT, GET._replace(result=())]), str).valid == "unknown"
