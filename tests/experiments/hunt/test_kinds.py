"""A hunt tells crashes apart by their causes, so that a frequent one does not hide a rare one."""

import re

import pytest
from support.command import splitbrain, write
from support.requirements import skip_without
from support.shell_servers import write_experiment
from support.witnessed_run import experiment, server

from splitbrain.cluster.processes.logs import crash_cause
from splitbrain.experiments.cli.tools import hunt as command
from splitbrain.experiments.tools.search.counterexample.shrink import shrink
from splitbrain.experiments.tools.search.hunt import hunting, search

FILE = """
name: tiny
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 10/s}}
duration: 2s
chaos: [{at: 1s, pause: {nodes: n1}, for: 100ms}]
check: [linearizable]
"""


@pytest.mark.parametrize(
    ("log", "status", "cause"),
    [
        ("raft.c:784: tick: Assertion `ret == 0' failed.\nnoise", -6, "N: tick: Assertion `ret == N' failed."),
        ("noise\npanic: n2 at 10.0.0.2:80 lacks -1 of 0xc0fe\ngoroutine", 2, "panic: N at N lacks N of N"),
        ("RAFT PANIC\n!!!!\nindex (7) is wrong", 1, "RAFT PANIC index (N) is wrong"),
        ("7:M === ASSERTION FAILED ===\n7:M 'a' is false", -11, "N === ASSERTION FAILED === N 'a' is false"),
        ("panicked at log.rs:3:5:\nno entry\nnoise", 101, "panicked at N: no entry"),
        ("Traceback\nKeyError: 'k3'", 1, "status 1: KeyError: 'N'"),
        ("noise", -11, "signal 11"),
        ("", 3, "status 3"),
    ],
)
def test_a_cause_has_nothing_that_differs_between_runs(log, status, cause):
    assert crash_cause(log, status) == cause


@pytest.mark.slow
@pytest.mark.parametrize(
    ("causes", "shrunk", "shown", "count"),
    [
        ("aaaaaaa", [0], [0, 1, 2, 3, 4], "and 2 more, in"),
        ("aaaaaab", [0, 6], [0, 6], "and 5 runs like it (seeds 1, 2, 3, 4, 5)"),
        ("abcdef a", [0, 1, 2, 3, 4, 6], [0, 1, 2, 3, 4, 5, 6], "and 1 run like it (seed 7)"),
    ],
)
def test_the_first_finding_of_each_kind_is_shrunk_and_shown(tmp_path, monkeypatch, causes, shrunk, shown, count):
    """Each letter is the cause of a seed's crash, and a space is a wrong answer."""
    budgets, keep = [], hunting.keep

    def try_seed(target, seed, *_, **__):
        cause = causes[seed].strip()
        return search.Attempt(seed=seed, violated={"servers-up" if cause else "linearizable": "why"}, cause=cause)

    def keep_unshrunk(*arguments, shrink_runs, **options):
        budgets.append(shrink_runs)
        return keep(*arguments, shrink_runs=0, **options)

    monkeypatch.setattr(search, "try_seed", try_seed)
    monkeypatch.setattr(hunting, "keep", keep_unshrunk)
    said = splitbrain("hunt", write(tmp_path, FILE), "--runs", len(causes), "--jobs", 1, store=tmp_path / "runs")
    assert said.code == 1, said.err
    assert [seed for seed, budget in enumerate(budgets) if budget] == shrunk
    assert list(map(int, re.findall(r"seed (\d), run", said.out))) == shown
    assert count in said.out


@skip_without("virtual-servers")
@pytest.mark.slow
def test_shrinking_keeps_the_cause_of_a_crash(tmp_path):
    write_experiment(tmp_path)
    run = "[ ! -e up ] || { echo panic: stale lock; exit 2; }; touch up; sleep 0.8; echo panic: too old; exit 2"
    system = server(run=run, client=f"{tmp_path}/client.py:Client")
    chaos = [{"at": "100ms", "kill": {"nodes": "n1"}, "for": "100ms"}]
    shrunk = shrink(experiment(nodes=1, system=system, chaos=chaos, seed=0), violation="servers-up", budget_runs=6)
    assert "stale lock" in shrunk.reason


@pytest.mark.costly
@pytest.mark.parametrize(("options", "is_noted"), [((), True), (("--runs", 2), False)])
def test_a_hunt_says_that_the_default_of_runs_came_before_its_budget(tmp_path, monkeypatch, options, is_noted):
    monkeypatch.setattr(command, "RUNS", 2)
    said = splitbrain("hunt", write(tmp_path, FILE), "--budget", "1h", "--jobs", 1, *options, store=tmp_path / "runs")
    assert (said.code, "ended at the default of 2 runs" in said.out) == (0, is_noted)
