"""Experiment files that nobody has seen, from the file to the verdicts: the same in two processes, and no traceback."""

import os
import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest
from support.plans import random_files
from support.systems import PROTOCOLS, SIMULATED_FAULTS

ROOT = Path(__file__).parents[2]

SOME = 6
UNSEEN = 50
FIRST = 3_050  # not every fifty files have each workload; the last test says whether these do


def outcomes(first: int, count: int, *, hash_seed: int, order: str = "") -> subprocess.Popen[str]:
    """A fresh process that runs these files."""
    command = [sys.executable, random_files.__file__, str(first), str(count), *([order] if order else [])]
    path = f"{ROOT}{os.pathsep}{ROOT / 'tests'}"
    env = {**os.environ, "PYTHONHASHSEED": str(hash_seed), "PYTHONPATH": path}
    return subprocess.Popen(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def told(process: subprocess.Popen[str]) -> dict[int, str]:
    out, errors = process.communicate()
    assert process.returncode == 0, errors[-3000:]
    return {int(number): outcome for number, outcome in (line.split() for line in out.splitlines())}


def run_twice(first: int, count: int) -> tuple[dict[int, str], dict[int, str]]:
    """Side by side: in order, and in reverse order under another hash seed."""
    forward = outcomes(first, count, hash_seed=1)
    backward = outcomes(first, count, hash_seed=2, order="--reverse")
    return told(forward), told(backward)


@pytest.mark.slow
def test_some_drawn_files_end_alike_in_two_processes():
    """Digests, verdicts, metrics and expectations. No two files are the same run."""
    forward, backward = run_twice(0, SOME)
    assert forward == backward
    assert len(set(forward.values())) == SOME


@pytest.mark.slow
@pytest.mark.timeout(3600)
def test_fifty_unseen_files_end_alike_in_two_processes():
    forward, backward = run_twice(FIRST, UNSEEN)
    assert forward == backward
    assert len(set(forward.values())) == UNSEEN


@pytest.mark.slow
def test_fifty_files_have_every_fault_system_and_workload_among_them():
    drawn: Counter[str] = Counter()
    for number in range(FIRST, FIRST + UNSEEN):
        document = random_files.document_of(number)
        drawn.update(random_files.faults_in(document))
        drawn.update(document["system"].keys())
        named = document["workload"]
        drawn.update(key for one in (named if isinstance(named, list) else [named]) for key in one)
    workloads = random_files.workloads_of(*PROTOCOLS.keys() - {"gossip"})  # gossip accepts any function
    assert {*SIMULATED_FAULTS, *PROTOCOLS, *workloads} <= drawn.keys()
