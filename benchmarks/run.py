"""`splitbrain bench run`: what a user waits for, from the call of a command to its exit, start included.

A whole Raft run, with its record, its checkers, its metrics and its summary, is compared with the simulator's loop
alone, which `bench sim` measures: slices of the loop are run before and after each run. Each command has its own
process. Wall time is what a user waits for; CPU time is more reliable on a busy machine.
"""

import math
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from splitbrain.benchmarks import load
from splitbrain.benchmarks.sim import SLICES, sim_slice
from splitbrain.benchmarks.store import ROOT, Took, children_s
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.experiments.spec.catalogue import CATALOG

BIG = """
name: big
cluster: {nodes: 5}
system: {raft: {}}
workload: {register: {clients: 200, rate: 2000/s, keys: 64, mix: {read: 50%, write: 50%}}}
duration: 60s
chaos: [{every: 10s, partition: {isolate: leader}, for: 2s}]
check: [linearizable, raft-safety]
"""
"""About 1,040,000 messages and 120,000 operations."""

SMALL = """
name: small
cluster: {nodes: 3}
system: {raft: {}}
workload: {register: {clients: 1, rate: 1/s}}
seed: 4
duration: 1s
check: [linearizable]
"""
"""One operation."""

BIG_TRIES = 3
SMALL_TRIES = 7
HUNT_RUNS = 400


class Ran(NamedTuple):
    """A run of an experiment by the command line, and what its summary counts."""

    took: Took
    messages: int
    operations: float


def figures(progress: Callable[[object], None]) -> dict[str, float]:
    """Messages and operations a second of a whole run, its share of the loop's speed, the start, and runs of a hunt."""
    with tempfile.TemporaryDirectory(prefix="splitbrain-bench-") as name:
        folder = Path(name)
        big, loop_messages_s = _beside_the_loop(folder, progress)
        small = [_run(folder, SMALL).took for _ in range(SMALL_TRIES)]
        start = Took(*map(min, zip(*small, strict=True)))
        progress(f"a run of one operation: {start.clock_s * 1000:.0f} ms, {start.cpu_s * 1000:.0f} ms of CPU")
        hunt = _command(folder, "hunt", str(CATALOG / "hunt-raft.yaml"), f"--runs={HUNT_RUNS}", "--jobs=1")[0]
        progress(f"a hunt of {HUNT_RUNS} runs: {hunt.clock_s:.1f} s, {hunt.cpu_s:.1f} s of CPU")
    clock_s, cpu_s = (min(times) for times in zip(*(one.took for one in big), strict=True))
    messages = big[0].messages
    return {
        "messages_s": messages / clock_s,
        "operations_s": big[0].operations / clock_s,
        "ratio_to_loop": messages / clock_s / loop_messages_s,
        "cpu_ratio_to_loop": messages / cpu_s / loop_messages_s,
        "cpu_s": cpu_s,
        "start_ms": start.clock_s * 1000,
        "start_cpu_ms": start.cpu_s * 1000,
        "hunt_runs_s": HUNT_RUNS / hunt.cpu_s,
    }


def _beside_the_loop(folder: Path, progress: Callable[[object], None]) -> tuple[list[Ran], float]:
    """Whole runs, and the best rate of the loop alone, in slices before and after them, in messages a second."""
    runs: list[Ran] = []
    with Journal(folder / "loop.msgpack", host="bench", origin_ns=0) as journal:
        loop = sim_slice(load.raft(5, window=8), FastLoop, journal)
        best = _rate(loop)
        for _ in range(BIG_TRIES):
            runs.append(_run(folder, BIG))
            best = max(best, _rate(loop))
            took = runs[-1].took
            spent = f"{took.clock_s:.1f} s, {took.cpu_s:.1f} s of CPU"
            progress(f"{runs[-1].messages:,} messages: {spent}; the loop alone {best:,.0f} a second")
    return runs, best


def _rate(loop: Callable[[], int]) -> float:
    """Messages a second of the best slice, by CPU time, as `bench sim` has it."""
    best = -math.inf
    for _ in range(SLICES):
        began_s = time.process_time()
        delivered = loop()
        best = max(best, delivered / (time.process_time() - began_s))
    return best


def _run(folder: Path, text: str) -> Ran:
    file = folder / "experiment.yaml"
    file.write_text(text)
    took, printed = _command(folder, "run", str(file), "--quiet")
    (summary,) = printed["runs"]
    return Ran(took, summary["messages"], summary["metrics"]["operations"])


def _command(folder: Path, *arguments: str) -> tuple[Took, Any]:
    """How long a command takes, and the document that it prints. Raises CalledProcessError if it fails."""
    env = {**os.environ, "PYTHONPATH": str(ROOT), "SPLITBRAIN_STORE": str(folder / "runs")}
    began_s, used_s = time.perf_counter(), children_s()
    args = [sys.executable, "-m", "splitbrain", *arguments, "--json"]
    done = subprocess.run(args, env=env, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=True)
    took = Took(time.perf_counter() - began_s, children_s() - used_s)
    return took, msgspec.json.decode(done.stdout)
