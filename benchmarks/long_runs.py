"""The peak memory of a long run under the commands `run`, `check`, `report` and `compare`, each in its own process.

`splitbrain bench sim --scale` measures minutes of virtual time. An hour is 3.6 million operations:

    python -m splitbrain.benchmarks.long_runs 60 300 900 3600

It also measures the share of a run's time that its metrics take, with its events in memory and with too many for that.
"""

import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from splitbrain.benchmarks.bars import bar
from splitbrain.benchmarks.failures import BenchmarkFailed, command_failed
from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.results.store import finalise
from splitbrain.experiments.run.collecting import seldom_collected
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.run.runner import run_plan

LENGTHS_S = (60, 180)
SHORTEST_S = 11  # `liveness` needs 10 s
BLOCK_MB = 10  # per block of a bar
SAMPLE_S = 0.05

EXPERIMENT = """
name: long
description: A thousand operations a second for a long time, on a Raft that compacts its log and forgets old sessions.
cluster: {regions: {us-east-1: 3}, latency: aws-2025}
system: {raft: {snapshot_every: 5000, session_entries: 200000}}
workload: {register: {clients: 50, rate: 1000/s, keys: 8}}
seed: 3
check: [raft-safety, election-safety, linearizable, liveness]
"""

QUIET_LENGTHS_S = (3_600, 36_000)  # the events of the first fit in memory, and those of the second don't
QUIET_DYNAMO = {
    "name": "quiet",
    "cluster": {"nodes": 6},
    "system": "dynamo",
    "workload": {"register": {"rate": "2/s", "keys": 100}},
    "chaos": [{"at": "5s", "for": "5s", "crash": {"nodes": "n1"}}],
}

COMMAND = """
import atexit, sys
from pathlib import Path
from splitbrain import main
atexit.register(lambda: print(Path("/proc/self/status").read_text(), file=sys.stderr))
sys.argv[0] = "splitbrain"
main()
"""


class Cost(NamedTuple):
    """The peak memory and the wall time of a command."""

    peak_mb: float  # the most memory that its processes held together
    wall_s: float


def cost_of(*arguments: str) -> Cost:
    """Run a command of splitbrain in a process of its own. Raises BenchmarkFailed if it fails.

    The kernel records the peak of one process. The total of several is sampled, so a short peak may be missed.
    """
    if not Path("/proc/self/status").exists():
        raise BenchmarkFailed("the memory of long runs can be measured only on Linux")
    began_s, together_kb = time.perf_counter(), 0
    args = [sys.executable, "-c", COMMAND, *arguments]
    with subprocess.Popen(args, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as command:
        errors = None
        while errors is None:
            together_kb = max(together_kb, _with_children_kb(command.pid))
            with suppress(subprocess.TimeoutExpired):
                output, errors = command.communicate(timeout=SAMPLE_S)
    peak = re.search(r"^VmHWM:\s+(\d+) kB$", errors, re.MULTILINE)
    if command.returncode or peak is None:
        before_status = errors.partition("Name:\t")[0]
        raise command_failed(f"splitbrain {' '.join(arguments)}", command.returncode, output + before_status)
    return Cost(max(int(peak[1]), together_kb) / 1000, time.perf_counter() - began_s)


def _with_children_kb(pid: int, size: str = "Rss") -> int:
    """The RSS of a process plus the PSS of its descendants; 0 for a process that has just ended."""
    try:
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        sizes = re.findall(rf"^{size}:\s+(\d+) kB$", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.MULTILINE)
    except OSError:
        return 0
    return sum(map(int, sizes)) + sum(_with_children_kb(int(child), "Pss") for child in children)


def costs(length_s: int, folder: Path) -> dict[str, Cost]:
    """The cost of each command for a run of this length."""
    file, store = folder / "long.yaml", folder / "runs"
    file.write_text(EXPERIMENT + f"duration: {length_s}s\n")
    at = ("--store", str(store))
    return {
        "run": cost_of("run", str(file), "--quiet", *at),
        "check": cost_of("check", "@last", *at),
        "report": cost_of("report", "@last", "-o", str(folder / "page.html"), *at),
        "compare": cost_of("compare", "@last", "@last", *at),
    }


def figures(progress: Callable[[str], None], lengths_s: Sequence[int] = LENGTHS_S) -> dict[str, float]:
    """Each command's peak memory by the length of the run, and how much that of `run` grows per hour.

    That growth is extrapolated. It is too high if the first run is under 200 s, by which Raft's sessions are bounded.
    """
    results: dict[str, float] = {}
    for length_s in lengths_s:
        with tempfile.TemporaryDirectory(prefix="splitbrain-bench-") as name:
            for command, cost in costs(length_s, Path(name)).items():
                results[f"{command}_peak_mb_{length_s}_s"] = cost.peak_mb
                drawn = bar(cost.peak_mb / BLOCK_MB)
                progress(f"{length_s:>6,} s  {command:<8} {cost.peak_mb:6.0f} MB {cost.wall_s:7.0f} s  {drawn}")
    if len(lengths_s) > 1:
        first, last = lengths_s[0], lengths_s[-1]
        growth_mb = results[f"run_peak_mb_{last}_s"] - results[f"run_peak_mb_{first}_s"]
        results["run_mb_an_hour_more"] = growth_mb * 3600 / (last - first)
    return results


def metrics_share(length_s: int) -> float:
    """The share of metrics in the CPU time to simulate, record and measure a quiet Dynamo."""
    (plan,) = plans_of_mapping(QUIET_DYNAMO | {"duration": f"{length_s}s"}, Changes()).plans
    with tempfile.TemporaryDirectory(prefix="splitbrain-bench-") as name, seldom_collected():
        began_s = time.process_time()
        run_plan(plan, Path(name), watch=lambda _: None)
        recording = finalise(Path(name), plan)
        recorded_s = time.process_time()
        measure(recording)
        ended_s = time.process_time()
    return (ended_s - recorded_s) / (ended_s - began_s)


def metrics_figures(progress: Callable[[str], None], lengths_s: Sequence[int]) -> dict[str, float]:
    """The share of metrics by the length of the run."""
    metrics_share(SHORTEST_S)  # so that no figure includes imports
    results: dict[str, float] = {}
    for length_s in lengths_s:
        share = results[f"dynamo_metrics_share_{length_s}_s"] = metrics_share(length_s)
        progress(f"{length_s:>6,} s  of Dynamo: metrics take {share:.1%} of the CPU time")
    return results


if __name__ == "__main__":
    for name, value in figures(print, [int(text) for text in sys.argv[1:]] or LENGTHS_S).items():
        print(f"{name} {value:.1f}")
