"""The effect of each setting of real Redis, and Valkey in its place."""

import os
import shutil

import pytest
from support.real_servers import needs
from support.search import sized
from support.stopped_runs import is_only_stopped

import splitbrain

pytestmark = [pytest.mark.ray, pytest.mark.slow, needs("redis")]

REGISTER = "register: {clients: 6, rate: 40/s, keys: 2, timeout: 1s, mix: {read: 40%, write: 30%, cas: 30%}}"
SET = "set: {clients: 6, rate: 40/s, timeout: 1s}"


def run_with(tmp_path, settings, workload, rest, nodes=3):
    text = f"name: redis\ncluster: {{nodes: {nodes}}}\nsystem: {{redis: {settings}}}\nworkload: {{{workload}}}\n{rest}"
    (tmp_path / "redis.yaml").write_text(text)
    (run,) = splitbrain.run(tmp_path / "redis.yaml", store=tmp_path / "runs").runs
    assert run.ok or is_only_stopped(run.stored.summary), next(tmp_path.glob("runs/*/summary.json")).read_text()
    return run.recording().history


@pytest.mark.parametrize(
    "workload", [REGISTER, SET, "append: {clients: 4, rate: 40/s}"], ids=["register", "set", "append"]
)
def test_a_single_server_is_linearizable_across_a_crash(tmp_path, workload):
    rest = "duration: 6s\nchaos: [{at: 2s, crash: {nodes: primary}, for: 1s, max_affected: 1}]\nfinal: {wait: 1s}\n"
    history = run_with(tmp_path, "{appendfsync: always}", workload, f"{rest}check: [linearizable]", nodes=1)
    assert {one.error for one in history if one.outcome == "fail"} <= {"compare-failed"}


def test_without_the_append_only_file_a_crash_loses_writes(tmp_path):
    rest = "duration: 4s\nchaos: [{at: 2s, crash: {nodes: n1}, for: 1s, max_affected: 1}]\nfinal: {wait: 1s}\n"
    run_with(tmp_path, "{appendonly: false}", SET, f"{rest}check: [set]\nexpect: [set is invalid]", nodes=1)


def test_an_isolated_primary_refuses_writes_without_its_replicas(tmp_path):
    rest = "duration: 7s\nchaos: [{at: 1s, partition: {isolate: leader}, for: 6s}]\ncheck: [election-safety]"
    history = run_with(tmp_path, "{min_replicas_to_write: 1, min_replicas_max_lag: 1s, down_after: 30s}", SET, rest)
    late = [one for one in history if one.function == "add" and 5e9 < one.invoke_ns < 6.5e9]
    assert {(one.outcome, one.error) for one in late} == {("fail", "busy: NOREPLICAS")}


@pytest.mark.parametrize(("reads", "verdict"), [("primary", "valid"), ("any", "invalid")])
def test_only_reads_at_replicas_are_stale(tmp_path, reads, verdict):
    workload = "register: {clients: 6, rate: 40/s, keys: 2, read_at: near}"
    rest = "duration: 4s\nchaos: [{at: 1s, partition: {isolate: n3}, for: 3s}]\ncheck: [linearizable]\n"
    run_with(tmp_path, f"{{reads: {reads}, down_after: 30s}}", workload, f"{rest}expect: [linearizable is {verdict}]")


def test_more_lines_reach_both_programs(tmp_path):
    settings = (
        """{config: ["# it's $(exit 1)", maxmemory 1], sentinel_config: [sentinel monitor other 127.0.0.1 6379 1]}"""
    )
    history = run_with(tmp_path, settings, SET, "duration: 1s\ncheck: [election-safety]", nodes=1)
    assert "+monitor master other" in next(tmp_path.glob("runs/*/logs/n1.log")).read_text()
    assert {one.error for one in history if one.function == "add"} == {"busy: OOM"}


@needs("valkey")
def test_valkey_fails_over_after_a_crash(tmp_path):
    rest = (
        "duration: 60s\nchaos: {steps: [{at: 1s, crash: {nodes: primary}, for: 59s}], stop_when: [elections >= 2]}\n"
        "final: {wait: 4s}\ncheck: [set, election-safety]\nexpect: [elections >= 2]"
    )
    run_with(tmp_path, "{program: valkey, wait: 2}", SET, rest)


def path_with_late_redis(tmp_path, delays_s):
    """The variable PATH, with a redis-server that starts late on the servers that `delays_s` names."""
    cases = " ".join(f"{name}./redis.conf) sleep {delay_s};;" for name, delay_s in delays_s.items())
    late = tmp_path / "redis-server"
    late.write_text(f'#!/bin/sh\ncase $NAME$1 in {cases} esac\nexec {shutil.which("redis-server")} "$@"\n')
    late.chmod(0o755)
    return f"PATH={tmp_path}:{os.environ['PATH']}"


def log_after_late_primary(tmp_path, clock, late_s):
    """The first server's log, from a run in which its Redis needs `late_s` more to start."""
    settings = f"{{clock: {clock}, variables: ['{path_with_late_redis(tmp_path, {'n1': late_s})}']}}"
    run_with(tmp_path, settings, SET, "duration: 1s\nfinal: {wait: 1s}\ncheck: [set, election-safety]")
    return next(tmp_path.glob("runs/*/logs/n1.log")).read_text()


@pytest.mark.parametrize("late_s", sized([6], search=[2, 6]))
def test_the_first_server_is_the_primary_however_slowly_it_starts(tmp_path, late_s):
    assert "+switch-master" not in log_after_late_primary(tmp_path, "real", late_s)


@pytest.mark.parametrize("silent", ["n1", "n2"])
def test_the_server_that_never_answers_is_named(tmp_path, silent):
    system = {"redis": {"ready_within": "15s", "variables": [path_with_late_redis(tmp_path, {"n1": 2, silent: 600})]}}
    experiment = {"name": "silent", "cluster": {"nodes": 3, "density": 3}, "workload": "set", "duration": "1s"}
    assert not splitbrain.run(experiment | {"system": system, "check": ["set"]}, store=tmp_path / "runs").ok
    assert f"{silent} was not ready" in next(tmp_path.glob("runs/*/verdicts.json")).read_text()


@needs("virtual-servers")
def test_a_failover_before_the_run_only_delays_its_start(tmp_path):
    """It leaves the flag master_down on the Sentinels."""
    assert "+switch-master" in log_after_late_primary(tmp_path, "virtual", 6)
