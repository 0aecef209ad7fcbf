"""The numbers that a sentence takes from the whole runs of two sides."""

import pytest
from msgspec.structs import replace
from support.stores import made_harms
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.contrasts import failover_times
from splitbrain.experiments.compare.answer.finding import Finding, Quote
from splitbrain.experiments.compare.answer.quotes import _quote, _shows_finding
from splitbrain.experiments.compare.users.measures import ANSWERED, DOWNTIME, FAILED, MEDIAN, REFUSED, SERVED, TAIL
from splitbrain.experiments.compare.users.user_changes import Certainty
from splitbrain.experiments.results.store.harms import VERSION, Impact
from splitbrain.experiments.results.store.timeline import UserGroup

USERS = tuple(UserGroup(region, "register", "read") for region in ("eu", "us"))
OUTAGE = "no_answers_ms"
NEVER_BACK = {f"outage_is_bound[region={region},op=read]": 1 for region in ("eu", "us")}


def measured(*, eu_s=0, us_s=0, failed=0, refused=0):
    """The metrics of a run of 1,000 requests, with each region's time without answers."""
    return {
        "operations": 990,
        "unsent": 10,
        "failed": failed,
        "refused_share": refused / 1_000,
        OUTAGE: 1_000 * max(eu_s, us_s),
        f"{OUTAGE}[region=eu,op=read]": 1_000 * eu_s,
        f"{OUTAGE}[region=us,op=read]": 1_000 * us_s,
    }


def down(seconds):
    """A run in which all users have an outage, and 50 requests fail in each of its seconds."""
    return measured(eu_s=seconds, us_s=seconds, failed=round(50 * seconds))


def down_in_eu(seconds):
    return measured(eu_s=seconds, failed=25 * seconds)


def finding(measure, word="worse"):
    return Finding(word, Certainty.SURE, "users", measure.name, measure.title, {}, (1, 2), measure=measure)


def side_of(name, runs, p50_ms):
    impact = Impact(users=USERS, version=VERSION)
    with_median = (metrics | {MEDIAN.metric: p50_ms} for metrics in runs)
    return Runs(name, [stored(seed, metrics, impact=impact) for seed, metrics in enumerate(with_median, 1)])


def quote(measure, baseline, side, *, word="worse", **fields):
    """The quote for a finding on two sides with these runs. The side's median latency is 9 ms, not 5 ms."""
    sides = [side_of("old", baseline, p50_ms=5), side_of("new", side, p50_ms=9)]
    comparison = compare_sides(sides, metrics=[MEDIAN.metric], with_shift=False)
    return _quote(comparison, comparison, "b", finding(measure, word)._replace(**fields))


def clause(measure, baseline, side, **options):
    found = quote(measure, [baseline], [side], **options)
    return found and found.clause


@pytest.mark.parametrize(
    ("baseline", "side", "expected"),
    [
        (measured(), down(3), "has a total outage of 3 s, not 0 s"),
        (down(2), down(3), "has a total outage of 3 s, not 2 s"),
        (down_in_eu(2), down_in_eu(3), "has a total outage of 3 s in eu, not 2 s"),
        (down(2), down(3) | NEVER_BACK, "has a total outage of at least 3 s, not 2 s"),
        (measured(), measured(eu_s=3, us_s=2.5), "has a total outage of 3 s, not 0 s"),
        (measured(), measured(eu_s=3, us_s=2), "has a total outage of 3 s in eu, not 0 s"),
        (down_in_eu(2), down(3), "has a total outage of 3 s in us, not 0 s"),
        (measured(eu_s=8, us_s=1), measured(eu_s=9, us_s=4), "has a total outage of 4 s in us, not 1 s"),
        (measured(failed=50), down(3), "has a total outage of 3 s, not 0 s"),
        pytest.param(measured(failed=200), down(3), None, id="the baseline fails more at random"),
        pytest.param(down(3), down(3), None, id="as long"),
        pytest.param(down(3), down(2), None, id="against the finding"),
    ],
)
def test_the_time_without_answers_is_quoted_for_the_users_for_whom_it_changed_most(baseline, side, expected):
    assert clause(DOWNTIME, baseline, side) == expected


def test_a_side_without_an_outage_has_a_number_too():
    assert clause(SERVED, down_in_eu(3), measured(), word="better") == "has a total outage of 0 s in eu, not 3 s"


def test_each_direction_has_its_own_users():
    baseline, side = measured(eu_s=6, us_s=1), measured(eu_s=2, us_s=3)
    assert clause(DOWNTIME, baseline, side) == "has a total outage of 3 s in us, not 1 s"
    assert clause(DOWNTIME, baseline, side, word="better") == "has a total outage of 2 s in eu, not 6 s"


def test_the_time_without_answers_needs_a_row_of_its_own():
    found = quote(DOWNTIME, [measured()], [down(2.9)])
    assert (found.title, found.baseline_text, found.side_text) == ("total outage", "0 s", "2.9 s")
    assert not found.is_in_table


@pytest.mark.parametrize("lengths_s", [(8, 2, 3), (8, 2, 1, 4)])
def test_outages_and_counts_are_medians_over_the_seeds(lengths_s):
    side = list(map(down, lengths_s))
    assert quote(DOWNTIME, [measured()], side).clause == "has a total outage of 3 s, not 0 s"
    assert quote(FAILED, [measured()], side).clause == "fails 150 requests, not 0"


def test_a_run_without_an_outage_counts_as_0():
    assert quote(DOWNTIME, [measured()], [down(3), down(4), measured()]).clause == "has a total outage of 3 s, not 0 s"


def test_an_outage_of_other_users_in_each_run_is_quoted_by_its_requests():
    side = [down_in_eu(4), measured(us_s=4, failed=100), measured(failed=100)]
    assert quote(DOWNTIME, [measured()], side).clause == "fails 100 requests, not 0"


@pytest.mark.parametrize(
    ("measure", "expected"),
    [
        (FAILED, "fails 100 requests, not 0"),
        (ANSWERED, "fails 100 requests, not 0"),
        (REFUSED, "refuses 20 requests, not 0"),
        (TAIL, None),
    ],
)
def test_each_share_is_quoted_by_its_own_kind_of_request(measure, expected):
    assert clause(measure, measured(), measured(failed=100, refused=20)) == expected


@pytest.mark.parametrize("measure", [DOWNTIME, ANSWERED])
def test_refusals_are_quoted_if_the_failures_are_equal(measure):
    assert clause(measure, measured(failed=50), measured(failed=50, refused=20)) == "refuses 20 requests, not 0"


@pytest.mark.parametrize(("failed", "expected"), [(4, None), (5, "fails 5 requests, not 0")])
def test_counts_must_differ_by_more_than_a_few(failed, expected):
    assert clause(FAILED, measured(), measured(failed=failed)) == expected


def test_counts_of_whole_runs_need_a_row_of_their_own():
    found = quote(FAILED, [measured()], [measured(failed=50)])
    assert (found.title, found.baseline_text, found.side_text) == ("failed requests", "0", "50")
    assert not found.is_in_table


def test_medians_are_not_quoted_for_a_change_in_a_few_runs():
    assert clause(FAILED, measured(), measured(failed=50), in_runs="in 2 of 5 runs") is None


def test_the_median_of_all_users_never_stands_for_that_of_a_group():
    assert clause(MEDIAN, measured(), measured(), has_others=True) is None


def test_whole_runs_are_not_quoted_if_only_a_part_of_them_was_compared():
    assert clause(FAILED, measured(), measured(failed=50), is_cut=True) is None


def test_nothing_is_quoted_if_a_run_did_not_measure_its_requests():
    assert quote(DOWNTIME, [measured()], [down(3), {}]) is None


@pytest.mark.parametrize(
    ("outages", "expected"),
    [
        ([made_harms.failover(3)], ("time to a new leader", 2_000, 3_000)),
        ([replace(made_harms.failover(3), service="other")], None),
        ([replace(made_harms.failover(3), is_failover=False)], None),
        ([], None),
    ],
)
def test_failovers_are_compared_if_the_same_service_had_one_on_both_sides(outages, expected):
    found = failover_times([made_harms.run(made_harms.failover(2))], [made_harms.run(*outages)])
    assert (found and (found.title, found.baseline_harm, found.side_harm)) == expected


@pytest.mark.parametrize(
    ("word", "harms", "shows"),
    [
        ("worse", (10, 13), True),
        ("worse", (10, 12), False),
        ("worse", (13, 10), False),
        ("better", (13, 10), True),
        ("better", (12, 10), False),
    ],
)
def test_figures_show_a_finding_if_they_are_a_fifth_apart_in_its_direction(word, harms, shows):
    assert _shows_finding(Quote("", "", *map(str, harms), *harms), finding(FAILED, word)) is shows
