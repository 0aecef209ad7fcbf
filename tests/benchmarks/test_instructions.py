"""`bench instructions` counts each job with the code of each side, and refuses what it can't compare."""

import os

import pytest
from support.command import refused, splitbrain
from support.requirements import skip_without
from support.search import sized

from splitbrain.benchmarks import instructions
from splitbrain.benchmarks.store import ROOT

pytestmark = skip_without("linux")

VALGRIND = """#!/bin/sh
output=${4#--cachegrind-out-file=}
shift 4
echo "summary: $("$@")" > "$output"
"""
"""Takes what the command prints for its count."""


def package(root, count):
    """A splitbrain whose commands print this count, multiplied by the cores that they may use."""
    (root / "splitbrain" / "actors").mkdir(parents=True)
    (root / "splitbrain" / "__init__.py").touch()
    (root / "splitbrain" / "__main__.py").write_text(f"import os; print({count} * len(os.sched_getaffinity(0)))")
    (catalog := root / "splitbrain" / "experiments" / "catalog").mkdir(parents=True)
    for name in ("hunt-raft", "raft-vs-dynamo"):
        (catalog / f"{name}.yaml").write_text(str(count))
    return root


@pytest.fixture
def mocks(tmp_path, monkeypatch):
    (tmp_path / "valgrind").write_text(VALGRIND)
    (tmp_path / "valgrind").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(instructions, "ROOT", package(tmp_path / "ours", 1100))


@pytest.mark.costly
def test_each_side_is_counted_with_its_own_code_on_one_core(mocks, tmp_path):
    cores = os.sched_getaffinity(0)
    said = splitbrain("bench", "instructions", "--small", "--baseline", package(tmp_path / "old", 1000), "--json")
    assert said.document["figures"] == {
        "one_operation_instructions": 1100,
        "one_operation_baseline_instructions": 1000,
        "one_operation_ratio_to_baseline": 1.1,
    }
    assert os.sched_getaffinity(0) == cores


@pytest.mark.costly
def test_both_sides_run_the_files_of_the_baseline(mocks, tmp_path, monkeypatch):
    baseline = package(tmp_path / "old", 1000)
    for root in (instructions.ROOT, baseline):
        (root / "splitbrain" / "__main__.py").write_text("import sys; print(open(sys.argv[2]).read())")
    monkeypatch.setattr(instructions, "JOBS", {"hunt": instructions.JOBS["hunt"]})
    figures = splitbrain("bench", "instructions", "--baseline", baseline, "--json").document["figures"]
    assert figures["hunt_instructions"] == figures["hunt_baseline_instructions"] == 1000


def test_a_baseline_without_the_package_is_refused(mocks, tmp_path):
    assert "has no package" in refused(splitbrain("bench", "instructions", "--baseline", tmp_path / "missing"))


def test_without_valgrind_it_says_what_to_install(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert "apt install valgrind" in refused(splitbrain("bench", "instructions"))


def test_no_other_benchmark_takes_a_baseline():
    assert "goes with bench instructions" in refused(splitbrain("bench", "sim", "--baseline", ROOT))


def test_the_short_runs_are_a_valid_experiment(tmp_path):
    (file := tmp_path / "short-runs.yaml").write_text(instructions.SHORT_RUNS)
    assert splitbrain("validate", file).code == 0


@pytest.mark.slow
@pytest.mark.timeout(1800)
@skip_without("valgrind")
def test_the_same_code_takes_the_same_instructions(monkeypatch):
    # A job takes up to minutes, and all are counted in the same way.
    jobs = sized(["one_operation"], search=[job for job in instructions.JOBS if job != "short_runs"])
    monkeypatch.setattr(instructions, "JOBS", {job: instructions.JOBS[job] for job in jobs})
    figures = splitbrain("bench", "instructions", "--baseline", ROOT, "--json").document["figures"]
    ratios = [figures[f"{job}_ratio_to_baseline"] for job in jobs]
    assert ratios == pytest.approx([1] * len(jobs), abs=0.02)
