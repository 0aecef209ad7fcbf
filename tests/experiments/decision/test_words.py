"""Which lines are objectives, what they allow, and how their values and budgets read."""

import pytest

from splitbrain.experiments.measure import expect
from splitbrain.experiments.results.decision.budget import Budget, Count, PeriodCount, allowed_share
from splitbrain.experiments.results.decision.objectives import is_objective, limit_of
from splitbrain.experiments.views.decision.words import beside_limit, worst_periods_text


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("availability >= 99%", True),
        ("raft: linearizable is valid", True),
        ("raft.latency_p99_ms < 1s", True),
        ("failed <= 1% * operations in 80% of runs", True),
        ("naive: linearizable is invalid", False),
        ("writes_lost > 0", False),
        ("cured.latency_p99_ms <= naive.latency_p99_ms", False),
    ],
)
def test_an_objective_neither_compares_designs_nor_expects_a_failure(text, expected):
    assert is_objective(expect.parse(text)) is expected


@pytest.mark.parametrize(
    ("text", "share"),
    [
        ("availability >= 99.5%", 0.005),
        ("98% < availability[region=eu-west-1]", 0.02),
        ("availability == 100%", 0),
        ("latency_p95_ms < 1s", 0.05),
        ("latency_p99_9_ms[answered=true] <= 1s", 0.001),
        ("latency_max_ms < 1s", 0),
        ("stale_reads_share < 3%", 0.03),
        ("latency_mean_ms < 1s", None),
        ("2 * latency_p99_ms < 1s", None),
        ("linearizable is valid", None),
    ],
)
def test_a_limit_on_a_share_of_requests_allows_some_bad_ones(text, share):
    assert allowed_share(expect.parse(text)) == share


@pytest.mark.parametrize(
    ("text", "value", "shown"),
    [
        ("availability >= 98%", 0.9794, "97.9%"),
        ("availability >= 98%", 0.97996, "97.996%"),
        ("availability >= 98%", 0.98, "98%"),
        ("latency_p99_ms < 0.3s", 299.96, "299.96 ms"),
    ],
)
def test_a_value_is_never_rounded_to_its_limit(text, value, shown):
    assert beside_limit(value, limit_of(expect.parse(text))) == shown


def budget(allowed, *bad):
    titles = ["without a fault", "eu-west-1 cut off", "healed"]
    periods = [
        PeriodCount(f"{10 * index}-{10 * index + 10} s", title, [], Count(count, 1000))
        for index, (title, count) in enumerate(zip(titles, bad, strict=True))
    ]
    return Budget(allowed, "requests", periods)


def test_the_period_that_used_most_of_the_budget_is_named_first():
    assert worst_periods_text(budget(0.01, 0, 102, 0)) == "10-20 s, eu-west-1 cut off: 340% of the budget"
    assert worst_periods_text(budget(0.01, 60, 3, 15)) == (
        "0-10 s, without a fault: 200% of the budget; 20-30 s, healed: 50%; whole run: 260%"
    )


def test_a_budget_that_allows_nothing_is_given_in_counts():
    assert worst_periods_text(budget(0, 0, 24, 0)) == "10-20 s, eu-west-1 cut off: 24 of 1,000 requests"
