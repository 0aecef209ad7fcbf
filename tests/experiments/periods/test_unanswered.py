"""The time without answers in a period, of one run and of several seeds."""

import pytest
from msgspec.structs import replace
from support.stores.made_periods import Fault, Hit, Made, cells_of, failed, made, under_cut

from splitbrain.experiments.results.harms.runs import Run

CUT = [Fault("cut", 5, 10)]


def with_found(hit, found_ms):
    """The cell of the cut, if the search for harms has found these spans of the hit's outage."""
    run, evidence = made(CUT, [hit])
    harms = tuple(replace(run.impact.harms[0], spans_ms=(span_ms,)) for span_ms in found_ms)
    with_harms = Run(run.plan, replace(run.summary, impact=replace(run.impact, harms=harms)))
    return cells_of(Made(with_harms, evidence))["5-10 s: cut"]


@pytest.mark.parametrize(
    ("hits", "text"),
    [
        ([failed(5, 7)], "outage for 2 s (200 failed)"),
        ([failed(5, 10, who="eu")], "outage in eu for all 5 s (250 failed)"),
        ([failed(5, 7, who="eu write", error="timed-out")], "outage of writes in eu for 2 s (50 failed)"),
        ([Hit(5, 7, until_s=7)], "outage for 2 s (200 waited)"),
        ([failed(5, 6), Hit(6, 7, until_s=7)], "outage for 2 s (100 failed, 100 waited)"),
        ([failed(5, 6.9), Hit(6.9, 7, until_s=7)], "outage for 2 s (190 failed)"),
        ([failed(5, 6), failed(7, 9)], "outages for a total of 3 s, each up to 2 s (300 failed)"),
    ],
)
def test_the_forms_of_a_time_without_answers(hits, text):
    assert under_cut(hits) == text


@pytest.mark.parametrize(("end_s", "is_stated"), [(6.28, False), (6.32, True)])
def test_it_is_stated_from_300_ms_on(end_s, is_stated):
    assert ("outage" in under_cut([failed(6, end_s)])) == is_stated


def test_an_outage_whose_users_fall_idle_keeps_its_last_request():
    hits = [failed(6, 9, who="eu", wait_ms=1_000), Hit(9, 9.6, who="eu", is_unsent=True)]
    assert under_cut(hits) == "outage in eu for 3 s (150 failed)"


def test_waits_far_beyond_the_time_without_answers_are_stated():
    assert under_cut([Hit(5, 6, until_s=8), Hit(5, 6, until_s=6, every=5)]).startswith(
        "outage for 1 s (100 waited up to 3 s)"
    )


@pytest.mark.parametrize("found_ms", [[], [(6_000, 6_900)], [(6_000, 7_000), (7_100, 8_000)]])
def test_a_clear_gap_is_stated_whole_if_the_search_for_harms_has_missed_or_divided_it(found_ms):
    assert with_found(failed(6, 8, who="eu"), found_ms) == "outage in eu for 2 s (100 failed)"


def test_two_times_with_no_answer_between_them_are_one():
    found_ms = [(6_000, 6_400), (6_500, 6_900)]
    assert with_found(Hit(6, 6.9, until_s=6.9), found_ms) == "outage for 0.9 s (90 waited)"


def test_what_began_earlier_is_never_added_to_a_new_time():
    cells = cells_of(made(CUT, [failed(5, 11), failed(14, 16)]))
    expected = "outage for 1 s more, 6 s in all (100 failed); outage for 2 s (200 failed)"
    assert cells["10-20 s: healed"] == expected


def test_a_time_that_goes_on_says_so_far():
    cells = cells_of(made([Fault("cut", 5), Fault("kill", 8, 12)], [failed(5, 20)]))
    assert cells["8-12 s: cut + kill"] == "outage for 4 s more, 7 s so far (400 failed)"
    assert cells["12-20 s: only cut"] == "outage for 8 s more, 15 s in all, to the end (800 failed)"


def test_a_time_that_ends_in_a_later_repetition_does_not_go_on():
    cells = cells_of(made([Fault("cut", 5, 6), Fault("cut", 8, 9)], [failed(5, 10)]))
    assert cells["6-8, 9-20 s: healed"] == "outage for 3 s more, 5 s in all (200 + 100 failed)"


def test_one_outage_and_several_of_the_same_total_are_stated_apart():
    """The outage in eu begins a little before the period, and no other cell states that part."""
    hits = [failed(4.88, 7, who="eu"), failed(5, 6, who="us"), failed(8.6, 9.6, who="us")]
    assert under_cut(hits).split("; ") == [
        "outage in eu for 2.1 s (100 failed)",
        "outages in us for a total of 2 s, each up to 1 s (100 failed)",
    ]


@pytest.mark.parametrize(("end_s", "is_stated"), [(10.12, False), (10.2, True)])
def test_a_part_that_reaches_less_than_150_ms_into_a_period_is_only_counted(end_s, is_stated):
    assert ("outage" in cells_of(made(CUT, [failed(5, end_s)]))["10-20 s: healed"]) == is_stated


@pytest.mark.parametrize(
    ("us_end_s", "text"),
    [
        (8.68, "outage for 3.7 to 4 s (384 failed)"),
        (8.4, "outage in eu for 4 s (200 failed); outage in us for 3.4 s (170 failed)"),
        (7, "outage in eu for 4 s (200 failed); outage in us for 2 s (100 failed)"),
    ],
)
def test_groups_share_a_phrase_if_their_times_differ_by_a_tenth_at_most(us_end_s, text):
    assert under_cut([failed(5, 9, who="eu"), failed(5, us_end_s, who="us")]) == text


@pytest.mark.parametrize(
    ("ends_s", "text"),
    [
        ((6.6, 7, 7.4), "outage for 2 s (200 failed)"),
        ((7, 7.4, None), "outage for 2 s (200 failed)"),
        ((7, None, None), "in 1 of 3 runs, outage for 2 s (200 failed)"),
        ((6, None, 7, None), "in 2 of 4 runs, at worst outage for 2 s (200 failed)"),
        ((6, 9, 6), "outage for 1 s (100 failed); in the worst run, outage for 4 s (400 failed)"),
        ((7, None, 8, 6, None), "outage for 1 s (100 failed); in the worst run, outage for 3 s (300 failed)"),
    ],
)
def test_seeds_have_the_median_of_all_and_a_far_worse_one(ends_s, text):
    assert under_cut(*([failed(5, end_s)] if end_s else [] for end_s in ends_s)) == text


@pytest.mark.parametrize(("end_s", "is_far_worse"), [(6.75, False), (6.85, True)])
def test_a_far_worse_seed_waits_half_as_long_again_and_300_ms_more(end_s, is_far_worse):
    text = under_cut(*([Hit(5, until_s, until_s=until_s)] for until_s in (6, end_s, 6)))
    assert ("in the worst run" in text) == is_far_worse


def test_seeds_may_hit_other_regions():
    by_seed = [failed(5, 7, who="eu")], [failed(5, 7.4, who="us")]
    assert under_cut(*by_seed) == "outage in eu or us for 2.2 s (110 failed)"
    assert under_cut(*by_seed, [], []) == "in 2 of 4 runs, at worst outage in us for 2.4 s (120 failed)"


def test_a_seed_whose_failures_take_another_form_does_not_seem_unharmed():
    assert under_cut([failed(6, 6.1)], [failed(6, 6.1)], [failed(6, 6.4)]) == (
        "10 failed; in 1 of 3 runs, outage for 0.4 s (40 failed)"
    )


def test_what_few_seeds_have_is_stated_beside_what_most_have():
    usual = [failed(5, 9, who="eu")]
    assert under_cut(usual, usual, [*usual, failed(5, 5.4, who="us")]) == (
        "outage in eu for 4 s (200 failed); in 1 of 3 runs, outage in us for 0.4 s (20 failed)"
    )


def test_users_with_the_same_median_share_a_phrase_though_a_seed_spares_some():
    assert under_cut([failed(5, 7, who="eu")], [failed(5, 7)], [failed(5, 7)]) == "outage for 2 s (200 failed)"


def test_several_times_that_began_earlier_have_their_longest():
    cells = cells_of(made([Fault("cut", 5, 7), Fault("cut", 10, 12)], [failed(5, 8), failed(10, 14)]))
    expected = "outages for a total of 3 s more, each up to 4 s (100 + 200 failed)"
    assert cells["7-10, 12-20 s: healed"] == expected
