"""When a change is large, when it matters, and when something that only one side has counts without a test."""

import pytest
from support.stores.compared_runs import stored

from splitbrain.experiments.compare.comparison import MetricRow
from splitbrain.experiments.compare.metrics.classification import MeasuredMetric, classified_rows
from splitbrain.experiments.compare.metrics.estimate import Estimate, Values, estimate
from splitbrain.experiments.compare.metrics.one_sided import is_new_anomaly, is_new_staleness
from splitbrain.experiments.compare.metrics.unconfirmed import is_large
from splitbrain.experiments.compare.sides.pairing import match


@pytest.mark.parametrize(
    ("a", "b", "is_share", "if_uncontrolled", "if_controlled"),
    [
        ([10, 10], [20, 900], False, True, True),
        ([20, 900], [10, 10], False, True, True),
        ([10, 10], [20, 180], False, True, True),
        ([10, 10], [20, 178], False, False, True),
        ([10, 10], [19, 900], False, False, True),
        ([10, 10], [19, 30], False, False, False),
        ([0, 0], [5, 9], False, False, True),
        ([0, 0, 0], [5, 9, 90], False, True, True),
        ([0, 0], [0, 9], False, False, False),
        ([1.0, 1.0], [0.875, 0.125], True, True, True),
        ([1.0, 1.0], [0.875, 0.25], True, False, True),
        ([1.0, 1.0], [0.9375, 0.25], True, False, False),
    ],
)
def test_a_large_change_is_twofold_in_each_seed_and_tenfold_in_the_mean(a, b, is_share, if_uncontrolled, if_controlled):
    values = Values(a, b, paired=True)
    estimated = estimate(values, method="differences")
    for is_controlled, expected in ((False, if_uncontrolled), (True, if_controlled)):
        assert is_large(values, estimated, least=0.01, is_share=is_share, is_controlled=is_controlled) == expected


def classified(change, low, high, *, p, least=5.0, seeds=8):
    """The row of a latency of 100 ms that changed by `change` ms."""
    row = MetricRow(
        name="latency_p50_ms", of="b", unit="ms", better="lower", shown=True, a=100, b=100 + change, ratio=None,
        low=None, high=None, word="not comparable", pairs=seeds, seeds_a=seeds, seeds_b=seeds,
    )  # fmt: skip
    estimated = Estimate("differences", 100, 100 + change, change, low, high, p, spread=2.0, df_a_run=1, paired=True)
    (row,) = classified_rows([MeasuredMetric(row, estimated, least)], other_tests=0)
    return row


@pytest.mark.parametrize(
    ("change", "low", "high", "p", "least", "word"),
    [
        (5, 2, 8, 0.05, 5, "worse"),
        (-8, -9, -7, 0.01, 5, "better"),
        (8, -1, 17, 0.06, 5, "too few runs to say"),
        (2, 1, 3, 0.01, 5, "no detectable change"),
        (3, 1, 5, 0.01, 5, "too few runs to say"),
        (0.5, -4, 4.9, 0.8, 5, "no detectable change"),
        (-0.5, -5, 4, 0.8, 5, "too few runs to say"),
        (2, 1, 3, 0.01, 0, "worse"),
        (0.5, -4, 4.9, 0.8, 0, "no detectable change"),
        (0.5, -4, 5.1, 0.8, 0, "too few runs to say"),
    ],
)
def test_the_word_follows_from_the_test_and_the_least_change_that_matters(change, low, high, p, least, word):
    assert classified(change, low, high, p=p, least=least).word == word


@pytest.mark.parametrize(("seeds", "p_holm"), [(3, 2 / 2**6), (5, 2 / 2**10)])
def test_no_p_value_is_below_the_chance_of_two_modes(seeds, p_holm):
    assert classified(8, 7, 9, p=1e-9, seeds=seeds).p_holm == p_holm


def matched_runs(count, *, fabric="ray", first_seed_b=0, differ=True):
    a = [stored(seed, fabric=fabric) for seed in range(count)]
    duration_ns = (20 if differ else 10) * 10**9
    return match(a, [stored(first_seed_b + seed, fabric=fabric, duration_ns=duration_ns) for seed in range(count)])


@pytest.mark.parametrize(
    ("options", "a", "b", "counts"),
    [
        ({"fabric": "sim", "differ": False}, [0, 0, 0], [0, 1, 0], True),
        ({"fabric": "sim"}, [1, 0, 0], [0, 9, 0], False),
        ({}, [0, 0, 0], [0, 1, 0], True),
        ({"differ": False}, [0, 0, 0], [1, 1, 1], False),
        ({"first_seed_b": 10}, [0, 0, 0], [0, 1, 0], False),
        ({"first_seed_b": 10}, [0, 0, 0], [0, 1, 1], True),
        ({"first_seed_b": 10}, [0, 1, 1], [0, 0, 0], True),
    ],
)
def test_an_anomaly_of_one_side_needs_more_evidence_the_more_chance_there_is(options, a, b, counts):
    assert is_new_anomaly(matched_runs(3, **options), a, b) == counts


@pytest.mark.parametrize(
    ("options", "stale_reads", "reads", "counts"),
    [
        ({"fabric": "sim"}, [0, 1, 0], 100, False),
        ({"fabric": "sim"}, [1, 1, 1, 1, 0], 100, False),
        ({"fabric": "sim"}, [1, 1, 1, 1, 1], 100_000, True),  # a chance of 1/252
        ({"fabric": "sim"}, [5], 4_000, True),
        ({"fabric": "sim"}, [5], 6_000, False),
        ({"fabric": "sim"}, [0, 5], 100, True),
        ({}, [0, 2, 3], 100, True),
        ({}, [0, 1, 3], 100, False),
        ({}, [0, 9, 0], 100, False),
        ({"differ": False}, [1, 1, 1, 2, 3], 100, False),
    ],
)
def test_stale_reads_of_one_side_count_if_beyond_chance_or_a_share_that_matters(options, stale_reads, reads, counts):
    matched, none = matched_runs(len(stale_reads), **options), [0] * len(stale_reads)
    shares = [count / reads for count in stale_reads]
    assert is_new_staleness(matched, none, stale_reads, shares=shares) == counts
    assert is_new_staleness(matched, stale_reads, none, shares=shares) == counts
