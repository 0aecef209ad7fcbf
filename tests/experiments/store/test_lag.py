"""Each rule on the machine's lag, on hand-made summaries."""

from math import inf

import pytest
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.answer.verdict import verdict_sentences
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.compare.users.machine_lag import Means, is_due_to_lag
from splitbrain.experiments.measure import expect
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.results.overview.readings import summary_text
from splitbrain.experiments.results.store.harms import Impact, LateTime
from splitbrain.experiments.results.store.lag import Lag, LagRange, exact_metrics, lag_of
from splitbrain.experiments.views.tables.lag_words import lag_line

P50, P99 = "latency_p50_ms", "latency_p99_ms"
METRICS = {
    P50: 360.0,
    P99: 900.0,
    "latency_p50_ms[op=read]": 12.0,
    "latency_p50_ms[service=db]": 240.0,
    "availability": 0.8,
    "throughput_ops_s": 32.0,
    "longest_outage_ms": 7_000.0,
    "downtime_ms": 5_000.0,
    "in_flight_mean": 9.0,
    "elections": 3.0,
    "host_lag_p99_ms": 100.0,
}
FACTORS = {P50: 1.2, P99: 3.0, "latency_p50_ms[op=read]": 6.0, "availability": 0.99, "throughput_ops_s": 0.5}
LATE = (LateTime(span_ms=(5_000, 6_000)), LateTime(span_ms=(3_200, 4_000)), LateTime(span_ms=(4_100, 4_500)))


def summary(*, too_small=True, metrics=METRICS, **lag):
    impact = Impact(**{"lag_factors": FACTORS, "lag_margin_ms": 300.0} | lag)
    return stored(1, metrics, too_small=too_small, impact=impact).summary


def best(**how):
    return METRICS | lag_of(summary(**how)).best_values()


def test_requests_have_a_factor_other_times_a_margin_and_counts_no_range():
    assert best() == pytest.approx(
        METRICS
        | {
            P50: 300,
            P99: 300,
            "latency_p50_ms[op=read]": 2,
            "latency_p50_ms[service=db]": 0,
            "availability": 0.8 / 0.99,
            "throughput_ops_s": 64,
            "longest_outage_ms": 6_700,
            "downtime_ms": 4_700,
            "in_flight_mean": 0,
        }
    )


def test_the_margin_counts_only_if_the_machine_was_late_or_too_small():
    assert best(too_small=False)["longest_outage_ms"] == 7_000
    assert best(too_small=False, machine_late=LATE)["longest_outage_ms"] == 6_700


def test_near_the_timeout_availability_is_a_lower_bound():
    near = best(lag_nears_timeout=True)
    assert [near[name] for name in ("availability", "downtime_ms", "throughput_ops_s")] == [1, 0, pytest.approx(79.2)]
    assert (near[P50], near["longest_outage_ms"]) == (300, 6_700)
    assert best(lag_nears_timeout=True, too_small=False)["availability"] < 0.81


def test_late_handlers_without_lag_on_record_make_every_time_a_range():
    unexplained = best(lag_margin_ms=49.0)
    names = (P50, P99, "longest_outage_ms", "availability", "throughput_ops_s")
    assert [unexplained[name] for name in names] == [0, 100, 6_200, 1, inf]
    assert best(lag_margin_ms=50.0)[P50] == 300
    assert best(metrics=METRICS | {"host_lag_p99_ms": 1.0})["longest_outage_ms"] == 0


def test_a_run_of_release_49eeb5e_has_only_its_factors():
    old = best(lag_margin_ms=None, lag_factors={P50: 1.2, "availability": 1.0})
    assert [old[name] for name in (P50, "longest_outage_ms", "availability", "throughput_ops_s")] == [300, 0, 1, 40]


@pytest.mark.parametrize(
    ("name", "measured", "without_lag", "is_open", "bound", "text"),
    [
        (P50, 360, 355, False, "", "355 to 360 ms"),
        (P50, 360, 340, True, "under", "340 to 360 ms"),
        (P50, 360, 0, True, "under", "under 360 ms"),
        (P50, 2.6, 0.2, False, "", "0.2 to 2.6 ms"),
        (P50, 2.6, 0.1, True, "under", "0.1 to 2.6 ms"),
        ("availability", 0.81, 0.82, True, "at least", "81% to 82%"),
        ("throughput_ops_s", 52, 64, True, "at least", "52/s to 64/s"),
        ("throughput_ops_s", 40, inf, True, "at least", "at least 40/s"),
    ],
)
def test_an_open_value_reads_as_a_bound(name, measured, without_lag, is_open, bound, text):
    ends = LagRange(name, measured, without_lag)
    assert (ends.is_open, ends.bound, ends.text) == (is_open, bound, text)


def test_the_median_run_decides_whether_a_value_is_a_bound():
    def text(*factors):
        runs = [summary(metrics={P50: 12.0}, too_small=False, lag_factors={P50: factor}) for factor in factors]
        return summary_text(P50, runs, precise_value)

    assert text(6, 1, 3) == "under 12 ms"
    assert text(6, 1, 1.1) == "12 ms"


def test_only_what_the_lag_leaves_open_is_not_computed_with():
    assert set(exact_metrics(summary(lag_factors={P50: 1.01, P99: 3.0}))) >= {P50, "elections"}
    assert P99 not in exact_metrics(summary())
    assert exact_metrics(summary(too_small=False)) == METRICS


@pytest.mark.parametrize(
    ("line", "holds"),
    [
        ("latency_p50_ms < 400ms", True),
        ("latency_p50_ms < 330ms", "unknown"),
        ("latency_p50_ms < 290ms", False),
        ("latency_p50_ms == 330ms", "unknown"),
        ("longest_outage_ms > 5s", True),
        ("latency_p99_ms > latency_p50_ms", "unknown"),
        ("latency_p99_ms > 20 * latency_p50_ms[op=read]", True),
    ],
)
def test_an_expectation_is_decided_if_the_whole_range_agrees(line, holds):
    assert expect.judge(expect.parse(line), METRICS, {}, without_lag=best())[0] == holds


def test_one_line_has_the_time_and_the_open_values():
    late = summary(machine_late=LATE, lag_factors={P50: 1.2, P99: 3.0, "availability": 1, "throughput_ops_s": 1})
    idle = summary(too_small=False, lag_factors={})
    assert lag_line([late, idle], {"raft": [late], "dynamo": [idle]}) == (
        "The machine was overloaded between 3.2 and 6 s in 1 of 2 runs. "
        "Scheduling delay makes latency p50 (raft 300 to 360 ms); latency p99 (raft 300 to 900 ms) uncertain."
    )
    assert "latency p99 (3 designs)" in lag_line([late], {design: [late] for design in "abc"})
    assert lag_line([idle], {"": [idle]}) == ""


@pytest.mark.parametrize(
    ("measured", "without_lag", "is_explained"),
    [
        ((200, 100), (151, 100), False),
        ((200, 100), (130, 100), True),
        ((543, 290), (174, 63), False),  # equal lag takes more from the longer wait
        ((500, 300), (40, 20), True),  # a ratio of two small values
        ((500, 300), (300, 240), True),
        ((200, 100), (None, 100), True),
        ((200, 100), (140, None), True),
        ((50, 100), (100, 200), False),  # throughputs
        ((80, 100), (400, 500), True),
        ((50, 100), (90, 100), True),
    ],
)
def test_a_change_counts_if_both_ends_show_it(measured, without_lag, is_explained):
    assert is_due_to_lag(Means(*measured), Means(*without_lag), has_equal_lag=True) is is_explained


def test_a_ratio_without_lag_counts_only_if_both_sides_were_equally_late():
    def word(host_lag_ms):
        a = side("a", 392, 3.5, metrics={"host_lag_p99_ms": 60})
        b = side("b", 477, 2.2, metrics={"host_lag_p99_ms": host_lag_ms})
        return next(row.word for row in compare_sides([a, b], metrics=[P50], with_shift=False).shown)

    assert (word(120), word(121)) == ("worse", "unknown")


def test_one_run_on_too_small_a_machine_hides_no_change():
    outlier = stored(1, {P50: 400.0}, too_small=True)
    before = Runs("before", [outlier, *side("before", 21).runs[1:]])
    (row,) = compare_sides([before, side("after", 41)], metrics=[P50], with_shift=False).shown
    assert (row.word, row.spread_a.high) == ("worse", 400)


def test_a_throughput_of_0_near_the_timeout_says_nothing():
    nothing = METRICS | {"throughput_ops_s": 0.0, "availability": 0.0}
    assert best(metrics=nothing, lag_nears_timeout=True)["throughput_ops_s"] == inf


def test_a_lower_bound_that_is_mostly_lag_is_unknown():
    run = summary(metrics=METRICS | {"downtime_is_bound": 1}, lag_nears_timeout=True)
    assert summary_text("downtime_ms", [run], precise_value) == "unknown"


def side(name, p50_ms, factor=1.0, metrics=(), **more):
    impact = Impact(lag_factors={P50: factor}, lag_margin_ms=1.0)
    return Runs(
        name, [stored(seed, {P50: p50_ms + seed / 100, **dict(metrics)}, impact=impact, **more) for seed in range(1, 7)]
    )


def test_a_loss_beside_a_gain_that_lag_may_have_made_is_undecided_and_the_reverse():
    late = side("late", 100, factor=20, verdicts={"safe": True})
    unsafe = side("unsafe", 10, verdicts={"safe": False})
    for sides in ([late, unsafe], [unsafe, late]):
        comparison = compare_sides(sides, metrics=[P50], with_shift=False)
        assert [one.outcome for one in verdicts_of(comparison)] == ["undecided"]
        sentence, doubt = verdict_sentences(comparison)
        assert "may be a trade-off" in sentence
        assert "chance" not in sentence
        assert doubt == "Only an idle machine can show whether latency p50 changed."


def test_a_value_that_is_mostly_lag_gets_no_star_and_gives_none_to_a_value_that_it_may_beat():
    def texts_and_stars(*sides):
        table = design_table(compare_sides(sides, metrics=[P50], with_shift=False))
        (column,) = (column for column in table.columns if column.name == P50)
        return [value.text + "*" * value.is_best for value in column.values]

    assert texts_and_stars(side("a", 30), side("b", 20), side("c", 90, 3)) == ["30 ms", "20 ms*", "under 90 ms"]
    assert texts_and_stars(side("a", 30), side("b", 20), side("c", 90, 9)) == ["30 ms", "20 ms", "under 90 ms"]
    assert texts_and_stars(side("a", 30), side("b", 20), side("c", 12, 9)) == ["30 ms", "20 ms", "under 12 ms"]


@pytest.mark.parametrize(("share", "is_late", "bound"), [(0.07, True, "about"), (0.07, False, ""), (0, True, "")])
def test_a_late_machine_leaves_a_share_of_stale_reads_open(share, is_late, bound):
    assert LagRange("stale_reads_share", share, share, is_late).bound == bound


def test_the_throughput_of_an_open_loop_stays_within_its_load():
    metrics = {"throughput_ops_s": 48, "availability": 0.8}
    lag = Lag(metrics, dict.fromkeys(metrics, 0.85), 100, is_large=True, hides_answers=True, is_by_request=True)
    assert lag.best("throughput_ops_s") == pytest.approx(60)
