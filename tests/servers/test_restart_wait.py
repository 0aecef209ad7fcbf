"""A run waits for a server that is still restarting at its end, and fails if that does not come back in time."""

import pytest
from support.requirements import skip_without
from support.restart_wait import without_restart_wait
from support.search import sized
from support.witnessed_run import SERVE, experiment, server

import splitbrain

pytestmark = skip_without("virtual-servers")

WITHIN_S, DURATION_S = 4, 2
KILL = {"at": "300ms", "kill": "n1", "for": "200ms"}
ROLLOUT = {"at": "300ms", "rolling_restart": {"nodes": "all", "down": "200ms"}}
SCHEDULES = {  # each with the time in seconds from which `restart_within` counts; n1 restarts at 0.5 s in all
    "kill": ([KILL], 0.5),
    "rollout": ([ROLLOUT], 0.5),
    "kill under a delay": ([KILL, {"at": "0s", "delay": {"nodes": "n2", "time": "1ms"}}], DURATION_S),
    "rollout under a cut": ([ROLLOUT, {"at": "0s", "partition": {"isolate": "n2"}, "for": "1900ms"}], 1.9),
}


def stored(folder, at_restart, chaos, settings=None, **keys):
    """A run in which each restarted server first executes a command."""
    command = f"if [ -e ran ]; then {at_restart}; fi; touch ran; {SERVE}"
    system = server(**{"run": command, "restart_within": f"{WITHIN_S}s"} | (settings or {}))
    file = experiment(system=system, chaos=chaos, **{"duration": f"{DURATION_S}s"} | keys)
    (run,) = splitbrain.run(file, store=folder).runs
    return run


def without_and_with_wait(*arguments, **keys):
    with without_restart_wait():
        unawaited = stored(*arguments, **keys)
    return unawaited, stored(*arguments, **keys)


@pytest.mark.slow
@pytest.mark.parametrize("schedule", SCHEDULES)
@pytest.mark.parametrize("start_s", sized([4.7], search=[3, 4.7, 9999]))  # 4.7 s is in time under two schedules
def test_a_server_passes_exactly_if_it_is_ready_in_time(tmp_path, schedule, start_s):
    chaos, calm_s = SCHEDULES[schedule]
    run = stored(tmp_path, f"sleep {start_s}", chaos)
    assert run.verdicts["servers-up"].valid == (0.5 + start_s < calm_s + WITHIN_S)
    assert "n1 did not finish restarting" not in run.untested
    assert run.check().verdicts == run.verdicts


@pytest.mark.slow
def test_a_server_that_exits_during_the_wait_fails_with_its_last_words(tmp_path):
    verdict = stored(tmp_path, "sleep 3; echo bad page; exit 1", [KILL]).verdicts["servers-up"]
    assert (verdict.valid, verdict.reason.endswith("bad page")) == (False, True)
    assert verdict.reason.startswith("n1 ended during the wait for restarts")


@pytest.mark.slow
def test_the_wait_for_one_server_sees_the_exit_of_another_and_changes_no_metric(tmp_path):
    at_restart = "if [ $NAME = n1 ]; then sleep 3; else (sleep 2.5; kill -9 $$) & true; fi"
    chaos = [KILL | {"kill": ["n1", "n2"], "max_affected": "all"}]
    unawaited, awaited = without_and_with_wait(tmp_path, at_restart, chaos)
    assert awaited.verdicts["servers-up"].reason.startswith("n2 ended during the wait for restarts")
    assert (unawaited.verdicts["servers-up"].valid, unawaited.metrics) == (True, awaited.metrics)


@pytest.mark.slow
@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("schedule", ["rollout", "kill under a delay"])
@pytest.mark.parametrize(("at_restart", "delay"), [("exit 1", "700ms"), ("exit 1", "3s"), ("sleep 1; exit 1", "100ms")])
def test_a_crash_loop_fails_wherever_the_end_finds_it(tmp_path, schedule, at_restart, delay):
    run = stored(tmp_path, at_restart, SCHEDULES[schedule][0], {"restart": delay})
    assert run.verdicts["servers-up"].valid is False
    steps = run.stored.summary.untested_steps
    assert [step.why.endswith("n1 did not come back from a restart") for step in steps] == [True] * len(steps)


@pytest.mark.slow
def test_a_crash_loop_that_becomes_ready_fails_during_a_rollout(tmp_path):
    rollout = {"at": "300ms", "rolling_restart": {"nodes": "all", "down": "200ms", "pause": "9s"}}
    at_restart, settings = "(sleep 0.5; kill -9 $$) & true", {"restart": "100ms"}
    assert stored(tmp_path, at_restart, [rollout], settings).verdicts["servers-up"].valid is False


@pytest.mark.slow
@pytest.mark.parametrize("at_restart", ["exit 0", "[ -e failed ] || { touch failed; exit 1; }"])
def test_a_pending_restart_alone_fails_no_server(tmp_path, at_restart):
    assert stored(tmp_path, at_restart, [KILL], {"restart": "2s"}).verdicts["servers-up"].valid is True


@pytest.mark.slow
def test_a_server_has_its_time_after_a_rollout_has_started_its_peer(tmp_path):
    """n1 restarts at 0.7 s, and is ready at 5.2 s. The rollout holds n2 down until 2 s."""
    rollout = {"at": "300ms", "rolling_restart": {"nodes": "n2", "down": "9s"}}
    chaos = [rollout, KILL | {"at": "500ms", "max_affected": "all"}]
    assert stored(tmp_path, "[ $NAME = n2 ] || sleep 4.5", chaos).verdicts["servers-up"].valid is True


@pytest.mark.slow
def test_a_server_with_damaged_files_stays_exempt(tmp_path):
    rot = {"at": "300ms", "bit_rot": {"nodes": "n1", "files": "data"}, "for": "200ms"}
    run = stored(tmp_path, "sleep 9999", [rot], {"setup": "echo data >data"})
    assert run.verdicts["servers-up"].valid is True


@pytest.mark.slow
@pytest.mark.parametrize("keys", [{}, {"record": "messages"}, {"final": {"wait": "100ms", "timeout": "300ms"}}])
def test_the_wait_changes_nothing_but_the_verdict(tmp_path, keys):
    settings = {"restart_within": "9s"}
    unawaited, awaited = without_and_with_wait(tmp_path, "sleep 9999", [ROLLOUT], settings, **keys)
    assert (unawaited.verdicts["servers-up"].valid, awaited.verdicts["servers-up"].valid) == (True, False)
    assert unawaited.metrics == awaited.metrics
    before, after = unawaited.recording(), awaited.recording()
    assert (before.end_ns, before.messages, list(before.history)) == (after.end_ns, after.messages, list(after.history))


@pytest.mark.slow
def test_a_run_that_need_not_wait_keeps_its_digest(tmp_path):
    unawaited, awaited = without_and_with_wait(tmp_path, "true", [KILL])
    assert unawaited.stored.summary.digest == awaited.stored.summary.digest


@pytest.mark.slow
@pytest.mark.parametrize("keys", [{}, {"final": {"wait": "100ms", "timeout": "300ms"}}])
@pytest.mark.parametrize("at_restart", ["sleep 9999", "exit 1"])
def test_a_server_that_does_not_come_back_is_why_later_steps_did_not_happen(tmp_path, at_restart, keys):
    chaos = [ROLLOUT | {"name": "deploy"}, {"after": "deploy", "pause": "n2", "for": "100ms"}]
    steps = stored(tmp_path, at_restart, chaos, **keys).stored.summary.untested_steps
    assert [step.text.endswith("n1 did not come back from a restart") for step in steps] == [True, True]


@pytest.mark.slow
@pytest.mark.parametrize("at_restart", ["sleep 9999", "(sleep 0.8; kill -9 $$) & true"])
def test_a_step_that_waited_for_no_server_only_needs_a_longer_run(tmp_path, at_restart):
    late = {"at": "1s", "sequence": [{"wait": "5s"}, {"pause": "n2", "for": "100ms"}]}
    (step,) = stored(tmp_path, at_restart, [KILL, late]).stored.summary.untested_steps
    assert "duration" in step.remedy


@pytest.mark.slow
@pytest.mark.parametrize(("block", "has_waited"), [("sequence", True), ("together", False)])
def test_only_a_step_behind_a_stuck_rollout_has_waited_for_its_server(tmp_path, block, has_waited):
    late = {"sequence": [{"wait": "5s"}, {"pause": "n2", "for": "100ms"}]}
    chaos = [{"at": "300ms", block: [{"rolling_restart": ROLLOUT["rolling_restart"]}, late]}]
    _, pause = stored(tmp_path, "sleep 9999", chaos).stored.summary.untested_steps
    assert ("did not come back" in pause.why) == has_waited


@pytest.mark.slow
def test_a_server_that_came_back_before_it_exited_is_named_for_its_exit(tmp_path):
    (step,) = stored(tmp_path, "(sleep 0.8; kill -9 $$) & true", [ROLLOUT]).stored.summary.untested_steps
    assert step.why.endswith("n1 had exited")


@pytest.mark.slow
def test_a_slow_server_only_needs_a_longer_run(tmp_path):
    (step,) = stored(tmp_path, "sleep 3", [ROLLOUT]).stored.summary.untested_steps
    assert "duration" in step.remedy


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("settings", [{"run": "exit 1"}, {"run": "sleep 9", "ready_within": "1s"}])
def test_a_failed_start_is_why_no_step_happened(tmp_path, settings):
    chaos = [KILL, {"when": "leader elected", "pause": "leader", "for": "100ms"}]
    steps = stored(tmp_path, "true", chaos, settings).stored.summary.untested_steps
    assert [step.text.endswith(" failed to start") for step in steps] == [True, True]
