"""An invariant that returns its result can fail."""

from functools import partial

import numpy as np
import pytest

from splitbrain.actors.invariant_results import check_invariant
from splitbrain.checks import Verdict, Violation

TWICE = Violation(text="charged twice")


def failure_of(result):
    try:
        check_invariant("check", lambda: result)
    except AssertionError as error:
        return str(error).partition(";")[0]
    return None


@pytest.mark.parametrize(
    ("result", "failure"),
    [
        *((result, None) for result in (None, True, np.True_, 0, 3, [], "", set(), Verdict(valid=True, checked=1))),
        *((result, "check does not return False") for result in (False, np.False_)),
        *((result, "charged twice") for result in (TWICE, [TWICE], iter([TWICE]))),
        (Verdict(valid=False, checked=1, reason="charged twice"), "charged twice"),
        ("charged twice", "check returned 'charged twice'"),
        ((False, "charged twice"), "check does not return False"),
        *((result, None) for result in ([1], {"k1": 1}, object())),
        (ValueError("charged twice"), "check returned a ValueError"),
    ],
)
def test_only_a_result_that_reports_no_problem_passes(result, failure):
    assert failure_of(result) == failure


@pytest.mark.parametrize(
    "log", [["late"], [2], [(2, "late")], [True, False], {1: False}, {"late"}, {2: "late"}, [ValueError()]]
)
def test_the_same_items_are_problems_only_if_the_invariant_builds_them(log):
    check_invariant("check", lambda: log)
    check_invariant("check", type(log))
    with pytest.raises(AssertionError):
        check_invariant("check", log.copy)


def test_a_built_condition_passes():
    for condition in (lambda: {1, 2} & {2}, lambda: [True, None], lambda: (True, str(TWICE))):
        check_invariant("check", condition)


@pytest.mark.parametrize("log", [[2], ["k1"], {"k1"}, [(2, "late")]])
def test_a_copy_of_state_passes_only_as_part_of_a_condition(log):
    def condition():
        return not log or log.copy()

    def offenders():
        return log.copy() or None

    def sentences():
        return not log or [f"{entry} is late" for entry in log]

    check_invariant("check", partial(condition))
    for invariant in (offenders, sentences):
        with pytest.raises(AssertionError):
            check_invariant("check", invariant)
