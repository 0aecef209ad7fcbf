"""Which earlier fragments a fragment is compared with, and when it is worse than their level."""

import pytest
from support.stores.made_evidence import BOTH, ERRORS, EU, US, Hit, Step, made, ns, outage, seconds, slow, span

from splitbrain.experiments.results.harms.attribution.earlier import EarlierFragments
from splitbrain.experiments.results.harms.attribution.levels import Levels

STEPS = [Step(5), Step(10)]
CLOSED = {"closed_loops": frozenset({"shop"})}


def remembered(evidence, fragments, rows):
    earlier = EarlierFragments(evidence)
    for fragment, row in zip(fragments, rows, strict=True):
        earlier.add(fragment._replace(row=row))
    return earlier


def begins_s(fragments):
    return [fragment.span.begin_ns / 1e9 for fragment in fragments]


def test_earlier_fragments_are_those_that_share_any_user():
    hits = [Hit(1, 2, users=EU), Hit(2, 3, users=US), Hit(3, 4), Hit(4, 5, users=EU)]
    earlier = remembered(*made(STEPS, hits), rows=[1, 1, 1, 2])
    assert [begins_s(earlier.of_row(row, EU)) for row in (1, 2, 3)] == [[1, 3], [4], []]
    assert begins_s(earlier.of_row(1, BOTH)) == [1, 2, 3]
    assert [begins_s(earlier.of_all_rows(users)) for users in (EU, US)] == [[1, 3, 4], [2, 3]]


def test_a_row_keeps_its_latest_forty_fragments():
    hits = [Hit(index / 2, index / 2 + 0.1) for index in range(42)]
    earlier = remembered(*made(STEPS, hits), rows=[1] * 42)
    assert begins_s(earlier.of_row(1, BOTH)) == [index / 2 for index in range(2, 42)]


@pytest.mark.parametrize(
    ("hit", "alike_s"),
    [
        (slow(10, 11), [1, 3]),
        (Hit(10, 11), [2, 4]),
        (Hit(10, 11, "stale"), []),
        (Hit(10, 11, error="timed-out"), [2, 4]),
        (Hit(10, 11, error="connection-reset"), []),
        (outage(10, 11, error="connection-reset"), [2, 3, 4]),
    ],
)
def test_a_harm_is_of_a_known_kind_by_its_slot_and_its_error_or_as_an_outage(hit, alike_s):
    hits = [slow(1, 2), Hit(2, 3), slow(3, 4), Hit(4, 5, error="timed-out"), hit]
    evidence, (*before, fragment) = made(STEPS, hits)
    before[2] = before[2]._replace(is_total=True)
    assert begins_s(remembered(evidence, before, [1] * 4).of_same_kind(1, fragment)) == alike_s


@pytest.mark.parametrize(("new", "is_known"), [(slice(6), False), (slice(4), True), (slice(6, None), True)])
def test_failures_begin_with_the_commonest_error_of_their_first_ten(new, is_known):
    evidence, (before, fragment) = made(STEPS, [Hit(5, 10), Hit(10, 15)])
    evidence.requests.errors[fragment.harmed[new]] = ERRORS.index("timed-out")
    assert bool(remembered(evidence, [before], [1]).of_same_kind(1, fragment)) == is_known


@pytest.mark.parametrize(
    ("hits", "measured_s"),
    [
        pytest.param([Hit(6, 10, every=10)], (8, 10), id="ten in the later half"),
        pytest.param([Hit(6.4, 10, every=10)], (6.4, 10), id="nine in the later half"),
        pytest.param([Hit(9, 10, every=5)], (9, 10), id="ten in all"),
        pytest.param([Hit(9.1, 10, every=5)], (8, 10), id="nine in all"),
        pytest.param([Hit(5, 9, every=50)], (5, 9), id="few in a long time"),
        pytest.param([Hit(4, 5), Hit(8, 9), Hit(1, 2), Hit(6, 7)], (5, 9), id="several"),
        pytest.param([Hit(6, 14)], (8, 10), id="only before the fragment"),
        pytest.param([outage(1, 3), Hit(4, 8), outage(8, 10)], (6, 8), id="without outages"),
        pytest.param([outage(4, 8)], (6, 8), id="only an outage"),
    ],
)
def test_a_level_is_measured_as_late_as_it_has_enough_requests(hits, measured_s):
    evidence, (*earlier, fragment) = made(STEPS, [*hits, Hit(10, 15)])
    assert Levels(evidence).before(fragment, earlier)._time_before == span(*measured_s)


def worse_s(hits, **facts):
    """When the second hit is worse than the first."""
    evidence, (earlier, fragment, *_) = made(STEPS, hits, **facts)
    return seconds(Levels(evidence).before(fragment, [earlier]).worse_times())


@pytest.mark.parametrize(("gaps", "was_over"), [([(10, 10.4)], False), ([(10, 10.4), (10.5, 10.9)], True)])
def test_the_requests_of_several_gaps_add_up(gaps, was_over):
    """With 25 of 125 requests harmed, chance explains 36 unharmed ones. Each gap has 20."""
    evidence, (earlier, fragment) = made(STEPS, [Hit(5, 10, every=5), Hit(11, 15, every=5)])
    assert Levels(evidence).before(fragment, [earlier]).was_over_in([span(*gap) for gap in gaps]) == was_over


@pytest.mark.parametrize(("wait_s", "times"), [(0.5, []), (0.51, [(10, 20)])])
def test_slower_is_a_quarter_above_the_upper_quartile_of_the_earlier_slow_waits(wait_s, times):
    evidence, (earlier, fragment) = made(STEPS, [slow(0, 10, 0.2, every=2), slow(10, 20, wait_s, every=2)])
    for first, longer_s in ((0, 0.4), (1, 0.4), (2, 0.4), (3, 0.9), (4, 0.9)):  # of each 12; the other 7 take 0.2 s
        longer = earlier.harmed[first::12]
        evidence.requests.ended_ns[longer] = evidence.requests.due_ns[longer] + ns(longer_s)
    found = seconds(Levels(evidence).before(fragment, [earlier]).worse_times())
    assert found == [pytest.approx(time, abs=0.05) for time in times]


@pytest.mark.parametrize(("spared_every", "is_worse"), [(4, True), (5, True), (6, False)])
def test_a_share_is_worse_from_a_quarter_more(spared_every, is_worse):
    """Now all are stale. Before, 75%, 80% or 83% were."""
    evidence, (earlier, fragment) = made(STEPS, [Hit(0, 10, "stale", every=1), Hit(10, 30, "stale", every=1)])
    evidence.requests.stale[earlier.harmed[::spared_every]] = 0
    assert bool(Levels(evidence).before(fragment, [earlier]).worse_times()) == is_worse


@pytest.mark.parametrize(
    ("slot", "failures", "facts", "times"),
    [
        pytest.param("slow", Hit(10, 20, every=2), CLOSED, [(10, 20)], id="half"),
        pytest.param("slow", Hit(10, 20, every=2), {}, [], id="an open loop"),
        pytest.param("stale", Hit(10, 20, every=2), CLOSED, [], id="stale reads"),
        pytest.param("slow", Hit(10, 20, every=4), CLOSED, [(10, 20)], id="a quarter fewer"),
        pytest.param("slow", Hit(10, 20, every=6), CLOSED, [], id="a sixth fewer"),
        pytest.param("slow", Hit(12, 13, every=2), CLOSED, [(12, 13)], id="25 for 50: 3.4 deviations"),
        pytest.param("slow", Hit(12, 13, every=3), CLOSED, [], id="33 for 50: 2.3 deviations"),
    ],
)
def test_fewer_answers_count_in_a_closed_loop_if_they_are_far_fewer_and_no_chance(slot, failures, facts, times):
    hits = [Hit(0, 10, slot, every=1), Hit(10, 20, slot, every=1), failures]
    assert worse_s(hits, **facts) == times


def test_no_throughput_is_lower_than_none():
    assert worse_s([outage(5, 10), outage(10, 15)], **CLOSED) == []


@pytest.mark.parametrize(("every", "times"), [(4, [(10, 20)]), (6, [])])
def test_even_among_many_answers_a_sixth_fewer_is_not_worse(every, times):
    evidence, (earlier, fragment, _) = made(
        STEPS, [slow(0, 10, 0.01, every=1), slow(10, 20, 0.01, every=1), Hit(10, 20, every=every)], **CLOSED
    )
    for counts in (evidence.requests.sizes, evidence.requests.answered, evidence.requests.late):
        counts *= 100
    assert seconds(Levels(evidence).before(fragment, [earlier]).worse_times()) == times


@pytest.mark.parametrize(
    ("users", "failures", "times"),
    [
        pytest.param(BOTH, [outage(12, 13.5)], [(12, 14)], id="50 a second"),
        pytest.param(EU, [Hit(0, 20, every=2, users=EU), outage(12, 15)], [(12, 16)], id="12.5 a second"),
    ],
)
def test_throughput_is_compared_in_windows_of_at_least_a_second_and_25_answers(users, failures, times):
    hits = [slow(2, 10, 0.01, every=1, users=users), slow(10, 20, 0.01, every=1, users=users), *failures]
    assert worse_s(hits, **CLOSED) == times


@pytest.mark.parametrize(("every", "is_worse"), [(10, False), (3, True)])
def test_twice_the_share_of_a_few_earlier_failures_may_be_chance(every, is_worse):
    """Before, 5 of 100 requests failed. Now 100 or 334 of 1,000 do."""
    assert bool(worse_s([Hit(8, 10, every=20), Hit(10, 30, every=every)])) == is_worse
