"""The latencies that a period states."""

import pytest
from support.stores.made_periods import Fault, Hit, cells_of, made, taking, under_cut


@pytest.mark.parametrize(
    ("usual_ms", "wait_ms", "text"),
    [
        (40, 49, "no impact"),
        (40, 50, "latency 50 ms"),
        (40, 32, "latency 32 ms"),
        (2, 2.9, "no impact"),
        (2, 3, "latency 3 ms"),
    ],
)
def test_a_latency_is_stated_from_a_quarter_and_1_ms_on(usual_ms, wait_ms, text):
    assert under_cut([taking(usual_ms, 0, 20), taking(wait_ms, 4.96, 10)]) == text


@pytest.mark.parametrize(("answers", "is_stated"), [(9, False), (10, True)])
def test_a_latency_is_stated_over_ten_answers_or_more(answers, is_stated):
    hits = [taking(6, 5, 10, who="write"), Hit(5 + 0.02 * answers, 10, who="write", is_unsent=True)]
    assert (under_cut(hits) == "writes take 6 ms") == is_stated


@pytest.mark.parametrize(
    ("hits", "text"),
    [
        ([taking(30, 5, 10, who="write")], "writes take 30 ms"),
        ([taking(30, 5, 10, who="eu")], "latency: us 4 ms, eu 30 ms"),
        ([taking(30, 5, 10, who="write"), taking(10, 5, 10, who="read")], "reads take 10 ms; writes take 30 ms"),
    ],
)
def test_calls_are_apart_if_they_differ_and_all_regions_are_listed_if_one_is(hits, text):
    assert under_cut(hits) == text


def test_a_median_does_not_stand_for_answers_of_which_a_third_came_as_usual():
    assert under_cut([taking(30, 5, 10), taking(4, 5, 10, every=3)]) == "66% of requests take 30 ms"


def test_answers_are_slow_against_the_stated_median():
    assert under_cut([taking(10, 5, 10), taking(35, 5, 10, every=3)]) == "latency 10 ms; 34% of requests take 35 ms"


def test_a_median_that_jumps_between_two_usual_values_is_not_stated():
    assert under_cut([taking(7, 0, 5, every=2), taking(4, 0, 0.2), taking(7, 5, 10, every=2)]) == "no impact"


def test_the_answers_that_waited_out_a_time_without_any_are_left_out():
    assert under_cut([Hit(5, 9, until_s=9)]) == "outage for 4 s (400 waited)"


def test_without_a_usual_time_each_cell_has_its_latency():
    cells = cells_of(made([Fault("cut", 0, 10)]))
    assert cells == {"0-10 s: cut": "latency 4 ms", "10-20 s: healed": "latency 4 ms"}


def test_the_waits_of_a_bucketed_run_are_approximate():
    assert under_cut([taking(30, 5, 10)], step_ns=2_000_000) == "latency about 30 ms"


@pytest.mark.parametrize(
    ("waits_ms", "text"),
    [
        ((10, 4, 22, 20), "latency 15 ms"),
        ((40, 60, 40), "latency 40 ms"),
        ((40, 61, 40), "latency 40 ms; in the worst run, latency 61 ms"),
        ((4, 30, 4), "in 1 of 3 runs, latency 30 ms"),
        ((4, 30, 4, 20), "in 2 of 4 runs, at worst latency 30 ms"),
    ],
)
def test_seeds_have_the_median_of_all_and_a_far_worse_one(waits_ms, text):
    assert under_cut(*([taking(wait_ms, 5, 10)] for wait_ms in waits_ms)) == text


@pytest.mark.parametrize(
    ("hit", "text"),
    [
        (taking(6, 10, 20), "latency 6 ms, to the end"),
        (taking(6, 10, 17), "latency 6 ms"),
        (taking(2, 10, 20), "latency 2 ms"),
        (taking(90, 10, 20, every=3), "34% of requests take 90 ms, to the end"),
    ],
)
def test_slowness_lasts_to_the_end_unless_it_has_ended_or_is_a_gain(hit, text):
    assert cells_of(made([Fault("cut", 10)], [hit]))["10-20 s: cut"] == text


def test_a_latency_lasts_to_the_end_also_if_each_seed_slows_other_users():
    slowed = "eu read", "us read", "eu write", "us write"
    seeds = [made([Fault("cut", 10)], [taking(6, 10, 20, who=who)]) for who in slowed]
    assert "to the end" in cells_of(seeds)["10-20 s: cut"]


@pytest.mark.parametrize(("last_s", "is_to_the_end"), [(20, True), (16, False)])
def test_the_slow_answers_of_a_repeating_step_last_to_the_end_if_the_run_ends_in_them(last_s, is_to_the_end):
    run = made([Fault("cut", 5, 10), Fault("cut", 15)], [taking(90, 5, 10, every=3), taking(90, 15, last_s, every=3)])
    assert cells_of(run)["5-10, 15-20 s: cut"].endswith("to the end") == is_to_the_end
