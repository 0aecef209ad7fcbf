"""The exits, replies, deliveries and lag in the evidence of runs that are made by hand. Times are in ms."""

import numpy as np
import pytest
from msgspec.structs import replace
from support.histories.timelines import EU, US, fail, fault, ok, recording
from support.stores.made_store import PLAIN

from splitbrain.actors.history import CallBegan
from splitbrain.actors.real.events import ExitedAfterError, FirstFilesLost, HttpReplied, ProcessExited, RestartScheduled
from splitbrain.actors.settings import MS
from splitbrain.cluster.journal import NodeDraining, NodeStarted
from splitbrain.experiments.measure.metrics.deliveries import deliveries_in
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.exits import exits_of, first_start_losses
from splitbrain.experiments.results.harms.evidence.gather import evidence_of_requests
from splitbrain.experiments.results.harms.evidence.lag_effect import lag_factors, lag_margin_ns, nears_timeout
from splitbrain.experiments.results.harms.evidence.replies import first_replies, nothing_found
from splitbrain.experiments.results.harms.evidence.request_lag import _lag_of_requests, _stalls
from splitbrain.experiments.results.store.harms import NO_ROW, FirstReply, Reply
from splitbrain.experiments.results.store.timeline import UserGroup

FAULTS = [fault("power_loss", 3_000, 6_500), fault("pause", 6_000, 7_000, node=1)]


def evidence_in(run):
    table = table_of(run)
    return evidence_of_requests(run, table, table.requests, {})


def exits(*events):
    run = recording(events=events, faults=FAULTS)
    return list(exits_of(run, evidence_in(run).facts))


def exited(at_ms, node=0, status=1, log=""):
    return at_ms, node, ProcessExited("server", status, log)


@pytest.mark.parametrize(
    ("at_ms", "step", "row"),
    [(2_899, "", NO_ROW), (2_900, "power_loss", 1), (5_899, "power_loss", 1), (5_900, "pause", 2)],
)
def test_an_exit_follows_the_last_step_that_began_up_to_100_ms_after_it(at_ms, step, row):
    assert [(found.fault, found.row) for found in exits(exited(at_ms))] == [(step, row)]


def test_exits_of_one_server_status_and_step_are_counted_with_the_first():
    found = exits(
        exited(3_100, node=1),
        exited(3_200, log="first"),
        exited(3_300, log="second"),
        exited(3_400, status=2),
        exited(6_100),
    )
    assert [(server_exit.server, server_exit.at_ms, server_exit.count, server_exit.line) for server_exit in found] == [
        ("n1", 3_200, 2, "first"),
        ("n1", 3_400, 1, ""),
        ("n1", 6_100, 1, ""),
        ("n2", 3_100, 1, ""),
    ]


def test_exits_before_the_run_and_exits_with_a_restart_are_counted_apart():
    found = exits(exited(0), exited(500), (501, 0, RestartScheduled()), exited(900))
    assert [(server_exit.at_ms, server_exit.has_restart) for server_exit in found] == [
        (0, False),
        (500, True),
        (900, False),
    ]


@pytest.mark.parametrize(
    ("before", "status", "count"),
    [([NodeDraining()], 0, 0), ([NodeDraining()], 1, 1), ([], 0, 1), ([NodeDraining(), NodeStarted(1, "host")], 0, 1)],
)
def test_only_a_clean_exit_in_a_planned_stop_is_left_out(before, status, count):
    assert len(exits(*((3_100, 0, event) for event in before), (3_200, 0, ExitedAfterError(status, "")))) == count


@pytest.mark.parametrize(
    ("paths", "expected"),
    [
        ((), "as recorded"),
        (("a", "b", "data/wal"), "data/wal, a, b"),
        (tuple("abcdefghij"), "a, b, c, d, e, f, g, h, i, j"),
        ((*"abcdefghij", "wal"), "wal, a, b, c, d, e, f, g, h, i and 1 more"),
    ],
)
def test_lost_files_stand_in_the_row_of_the_power_loss_and_begin_with_those_in_the_next_log(paths, expected):
    other_logs = [exited(2_000, log="b"), exited(6_300, node=1, log="b")]
    events = [*other_logs, (6_200, 0, FirstFilesLost("as recorded", paths)), exited(6_600, log="cannot open wal.")]
    run = recording(events=events, faults=FAULTS)
    (loss,) = first_start_losses(run, evidence_in(run).facts)
    assert (loss.server, loss.row, loss.files) == ("n1", 1, expected)


def test_a_reply_belongs_to_the_users_of_its_client_and_function():
    events = [(2_000, EU, HttpReplied("write", 500, "full", "failed")), (3_000, US, HttpReplied("read", 200, "", None))]
    assert list(first_replies(PLAIN, recording(events=events))) == [
        FirstReply(UserGroup("eu", "register", "write"), "failed", Reply(status=500, body="full")),
        FirstReply(UserGroup("us", "register", "read"), None, Reply(status=200)),
    ]


@pytest.mark.parametrize(
    ("users", "error", "status", "is_nothing_found"),
    [
        (UserGroup("us", "shop", "read"), None, 200, False),
        (UserGroup("us", "shop", "read"), None, 404, True),
        (UserGroup("us", "shop", "read"), "failed", 500, True),
        (UserGroup("us", "shop", "write"), None, 200, True),
        (UserGroup("us", "blog", "read"), None, 200, True),
    ],
)
def test_only_a_value_for_a_read_of_the_same_workload_shows_that_the_path_is_right(
    users, error, status, is_nothing_found
):
    first = FirstReply(UserGroup("eu", "shop", "read"), None, Reply(status=404, body="first"))
    replies = [first, FirstReply(users, error, Reply(status=status))]
    assert nothing_found(replies, [UserGroup("eu", "shop", "write")]) == (first.reply if is_nothing_found else None)


def taken(at_ms, message):
    return at_ms, 0, CallBegan(process=1, cause=-1, cause_serial=0, service="n", function="take", key="", value=message)


@pytest.mark.parametrize(
    ("sent_ms", "taken_ms", "is_served"),
    [(4_000, 4_600, True), (4_000, 4_601, False), (10_900, None, True), (10_899, None, False)],
)
def test_a_message_is_in_time_within_the_margin_after_its_usual_wait(sent_ms, taken_ms, is_served):
    """Before the fault, messages take 100 ms in the median and 600 ms at most. The margin is 500 ms."""
    sends = [ok(at_ms, 10, "send", value=at_ms) for at_ms in (1_000, 1_500, 1_700, 2_000, sent_ms)]
    takes = [taken(1_000, 1_000), taken(1_600, 1_500), taken(1_800, 1_700), taken(2_600, 2_000)]
    if taken_ms:
        takes.append(taken(taken_ms, sent_ms))
    run = recording(sends, events=takes, model="messages", faults=FAULTS, late_margins_ns={"register": 500 * MS})
    (requests,) = deliveries_in(run).values()
    assert (requests.answered[-1], requests.served[-1]) == (taken_ms is not None, is_served)


def with_lags(history, lags_ms):
    evidence = evidence_in(recording(history))
    return evidence._replace(requests=evidence.requests._replace(lag_ns=np.array(lags_ms) * MS))


def test_a_factor_is_a_metric_over_its_value_without_lag():
    history = [ok(2_000, 6), ok(3_000, 12), ok(4_000, 42), fail(5_000, 100), fail(6_000, 100)]
    names = ["latency_p50_ms", "latency_max_ms", "latency_mean_ms", "availability", "elections"]
    assert lag_factors(with_lags(history, [0, 4, 32, 50, 49]), names, {}) == pytest.approx(
        {"latency_p50_ms": 1.5, "latency_max_ms": 4.2, "latency_mean_ms": 2.5, "availability": 0.75}
    )


def test_the_margin_is_the_longest_lag_plus_the_failures_and_elections_by_lag():
    requests = with_lags([ok(2_000, 90), fail(5_000, 100), fail(6_000, 100)], [80, 50, 49]).requests
    assert lag_margin_ns(requests, [], []) == (80 + 100) * MS
    assert lag_margin_ns(requests, [Span(0, 200 * MS)], [Span(5_050 * MS, 5_300 * MS)]) == (200 + 300) * MS


@pytest.mark.parametrize(("lag_ms", "expected"), [(99, False), (100, True)])
def test_lag_nears_a_timeout_from_a_tenth_of_it(lag_ms, expected):
    plan = replace(PLAIN, workloads=(replace(PLAIN.workloads[0], settings={"timeout_ns": 1_000 * MS}),))
    assert nears_timeout(plan, {"host_lag_p99_ms": lag_ms}) == expected


@pytest.mark.parametrize(
    ("length_ms", "lag_ms", "ends_ms"), [(100, 60, [160]), (100, 50, [150]), (101, 50, []), (60, 49, [])]
)
def test_a_sample_is_a_stall_if_half_of_it_and_50_ms_are_lag(length_ms, lag_ms, ends_ms):
    assert [stall.end_ns / MS for stall in _stalls(np.array([(0, length_ms, lag_ms)]) * MS)] == ends_ms


def test_a_request_has_the_lag_of_the_latest_host_unless_a_further_rule_applies():
    history = [ok(2_000, 100), fail(3_000, 100), fail(4_000, 100), ok(5_000, 100), ok(6_000, 100)]
    hosts = [[(2_000, 2_100, 5), (3_000, 3_100, 24), (4_000, 4_100, 25)], [(2_000, 2_100, 9)]]
    lags_ns = _lag_of_requests(
        evidence_in(recording(history)),
        [np.array(samples) * MS for samples in hosts],
        stalls=[Span(5_030 * MS, 5_500 * MS)],
        elections=[Span(6_090 * MS, 6_500 * MS)],
    )
    assert (lags_ns / MS).tolist() == [9, 0, 25, 70, 100]
