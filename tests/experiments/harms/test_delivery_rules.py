"""Which messages count as delivered in time. Times are in ms, the margin is 100 ms, and a run ends at 12 s."""

import pytest
from support.histories.timelines import fail, fault, ok, recording

from splitbrain.actors.events.distributed import EventTaken
from splitbrain.actors.history import CallBegan
from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.metrics.deliveries import NEVER_DELIVERED, deliveries_in

CRASH = fault("crash", 5_000, 6_000)
USUAL = {1_000: 10, 2_000: 20, 3_000: 90, 4_000: 30}  # the first only shows that consumers run; the median is 30


def call(at_ms, message, function="take"):
    return at_ms, 0, CallBegan(1, -1, 0, "db", function, "", message)


def run_with(waits_ms, *, more=(), calls=(), model="messages", **fields):
    """`waits_ms` has each message's wait, or None, by the time of its send, which is also its value."""
    function = "send" if model == "messages" else "add"
    sends = [ok(at_ms, 5, function, value=at_ms) for at_ms in sorted(waits_ms)]
    takes = [call(at_ms + wait_ms, at_ms) for at_ms, wait_ms in waits_ms.items() if wait_ms is not None]
    usual = {"faults": [CRASH], "late_margins_ns": {"register": 100 * MS}}
    return recording([*sends, *more], events=[*takes, *calls], model=model, **usual | fields)


def requests_in(run):
    (requests,) = deliveries_in(run).values()
    return requests


def served(run):
    requests = requests_in(run)
    return dict(zip((requests.due_ns // MS).tolist(), requests.served.tolist(), strict=True))


def test_a_message_may_take_the_median_wait_before_the_first_fault_plus_the_margin():
    by_time = served(run_with(USUAL | {7_000: 130, 8_000: 131, 9_000: 900}))
    assert by_time == {2_000: True, 3_000: True, 4_000: True, 7_000: True, 8_000: False, 9_000: False}


def test_without_a_delivery_before_the_fault_all_messages_count_and_have_only_the_margin():
    assert served(run_with({4_950: 100, 7_000: 101})) == {4_950: True, 7_000: False}


def test_a_message_from_before_the_first_delivery_counts_only_if_it_never_came():
    assert served(run_with({1_000: None, 1_500: 500, 2_000: 10})) == {1_000: False, 2_000: True}


def test_a_missing_message_is_excused_within_the_longest_usual_wait_and_the_margin_of_the_end():
    by_time = served(run_with({1_000: 2_000, 7_000: 3_000, 1_100: 10, 2_000: 1_500, 10_399: None, 10_400: None}))
    assert (by_time[10_399], by_time[10_400]) == (False, True)


@pytest.mark.parametrize(("wait_ms", "is_excused"), [(3_899, False), (3_900, True)])
def test_a_backlog_near_the_end_excuses_a_missing_message(wait_ms, is_excused):
    assert served(run_with(USUAL | {8_000: wait_ms, 9_000: None}))[9_000] == is_excused


def test_a_message_waits_until_its_first_take_or_the_end_of_the_run():
    calls = [call(7_500, 7_000), call(8_100, 8_000, "write")]
    failed = fail(9_000, 5, "send", value=9_000)
    requests = requests_in(run_with({7_000: 40, 8_000: None}, more=[failed], calls=calls))
    assert (requests.ended_ns // MS).tolist() == [7_040, 12_000]
    assert requests.answered.tolist() == [True, False]
    assert requests.errors.tolist() == ["", NEVER_DELIVERED]


def test_a_message_that_is_sent_after_the_measured_time_does_not_count():
    assert list(served(run_with({10_999: 10, 11_000: 10}))) == [10_999]


@pytest.mark.parametrize(
    ("faults", "system_events", "is_known"),
    [([CRASH], (EventTaken,), True), ([], (EventTaken,), False), ([CRASH], (), False)],
)
def test_without_any_delivery_only_a_fault_in_a_system_with_consumers_shows_a_harm(faults, system_events, is_known):
    run = run_with({7_000: None}, faults=faults, system_events=system_events)
    assert (deliveries_in(run) is not None) == is_known


@pytest.mark.parametrize(
    ("model", "result", "is_known"),
    [
        ("messages", (7_000,), False),
        ("messages", (1_000,), True),
        ("messages", 7, False),
        ("orders", ((7_000,), (7_000,)), False),
        ("orders", ((7_000,), ()), True),
    ],
)
def test_deliveries_are_unknown_if_the_last_result_shows_an_effect_without_a_take(model, result, is_known):
    reads = [ok(8_000, 5, result=((), ())), ok(9_000, 5, result=result), fail(10_000, 5)]
    assert (deliveries_in(run_with(USUAL | {7_000: None}, more=reads, model=model)) is not None) == is_known


def test_deliveries_are_unknown_if_calls_were_not_recorded():
    assert deliveries_in(run_with(USUAL, unrecorded=frozenset({CallBegan}))) is None
