"""Fsync and clock faults have their effect on a real program, as the program itself observes it. One run has all."""

from itertools import pairwise
from statistics import median

import pytest
from support.observed_run import ObservedRun
from support.real_servers import needs, needs_libfaketime

from splitbrain.actors.real.events import ProcessExited
from splitbrain.cluster.journal import DiskFailed

pytestmark = [pytest.mark.ray, pytest.mark.slow, needs(), needs_libfaketime]

N2 = {"nodes": "n2"}
CLOCK_FAULTS = {
    "forward": {"clock_jump": {**N2, "by": "1h"}},
    "back": {"clock_jump": {**N2, "by": "2500ms", "direction": "back"}},
    "freeze": {"clock_freeze": N2},
    "strobe": {"clock_strobe": {**N2, "by": "10s", "time": "100ms"}},
    "leap": {"leap_second": N2},
    "slew": {"clock_sync": {**N2, "by": "2s", "over": "1s"}},  # last, since its 20 heals are slow on a busy machine
}
FAULTS = {
    **CLOCK_FAULTS,
    "slow": {"slow_fsync": {"nodes": ["n1", "n2"], "time": "300ms"}},
    "failed": {"failed_fsync": N2},
    "fatal": {"failed_fsync": {"nodes": "n3"}},
}
ACROSS_A_RESTART = [
    {"name": "lasting-jump", "clock_jump": {**N2, "by": "1h"}, "for": "3s"},
    {"name": "lasting-delay", "slow_fsync": {**N2, "time": "300ms"}, "for": "3s"},
    {"restart": N2},
]


@pytest.fixture(scope="module")
def run(ray_session, tmp_path_factory):
    faults = ({"name": name, **fault, "for": "2s"} for name, fault in FAULTS.items())
    steps = [*(step for fault in faults for step in (fault, {"wait": "1500ms"})), {"together": ACROSS_A_RESTART}]
    return ObservedRun(tmp_path_factory.mktemp("hooks"), steps, duration_s=39)


def offsets(run, span, node="n2", kind="tick"):
    """How far a wall clock was ahead of the true one at each observation, in seconds."""
    true = median(tick.wall - tick.time for tick in run.seen("tick", "n1", span))
    return [seen.wall - seen.time - true for seen in run.seen(kind, node, span)]


def near(seconds):
    return pytest.approx(seconds, abs=0.02)


@pytest.mark.parametrize(("step", "offset"), [("forward", 3600), ("back", -2.5), ("leap", -1), ("lasting-jump", 3600)])
def test_the_wall_clock_jumps(run, step, offset):
    assert median(offsets(run, run.during(step))) == near(offset)


def test_a_frozen_clock_keeps_the_time_of_its_injection(run):
    (frozen,) = {tick.wall for tick in run.seen("tick", "n2", run.during("freeze"))}
    true = median(tick.wall - tick.time for tick in run.seen("tick", "n1"))
    assert frozen - true == pytest.approx(run.span("freeze")[0], abs=0.3)


def test_a_strobe_alternates(run):
    rounded = [round(offset) for offset in offsets(run, run.during("strobe"))]
    assert set(rounded) == {0, 10}
    assert sum(earlier != later for earlier, later in pairwise(rounded)) >= 5


def test_a_slew_takes_small_steps(run):
    steps = [round(offset, 1) for offset in offsets(run, run.during("slew"))]
    assert len(set(steps)) >= 8
    assert steps[0] < 1 <= max(steps) <= 2


@pytest.mark.parametrize("step", CLOCK_FAULTS)
def test_timers_and_all_other_clocks_stay_true(run, step):
    span = run.during(step)
    assert 0.01 <= median(later.time - earlier.time for earlier, later in pairwise(run.seen("tick", "n2", span))) < 0.03
    for node, kind in (("n3", "tick"), ("n2", "probe"), (None, "client")):
        assert median(offsets(run, span, node, kind)) == near(0)
    assert median(offsets(run, run.after(step, 1.4))) == near(0)


def sync_times(run, span, node="n2"):
    return [sync.time - sync.began for sync in run.seen("sync", node, span, by="began")]


@pytest.mark.parametrize("step", ["slow", "lasting-delay"])
def test_slow_fsync(run, step):
    assert 0.3 <= min(sync_times(run, run.during(step))) < 0.4
    assert {sync.call for sync in run.seen("sync", "n2", run.during(step))} == {"fsync", "fdatasync"}
    assert median(sync_times(run, run.during(step), "n3")) < 0.2


def test_a_slow_fsync_heals_and_the_summary_names_a_server_that_it_missed(run):
    assert median(sync_times(run, run.after("slow", 1.4))) < 0.2
    (remark,) = [remark for remark in run.run.stored.summary.effects.remarks if "no sync call" in remark]
    assert "slow_fsync at" in remark
    assert "no effect on n1" in remark


def test_a_server_may_continue_after_a_failed_fsync(run):
    errors = [sync.error for sync in run.seen("sync", "n2", run.during("failed"))]
    assert len(errors) > 3
    assert set(errors) == {"EIO"}
    assert {sync.error for sync in run.seen("sync", "n2", run.after("failed", 3))} == {None}


def test_an_exit_after_a_failed_fsync_is_no_error(run):
    assert not run.seen("tick", "n3", (run.span("fatal")[0] + 0.7, run.during("fatal")[1]))
    assert run.seen("start", "n3", (run.during("fatal")[1], float("inf")))
    failures = [seen for seen in run.recording.events if isinstance(seen.event, DiskFailed | ProcessExited)]
    assert [(failure.node, failure.event) for failure in failures] == [(2, DiskFailed("fsync failed"))]
    assert [(ended.server, ended.fault) for ended in run.run.stored.summary.impact.exits] == [("n3", "fatal")]
    assert run.run.ok
