"""The failed, refused, stale and slow requests of a period."""

import pytest
from support.stores.made_periods import Fault, Hit, cells_of, failed, made, stale, taking, under_cut

from splitbrain.experiments.results.harms.chance import Tally, is_beyond_chance
from splitbrain.experiments.results.periods import marks

SHOP = frozenset(["shop"])


@pytest.mark.costly
@pytest.mark.parametrize(
    ("hit", "text"),
    [
        (failed(5, 10, every=3), "34% of requests fail for 5 s (168)"),
        (failed(5, 10, every=5, who="eu"), "20% of requests in eu fail for 5 s (50)"),
        (failed(5, 10, every=5, who="write"), "20% of writes fail for 5 s (50); error: connection-reset"),
        (failed(6, 6.04), "4 failed"),
        (Hit(5, 10, "refused", every=3), "34% of requests refused for 5 s (168): circuit open"),
        (Hit(5, 10, "refused"), "all requests refused for 5 s (500): circuit open"),
        (stale(5, 10, every=5), "20% of reads stale for 5 s (50)"),
        (stale(6, 6.08), "4 of 250 reads stale"),
        (taking(100, 5, 10, every=3), "34% of requests take 100 ms"),
        (taking(100, 6, 6.08), "8 slow, up to 100 ms"),
    ],
)
def test_the_forms_of_a_share(hit, text):
    assert under_cut([hit]) == text


def test_a_share_has_the_time_from_its_first_request_to_its_last():
    assert under_cut([stale(6, 8)]) == "all reads stale for 2 s (100)"
    assert under_cut([taking(100, 6, 7)]) == "for 1 s, all requests take 100 ms"


@pytest.mark.parametrize(
    ("again_s", "text"),
    [(7.6, "88% of reads stale for 5 s (220)"), (9, "all reads stale for a total of 3 s (150)")],
)
def test_a_share_s_time_leaves_out_a_quiet_second_between_its_bursts(again_s, text):
    assert under_cut([stale(5, 7), stale(again_s, 10)]) == text


def test_a_pause_that_chance_explains_does_not_divide_a_small_share():
    hits = [stale(5, 7, "eu", every=12), stale(9, 10, "eu", every=12)]
    assert under_cut(hits) == "6% of reads in eu stale for 5 s (8)"


@pytest.mark.parametrize(("end_s", "text"), [(9, "4 failed"), (10, "4% of reads in eu fail for 5 s (5)")])
def test_a_share_needs_five_requests(end_s, text):
    assert under_cut([failed(5, end_s, who="eu read", every=25, error="timed-out")]) == text


def test_an_end_is_not_quiet_if_the_share_would_have_hit_fewer_than_three_requests_in_it():
    assert under_cut([stale(5.4, 10, every=25)]) == "4% of reads stale for 5 s (10)"


@pytest.mark.parametrize(
    ("hit", "text"),
    [
        (failed(6, 6.12), "12 failed"),
        (stale(6, 6.12), "6 of 250 reads stale"),
        (taking(100, 6, 6.12), "12 slow, up to"),
    ],
)
def test_the_requests_of_one_moment_are_only_counted(hit, text):
    assert under_cut([hit]).startswith(text)


@pytest.mark.parametrize(
    ("us_every", "text"),
    [
        (3, "42% of reads stale for 5 s (105)"),
        (5, "50% of reads in eu stale for 5 s (63); 20% of reads in us stale for 5 s (25)"),
    ],
)
def test_regions_are_apart_if_their_shares_differ_twofold(us_every, text):
    assert under_cut([stale(5, 10, "eu", every=2), stale(5, 10, "us", every=us_every)]) == text


@pytest.mark.parametrize("outage", [failed(5, 7), Hit(5, 7, until_s=7)], ids=["failed", "waited"])
def test_a_share_beside_a_time_without_answers_is_of_the_other_requests_and_their_time(outage):
    assert under_cut([outage, failed(7.04, 10, every=3)]).endswith("; 34% of other requests fail for 3 s (100)")


def test_a_few_failures_beside_those_of_a_time_without_answers_are_more():
    assert under_cut([failed(5, 7), failed(9, 9.04)]).endswith("(200 failed); 4 more failed")


def test_the_failures_of_a_closed_loop_are_only_counted():
    assert under_cut([failed(5, 10, every=25)], closed_loops=SHOP) == "20 failed"


@pytest.mark.parametrize(
    ("every", "text"), [(8, "stale reads as without faults"), (4, "26% of reads stale for 5 s (64)")]
)
def test_a_share_within_chance_of_the_usual_one_is_as_usual(every, text):
    assert under_cut([stale(0, 5, every=10), stale(5, 10, every=every)]) == text


@pytest.mark.parametrize(("end_s", "is_to_the_end"), [(14, False), (20, True)])
def test_a_share_lasts_to_the_end_only_if_it_does_not_fall_back_to_the_usual(end_s, is_to_the_end):
    cells = cells_of(made([Fault("cut", 5, 10)], [stale(0, 20, every=5), stale(5, end_s)]))
    assert ("to the end" in cells["10-20 s: healed"]) == is_to_the_end


def test_a_share_is_not_as_usual_if_it_has_moved_to_another_region():
    assert (
        under_cut([stale(0, 5, "eu", every=5), stale(5, 10, "us", every=5)]) == "20% of reads in us stale for 5 s (25)"
    )


def test_a_single_failure_is_not_as_usual_if_none_is_usual():
    assert under_cut([failed(6, 6.01)]).startswith("1 failed")


@pytest.mark.parametrize(("hits", "is_beyond"), [(19, False), (21, True)])
def test_shares_differ_beyond_two_standard_errors(hits, is_beyond):
    assert is_beyond_chance(Tally(hits, 100), Tally(10, 100)) == is_beyond


@pytest.mark.parametrize(("wait_ms", "is_slow"), [(8.9, False), (9, True)])
def test_a_slow_answer_takes_twice_the_median_and_1_ms_more(wait_ms, is_slow):
    assert (under_cut([taking(wait_ms, 5, 10, every=5)]) != "no impact") == is_slow


@pytest.mark.parametrize(("wait_ms", "is_slow"), [(29, False), (30, True)])
def test_a_slow_answer_takes_half_as_long_again_as_the_usual_p99(wait_ms, is_slow):
    assert (under_cut([taking(20, 0, 5, every=20), taking(wait_ms, 5, 10, every=5)]) != "no impact") == is_slow


@pytest.mark.parametrize(("wait_ms", "text"), [(99, "no impact"), (100, "1 read slow, up to 100 ms")])
def test_a_single_slow_answer_is_stated_from_100_ms_on(wait_ms, text):
    assert under_cut([taking(wait_ms, 6, 6.01)]) == text


@pytest.mark.parametrize(("times", "counts"), [(2, "(10 + 10)"), (5, "(50)")])
def test_up_to_four_repetitions_have_their_own_counts(times, counts):
    begins_s = range(2, 2 + 3 * times, 3)
    run = made(
        [Fault("cut", at_s, at_s + 1) for at_s in begins_s], [stale(at_s, at_s + 1, every=5) for at_s in begins_s]
    )
    assert f"20% of reads stale for a total of {times} s {counts}" in cells_of(run).values()


@pytest.mark.parametrize(
    ("everies", "text"),
    [
        ((4, 25, 5), "20% of reads stale for 5 s (50)"),
        ((1, 25, 5), "20% of reads stale for 5 s (50); in the worst run, all reads stale for 5 s (250)"),
        ((4, None, 5), "20% of reads stale for 5 s (50)"),
        ((None, 5, None), "in 1 of 3 runs, 20% of reads stale for 5 s (50)"),
        ((25, None, 5, None), "in 2 of 4 runs, at worst 20% of reads stale for 5 s (50)"),
    ],
)
def test_seeds_have_the_median_share_of_all_and_a_far_worse_one(everies, text):
    assert under_cut(*([stale(5, 10, every=every)] if every else [] for every in everies)) == text


@pytest.mark.parametrize(("end_s", "text"), [(6.1, "4 failed"), (6.11, "4 failed; in the worst run, 11 failed")])
def test_a_far_worse_seed_has_half_as_many_requests_again_and_five_more(end_s, text):
    assert under_cut([failed(6, 6.04)], [failed(6, end_s)], [failed(6, 6.04)]) == text


def test_slow_reads_and_writes_that_differ_have_the_range_of_their_medians():
    hits = [taking(70, 5, 10, every=5, who="read"), taking(140, 5, 10, every=5, who="write")]
    assert under_cut(hits).endswith("% of requests take 70 to 140 ms")


def test_a_seed_with_too_few_requests_for_a_time_does_not_lengthen_that_of_the_others():
    many, few = [taking(220, 5, 5.4)], [taking(220, 5, 5.02)]
    assert under_cut(many, few, many) == "for 0.4 s, all requests take 220 ms"


def test_each_region_has_its_own_median_and_its_own_worst_seed():
    by_seed = [stale(5, 10, "eu", every=2)], [stale(5, 10, "us", every=8)], [stale(5, 10, every=25)]
    assert under_cut(*by_seed).split("; ") == [
        "4% of reads in eu stale for 5 s (5)",
        "4% of reads in us stale for 5 s (5)",
        "in the worst run, 50% of reads in eu stale for 5 s (63)",
        "in the worst run, 13% of reads in us stale for 5 s (16)",
    ]


def test_failures_are_more_than_those_of_an_outage_in_the_same_seed():
    assert under_cut([failed(6, 8), failed(9, 9.1)], []).endswith("; in 1 of 2 runs, 10 more failed")


def test_a_range_of_medians_is_followed_by_a_longer_wait():
    hits = [taking(70, 5, 10, every=5, who="read"), taking(140, 5, 10, every=5, who="write"), taking(160, 7, 7.01)]
    assert under_cut(hits).endswith("% of requests take 70 to 140 ms (up to 160 ms)")


def test_a_share_names_no_users_who_had_no_such_requests(monkeypatch):
    """As those of a region whose requests all failed, in a share of slow answers."""
    tallies = {"eu": Tally(80, 100), "us": Tally(0, 100), "ap": Tally(0, 0)}
    monkeypatch.setattr(marks, "tally_of", lambda _, part: tallies[min(part)])
    parts = [frozenset([region]) for region in ("eu", "ap", "us")]
    assert list(marks.alike_sets([], parts)) == [{"eu"}]
