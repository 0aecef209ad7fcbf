"""When unequal shares of answered operations turn a better or worse latency into a mere change."""

import pytest
from support.stores.compared_runs import side

from splitbrain.experiments.compare.comparison import MetricRow
from splitbrain.experiments.compare.metrics.unanswered import (
    FAR_FEWER_SHARE,
    FEWER_SHARE,
    answers_too_few,
    with_unanswered,
)
from splitbrain.experiments.compare.sides.pairing import match

P50, P99 = "latency_p50_ms", "latency_p99_ms"


def corrected(name, latency_ms, shares_a, shares_b, **fields):
    """The row of a latency that went from 100 ms to `latency_ms`."""
    row = MetricRow(
        name=name, of="b", unit="ms", better="lower", shown=True, a=100, b=latency_ms, ratio=None, low=None, high=None,
        pairs=3, **{"word": "better" if latency_ms < 100 else "worse"} | fields,
    )  # fmt: skip
    matched = match(side("old", "availability", shares_a).runs, side("new", "availability", shares_b).runs)
    return with_unanswered(row, matched, {"a": "old", "b": "new"})


@pytest.mark.parametrize(
    ("name", "latency_ms", "share_a", "share_b", "word"),
    [
        (P99, 50, 1.0, 0.97, "changed"),
        (P99, 5, 1.0, 0.8, "changed"),
        (P99, 200, 0.8, 1.0, "changed"),
        (P99, 50, 0.8, 1.0, "better"),
        (P50, 50, 1.0, 0.96, "better"),
        (P50, 50, 1.0, 0.94, "changed"),
        (P50, 10, 1.0, 0.6, "better"),
        (P50, 11, 1.0, 0.6, "changed"),
        (P50, 10, 1.0, 0.5, "changed"),
        (P50, 1000, 0.6, 1.0, "worse"),
    ],
)
def test_a_change_stands_unless_the_missing_answers_can_explain_it(name, latency_ms, share_a, share_b, word):
    assert corrected(name, latency_ms, [share_a] * 3, [share_b] * 3).word == word


@pytest.mark.parametrize(("shares", "word"), [([1.0, 0.9, 0.95], "better"), ([1.0, 0.7, 0.85], "changed")])
def test_a_difference_in_the_shares_is_put_down_to_noise_only_if_it_is_small(shares, word):
    assert corrected(P99, 50, [1.0] * 3, shares).word == word


def test_a_probable_change_is_corrected_too_and_the_note_has_both_shares():
    row = corrected(P99, 50, [0.99] * 3, [0.75] * 3, word="too few runs to say", looks="better")
    assert (row.word, row.looks) == ("too few runs to say", "changed")
    assert row.note == "only answered operations count: 1% got no response on old, 25% on new"


@pytest.mark.parametrize(
    ("share", "by_share", "or_exactly", "is_too_few"),
    [
        (0.995, FEWER_SHARE, True, False),
        (0.99, FEWER_SHARE, True, True),
        (0.96, FAR_FEWER_SHARE, True, False),
        (0.95, FAR_FEWER_SHARE, True, True),
        (0.95, FAR_FEWER_SHARE, False, False),
        (0.94, FAR_FEWER_SHARE, False, True),
    ],
)
def test_too_few_answers_beside_a_design_that_answers_all(
    share: float, by_share: float, or_exactly: bool, is_too_few: bool
) -> None:
    assert answers_too_few(share, 1.0, by_share=by_share, or_exactly=or_exactly) == is_too_few
