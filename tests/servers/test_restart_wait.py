"""A run waits for a server that is still restarting at its end, and fails if that does not come back in time."""

import pytest
from support.requirements import skip_without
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


@pytest.mark.parametrize("schedule", SCHEDULES)
@pytest.mark.parametrize("start_s", [3, 4.7, 9999])
def test_a_server_passes_exactly_if_it_is_ready_in_time(tmp_path, schedule, start_s):
    chaos, calm_s = SCHEDULES[schedule]
    run = stored(tmp_path, f"sleep {start_s}", chaos)
    assert run.verdicts["servers-up"].valid == (0.5 + start_s < calm_s + WITHIN_S)
    assert "n1 did not finish restarting" not in run.untested
    assert run.check().verdicts == run.verdicts


def test_a_server_that_exits_during_the_wait_fails_with_its_last_words(tmp_path):
    verdict = stored(tmp_path, "sleep 3; echo bad page; exit 1", [KILL]).verdicts["servers-up"]
    assert (verdict.valid, verdict.reason.endswith("bad page")) == (False, True)


def test_a_server_with_damaged_files_stays_exempt(tmp_path):
    rot = {"at": "300ms", "bit_rot": {"nodes": "n1", "files": "data"}, "for": "200ms"}
    run = stored(tmp_path, "sleep 9999", [rot], {"setup": "echo data >data"})
    assert run.verdicts["servers-up"].valid is True


@pytest.mark.parametrize("keys", [{}, {"record": "messages"}, {"final": {"wait": "100ms", "timeout": "300ms"}}])
def test_the_wait_changes_nothing_but_the_verdict(tmp_path, keys):
    """Defaults 6 have no wait."""
    settings = {"restart_within": "9s"}
    old, new = (stored(tmp_path, "sleep 9999", [ROLLOUT], settings, defaults=number, **keys) for number in (6, 7))
    assert (old.verdicts["servers-up"].valid, new.verdicts["servers-up"].valid) == (True, False)
    assert old.metrics == new.metrics
    before, after = old.recording(), new.recording()
    assert (before.end_ns, before.messages, list(before.history)) == (after.end_ns, after.messages, list(after.history))


def test_a_run_that_need_not_wait_keeps_its_digest(tmp_path):
    old, new = (stored(tmp_path, "true", [KILL], defaults=number).stored.summary for number in (6, 7))
    assert old.digest == new.digest


@pytest.mark.parametrize("keys", [{}, {"final": {"wait": "100ms", "timeout": "300ms"}}])
@pytest.mark.parametrize("at_restart", ["sleep 9999", "exit 1"])
def test_a_server_that_does_not_come_back_is_why_later_steps_did_not_happen(tmp_path, at_restart, keys):
    chaos = [ROLLOUT | {"name": "deploy"}, {"after": "deploy", "pause": "n2", "for": "100ms"}]
    steps = stored(tmp_path, at_restart, chaos, **keys).stored.summary.untested_steps
    assert [step.text.endswith("n1 did not come back from a restart") for step in steps] == [True, True]


def test_a_slow_server_only_needs_a_longer_run(tmp_path):
    (step,) = stored(tmp_path, "sleep 3", [ROLLOUT]).stored.summary.untested_steps
    assert "duration" in step.remedy


@pytest.mark.parametrize("settings", [{"run": "exit 1"}, {"run": "sleep 9", "ready_within": "1s"}])
def test_a_failed_start_is_why_no_step_happened(tmp_path, settings):
    chaos = [KILL, {"when": "leader elected", "pause": "leader", "for": "100ms"}]
    steps = stored(tmp_path, "true", chaos, settings).stored.summary.untested_steps
    assert [step.text.endswith(" failed to start") for step in steps] == [True, True]
