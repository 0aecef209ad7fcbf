"""`splitbrain bench commands`: the time of short commands, a report and two tables, each in a new process."""

import shutil
import tempfile
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from splitbrain.benchmarks.alternation import alternate
from splitbrain.benchmarks.instructions import check_comparable
from splitbrain.benchmarks.store import ROOT, TRIES, cpu_s_of, fill, least_times, run_command
from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.results.store.cache_files import CACHE

GROUP = "raft-vs-dynamo"
TURNS = 3
EDIT = "variants.raft.system.raft.pre_vote=true"
COMMANDS = {
    "help": ("--help",),
    "list": ("list",),
    "list_faults": ("list", "faults"),
    "show": ("show", "@last", "--json"),
    "explain": ("explain", "partition"),
    "validate": ("validate", "leader-election"),
    "new": ("new", "first", "--force"),
}
FEW_DESIGNS = """
name: designs
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
system: {raft: {election_timeout: 1s..2s}}
workload: {register: {rate: 30/s, keys: 8}}
duration: 15s
warm_up: 3s
chaos: [{at: 6s, for: 4s, kill: {nodes: leader}}]
check: [linearizable]
matrix:
  system.raft.heartbeat: [50ms, 75ms, 100ms, 125ms, 150ms]
"""
DESIGNS = f"""{FEW_DESIGNS}\
  system.raft.election_timeout: [500ms..1s, 1s..2s]
  system.raft.pre_vote: [true, false]
repeat: 5
"""


def figures(
    progress: Callable[[object], None], *, baseline: Path | None = None, small: bool = False
) -> dict[str, float]:
    """Each command's wall time and CPU time. CPU time is more reliable on a busy machine.

    Args:
        baseline: a folder with another version of the package. Its tables are timed too, and ours divided by them.

    Raises: BadRequest if the baseline can't be compared.
    """
    if baseline is not None:
        check_comparable(baseline)
    results: dict[str, float] = {}
    with tempfile.TemporaryDirectory() as folder:
        store = Path(folder) / "runs"
        fill(store, 1)
        for name, command in COMMANDS.items():
            took = least_times(command, store, tries=1 if small else TRIES)
            results |= {f"{name}_s": took.clock_s, f"{name}_cpu_s": took.cpu_s}
            progress(f"{name:<12} {took.clock_s:.2f} s, {took.cpu_s:.2f} s of CPU")
    results |= report_against_run(progress, small=small)
    for measure in (table_times, design_times):
        ours = measure(progress, ROOT, small=small)
        results |= ours
        if baseline is not None:
            results |= _beside(ours, measure(progress, baseline.resolve(), small=small))
    return results


def _beside(ours: dict[str, float], theirs: dict[str, float]) -> dict[str, float]:
    """The baseline's times, and ours divided by them."""
    results: dict[str, float] = {}
    for name in ours:
        if name.endswith("_cpu_s"):
            job = name.removesuffix("_cpu_s")
            results |= {f"{job}_baseline_cpu_s": theirs[name], f"{job}_ratio_to_baseline": ours[name] / theirs[name]}
    return results


def table_times(progress: Callable[[object], None], root: Path, *, small: bool = False) -> dict[str, float]:
    """The CPU time of a table of common scenarios: in an empty store, again, shown, as a page, and after an edit."""
    progress(f"a table of scenarios and its views, in {root}")
    table = ("run", GROUP, "--set", "scenarios=common", "--jobs", "1", *(("--scenario", "own") if small else ()))
    commands = {
        "first": table,
        "unchanged": table,
        "show": ("show", "@last-group"),
        "report": ("report", "@last-group"),
        "report_again": ("report", "@last-group"),
        "edited": (*table, "--set", EDIT),
    }
    with tempfile.TemporaryDirectory() as folder:
        return {f"table_{name}_cpu_s": _cpu_s(command, Path(folder), root) for name, command in commands.items()}


def design_times(progress: Callable[[object], None], root: Path, *, small: bool = False) -> dict[str, float]:
    """The CPU time of the table of designs for 100 stored runs, the first time and again, beside that of `validate`."""
    progress(f"a table of designs, in {root}")
    compare, validate = ("compare", "@last-group"), ("validate", "designs.yaml")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        write_atomically(folder / "designs.yaml", (FEW_DESIGNS if small else DESIGNS).encode())
        _cpu_s(("run", "designs.yaml"), folder, root)
        shutil.rmtree(folder / "runs" / CACHE, ignore_errors=True)
        first_s = _cpu_s(compare, folder, root)
        sides = {command: partial(_cpu_s, command, folder, root) for command in (compare, validate)}
        again_s, validate_s = alternate(sides, rounds=1 if small else TURNS, best=min).values()
    return {
        "designs_first_cpu_s": first_s,
        "designs_again_cpu_s": again_s,
        "designs_again_to_validate_ratio": again_s / validate_s,
    }


def _cpu_s(command: Sequence[str], folder: Path, root: Path) -> float:
    """Of a command in a folder, with the package in `root`."""
    return run_command(command, folder / "runs", env={"PYTHONPATH": str(root)})[0].cpu_s


def report_against_run(progress: Callable[[object], None], *, small: bool = False) -> dict[str, float]:
    """The CPU time of running a group and of its report, and their ratio."""
    progress("a group of runs and its report, in turn")
    commands = {"run": ("run", GROUP, "--repeat", "1" if small else "8"), "report": ("report", "@last-group")}
    with tempfile.TemporaryDirectory() as folder:
        sides = {name: partial(cpu_s_of, command, Path(folder) / "runs") for name, command in commands.items()}
        run_s, report_s = alternate(sides, rounds=1 if small else TURNS, best=min).values()
    return {"group_run_cpu_s": run_s, "group_report_cpu_s": report_s, "report_to_run_ratio": report_s / run_s}
