"""`splitbrain bench run`: the end-to-end time of commands, from the start of the process to its exit.

A whole Raft run, with its recording, checkers, metrics and summary, is compared with the simulator's loop alone, which
`bench sim` measures: slices of the loop alternate with the runs. Each command has its own process. Wall time is
what a user waits for; CPU time is more reliable on a busy machine.
"""

import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from splitbrain.benchmarks import load
from splitbrain.benchmarks.alternation import alternate, lowest_of_each
from splitbrain.benchmarks.sim import SLICES, sim_slice, slice_rate
from splitbrain.benchmarks.store import Times, lowest_times, run_command
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.experiments.define.spec.catalogue import CATALOG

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
workload: {register: {clients: 1, rate: 1/s, mix: {read: 99%, write: 1%}}}
seed: 4
duration: 1s
check: [linearizable]
"""
"""One operation. It is a read, since a write alone gives the checker nothing to check."""

BIG_TRIES = 3
SMALL_TRIES = 7
HUNT_RUNS = 400


class TimedRun(NamedTuple):
    """The time of one `splitbrain run`, and the counts from its summary."""

    took: Times
    messages: int
    operations: float


def figures(progress: Callable[[object], None], *, small: bool = False) -> dict[str, float]:
    """A whole run's throughput and its ratio to the loop's, the start-up time, and a hunt's runs per second."""
    with tempfile.TemporaryDirectory(prefix="splitbrain-bench-") as name:
        folder = Path(name)
        results = _beside_the_loop(folder, progress, small=small)
        start = lowest_times(_run(folder, SMALL).took for _ in range(1 if small else SMALL_TRIES))
        progress(f"a run of one operation: {start.clock_s * 1000:.0f} ms, {start.cpu_s * 1000:.0f} ms of CPU")
        results |= {"start_ms": start.clock_s * 1000, "start_cpu_ms": start.cpu_s * 1000}
        return results | _hunts(folder, progress, small=small)


def _hunts(folder: Path, progress: Callable[[object], None], *, small: bool) -> dict[str, float]:
    """Runs per CPU second of a hunt as it is by default, with orders after its runs, and without orders."""
    rounds, runs = (1, 2) if small else (BIG_TRIES, HUNT_RUNS)

    def runs_s(*options: str) -> float:
        file = str(CATALOG / "hunt-raft.yaml")
        took, hunt = time_command(folder, "hunt", file, f"--runs={runs}", "--jobs=1", *options)
        tried = f"{hunt['runs']} runs and {hunt['orders']['orders']} orders"
        progress(f"a hunt of {tried}: {took.clock_s:.1f} s, {took.cpu_s:.1f} s of CPU")
        return float(hunt["runs"] / took.cpu_s)

    sides = {"hunt_runs_s": partial(runs_s), "hunt_runs_s_no_orders": partial(runs_s, "--orders=0")}
    rates = alternate(sides, rounds=rounds, best=max)
    return rates | {"hunt_ratio_to_no_orders": rates["hunt_runs_s"] / rates["hunt_runs_s_no_orders"]}


def _beside_the_loop(folder: Path, progress: Callable[[object], None], *, small: bool) -> dict[str, float]:
    """The rates of a whole run, and their ratios to the bare loop's."""

    def whole_run() -> dict[str, float]:
        took, messages, operations = _run(folder, BIG, *(["--set=workload.register.rate=20/s"] if small else []))
        progress(f"{messages:,} messages: {took.clock_s:.1f} s, {took.cpu_s:.1f} s of CPU")
        return {**took._asdict(), "messages": messages, "operations": operations}

    with Journal(folder / "loop.msgpack", host="bench", origin_ns=0) as journal:
        run_slice = sim_slice(load.raft(5, window=8), FastLoop, journal)
        sides = {"run": whole_run, "loop": lambda: {"message_s": 1 / max(slice_rate(run_slice) for _ in range(SLICES))}}
        run, loop = alternate(sides, rounds=1 if small else BIG_TRIES, best=lowest_of_each).values()
    loop_s = run["messages"] * loop["message_s"]
    return {
        "messages_s": run["messages"] / run["clock_s"],
        "operations_s": run["operations"] / run["clock_s"],
        "ratio_to_loop": loop_s / run["clock_s"],
        "cpu_ratio_to_loop": loop_s / run["cpu_s"],
        "cpu_s": run["cpu_s"],
    }


def _run(folder: Path, text: str, *options: str) -> TimedRun:
    file = folder / "experiment.yaml"
    file.write_text(text)
    took, printed = time_command(folder, "run", str(file), "--quiet", *options)
    (summary,) = printed["runs"]
    return TimedRun(took, summary["messages"], summary["metrics"]["operations"])


def time_command(folder: Path, *arguments: str) -> tuple[Times, Any]:
    """Run a command. Returns its times and the JSON that it prints. Raises BenchmarkFailed if it fails."""
    took, printed = run_command((*arguments, "--json"), folder / "runs")
    return took, msgspec.json.decode(printed)
