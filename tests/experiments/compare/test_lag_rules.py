"""When the machine's lag explains a change of a metric or an expectation, or may hide one."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import compared, stored

from splitbrain.experiments.compare.comparison import JudgedRow, UnknownChange
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.machine_lag import (
    MAY_BE_LAG,
    Means,
    is_due_to_lag,
    unknown_changes,
    without_lag_changes,
)
from splitbrain.experiments.results.store.harms import Impact

P50 = "latency_p50_ms"
LIMIT = f"{P50} < 50ms"


@pytest.mark.parametrize(
    ("measured", "best", "has_equal_lag", "expected"),
    [
        # Lag must make half of the difference.
        ((100, 20), (61, 20), False, False),
        ((100, 20), (60, 20), False, True),
        ((20, 100), (59, 100), False, False),
        ((20, 100), (60, 100), False, True),
        ((100, 20), (None, 20), True, True),
        ((100, None), (None, None), False, False),
        ((20, 20), (None, None), False, False),
        # With equal lag, a ratio of 4 must stay 2, and a difference of 75 must stay 18.75.
        ((100, 25), (50, 25), True, False),
        ((100, 25), (50, 25), False, True),
        ((100, 25), (49, 25), True, True),
        ((100, 25), (20, 1.25), True, False),
        ((100, 25), (20, 1.5), True, True),
        ((100, 25), (50, None), True, True),
        ((100, 0), (50, 0), True, True),
        # The inverses of these rates are waits of 100 and 25 ms.
        ((10, 40), (25, 100), True, False),
        ((10, 40), (25, 45), True, True),
    ],
)
def test_lag_explains_a_change_by_half_of_it_unless_equal_lag_keeps_the_ratio(measured, best, has_equal_lag, expected):
    assert is_due_to_lag(Means(*measured), Means(*best), has_equal_lag=has_equal_lag) is expected


def run(measured_ms, best_ms=None, *, host_lag_ms=1, **fields):
    impact = Impact(lag_factors={P50: measured_ms / best_ms} if best_ms else {}, lag_margin_ms=0)
    return stored(1, {P50: measured_ms, "host_lag_p99_ms": host_lag_ms}, impact=impact, **fields)


def corrected(a, b, judged=(), **of_row):
    part = compared(P50, [1], [2])
    part = replace(part, metrics=(replace(part.shown[0], **{"word": "worse", "looks": None} | of_row),), judged=judged)
    return without_lag_changes(part, {"b": Matched(a, b, True, 0)})


@pytest.mark.parametrize(
    ("word", "late_side", "is_unknown"),
    [
        ("worse", "b", True),
        ("worse", "a", False),
        ("better", "a", True),
        ("better", "b", False),
        ("changed", "a", True),
        ("changed", "b", True),
        ("no detectable change", "b", False),
    ],
)
def test_only_the_lag_of_the_worse_side_explains_a_change_of_a_metric(word, late_side, is_unknown):
    idle, late = [run(20)], [run(100, 20)]
    part = corrected(*((late, idle) if late_side == "a" else (idle, late)), word=word)
    assert (part.metrics[0].word, part.metrics[0].note == MAY_BE_LAG) == ("unknown" if is_unknown else word, is_unknown)
    assert part.due_to_lag == ((UnknownChange("b", word, "latency p50"),) if is_unknown else ())


@pytest.mark.parametrize(
    ("of_row", "word", "unknown_words"),
    [
        ({"word": "too few runs to say", "looks": "worse"}, "unknown", ["worse"]),
        ({"votes": False}, "unknown", []),
        ({"shown": False}, "worse", []),
    ],
)
def test_a_shown_metric_becomes_unknown_and_is_a_doubt_if_it_votes(of_row, word, unknown_words):
    part = corrected([run(20)], [run(100, 20)], **of_row)
    assert (part.metrics[0].word, part.metrics[0].looks) == (word, None)
    assert [change.word for change in part.due_to_lag] == unknown_words


@pytest.mark.parametrize(("host_lag_ms", "word"), [(2, "worse"), (2.1, "unknown")])
def test_the_lag_of_two_sides_is_equal_within_a_factor_of_two(host_lag_ms, word):
    assert corrected([run(20, 10)], [run(100, 50, host_lag_ms=host_lag_ms)]).metrics[0].word == word


@pytest.mark.parametrize(("bests_ms", "word"), [((10, 70, 70), "unknown"), ((50, 50, 95), "worse")])
def test_the_mean_of_the_best_values_decides_and_not_their_median(bests_ms, word):
    late = [run(100, best_ms, host_lag_ms=9) for best_ms in bests_ms]
    assert corrected([run(20)], late).metrics[0].word == word


@pytest.mark.parametrize(
    ("kind", "bests_ms", "word"),
    [("expect", (20, 40), "unknown"), ("expect", (20, 60), "worse"), ("check", (20, 40), "worse")],
)
def test_an_expectation_is_unknown_only_if_lag_explains_each_failure(kind, bests_ms, word):
    row = JudgedRow(name=LIMIT, kind=kind, of="b", a=True, b=False, word="worse", counts_a={}, counts_b={})
    late = [run(100, best_ms, expect={LIMIT: False, f"{P50} < 1ms": False}) for best_ms in bests_ms]
    part = corrected([run(20)], [*late, run(20, expect={LIMIT: True})], (row,), shown=False)
    assert part.judged[0].word == word
    assert [change.word for change in part.due_to_lag] == (["worse"] if word == "unknown" else [])


@pytest.mark.parametrize(
    ("idle_ms", "best_ms", "is_open"),
    [(31, 20, True), (29, 20, False), (100, 60, True), (100, 70, False)],  # a factor of 1.5 is large
)
def test_a_bound_that_leaves_room_for_a_large_gain_is_an_unknown_change(idle_ms, best_ms, is_open):
    idle, late = [run(idle_ms)], [run(100, best_ms)]
    for a, b, word in ((idle, late, "better"), (late, idle, "worse")):
        unknown = list(unknown_changes("b", Matched(a, b, True, 0), measured={}, counted={}))
        assert unknown == ([UnknownChange("b", word, "latency p50")] if is_open else [])
