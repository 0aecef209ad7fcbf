"""The numbers that a sentence takes from the whole runs of two sides. All times are in seconds."""

from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from msgspec.structs import replace
from support.stores import made_harms
from support.stores.compared_runs import compared, stored
from support.stores.made_evidence import BOTH, END_S, EU, USERS, Hit, Step, made, outage, span

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.contrasts import failover_times, median_latencies
from splitbrain.experiments.compare.answer.finding import Finding, Quote
from splitbrain.experiments.compare.answer.quotes import _quote, _shows_finding
from splitbrain.experiments.compare.users.measures import ANSWERED, DOWNTIME, FAILED, MEDIAN, REFUSED, SERVED, TAIL
from splitbrain.experiments.compare.users.user_changes import Certainty
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.measure.users.constants import REFUSED as REFUSAL
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.harms.evidence.evidence import Planned
from splitbrain.experiments.results.harms.evidence.file import write_evidence
from splitbrain.experiments.results.store.harms import VERSION

FAULT = Step(10, 20)
REFUSALS = Hit(15, 17, "refused", every=5)


def counted(*hits, steps=(FAULT,), **facts):
    """The evidence and the impact of a run with 50 requests a second, of which these hits harm some."""
    errors = ("", "unavailable", f"{REFUSAL}busy")
    evidence = made(steps, [hit for hit in hits if hit is not REFUSALS], errors=errors, **facts)
    if REFUSALS in hits:
        during = evidence.requests.of(BOTH, span(REFUSALS.begin_s, REFUSALS.end_s))
        evidence.requests.errors[during[:: REFUSALS.every]] = len(errors) - 1
    outages = []
    for hit in hits:
        if hit.slot == "failed" and hit.every == 1:
            who = tuple(USERS[index] for index in hit.users)
            outages.append(made_harms.harm(who=who, is_total=True, spans_ms=((hit.begin_s * 1e3, hit.end_s * 1e3),)))
    return evidence, replace(made_harms.run(*outages).impact, version=VERSION)


def finding(measure, word="worse"):
    return Finding(word, Certainty.SURE, "users", measure.name, measure.title, {}, (1, 2), measure=measure)


def written(folder, runs, p50_ms):
    """A side whose requests are in this folder. A run without evidence has lost them."""
    stored_runs = []
    for seed, (evidence, impact) in enumerate(runs, 1):
        of_run = folder / str(seed)
        of_run.mkdir(parents=True)
        if evidence:
            write_evidence(of_run, evidence)
        stored_runs.append(stored(seed, {MEDIAN.metric: p50_ms}, dir=str(of_run), impact=impact))
    return Runs(folder.name, stored_runs)


def quote(measure, baseline, side, *, word="worse", **fields):
    """The quote for a finding on two sides with these runs. The side's median latency is 9 ms, not 5 ms."""
    with TemporaryDirectory() as folder:
        sides = [written(Path(folder, "old"), baseline, p50_ms=5), written(Path(folder, "new"), side, p50_ms=9)]
        comparison = compare_sides(sides, metrics=[MEDIAN.metric], with_shift=False)
        return _quote(comparison, comparison, "b", finding(measure, word)._replace(**fields))


def clause(measure, baseline_hits, side_hits, **options):
    found = quote(measure, [counted(*baseline_hits)], [counted(*side_hits)], **options)
    return found and found.clause


@pytest.mark.parametrize(
    ("baseline", "side", "expected"),
    [
        ([], [outage(10, 13)], "gives no answers for 3 s, not 0 s"),
        ([outage(10, 12)], [outage(10, 13)], "gives no answers for 3 s, not 2 s"),
        ([outage(10, 12, users=EU)], [outage(10, 13, users=EU)], "gives no answers in eu for 3 s, not 2 s"),
        ([outage(10, 12)], [outage(27, END_S)], "gives no answers for at least 3 s, not 2 s"),
        pytest.param(
            [outage(10, 12)],
            [outage(10, 11), outage(13, 17), outage(22, 25)],
            "gives no answers for 4 s, not 2 s",
            id="the longest",
        ),
        pytest.param([outage(10, 12)], [outage(17, 22)], "gives no answers for 5 s, not 2 s", id="over two periods"),
        pytest.param([outage(10, 12, users=EU)], [outage(10, 13)], "fails 150 requests, not 50", id="other users"),
        pytest.param([Hit(10, 13)], [outage(10, 13)], "fails 150 requests, not 50", id="both are harmed"),
        pytest.param([outage(21, 24)], [outage(10, 13)], None, id="only at another time"),
        pytest.param([outage(10, 13)], [outage(10, 12)], None, id="against the finding"),
    ],
)
def test_the_longest_outages_are_compared_for_the_same_users_or_against_no_harm(baseline, side, expected):
    assert clause(DOWNTIME, baseline, side) == expected


def test_a_side_without_an_outage_has_a_number_too():
    assert clause(SERVED, [outage(10, 13, users=EU)], [], word="better") == "has 0 s without answers in eu, not 3 s"


def test_an_outage_that_nearly_fills_its_period_is_quoted_as_it_was_measured():
    found = quote(DOWNTIME, [counted()], [counted(outage(10.1, 13), steps=[Step(10, 13)])])
    assert (found.baseline_text, found.side_text) == ("none", "2.9 s")


def test_of_several_outages_the_longest_is_quoted():
    faults = (FaultSpan("kill", 1, span(10, 12)), FaultSpan("kill", 2, span(20, 22)))
    planned = {fault.label: Planned("0", fault.span.begin_ns) for fault in faults}
    side = counted(outage(11, 14), outage(20, 24), faults=faults, planned=planned)
    found = quote(DOWNTIME, [counted()], [side])
    assert (found.title, found.side_text, found.is_in_table) == ("longest without answers", "4 s", False)


def test_outages_and_counts_are_medians_over_the_seeds():
    side = [counted(outage(10, end_s)) for end_s in (18, 12, 13)]
    assert quote(DOWNTIME, [counted()], side).clause == "gives no answers for 3 s, not 0 s"
    assert quote(FAILED, [counted()], side).clause == "fails 150 requests, not 0"


def test_the_median_of_an_even_number_of_seeds_lies_between_the_middle_two():
    side = [counted(outage(10, end_s)) for end_s in (18, 12, 11, 14)]
    assert quote(DOWNTIME, [counted()], side).clause == "gives no answers for 3 s, not 0 s"
    assert quote(FAILED, [counted()], side).clause == "fails 150 requests, not 0"


@pytest.mark.parametrize("steps", [[FAULT], []], ids=["with the period", "without it"])
def test_an_outage_of_only_some_runs_is_quoted_by_its_requests(steps):
    side = [counted(outage(10, 13)), counted(outage(10, 14)), counted(steps=steps)]
    assert quote(DOWNTIME, [counted()], side).clause == "fails 150 requests, not 0"


@pytest.mark.parametrize(
    ("measure", "expected"),
    [
        (FAILED, "fails 100 requests, not 0"),
        (ANSWERED, "fails 100 requests, not 0"),
        (REFUSED, "refuses 20 requests, not 0"),
        (TAIL, None),
    ],
)
def test_each_share_is_quoted_by_its_own_kind_of_request_in_all_periods(measure, expected):
    assert clause(measure, [], [Hit(10, 13), REFUSALS, Hit(22, 25)]) == expected


@pytest.mark.parametrize("measure", [DOWNTIME, ANSWERED])
def test_refusals_are_quoted_if_the_failures_are_equal(measure):
    assert clause(measure, [Hit(10, 13)], [Hit(10, 13), REFUSALS]) == "refuses 20 requests, not 0"


@pytest.mark.parametrize(("end_s", "expected"), [(10.24, None), (10.3, "fails 5 requests, not 0")])
def test_counts_must_differ_by_more_than_a_few(end_s, expected):
    assert clause(FAILED, [], [Hit(10, end_s)]) == expected


def test_deliveries_are_no_requests_of_clients():
    users = (USERS[0], USERS[1]._replace(function=DELIVERY))
    found = quote(FAILED, [counted(users=users)], [counted(Hit(10, 13), users=users)])
    assert found.clause == "fails 25 requests, not 0"


def test_counts_of_whole_runs_need_a_row_of_their_own():
    found = quote(FAILED, [counted()], [counted(Hit(10, 13))])
    assert (found.title, found.baseline_text, found.side_text) == ("failed requests", "0", "50")
    assert not found.is_in_table


def test_medians_are_not_quoted_for_a_change_in_a_few_runs():
    assert clause(FAILED, [], [Hit(10, 13)], in_runs="in 2 of 5 runs") is None


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({"has_others": True}, "has a median latency of 9 ms, not 5 ms"),
        ({}, None),
        ({"has_others": True, "when": "during crash"}, None),
        ({"has_others": True, "word": "better"}, None),
    ],
)
def test_the_row_of_the_median_stands_for_a_latency_that_moved_for_several_users_in_the_whole_run(options, expected):
    assert clause(MEDIAN, [], [], **options) == expected


def test_no_median_is_quoted_without_its_row():
    assert median_latencies(compared("elections", [1], [2]), "b") is None


def test_nothing_is_quoted_if_the_requests_of_a_run_are_lost():
    evidence, impact = counted(outage(10, 13))
    assert quote(DOWNTIME, [counted()], [(evidence, impact), (None, impact)]) is None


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
