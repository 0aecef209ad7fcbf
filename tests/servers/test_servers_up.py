"""Servers that end or never become ready fail their run, which keeps their logs and versions."""

from pathlib import Path

import pytest
from support.command import splitbrain
from support.real_servers import needs, run_unprivileged
from support.shell_servers import SERVE, write_experiment

from splitbrain import load_run
from splitbrain.cluster.processes.logs import LARGEST_BYTES

pytestmark = [pytest.mark.ray, pytest.mark.slow, pytest.mark.timeout(900), needs()]

ONCE = "if [ -e started ]; then rm up; echo waiting for a lock; exec sleep 1000; fi; touch started; " + SERVE
CRASH = [{"at": "200ms", "crash": {"nodes": "n1"}, "for": "200ms"}]
UNDER_DELAY = [*CRASH, {"at": "0s", "delay": {"nodes": "n2", "time": "1ms"}}]  # only the wait at the end is calm
VARIANTS = {
    "fine": {"system.server.run": f"echo '<script>alert(1)</script>'; seq 2000000; {SERVE}", "chaos": CRASH},
    "exits": {
        "system.server.run": "touch up; until [ -e ../../journal/all-0.msgpack ]; do sleep 0.1; done; sleep 0.5; "
        "printf 'out of \\033[31mdisk\\n' >&2; exit 7",
        "record": "history",
    },
    "daemon": {"system.server.run": "sleep 1000 &"},
    "setup": {"system.server.setup": "echo no such role; false"},
    "silent": {"system.server.run": "echo listening elsewhere; sleep 1000", "system.server.ready_within": "10s"},
    "stuck": {"system.server.run": ONCE, "system.server.restart_within": "3s", "duration": "6s", "chaos": CRASH},
    "stuck-at-the-end": {"system.server.run": ONCE, "system.server.restart_within": "3s", "chaos": UNDER_DELAY},
    "expected": {"system.server.run": "exit 1"},
}


@pytest.fixture(scope="module")
def runs(tmp_path_factory):
    folder = tmp_path_factory.mktemp("runs")
    expect = ["expected: servers-up is invalid"]
    write_experiment(folder, server={"version": "echo shell $((6 * 7))"}, variants=VARIANTS, expect=expect)
    said = run_unprivileged("run", "shell.yaml", "--json", folder=folder)
    assert said.code == 1, said.out + said.err
    return {run["variant"]: run for run in said.document["runs"]}


@pytest.mark.parametrize(
    ("variant", "parts"),
    [
        ("exits", ["exited with status 7", "out of disk"]),  # without the code for a colour between the words
        ("daemon", ["before the run: `sleep 1000 &` exited with status 0", "foreground"]),
        ("setup", ["exited with status 1", "no such role"]),
        ("silent", ["not ready within 10 s", "FileNotFoundError", "listening elsewhere"]),
        ("stuck", ["n1 was not ready after its restart", "waiting for a lock"]),
        ("stuck-at-the-end", ["n1 was not ready after its restart", "waiting for a lock"]),
    ],
)
def test_the_verdict_has_the_reason_and_the_end_of_the_log(runs, variant, parts):
    verdict = runs[variant]["verdicts"]["servers-up"]
    assert verdict["valid"] is False
    assert [part for part in parts if part not in verdict["reason"]] == []


def test_only_sound_servers_and_expected_failures_are_ok(runs):
    assert {variant for variant, run in runs.items() if load_run(run["dir"]).ok} == {"fine", "expected"}


def test_no_operation_is_sent_unless_all_servers_are_ready(runs):
    assert not load_run(runs["silent"]["dir"]).recording().history


def test_logs_are_bounded_and_data_is_removed(runs):
    for run in runs.values():
        assert not (Path(run["dir"]) / "data").exists()
    log = (Path(runs["fine"]["dir"]) / "logs" / "n2.log").read_text()
    assert (log[:8], log[-8:], len(log) <= LARGEST_BYTES) == ("<script>", "2000000\n", True)


def test_the_page_has_versions_logs_and_the_client(runs, tmp_path):
    for variant, part in (("fine", "Version of n1, n2"), ("fine", "shell 42"), ("setup", "os.stat(")):
        said = splitbrain("report", runs[variant]["dir"], "--out", tmp_path / "page.html")
        assert said.code == 0, said.err
        assert part in (tmp_path / "page.html").read_text()


def test_a_stored_run_is_judged_again_alike(runs):
    said = splitbrain("check", runs["exits"]["dir"], "--json")
    assert (said.code, said.document["verdicts"]["servers-up"]) == (1, runs["exits"]["verdicts"]["servers-up"])


def test_a_stored_run_is_run_again_with_its_copy_of_the_client(tmp_path):
    assert run_unprivileged("run", write_experiment(tmp_path), folder=tmp_path).code == 0
    (tmp_path / "client.py").unlink()
    said = run_unprivileged("run", "@last", folder=tmp_path)
    assert said.code == 0, said.out + said.err
    assert len(list(tmp_path.glob("runs/*/code.json"))) == 2
