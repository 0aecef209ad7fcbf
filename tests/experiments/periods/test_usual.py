"""Which requests show what users usually get, on evidence that is written out by hand."""

import pytest
from support.stores.made_evidence import (
    EU,
    US,
    USERS,
    Hit,
    Step,
    made,
    outage,
    slow,
    span,
    with_lag,
)

from splitbrain.experiments.results.periods.usual import undisturbed, usual_of


def usual_due_s(evidence, users):
    """When the first and the last usual request of some users were due."""
    requests = undisturbed(evidence).requests
    due_ns = requests.due_ns[requests.of(users)]
    return due_ns[0] / 1e9, due_ns[-1] / 1e9


@pytest.mark.parametrize(
    ("steps", "hits", "due_s"),
    [
        pytest.param([], [], (5, 29.96), id="no fault"),
        pytest.param([Step(20)], [], (5, 19.96), id="a late fault"),
        pytest.param([Step(6)], [], (3, 5.96), id="an early fault"),
        pytest.param([Step(6)], [slow(3, 4, 1.5, every=1)], (4, 5.96), id="late answers"),
        pytest.param([Step(6)], [Hit(5, 6, "stale", users=EU)], (5, 5.96), id="stale reads"),
        pytest.param([Step(6)], [Hit(5, 6, "stale", users=US)], (3, 5.96), id="stale reads of others"),
        pytest.param([Step(6)], [slow(5.6, 6, 1, every=1)], (3, 5.56), id="in flight at the fault"),
    ],
)
def test_the_usual_borrows_from_the_warm_up_if_the_fault_comes_soon(steps, hits, due_s):
    evidence = made(steps, hits, span=span(5, 30))
    assert usual_due_s(evidence, EU) == due_s


@pytest.mark.parametrize(("lag_s", "failed"), [(0.4, 50), (0.6, 0)])
def test_failures_by_lag_are_not_usual(lag_s, failed):
    evidence = with_lag(made([Step(5)], [outage(1, 2, wait_s=1)]), lag_s)
    assert usual_of(evidence, None).requests.failed.sum() == failed


def test_the_users_of_a_calm_run_are_matched_by_name():
    calm = made([], [slow(0, 30, 0.05, every=1, users=US)], users=(USERS[1]._replace(region="ap"), USERS[0]))
    waits = usual_of(made([], []), calm).waits
    assert {group: wait.p50_ns / 1e6 for group, wait in waits.items()} == {USERS[0]: 50}
