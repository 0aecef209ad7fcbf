"""Which step is blamed for a fragment. Each rule has a case that it decides, and a case beyond each of its limits."""

import pytest
from support.stores.made_evidence import EU, US, USERS, Hit, Step, made, ns, outage, seconds, slow

from splitbrain.experiments.results.harms.attribution.felt_times import split_at_next_step, with_felt_time_corrected
from splitbrain.experiments.results.harms.attribution.ongoing import ongoing_harms
from splitbrain.experiments.results.harms.attribution.pauses import pauses_with_rows
from splitbrain.experiments.results.harms.attribution.rules import with_rows

A, B, C = 1, 2, 3
STACKED = [Step(5), Step(10)]  # B comes on top of A
SHORT_PAUSES = [outage(6, 7), outage(8, 9), Hit(9, 11)]


def last_row(steps, hits):
    return with_rows(*made(steps, hits))[-1].row


@pytest.mark.parametrize(
    ("steps", "hits", "row"),
    [
        pytest.param(STACKED, [Hit(5, 10), Hit(10, 15)], A, id="as before"),
        pytest.param(STACKED, [Hit(5, 10), Hit(10, 15, every=9)], A, id="milder"),
        pytest.param(STACKED, [Hit(5, 10), Hit(10, 10.1)], A, id="very short"),
        pytest.param(STACKED, [Hit(5, 10, every=9), Hit(10, 15, every=2)], B, id="more requests"),
        pytest.param(STACKED, [slow(5, 10), slow(10, 15, 0.35)], A, id="hardly slower"),
        pytest.param(STACKED, [slow(5, 10), slow(10, 15, 0.45)], B, id="slower"),
        pytest.param(STACKED, [slow(5, 10), Hit(10, 15)], B, id="another kind"),
        pytest.param(STACKED, [Hit(5, 10), Hit(10, 15, error="connection-reset")], B, id="another error"),
        pytest.param(STACKED, [Hit(5, 10, users=EU), Hit(10, 15, users=US)], B, id="other users"),
        pytest.param(STACKED, [Hit(5, 8), Hit(10, 15)], B, id="over before the step"),
        pytest.param(STACKED, [Hit(5, 6), Hit(7, 10), Hit(10, 15)], A, id="the latest counts"),
        pytest.param(STACKED, [slow(5, 8), outage(8, 9.7), slow(10, 15)], A, id="hidden by an outage"),
        pytest.param(STACKED, [slow(5, 8), Hit(8, 10), slow(10, 15)], B, id="not hidden by failures"),
        pytest.param([Step(5, 9), Step(10)], [Hit(5, 9.2, every=35), Hit(10, 12, every=35)], A, id="short break"),
        pytest.param([Step(5, 9), Step(10)], [Hit(5, 8.8, every=35), Hit(10, 12, every=35)], B, id="long break"),
        pytest.param(STACKED, [Hit(5, 8.8, every=35), Hit(10, 12, every=35)], A, id="long break without a heal"),
        pytest.param(STACKED, [*SHORT_PAUSES, outage(11, 12.5)], A, id="one more pause"),
        pytest.param(STACKED, [*SHORT_PAUSES, outage(11, 14)], B, id="a far longer pause"),
        pytest.param(STACKED, [*SHORT_PAUSES[1:], outage(11, 12.5)], B, id="only one earlier pause"),
        pytest.param(STACKED, [*SHORT_PAUSES[:2], Hit(9, 10), outage(10, 11)], B, id="a pause that the step began"),
        pytest.param([*STACKED, Step(15)], [Hit(5, 10), Hit(10, 15), Hit(15, 20)], A, id="through two steps"),
    ],
)
def test_a_harm_that_goes_on_and_is_no_worse_stays_in_its_row(steps, hits, row):
    assert last_row(steps, hits) == row


@pytest.mark.parametrize(("worse_until_s", "parts"), [(13, [(B, 10, 13), (A, 13, 20)]), (19, [(B, 10, 20)])])
def test_a_step_gets_only_the_time_in_which_a_harm_is_worse_unless_that_is_most_of_it(worse_until_s, parts):
    hits = [Hit(5, 10, every=9), Hit(10, 20, every=9), outage(10, worse_until_s)]
    evidence, (before, after, _) = made(STACKED, hits)
    due = evidence.requests.of(after.users, after.span)
    after = after._replace(harmed=due[evidence.requests.answered[due] == 0])
    _, *found = with_rows(evidence, [after, before])
    assert [(part.row, *seconds(part.spans)[0]) for part in found] == [pytest.approx(part, abs=0.1) for part in parts]


@pytest.mark.parametrize(
    ("steps", "hits", "row"),
    [
        pytest.param([Step(5, 10), Step(10, 14)], [Hit(5, 10), Hit(10, 13.2)], B, id="most of the next fault"),
        pytest.param([Step(5, 10), Step(10, 14)], [Hit(5, 10), Hit(10, 12.8)], A, id="less of it"),
        pytest.param([Step(5, 10), Step(10), Step(14)], [Hit(5, 10), Hit(10, 13.2)], B, id="most of its turn"),
        pytest.param([Step(5, 10), Step(10, 10.8)], [Hit(5, 10), Hit(10, 10.8)], A, id="too brief to tell"),
        pytest.param([Step(5, 8.5), Step(10, 14)], [Hit(5, 10), Hit(10, 14)], A, id="long after the heal"),
        pytest.param([Step(5, 11), Step(10, 14)], [Hit(5, 10), Hit(10, 14)], A, id="before the heal"),
        pytest.param([Step(5, 10), Step(10, 14)], [Hit(5, 10, "stale"), Hit(10, 14, "stale")], A, id="stale"),
    ],
)
def test_a_fault_takes_over_a_harm_that_lasts_as_long_as_itself(steps, hits, row):
    assert last_row(steps, hits) == row


FLAPPING = [Step(5, is_intermittent=True), Step(10)]


@pytest.mark.parametrize(
    ("steps", "hits", "row"),
    [
        pytest.param(FLAPPING, [Hit(5, 6), Hit(15, 18.5)], A, id="another burst"),
        pytest.param(FLAPPING, [Hit(5, 6), Hit(15, 19.5)], B, id="a far larger burst"),
        pytest.param(FLAPPING, [Hit(5, 6), Hit(7, 7.2), Hit(15, 18.5)], A, id="the largest counts"),
        pytest.param(FLAPPING, [slow(5, 6), slow(15, 16, 1.1)], A, id="slower"),
        pytest.param(FLAPPING, [slow(5, 6), slow(15, 16, 1.3)], B, id="far slower"),
        pytest.param(FLAPPING, [outage(5, 6), outage(7, 7.2), outage(15, 16.9)], A, id="another outage"),
        pytest.param(FLAPPING, [outage(5, 6), outage(15, 17.1)], B, id="a far longer outage"),
        pytest.param(FLAPPING, [Hit(5, 8), outage(15, 16)], B, id="the first outage"),
        pytest.param(FLAPPING, [Hit(5, 6), Hit(10.4, 11)], B, id="at once after the step"),
        pytest.param(FLAPPING, [Hit(5, 6), slow(10, 14.2), Hit(15, 16)], B, id="the step is harming"),
        pytest.param(FLAPPING, [Hit(5, 6), slow(10, 13.8), Hit(15, 16)], A, id="the step has stopped harming"),
        pytest.param(STACKED, [Hit(5, 6), Hit(15, 16)], B, id="a steady fault"),
        pytest.param([Step(5, 9, True), Step(10)], [Hit(5, 6), Hit(15, 16)], B, id="healed"),
        pytest.param([Step(5, 30, True), Step(10, 30, True)], [Hit(5, 6), Hit(15, 16)], B, id="both flap"),
        pytest.param(
            [Step(2, 30, True), Step(5, 30, True), Step(10)], [Hit(2, 3), Hit(7, 8), Hit(15, 16)], B, id="the latest"
        ),
    ],
)
def test_an_intermittent_fault_strikes_again(steps, hits, row):
    assert last_row(steps, hits) == row


@pytest.mark.parametrize(
    ("steps", "hits", "row"),
    [
        pytest.param(STACKED, [outage(5, 11), slow(11.4, 13)], A, id="a backlog"),
        pytest.param(STACKED, [outage(5, 11), slow(11.6, 13)], B, id="later"),
        pytest.param(STACKED, [outage(5, 13), slow(11, 12)], B, id="earlier"),
        pytest.param(STACKED, [Hit(5, 11), slow(11, 13)], B, id="no outage"),
        pytest.param(STACKED, [outage(5, 11), Hit(11, 13, "stale")], B, id="stale"),
        pytest.param(STACKED, [outage(5, 11, users=EU), slow(11, 13)], B, id="more users"),
        pytest.param(STACKED, [outage(5, 11), slow(11, 13, users=EU)], A, id="fewer users"),
        pytest.param(STACKED, [outage(5, 9.9), slow(10.1, 13)], B, id="the step came between"),
        pytest.param(STACKED, [outage(9, 11), outage(11, 14.9, users=EU)], A, id="some wait longer"),
        pytest.param(STACKED, [outage(9, 11), outage(11, 15.1, users=EU)], B, id="some wait far longer"),
        pytest.param([Step(5, 10.5), Step(10, 16)], [outage(5, 10.5), slow(10.5, 15.2)], B, id="as long as the step"),
        pytest.param(
            [Step(5, 10.5), Step(10, 16)], [outage(5, 10.5), slow(10.5, 14.8)], A, id="over long before its heal"
        ),
    ],
)
def test_the_recovery_from_an_outage_is_in_its_row(steps, hits, row):
    assert last_row(steps, hits) == row


NESTED = [Step(5, 20), Step(10, 12)]  # B is healed while A stays


@pytest.mark.parametrize(
    ("steps", "hits", "row"),
    [
        pytest.param(NESTED, [slow(13, 19.6)], A, id="until the heal"),
        pytest.param(NESTED, [slow(13, 19.4)], B, id="ends earlier"),
        pytest.param(NESTED, [slow(13, 20.6)], B, id="ends later"),
        pytest.param(NESTED, [slow(19.1, 20)], B, id="too short"),
        pytest.param(NESTED, [slow(13, 20), slow(20.8, 22)], B, id="comes back"),
        pytest.param(NESTED, [slow(13, 20), slow(21.1, 22)], A, id="comes back later"),
        pytest.param(NESTED, [slow(13, 20), Hit(20.8, 22)], A, id="another kind follows"),
        pytest.param(NESTED, [slow(13, 20, users=EU), slow(20.8, 22, users=US)], A, id="other users follow"),
        pytest.param([Step(5), Step(10, 12)], [slow(13, 30)], B, id="never healed"),
        pytest.param([Step(5, 20), Step(10)], [slow(13, 20)], B, id="no heal before it"),
        pytest.param([Step(5, 13), Step(10, 20)], [slow(13, 20)], B, id="its own fault, after another's heal"),
    ],
)
def test_a_harm_after_a_heal_belongs_to_the_fault_with_which_it_ends(steps, hits, row):
    assert with_rows(*made(steps, hits))[0].row == row


@pytest.mark.parametrize(
    ("heal_s", "hits", "row"),
    [
        pytest.param(15, [slow(16.9, 18)], A, id="soon after"),
        pytest.param(15, [slow(17.1, 18)], B, id="long after"),
        pytest.param(15, [slow(14.95, 18)], A, id="in flight"),
        pytest.param(15, [slow(14.8, 18)], B, id="before"),
        pytest.param(10.9, [slow(11, 13)], B, id="just after the step"),
        pytest.param(11.1, [slow(11.1, 13)], A, id="a second after the step"),
        pytest.param(15, [Hit(10, 14), slow(15, 18)], B, id="the step was harming"),
        pytest.param(15, [Hit(10, 12), slow(15, 18)], A, id="the step had stopped harming"),
        pytest.param(15, [Hit(5, 15), slow(15, 18)], A, id="the healed fault was harming"),
    ],
)
def test_a_harm_that_follows_a_heal_belongs_to_the_healed_fault(heal_s, hits, row):
    last = with_rows(*made([Step(5, heal_s), Step(10)], hits))[-1]
    assert (last.row, last.begins_with_heal) == (row, row == A)


@pytest.mark.parametrize(
    ("hit", "parts"),
    [
        (Hit(8, 10, every=5, wait_s=0.45), [(8, 8, 9.6), (10, 9.6, 10)]),
        (Hit(9.8, 10, wait_s=0.45), [(10, 9.8, 10)]),
        (Hit(8, 9, wait_s=0.45), [(8, 8, 9)]),
        (Hit(8, 10, wait_s=0.45, error="timed-out"), [(8, 8, 10)]),
        (Hit(8, 10, wait_s=0.45, error=""), [(8, 8, 10)]),
        (outage(8, 10, wait_s=0.45), [(8, 8, 10)]),
        (slow(8, 10, 0.45), [(8, 8, 10)]),
    ],
)
def test_errors_that_came_after_the_next_step_are_felt_then(hit, parts):
    evidence, (fragment,) = made(STACKED, [hit])
    found = split_at_next_step(evidence, fragment)
    assert [(part.felt_ns / 1e9, *seconds(part.spans)[0]) for part in found] == parts
    assert sum(len(part.harmed) for part in found) == len(fragment.harmed)


@pytest.mark.parametrize(
    ("first_step_s", "hits", "felt_s"),
    [
        pytest.param(5, [slow(9.6, 12, 1)], 10, id="caught in flight"),
        pytest.param(5, [slow(9.4, 12, 1)], 9.4, id="overdue before the step"),
        pytest.param(5, [slow(5, 8, 0.8, every=1), slow(9.4, 12, 1)], 10, id="such waits were normal"),
        pytest.param(5, [slow(9.6, 12, 0.3)], 9.6, id="one ended before the step"),
        pytest.param(8, [slow(9.6, 12, 1)], 9.6, id="soon after its own step"),
    ],
)
def test_a_step_that_catches_requests_in_flight_is_felt_by_them(first_step_s, hits, felt_s):
    evidence, fragments = made([Step(first_step_s), Step(10)], hits)
    assert with_felt_time_corrected(evidence, fragments[-1]).felt_ns == ns(felt_s)


@pytest.mark.parametrize(
    ("hits", "row"),
    [([Hit(5, 15)], B), ([outage(9, 12.5)], A), ([outage(8, 11)], B), (SHORT_PAUSES, A)],
)
def test_a_pause_is_a_new_harm_unless_its_row_had_such_a_time(hits, row):
    evidence, (*earlier, pause) = made(STACKED, [*hits, outage(12, 13.5)])
    earlier = [fragment._replace(row=A) for fragment in earlier]
    (pause,) = pauses_with_rows(evidence, [pause._replace(row=A, harmed=pause.harmed[:0])], earlier)
    assert pause.row == row


@pytest.mark.parametrize(
    ("heal_s", "later", "expected"),
    [
        (30, Hit(10, 14), (4_000, 0, False, True)),
        (30, Hit(10, 14, every=9), (4_000, 0, True, True)),
        (30, Hit(10, 29), (19_000, 0, False, False)),
        (30, Hit(12, 14), (2_000, 0, False, False)),
        (11, Hit(10, 14), (4_000, 3_000, False, True)),
        (13.5, Hit(10, 14), (4_000, 0, False, True)),
        (8, Hit(10, 14), (4_000, 0, False, True)),
    ],
)
def test_a_later_row_mentions_a_harm_that_goes_on(heal_s, later, expected):
    evidence, fragments = made([Step(5, heal_s), Step(10)], [Hit(5, 10), later])
    (ongoing,) = ongoing_harms(evidence, [fragment._replace(row=A) for fragment in fragments])
    assert (ongoing.row, ongoing.from_rows, ongoing.topic) == (B, (A,), "failed")
    assert (ongoing.length_ms, ongoing.prolonged_ms, ongoing.is_milder, ongoing.is_over) == expected


@pytest.mark.parametrize(("us_until_s", "users"), [(16.5, USERS), (15.5, USERS[:1])])
def test_a_harm_goes_on_for_the_users_who_have_it_about_as_long_as_any(us_until_s, users):
    evidence, fragments = made(STACKED, [Hit(5, 20, users=EU), Hit(5, us_until_s, users=US)])
    (ongoing,) = ongoing_harms(evidence, [fragment._replace(row=A) for fragment in fragments])
    assert ongoing.users == users


def test_a_harm_is_not_called_milder_than_a_few_requests():
    evidence, fragments = made(STACKED, [Hit(9.7, 10), Hit(10, 14, every=9)])
    (ongoing,) = ongoing_harms(evidence, [fragment._replace(row=A) for fragment in fragments])
    assert not ongoing.is_milder
