"""The word that each metric gets."""

import random
from math import exp, inf, nan

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.stores.compared_runs import compared, side, stored

from splitbrain.experiments.compare import Runs, compare_sides, words
from splitbrain.experiments.compare.answer.verdict import result
from splitbrain.experiments.compare.comparison import CHANGES, Comparison, MetricRow
from splitbrain.experiments.define.plan import WorkloadPlan
from splitbrain.experiments.pipeline.comparisons import markdown
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.terminal.comparison_junit import junit

BASE = [100.0, 104.0, 97.0, 101.0, 99.0, 103.0, 98.0, 102.0]


def times(factor: float, wobble: float = 0.01) -> list[float]:
    """The base values by a factor, each a little off."""
    return [value * factor * (1 + wobble * (-1) ** place) for place, value in enumerate(BASE)]


def row(comparison: Comparison, name: str | None = None) -> MetricRow:
    (found,) = [one for one in comparison.metrics if name in (None, one.name)]
    return found


class TestWords:
    @pytest.mark.parametrize(
        ("metric", "factor", "word"),
        [
            ("latency_p99_ms", 1.25, "worse"),
            ("latency_p99_ms", 0.75, "better"),
            ("throughput_ops_s", 1.25, "better"),
            ("throughput_ops_s", 0.75, "worse"),
            ("messages_sent", 1.25, "changed"),
            ("latency_p99_ms", 1.0, "no detectable change"),
            ("latency_p99_ms", 1.05, "no detectable change"),  # it matters from 10% on
        ],
    )
    def test_a_change_is_called_by_the_side_that_is_better(self, metric: str, factor: float, word: str) -> None:
        assert row(compared(metric, BASE, times(factor))).word == word

    def test_a_change_below_the_least_that_matters_says_so(self) -> None:
        found = row(compared("latency_p99_ms", BASE, times(1.05)))
        assert found.p is not None
        assert found.p < 0.001
        assert "it differs by less than the threshold of 10%" in found.note

    @pytest.mark.parametrize(
        ("metric", "before", "after"),
        [
            ("latency_p99_ms", BASE, times(0.97)),
            ("availability", [0.99] * 8, [0.9905, 0.9906, 0.9904, 0.9905] * 2),
        ],
    )
    def test_people_read_of_a_small_change_and_programs_the_released_word(
        self, metric: str, before: list[float], after: list[float]
    ) -> None:
        found = compared(metric, before, after)
        assert result(found) == "No difference above the threshold was found between a and b."
        assert [word for word, _ in words.by_word(found.shown)] == ["small change"]
        assert "no detectable" not in markdown(found, full=True) + junit(found).decode()
        assert (found.to_json()["metrics"][0]["word"], found.changed) == ("no detectable change", False)

    def test_an_interval_around_zero_is_no_small_change(self) -> None:
        assert result(compared("latency_p99_ms", BASE, times(1.0))).endswith(
            "above the threshold was found between a and b."
        )

    def test_nor_is_one_that_may_be_chance_among_so_many_metrics(self) -> None:
        a, b = (
            Runs(name, [stored(seed, {"latency_p99_ms": value, "elections": 1}) for seed, value in enumerate(values)])
            for name, values in (("a", BASE), ("b", times(1.01)))
        )
        found = row(compare_sides([a, b]), "latency_p99_ms")
        assert (found.low or 0) > 1
        assert words.assessment(found) == "no detectable change"

    def test_a_change_that_is_sure_but_may_be_greater_than_the_least_that_matters_is_not_called_none(self) -> None:
        """+3% to +15%, and 10% matters."""
        found = row(compared("latency_p99_ms", [100.0] * 8, [102.0, 117.0, 105.0, 116.0, 101.0, 113.0, 102.0, 118.0]))
        assert found.p_holm is not None
        assert found.high is not None
        assert found.p_holm < 0.05 < 0.1 < found.high - 1
        assert found.word == "too few runs to say"
        assert "perhaps by less than the threshold of 10%" in found.note

    @pytest.mark.costly
    @given(st.lists(st.floats(0.8, 1.3), min_size=3, max_size=9))
    def test_no_detectable_change_means_that_the_interval_leaves_no_room_for_one_that_matters(
        self, factors: list[float]
    ) -> None:
        found = row(compared("latency_p99_ms", [100.0] * len(factors), [100 * factor for factor in factors]))
        assert found.low is not None
        assert found.high is not None
        inside = found.low > 1 / 1.1 and found.high < 1.1
        assert (found.word == "no detectable change") == inside

    @pytest.mark.parametrize(
        ("answered", "factor", "word"),
        [(0.6, 0.5, "changed"), (1.0, 0.5, "better"), (0.998, 0.5, "better"), (0.6, 2.0, "worse")],
    )
    def test_latencies_are_not_better_where_fewer_operations_were_answered(
        self, answered: float, factor: float, word: str
    ) -> None:
        a, b = (
            [stored(seed, {"latency_p99_ms": value, "availability": share}) for seed, value in enumerate(values, 1)]
            for share, values in ((1.0, BASE), (answered, times(factor)))
        )
        found = row(compare_sides([Runs("a", a), Runs("b", b)], metrics=["latency_p99_ms"]), "latency_p99_ms")
        assert found.word == word
        assert ("40% on b" in found.note) == (answered == 0.6)

    @pytest.mark.parametrize(
        ("metric", "answered", "word"),
        [
            ("latency_p50_ms", [0.69] * 8, "better"),
            ("latency_p50_ms", [0.62] * 8, "changed"),
            ("latency_p99_ms", [0.66, 0.74, 0.67, 0.75, 0.68, 0.73, 0.68, 0.69], "better"),
            ("latency_p99_ms", [0.66, 0.67] * 4, "changed"),
        ],
    )
    def test_a_gain_stands_if_the_share_answered_cannot_explain_it(self, metric, answered, word) -> None:
        a, b = (
            [stored(seed, {metric: value, "availability": shares[seed]}) for seed, value in enumerate(values)]
            for shares, values in (([0.7] * 8, BASE), (answered, times(0.5)))
        )
        assert row(compare_sides([Runs("a", a), Runs("b", b)], metrics=[metric]), metric).word == word

    def test_the_interval_holds_the_change_and_the_ratio_is_b_to_a(self) -> None:
        found = row(compared("latency_p99_ms", BASE, times(1.25)))
        assert found.low is not None
        assert found.high is not None
        assert found.a is not None
        assert found.b is not None
        assert found.low < 1.25 < found.high
        assert found.ratio == pytest.approx(found.b / found.a)
        assert (found.pairs, found.runs_a, found.runs_b, found.method) == (8, 8, 8, "logs")

    def test_noise_that_could_hide_a_change_is_too_few_runs_and_says_how_many_would_do(self) -> None:
        found = row(compared("latency_p99_ms", BASE[:3], [90.0, 125.0, 100.0]))
        assert found.word == "too few runs to say"
        assert found.needed is not None
        assert found.needed > 3

    def test_one_run_against_one_has_a_ratio_and_no_noise_estimate(self) -> None:
        found = row(compared("latency_p99_ms", [100.0], [150.0]))
        assert (found.word, found.ratio, found.low, found.p) == ("no noise estimate", pytest.approx(1.5), None, None)

    def test_two_runs_a_side_are_too_few_even_if_they_agree(self) -> None:
        found = row(compared("availability", [1.0, 1.0], [1.0, 1.0]))
        assert (found.word, found.needed) == ("too few runs to say", 3)

    def test_two_seeds_have_no_interval_however_well_they_agree(self) -> None:
        found = row(compared("latency_p99_ms", [70.0, 70.1], [180.0, 180.1]))
        assert (found.word, found.low, found.needed) == ("too few runs to say", None, 3)

    @pytest.mark.parametrize(("seeds", "word", "needed"), [(3, "too few runs to say", 4), (4, "worse", None)])
    def test_among_many_sides_three_seeds_can_all_be_in_another_mode(self, seeds: int, word: str, needed: int) -> None:
        others = [side(name, "latency_p99_ms", times(2.5, 0.001)[:seeds]) for name in "xyz"]
        comparison = compare_sides([side("a", "latency_p99_ms", BASE[:seeds]), *others])
        assert {(one.word, one.needed) for one in comparison.metrics} == {(word, needed)}

    def test_the_same_digests_are_identical(self) -> None:
        a, b = ([stored(seed, {"latency_p99_ms": 5.0}, digest=f"d{seed}") for seed in (1, 2)] for _ in "ab")
        comparison = compare_sides([Runs("a", a), Runs("b", b)])
        assert comparison.identical
        assert {one.word for one in comparison.metrics} == {"identical"}

    def test_one_digest_that_differs_is_not_identical(self) -> None:
        a, b = ([stored(seed, {"latency_p99_ms": 5.0}, digest=f"{name if seed == 2 else ''}{seed}") for seed in (1, 2)]
                for name in "ab")  # fmt: skip
        assert not compare_sides([Runs("a", a), Runs("b", b)]).identical

    def test_runs_without_a_digest_are_never_identical(self) -> None:
        """On Ray."""
        assert not compared("latency_p99_ms", [5.0, 5.0, 5.0], [5.0, 5.0, 5.0], digest=None).identical


class TestHonesty:
    """Zeros, and what is missing, infinite, no number or negative."""

    @pytest.mark.parametrize("value", [nan, inf, -inf, None])
    def test_a_pair_without_a_number_is_left_out_and_told(self, value: float | None) -> None:
        a = [stored(seed, {"latency_p99_ms": each}) for seed, each in enumerate(BASE, 1)]
        b = [stored(seed, {"latency_p99_ms": each}) for seed, each in enumerate(times(1.25), 1)]
        metrics = {} if value is None else {"latency_p99_ms": value}
        b[0] = msgspec.structs.replace(b[0], summary=msgspec.structs.replace(b[0].summary, metrics=metrics))
        found = row(compare_sides([Runs("a", a), Runs("b", b)], metrics=["latency_p99_ms"]))
        assert (found.word, found.pairs, found.note) == ("worse", 7, "tested without 2 of 16 runs, for lack of values")

    def test_a_metric_of_one_side_alone_is_not_comparable(self) -> None:
        a, b = side("a", "latency_p99_ms", BASE), side("b", "recovery_max_ms", BASE)
        comparison = compare_sides([a, b], every=True)
        assert {one.name: (one.word, one.note) for one in comparison.metrics} == {
            "latency_p99_ms": ("not comparable", "only one design has a value"),
            "recovery_max_ms": ("not comparable", "only one design has a value"),
        }

    def test_zeros_are_compared_by_differences(self) -> None:
        found = row(compared("elections", [0, 1, 0, 1, 0, 1], [3, 4, 3, 5, 3, 4]))
        assert (found.word, found.method) == ("worse", "differences")
        assert found.difference == 3

    def test_where_all_were_zero_there_is_no_ratio(self) -> None:
        found = row(compared("elections", [0] * 6, [2, 3, 2, 3, 2, 4]))
        assert (found.word, found.ratio, found.low) == ("worse", None, None)
        assert found.difference_low is not None
        assert found.difference_low > 0

    def test_zero_on_both_sides_is_no_change(self) -> None:
        found = row(compared("elections", [0] * 5, [0] * 5))
        assert (found.word, found.difference) == ("no detectable change", 0)

    def test_negative_values_have_differences_too(self) -> None:
        found = row(compared("latency_p99_ms", [-1.0, -1.1, -0.9, -1.0], [5.0, 5.1, 4.9, 5.0]))
        assert (found.word, found.method, found.ratio) == ("worse", "differences", None)

    def test_a_share_is_compared_by_points(self) -> None:
        found = row(compared("availability", [1.0, 0.999, 1.0, 0.999, 1.0], [0.98, 0.981, 0.98, 0.979, 0.98]))
        assert (found.word, found.method) == ("worse", "differences")
        assert found.difference == pytest.approx(-0.02)

    def test_an_outage_of_the_very_same_length_in_each_of_few_runs_is_not_yet_proof(self) -> None:
        found = row(compared("elections", [1.0] * 5, [2.0] * 5))
        assert (found.word, found.p, found.needed) == ("too few runs to say", 2**-4, 6)
        assert row(compared("elections", [1.0] * 6, [2.0] * 6)).word == "worse"

    def test_a_machine_that_was_too_small_leaves_a_change_of_performance_unknown(self) -> None:
        def side(name: str, p99_ms: float) -> Runs:
            metrics = {"latency_p99_ms": p99_ms, "elections": 1.0, "host_lag_p99_ms": 60.0}
            return Runs(name, [stored(seed, metrics, too_small=True) for seed in range(1, 6)])

        comparison = compare_sides([side("a", 5.0), side("b", 50.0)])
        assert row(comparison, "latency_p99_ms").word == "unknown"
        assert row(comparison, "elections").word == "no detectable change"
        assert any("too small for 5 of 5 runs" in note for note in comparison.notes)

    def test_a_metric_that_this_version_does_not_know_is_shown_without_a_side(self) -> None:
        found = row(compared("made_up_ms", BASE, times(2)))
        assert (found.word, found.unit, found.better) == ("changed", "ms", "")

    @given(st.lists(st.tuples(st.floats(), st.floats()), min_size=1, max_size=6))
    def test_whatever_the_values_there_is_one_row_with_one_word(self, pairs: list[tuple[float, float]]) -> None:
        comparison = compared("latency_p99_ms", [a for a, _ in pairs], [b for _, b in pairs])
        found = row(comparison)
        assert (found.word in CHANGES) <= (found.p_holm is not None and found.p_holm <= 0.05)
        msgspec.json.encode(comparison.to_json())


class TestPairing:
    def test_sides_without_a_common_seed_are_not_paired_and_it_says_so(self) -> None:
        a = Runs("a", [stored(seed, {"latency_p99_ms": value}) for seed, value in enumerate(BASE, 1)])
        b = Runs("b", [stored(seed, {"latency_p99_ms": value}) for seed, value in enumerate(times(1.25), 100)])
        comparison = compare_sides([a, b])
        found = row(comparison)
        assert (found.word, found.pairs, found.runs_a, found.runs_b) == ("worse", 0, 8, 8)
        assert any("share no seed" in note for note in comparison.notes)

    def test_runs_without_a_partner_are_left_out_and_counted(self) -> None:
        a, b = side("a", "latency_p99_ms", BASE), side("b", "latency_p99_ms", times(1.25)[:5])
        comparison = compare_sides([a, b])
        assert row(comparison).pairs == 5
        assert any("a and b: 3 runs with no partner" in note for note in comparison.notes)

    def test_the_order_of_the_runs_does_not_matter(self) -> None:
        a, b = side("a", "latency_p99_ms", BASE), side("b", "latency_p99_ms", times(1.25))
        turned = Runs("b", list(b.runs)[::-1])
        assert row(compare_sides([a, b])).p == pytest.approx(row(compare_sides([a, turned])).p)

    def test_a_run_repeated_bit_for_bit_counts_once(self) -> None:
        a = Runs("a", [stored(1, {"latency_p99_ms": 5.0}, digest="x")] * 8)
        b = Runs("b", [stored(1, {"latency_p99_ms": 6.0}, digest="y")] * 8)
        comparison = compare_sides([a, b])
        assert row(comparison).word == "no noise estimate"
        assert sum("bit for bit" in note for note in comparison.notes) == 14

    def test_a_seed_that_was_run_several_times_in_real_time_counts_once(self) -> None:
        a, b = (Runs(name, [stored(1, {"latency_p99_ms": value}, digest=None, fabric="ray") for value in values])
                for name, values in (("a", BASE), ("b", times(1.25))))  # fmt: skip
        found = row(compare_sides([a, b]))
        assert (found.word, found.pairs, found.runs_a) == ("no noise estimate", 1, 8)

    @pytest.mark.parametrize("state", ["running", "cut off", "interrupted", "failed"])
    def test_a_run_that_did_not_end_is_left_out_and_a_side_of_such_is_refused(self, state: str) -> None:
        whole = side("a", "latency_p99_ms", BASE)
        part = Runs("b", [*side("b", "latency_p99_ms", BASE).runs, stored(9, {}, state=state)])
        assert any(f"is {state}" in note for note in compare_sides([whole, part]).notes)
        with pytest.raises(BadRequest, match=f"is {state}"):
            compare_sides([whole, Runs("b", [stored(1, {}, state=state)])])

    def test_several_sides_are_each_held_against_the_first(self) -> None:
        sides = [side(name, "latency_p99_ms", times(factor)) for name, factor in (("x", 1), ("y", 1.3), ("z", 0.7))]
        comparison = compare_sides(sides)
        assert [(one.of, one.word) for one in comparison.metrics] == [("b", "worse"), ("c", "better")]
        assert [one.letter for one in comparison.sides] == ["a", "b", "c"]

    def test_one_side_is_no_comparison(self) -> None:
        with pytest.raises(BadRequest, match="two designs"):
            compare_sides([side("a", "latency_p99_ms", BASE)])


class TestFamilies:
    def test_holms_correction_is_over_what_is_shown(self) -> None:
        luck = random.Random(3)
        names = ["latency_p99_ms", "latency_p50_ms", "throughput_ops_s", "elections", "retries"]

        def drawn(name: str) -> Runs:
            rows = [{metric: 100 * exp(luck.gauss(0, 0.1)) for metric in names} for _ in range(8)]
            return Runs(name, [stored(seed, metrics) for seed, metrics in enumerate(rows, 1)])

        a, b = drawn("a"), drawn("b")
        alone = row(compare_sides([a, b], metrics=["latency_p99_ms"]), "latency_p99_ms")
        among = {one.name: one for one in compare_sides([a, b], every=True).metrics}
        assert alone.p_holm == alone.p
        p_values = sorted(one.p or 0 for one in among.values())
        least = next(one for one in among.values() if one.p == p_values[0])
        assert least.p_holm == pytest.approx(min(1, 5 * p_values[0]))

    def test_what_is_not_shown_is_corrected_as_if_all_were_and_ten_times_as_strictly(self) -> None:
        both = [
            [{"latency_p99_ms": value, "retries": value} for value in values] for values in (BASE, times(1.05, 0.03))
        ]
        a, b = (Runs("", [stored(seed, metrics) for seed, metrics in enumerate(rows, 1)]) for rows in both)
        comparison = compare_sides([a, b], metrics=["latency_p99_ms"])
        shown, hidden = row(comparison, "latency_p99_ms"), row(comparison, "retries")
        assert (shown.shown, hidden.shown) == (True, False)
        assert shown.p_holm == shown.p
        assert hidden.p is not None
        assert hidden.p_holm == pytest.approx(10 * 2 * hidden.p)

    @pytest.mark.parametrize(("settings", "name"), [({"clients": 3}, "uptime"), ({"rate": 9.0}, "availability")])
    def test_of_clients_that_wait_for_answers_uptime_is_shown(self, settings: dict[str, float], name: str) -> None:
        """Their availability hides an outage."""
        workloads = (WorkloadPlan(called="register", name="register", settings=settings),)
        runs = [stored(1, {"availability": 0.99, "uptime": share}, workloads=workloads) for share in (0.5, 0.9)]
        comparison = compare_sides([Runs("a", runs[:1]), Runs("b", runs[1:])])
        assert [one.name for one in comparison.metrics if one.shown] == [name]

    def test_what_changed_stands_first(self) -> None:
        same, more = {"latency_p99_ms": BASE, "latency_p50_ms": BASE, "throughput_ops_s": BASE}, times(1.3)
        sides = [
            Runs(name, [stored(seed, {key: values[seed - 1] for key, values in given.items()}) for seed in range(1, 9)])
            for name, given in (("a", same), ("b", {**same, "latency_p50_ms": more, "throughput_ops_s": more}))
        ]
        words = [(one.name, one.word) for one in compare_sides(sides).metrics]
        assert words == [
            ("latency_p50_ms", "worse"),
            ("throughput_ops_s", "better"),
            ("latency_p99_ms", "no detectable change"),
        ]

    def test_a_metric_that_no_run_has_is_refused_with_what_comes_near(self) -> None:
        sides = [side(name, "latency_p99_ms", BASE) for name in "ab"]
        with pytest.raises(BadRequest, match="did you mean latency_p99_ms"):
            compare_sides(sides, metrics=["latency_p9_ms"])
