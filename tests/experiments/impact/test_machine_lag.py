"""What the machine's lag explains is no harm of the system, and all else still is."""

import random

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.stores.stalled_runs import HARMLESS, stalled_run, stalls

from splitbrain.experiments.measure.users.columns import RequestColumns
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.results.harms.evidence.request_lag import _lag_during, _lag_of_wait
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.lag import WAKE_UPS, lag_of

BUSY = stalls(3_100, 16, count=80, every_ms=22)
PATIENT = {"register": {"rate": "100/s", "timeout": "2s"}}


def table(run):
    return shown_periods({"": [Run(run.plan, run.summary)]}, with_measures=True)


def unserved(cell):
    return cell.measures.cell.unserved if cell.measures else 0


def cells(run):
    """By the title of each period, without its time."""
    return {row.title.partition(": ")[2]: row.cells[0].text for row in table(run).rows}


def lag_line(run):
    return table(run).lag


def harms(run):
    return {harm.kind for harm in (*run.summary.impact.harms, *run.summary.impact.usual_harms)}


def failed(run):
    return sum(harm.count for harm in run.summary.impact.harms if harm.kind == "failed")


@pytest.mark.costly
@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("seed", range(1, 4))
@pytest.mark.parametrize(
    "stalled",
    [BUSY, stalls(3_500, 120), stalls(3_500, 800), stalls(3_500, 400, nodes="leader"), stalls(1_500, 700)],
    ids=["busy", "stall", "timeouts", "election", "before the fault"],
)
def test_the_same_stalls_are_a_harm_only_if_no_host_reports_them(stalled, seed, tmp_path):
    own = stalled_run(tmp_path, stalled, chaos=[HARMLESS], seed=seed, is_reported=False)
    late = stalled_run(tmp_path, stalled, chaos=[HARMLESS], seed=seed)
    assert harms(own)
    assert not own.summary.impact.machine_late
    assert (harms(late), late.summary.impact.outages) == (set(), ())
    assert lag_line(late).startswith("The machine was overloaded")
    unanswered = late.summary.metrics["failed"]
    assert sum(time.failed for time in late.summary.impact.machine_late) == unanswered
    with_failures = [cell for row in table(late).rows for cell in row.cells if unserved(cell)]
    assert sum(map(unserved, with_failures)) == unanswered
    assert all("the machine was overloaded" in cell.text for cell in with_failures)


def test_one_line_says_when_the_machine_was_late_and_the_step_is_not_cleared(tmp_path):
    run = stalled_run(tmp_path, BUSY, chaos=[HARMLESS])
    assert cells(run)["clock jump at n2"] == "for 1.7 s, 44% of requests take 18 ms; the machine was overloaded"
    assert lag_line(run).startswith("The machine was overloaded between 3 and 4.8 s.")
    assert "machine" not in cells(run)["without a fault"]
    assert run.summary.contract()["machine_late"][0]["row"] == 1


def test_a_machine_that_is_always_busy_is_named_without_any_fault(tmp_path):
    run = stalled_run(tmp_path, stalls(500, 16, count=250, every_ms=22))
    assert cells(run)["without a fault"].startswith("latency under ")
    assert lag_line(run).startswith(
        "The machine was overloaded between 1 and 6 s. Scheduling delay makes latency p50 (3.4 to 11"
    )


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(1, 4))
def test_a_crash_on_a_busy_machine_keeps_its_failures(seed, tmp_path):
    crash = {"at": "3s", "for": "2s", "crash": {"nodes": "n1..n2"}}
    idle = stalled_run(tmp_path, chaos=[crash], seed=seed)
    busy = stalled_run(tmp_path, stalls(2_900, 60, count=20, every_ms=100, nodes="n3"), chaos=[crash], seed=seed)
    assert failed(busy) >= 0.9 * failed(idle) > 100


@pytest.mark.costly
@pytest.mark.parametrize(
    ("delay", "keys"),
    [
        ({"at": "3s", "delay": {"nodes": "all", "time": "900ms"}}, {"duration": "9s"}),
        (
            {"at": "2s", "for": "3s", "delay": {"nodes": "all", "time": "600ms"}},
            {"system": {"raft": {"election_timeout": "3s..4s", "first_leader": "n1"}}, "workload": PATIENT},
        ),
    ],
    ids=["no leader", "timeouts"],
)
def test_one_short_stall_excuses_no_long_outage(delay, keys, tmp_path):
    idle = stalled_run(tmp_path, chaos=[delay], **keys)
    late = stalled_run(tmp_path, stalls(3_100, 60, nodes="n3"), chaos=[delay], **keys)
    assert failed(late) >= 0.9 * failed(idle) > 50


def test_failures_by_lag_before_a_crash_do_not_make_its_failures_usual(tmp_path):
    crash = {"at": "4s", "for": "1s", "crash": {"nodes": "n1..n2"}}
    idle = stalled_run(tmp_path, chaos=[crash])
    late = stalled_run(tmp_path, stalls(1_000, 2_600), chaos=[crash])
    assert failed(late) >= 0.9 * failed(idle) > 50


def test_each_step_keeps_the_count_of_its_own_failures_by_lag(tmp_path):
    steps = [HARMLESS | {"at": "2s", "for": "500ms", "name": "first"}, HARMLESS | {"name": "second"}]
    run = stalled_run(tmp_path, stalls(2_200, 2_000), chaos=steps)
    rows = shown_periods({"": [Run(run.plan, run.summary)]}, with_measures=True).rows
    of_steps = [row.cells[0] for row in rows if "the machine was overloaded" in row.cells[0].text]
    counts = list(map(unserved, of_steps))
    during_first, after_first, during_second = counts
    assert min(during_first + after_first, during_second) > 50
    assert sum(counts) == run.summary.metrics["failed"]


def test_a_slowdown_that_recurs_without_lag_is_a_harm(tmp_path):
    slow_disks = {"at": "2s", "for": "3s", "slow_fsync": {"nodes": "all", "time": "5ms"}}
    assert harms(stalled_run(tmp_path, stalls(3_000, 16, count=20, every_ms=22), chaos=[slow_disks])) == {"slow"}


@pytest.mark.costly
@pytest.mark.sampled(every=10)
@pytest.mark.parametrize("seed", range(1, 13))
def test_the_range_of_a_metric_reaches_its_value_on_an_idle_machine(seed, tmp_path):
    draw = random.Random(seed)
    length_ms = draw.choice([60, 120, 200, 700])
    stalled = stalls(draw.randrange(1_000, 2_000), length_ms, count=draw.choice([1, 3]), every_ms=2 * length_ms)
    keys = {
        "system": draw.choice(["raft", {"dynamo": {"n": 3, "r": 2, "w": 2}}]),
        "workload": {"register": draw.choice([{"rate": "100/s"}, {"clients": 2}]) | {"timeout": "500ms"}},
        "chaos": [draw.choice([HARMLESS, {"at": "6s", "for": "1s", "crash": {"nodes": "n1..n2"}}])],
        "duration": "9s",
    }
    idle = stalled_run(tmp_path, seed=seed, **keys).summary
    lag = lag_of(stalled_run(tmp_path, stalled, seed=seed, host_lag_ms=length_ms, **keys).summary)
    for name in ("latency_p50_ms", "latency_p50_ms[op=write]", "longest_outage_ms", "downtime_ms"):
        assert lag.best(name) <= 1.2 * idle.metrics[name] + 1, name
    for name in ("availability", "uptime", "throughput_ops_s"):
        assert lag.best(name) >= 0.9 * idle.metrics[name], name


def test_three_stalls_spoil_neither_a_long_outage_nor_a_slow_median(tmp_path):
    crash = {"at": "5s", "for": "7s", "crash": {"nodes": "n1..n2"}}
    keys = {"workload": PATIENT, "cluster": {"nodes": 3, "fsync": "40ms"}, "duration": "15s", "chaos": [crash]}
    lag = lag_of(stalled_run(tmp_path, stalls(2_000, 120, count=3, every_ms=450), host_lag_ms=120, **keys).summary)
    for name in ("longest_outage_ms", "latency_p50_ms", "availability"):
        assert lag.best(name) == pytest.approx(lag.metrics[name], rel=0.2), name


@pytest.mark.costly
def test_the_lag_of_one_phase_is_not_spread_over_the_others(tmp_path):
    lag = lag_of(stalled_run(tmp_path, BUSY, chaos=[HARMLESS]).summary)
    during, steady = "latency_p50_ms[during=clock_jump]", "latency_p50_ms[phase=steady]"
    assert lag.best(during) < lag.metrics[during] / 2
    assert lag.best(steady) == lag.metrics[steady]


@pytest.mark.costly
def test_lag_excuses_no_stale_read(tmp_path):
    keys = {"system": {"dynamo": {"n": 3, "r": 1, "w": 1}}, "chaos": [{"at": "3s", "partition": {"isolate": "n1"}}]}
    assert "stale" in harms(stalled_run(tmp_path, BUSY, **keys))


@pytest.mark.costly
@given(
    st.lists(st.tuples(st.integers(0, 5), st.integers(1, 9), st.integers(1, 9)), min_size=1, max_size=20),
    st.lists(st.tuples(st.integers(0, 200), st.integers(0, 100)), min_size=1, max_size=10),
)
def test_a_request_gets_the_longest_lag_in_its_wait_and_no_more_than_its_wake_ups_can_have(
    gaps_lengths_lags, dues_waits
):
    samples, at_ns = [], 0
    for gap_ns, length_ns, lag_ns in gaps_lengths_lags:
        samples.append((at_ns + gap_ns, at_ns + gap_ns + length_ns, min(lag_ns, length_ns)))
        at_ns += gap_ns + length_ns
    due_ns, waits_ns = np.array(dues_waits).T
    rows = RequestColumns(*[due_ns] * len(RequestColumns._fields))._replace(ended_ns=due_ns + waits_ns)
    for (due, wait), lag_ns in zip(dues_waits, _lag_during(np.array(samples), rows), strict=True):
        parts = [min(lag, len(set(range(begin, end)) & set(range(due, due + wait)))) for begin, end, lag in samples]
        assert max(parts) <= lag_ns <= min(sum(parts), WAKE_UPS * max(parts))


@pytest.mark.parametrize(
    ("parts_ms", "wait_ms", "lag_ms"),
    [
        ([14, *[2] * 18], 230, 14 + 7 * 50 / 55),  # 19 late wake-ups, and 36 timely ones in the other 180 ms
        ([14] * 16, 224, 8 * 14),
        ([3, 1], 10, 4),
    ],
)
def test_a_long_wait_gets_one_late_wake_up_and_seven_average_ones(parts_ms, wait_ms, lag_ms):
    lag_ns = _lag_of_wait(np.array(parts_ms) * 10**6, wait_ns=wait_ms * 10**6)
    assert lag_ns / 1e6 == pytest.approx(lag_ms)


@pytest.mark.costly
def test_a_busy_machine_hides_no_detour(tmp_path):
    """The hosts are stopped for 12 ms in every 30. Answers take about 60 ms, and three times that under the step."""
    detour = {"name": "detour", "at": "3s", "for": "2s", "delay": {"nodes": "n2..n3", "time": "70ms"}}
    keys = {
        "cluster": {"nodes": 3, "latency": {"p50": "30ms", "p99": "31ms"}},
        "system": {"raft": {"election_timeout": "1s..2s", "first_leader": "n1"}},
        "workload": PATIENT,
    }
    run = stalled_run(tmp_path, stalls(500, 12, count=183, every_ms=30), chaos=[detour], **keys)
    assert harms(run) == {"slow"}
    assert cells(run)["detour: delay at n2..n3"] == "latency under 219 ms"


def test_a_latency_that_lag_has_raised_is_stated_and_is_no_harm(tmp_path):
    run = stalled_run(tmp_path, stalls(3_000, 20, count=90, every_ms=22), chaos=[HARMLESS])
    assert not harms(run)
    assert cells(run)["clock jump at n2"].endswith(" ms; the machine was overloaded")
