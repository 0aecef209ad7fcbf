"""A busy machine leaves a gate undecided, unless a change is more than its lag explains."""

import pytest
from support.command import splitbrain
from support.stores.made_runs import made_run
from support.stores.stalled_runs import stalled_run, stalls

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.answer.sentences import sentence
from splitbrain.experiments.views.designs.usual_numbers import usual_numbers

pytestmark = pytest.mark.costly

BUSY = stalls(500, 40, count=60, every_ms=45)
NOW_AND_THEN = stalls(1_500, 40, count=2, every_ms=1_000)
SHORT = {"duration": "3s"}
CLOSED_LOOP = {"system": {"raft": {"like": "paper"}}, "workload": {"register": {"clients": 1, "timeout": "500ms"}}}
ALL_ROWS = {"has_cells": True, "with_named": True}
SLOW_DISKS = {"cluster": {"nodes": 3, "fsync": "15ms"}}


def side(name, folder, stalled=(), *, seeds=3, **keys):
    return Runs(name, [stalled_run(folder, stalled, seed=seed, **SHORT | keys) for seed in range(1, seeds + 1)])


def gate(a, b, fail_on="worse", **options):
    return gate_of(compare_sides([a, b], **options), fail_on)


@pytest.mark.slow
@pytest.mark.parametrize("metrics", [(), ("latency_mean_ms",)], ids=["users", "metric"])
@pytest.mark.parametrize("keys", [{}, CLOSED_LOOP], ids=["rate", "closed loop"])
def test_the_same_stalls_fail_a_gate_only_if_no_host_reports_them(keys, metrics, tmp_path):
    idle = side("idle", tmp_path, seeds=5, **keys)
    busy = side("busy", tmp_path, BUSY, seeds=5, **keys)
    own = side("own", tmp_path, BUSY, seeds=5, is_reported=False, **keys)
    assert gate(idle, own, metrics=metrics).outcome == "failed"
    for sides in ((idle, busy), (busy, idle)):
        decided = gate(*sides, "change", metrics=metrics)
        assert decided.outcome == "undecided"
        assert decided.reason.startswith("the machine was overloaded for busy")


def test_a_regression_fails_a_gate_beside_some_lag(tmp_path):
    assert gate(side("before", tmp_path), side("after", tmp_path, NOW_AND_THEN, **SLOW_DISKS)).outcome == "failed"


def test_lag_that_fails_no_request_excuses_no_lost_availability(tmp_path):
    crash = {"at": "2s", "crash": {"nodes": "n1..n2"}}
    before, after = side("before", tmp_path, seeds=5), side("after", tmp_path, BUSY[:30], seeds=5, chaos=[crash])
    assert all(run.summary.was_late for run in after.runs)
    assert gate(before, after, metrics=["availability"]).outcome == "failed"


def test_a_late_baseline_lets_no_regression_pass(tmp_path):
    assert gate(side("before", tmp_path, BUSY), side("after", tmp_path, **SLOW_DISKS)).outcome != "passed"


def test_a_failed_check_fails_a_gate_however_late_the_machine_was(tmp_path):
    keys = {"check": ["linearizable"], "chaos": [{"at": "2s", "partition": {"isolate": "n1"}}]}
    loose = side("loose", tmp_path, BUSY, system={"dynamo": {"n": 3, "r": 1, "w": 1}}, **keys)
    assert "fails check linearizable" in gate(side("strict", tmp_path, **keys), loose).reason


@pytest.mark.slow
@pytest.mark.parametrize(("is_reported", "word"), [(True, "unknown"), (False, "worse")])
def test_an_expectation_that_lag_has_failed_is_no_change(is_reported, word, tmp_path):
    keys = {"expect": ["latency_p50_ms < 10ms"], "seeds": 10}
    sides = [side("idle", tmp_path, **keys), side("busy", tmp_path, BUSY, is_reported=is_reported, **keys)]
    assert [row.word for row in compare_sides(sides).judged] == [word]


def test_a_machine_that_was_too_small_gets_its_note(tmp_path):
    idle = made_run(tmp_path, 10, metrics={"latency_p50_ms": 3.0})
    late = made_run(tmp_path, 10, metrics={"latency_p50_ms": 180.0, "host_lag_p99_ms": 70.0}, too_small=True)
    screen = " ".join(splitbrain("compare", idle.path, late.path).out.split())
    assert "The machine was overloaded in 1 of 2 runs" in screen
    assert "under 180 ms" in screen


def test_equal_lag_excuses_no_doubled_latency(tmp_path):
    steady = stalls(500, 70, count=9, every_ms=270)
    patient = {"workload": {"register": {"rate": "50/s", "timeout": "2s"}}, "system": {"dynamo": {"w": 3, "r": 3}}}
    before, again, after = (
        side(name, tmp_path, steady, host_lag_ms=70, cluster={"nodes": 3, "latency": "lan", "fsync": fsync}, **patient)
        for name, fsync in (("before", "100ms"), ("again", "100ms"), ("after", "200ms"))
    )
    assert gate(before, after).outcome == "failed"
    assert gate(before, again).outcome == "undecided"


def test_a_side_is_not_worse_while_lag_may_hide_its_gain(tmp_path):
    keys = {"check": ["linearizable"], "chaos": [{"at": "2s", "partition": {"isolate": "n1"}}], "seeds": 1}
    strict = side("strict", tmp_path, cluster={"nodes": 3, "fsync": "8ms"}, **keys)
    loose = side("loose", tmp_path, BUSY, system={"dynamo": {"n": 3, "r": 1, "w": 1}}, **keys)
    comparison = compare_sides([strict, loose])
    (verdict,) = verdicts_of(comparison)
    assert verdict.outcome in ("undecided", "trade")
    assert gate_of(comparison, "worse").outcome == "failed"


@pytest.mark.parametrize(("keys", "share"), [({}, "availability"), (CLOSED_LOOP, "percentage on time")])
def test_an_open_number_gets_no_change_and_no_sentence(keys, share, tmp_path):
    idle = side("idle", tmp_path, seeds=1, **keys)
    stopped = side("stopped", tmp_path, stalls(1_200, 1_200), seeds=1, **keys)
    comparison = compare_sides([idle, stopped])
    rows = {row.subject: row.texts["b"] for row in usual_numbers(comparison, [comparison], **ALL_ROWS)}
    for subject in (share, "throughput"):
        assert rows[subject].startswith("at least")
        assert "(" not in rows[subject]
    assert sentence(*verdicts_of(comparison)) == "These runs don't show whether idle and stopped differ."
