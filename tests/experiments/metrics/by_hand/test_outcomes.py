"""Counts of operations by outcome, availability and throughput."""

import pytest
from support.histories.timelines import EU, fail, fault, info, metrics_of, ok, unsent

from splitbrain.actors.programs.lines import ProgramFailed
from splitbrain.cluster.topology import Topology

HISTORY = [
    ok(500, 10),
    ok(999, 10, late_ms=5),  # due in the warm-up, although it is sent after it
    ok(1_000, 10),
    ok(2_000, 10, "write"),
    ok(2_500, 10, "write", node=EU),
    ok(3_000, 10, node=EU),
    fail(4_000, 10, error="compare-failed"),  # an answer
    fail(4_500, 10, error="refused: sold out"),  # an answer
    fail(5_000, 10, error="busy: overloaded"),
    fail(5_500, 10, error="refused: timed-out", node=EU),  # only passes on a failure
    fail(6_000, 10, "write", error="unavailable", node=EU),
    info(7_000, 500, "write"),
]
UNSENT = [unsent(999), unsent(1_000), unsent(8_000, EU)]


def test_operations_count_if_they_are_due_after_the_warm_up():
    metrics = metrics_of(HISTORY, abandoned=UNSENT)
    assert metrics["operations"] == 10 + 2  # sent and unsent
    assert metrics["ok"] == 4
    assert metrics["failed"] == 3 + 1 + 2  # with an error, without a reply, and never sent
    assert metrics["refused_share"] == 1 / 12
    assert metrics["rejected"] == 3
    assert metrics["unknown_outcomes"] == 1
    assert metrics["unsent"] == 2


def test_availability_is_the_answered_share_of_all_that_were_due_whether_sent_or_not():
    metrics = metrics_of(HISTORY, abandoned=UNSENT)
    assert metrics["availability"] == (4 + 2) / (10 + 2)
    assert metrics["failed"] == 3 + 1 + 2
    assert metrics["availability[region=us]"] == 4 / (6 + 1)
    assert metrics["availability[region=eu]"] == 2 / (4 + 1)


def test_labels_select_a_function_or_a_function_in_a_region():
    metrics = metrics_of(HISTORY)
    assert metrics["availability[op=read]"] == 4 / 6
    assert metrics["availability[op=write]"] == 2 / 4
    assert metrics["availability[region=us,op=read]"] == 3 / 4


def test_each_workload_has_its_own_operations_sent_or_not():
    reports = [fail(900, 10, workload="reports"), ok(9_000, 10, workload="reports")]
    metrics = metrics_of(HISTORY + reports, abandoned=UNSENT)
    assert metrics["availability[workload=register]"] == 6 / 12
    assert metrics["availability[workload=reports]"] == 1


def test_each_service_has_the_operations_of_its_clients():
    topology = Topology.of({"web": ["us", "us"], "db": ["eu"]}, [("us", "web"), ("eu", "db")])
    metrics = metrics_of(HISTORY, abandoned=UNSENT, topology=topology)
    assert metrics["availability[service=web]"] == 4 / 7
    assert metrics["availability[service=db]"] == 2 / 5


def test_the_ok_fraction_of_programs_leaves_out_refusals_and_unsent_operations():
    assert metrics_of(HISTORY, abandoned=UNSENT, system_events=(ProgramFailed,))["ok_fraction"] == 4 / 10


def test_throughput_counts_the_oks_that_end_in_the_measured_time():
    inside = [ok(980, 20), ok(990, 20), ok(5_000, 20, node=EU)]
    others = [ok(979, 20), fail(6_000, 20, error="compare-failed"), info(7_000, 20), ok(10_990, 20)]
    metrics = metrics_of(inside + others)
    assert metrics["throughput_ops_s"] == 3 / 10
    assert metrics["throughput_ops_s[region=eu]"] == 1 / 10


@pytest.mark.parametrize(("took_ms", "unanswered"), [(80, 0), (81, 1)])
def test_a_reply_after_the_final_heal_may_take_twice_as_long_as_the_slowest_under_the_fault(took_ms, unanswered):
    under_fault = [ok(6_000, 20), ok(7_000, 40), ok(8_000, 10), ok(9_000, 30)]
    history = [ok(2_000, 500), *under_fault, ok(10_990, took_ms)]
    assert metrics_of(history, faults=[fault("delay", 5_000, 11_000)])["failed"] == unanswered
