"""The labels of phases, and the windows and cells of the table of users."""

import pytest
from support.histories.timelines import EU, every_100_ms, fail, fault, info, metrics_of, ok, recording, unsent

from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.metrics.phases import phases_in
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.measure.recording.span import Span

CRASHES = [fault("crash", 3_000, 4_000), fault("crash", 4_500, 5_200)]
WHOLE = [Span(1_000 * MS, 11_000 * MS)]


def test_a_phase_has_the_operations_that_are_due_in_it():
    metrics = metrics_of(every_100_ms(), faults=CRASHES)
    assert metrics["operations[phase=steady]"] == 10  # until a second before the first fault
    assert metrics["operations[before=crash#1]"] == 20
    assert metrics["operations[during=crash#1]"] == 10
    assert metrics["operations[after=crash#1]"] == 5  # until the next fault
    assert metrics["operations[before=crash#2]"] == 5  # since the last heal
    assert metrics["operations[during=crash#2]"] == 7
    assert metrics["operations[after=crash#2]"] == 50  # 5 s at most


def test_the_name_of_a_step_covers_all_its_injections():
    metrics = metrics_of(every_100_ms((3_600, 4_700)), faults=CRASHES)
    assert metrics["operations[during=crash]"] == 10 + 7
    assert metrics["availability[during=crash]"] == (6 + 5) / 17
    assert metrics["throughput_ops_s[during=crash]"] == pytest.approx((6 + 5) / 1.7)
    assert (metrics["longest_outage_ms[during=crash]"], metrics["no_answers_ms[during=crash]"]) == (400, 400 + 210)
    assert metrics["downtime_ms[during=crash]"] == pytest.approx(450 + 150)


def test_an_operation_counts_once_if_injections_overlap():
    metrics = metrics_of(every_100_ms(), faults=[fault("crash", 3_000, 4_000), fault("crash", 3_500, 4_500, node=1)])
    assert metrics["operations[during=crash]"] == 15


def test_the_metrics_of_a_phase_cover_its_part_of_an_outage():
    metrics = metrics_of(every_100_ms((3_600, 4_100)), faults=CRASHES)
    assert metrics["availability[during=crash#1]"] == 6 / 10
    assert metrics["uptime[after=crash#1]"] == 400 / 500
    assert metrics["throughput_ops_s[after=crash#1]"] == 4 / 0.5
    assert metrics["longest_outage_ms[during=crash#1]"] == 400
    assert metrics["downtime_ms[during=crash#1]"] == pytest.approx(4_000 - 3_550)
    assert metrics["downtime_ms[after=crash#1]"] == pytest.approx(4_050 - 4_000)


def test_a_phase_has_its_own_slowest_answer():
    metrics = metrics_of([ok(1_500, 300), ok(3_100, 40), ok(3_200, 70, "write")], faults=CRASHES)
    assert metrics["latency_max_ms[during=crash]"] == 70
    assert metrics["latency_max_ms[op=read,during=crash]"] == 40


def test_an_unsent_operation_at_the_heal_is_due_after_the_fault():
    metrics = metrics_of(every_100_ms(), abandoned=[unsent(4_000)], faults=CRASHES)
    assert metrics["availability[during=crash]"] == 1
    assert metrics["availability[after=crash#1]"] == 5 / 6


def test_windows_divide_the_measured_time():
    windows = table_of(recording(faults=CRASHES)).windows
    assert [(window.stage, window.span.begin_ns / MS, window.span.end_ns / MS) for window in windows] == [
        ("before", 1_000, 3_000),
        ("during", 3_000, 4_000),
        ("recovery", 4_000, 4_500),
        ("during", 4_500, 5_200),
        ("recovery", 5_200, 10_200),
        ("after", 10_200, 11_000),
    ]


def test_in_a_cell_an_unanswered_request_waits_for_ever_and_a_late_one_is_not_served():
    history = [ok(999, 5), ok(1_000, 30), ok(2_000, 1_500), ok(4_000, 10), fail(5_000, 1), ok(6_000, 40), ok(7_000, 20)]
    table = table_of(recording(history, abandoned=[unsent(6_500)]))
    cell = table.cell(table.groups(), WHOLE)
    assert (cell.requests, cell.answered, cell.served_share) == (7, 5, 4 / 7)
    assert (cell.wait_p50_ms, cell.wait_p99_ms) == (40, float("inf"))


def test_the_cell_of_a_closed_loop_has_the_served_share_of_the_time_and_the_answers_a_second():
    history = [info(1_000, 3_000), *(ok(due_ms, 500) for due_ms in range(4_000, 11_000, 500))]
    table = table_of(recording(history, closed_loops=frozenset(["register"])))
    cell = table.cell(table.groups(), WHOLE)
    assert cell.served_share == pytest.approx(7_000 / 10_000)
    assert cell.throughput_ops_s == 14 / 10


def test_in_a_closed_loop_each_client_of_each_region_has_the_same_weight():
    history = [info(1_000, 3_000), *(ok(due_ms, 500) for due_ms in range(4_000, 11_000, 500))]
    for function in ("read", "write"):
        history += [ok(due_ms, 500, function, node=EU) for due_ms in range(1_000, 11_000, 500)]
    table = table_of(recording(history, closed_loops=frozenset(["register"])))
    assert table.cell(table.groups(), WHOLE).served_share == pytest.approx(27_000 / 30_000)


def test_a_cell_has_the_stale_reads_of_its_users_and_its_time():
    stale = [ok(2_000, 10), ok(2_000, 20, process=1), ok(3_000, 10, node=EU), ok(6_000, 10)]
    table = table_of(recording([ok(100, 10, "write", value=1), *stale, ok(7_000, 10, result=1)], model="register"))
    assert table.cell(table.groups(), WHOLE).stale_reads == 4
    assert table.cell(table.groups("us"), [Span(2_000 * MS, 6_000 * MS)]).stale_reads == 2


def test_faults_that_follow_at_once_have_no_phase_between_them():
    metrics = metrics_of(every_100_ms(), faults=[fault("crash", 3_000, 4_000), fault("pause", 4_000, 4_700)])
    assert "operations[after=crash]" not in metrics
    assert "operations[before=pause]" not in metrics
    assert metrics["operations[during=pause]"] == 7


def test_a_fault_within_another_has_the_time_since_its_injection_and_does_not_cut_what_follows_its_heal():
    metrics = metrics_of(every_100_ms(), faults=[fault("delay", 2_000, 5_000), fault("crash", 3_200, 4_000)])
    assert metrics["operations[before=crash]"] == 12
    assert metrics["operations[after=delay]"] == 50


def test_simultaneous_faults_share_the_5_seconds_before_them():
    metrics = metrics_of(every_100_ms(), faults=[fault("crash", 7_000, 8_000), fault("pause", 7_000, 9_000, node=1)])
    assert metrics["operations[before=crash]"] == 50
    assert metrics["operations[before=pause]"] == 50


def test_a_momentary_fault_has_only_the_phases_before_and_after_it():
    metrics = metrics_of(every_100_ms(), faults=[fault("bit_rot", 3_000, 3_000)])
    assert metrics["operations[before=bit_rot]"] == 20
    assert "operations[during=bit_rot]" not in metrics
    assert metrics["operations[after=bit_rot]"] == 50


@pytest.mark.parametrize(("at_ms", "operations"), [(10_900, 89), (11_000, 100)])
def test_a_fault_ends_the_steady_state_only_if_clients_still_send(at_ms, operations):
    faults = [fault("crash", at_ms, 11_500)]
    assert metrics_of(every_100_ms(), faults=faults)["operations[phase=steady]"] == operations


def test_after_50_faults_an_injection_is_only_in_the_phases_of_its_step():
    crashes = [fault("crash", at_ms, at_ms + 50) for at_ms in range(2_000, 2_000 + 51 * 100, 100)]
    phases = phases_in(recording(faults=[*crashes, fault("pause", 9_000, 9_500)]))
    assert "during=crash#50" in phases
    assert "during=crash#51" not in phases
    assert len(phases["during=crash"]) == 51
    assert "during=pause" in phases
