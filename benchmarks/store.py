"""`splitbrain bench store`: the time to list and query a store of 10,000 runs, each command in its own process.

The runs are synthetic: copies of one real run's plan and summary, metrics included, with other ids and seeds.
"""

import os
import resource
import shlex
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.benchmarks.failures import command_failed
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.results.store.checksums import CHECKSUMS, Checksums, Identity, of_files
from splitbrain.experiments.results.store.description import PLAN, SUMMARY
from splitbrain.experiments.results.store.folder import JOURNALS
from splitbrain.experiments.results.store.index import INDEX, LOCK
from splitbrain.experiments.run.execute import execute

Progress = Callable[[object], None]
ROOT = Path(__file__).parents[2]
RUNS = 10_000
OF_A_GROUP = 16  # runs per group
TRIES = 5  # the best one counts, since other work on the machine only adds time

EXPERIMENT = {
    "name": "bench-store",
    "cluster": {"regions": {"us-east-1": 1, "eu-west-1": 1, "ap-southeast-1": 1}, "latency": "aws-2025"},
    "system": "raft",
    "workload": {"register": {"clients": 6, "rate": "50/s"}},
    "duration": "5s",
    "check": ["linearizable"],
}
"""With three regions, so that it has as many metrics as a typical run."""

COMMANDS = {
    "list_10k": ("list",),
    "list_10k_json": ("list", "--json"),
    "list_10k_where": ("list", "--where", "latency_p99_ms > 0 AND seed % 100 = 0"),
    "last_of_10k": ("show", "@last", "--json"),
    "sql_10k": ("sql", "SELECT experiment, count(*), median(latency_p99_ms) FROM runs GROUP BY ALL"),
}


def figures(progress: Progress, *, small: bool = False) -> dict[str, float]:
    """Time the commands on a store of 10,000 runs, and `list` without an index and on an empty store.

    On a busy machine CPU times are more reliable than wall times.
    """
    runs, tries = (OF_A_GROUP, 1) if small else (RUNS, TRIES)
    with tempfile.TemporaryDirectory() as folder:
        store = Path(folder) / "runs"
        fill(store, runs)
        empty, unindexed = (
            least_times(("list",), Path(folder) / "empty", tries=tries),
            least_times(("list",), store, before=store / INDEX, tries=tries),
        )
        results = {"runs": float(runs), "list_empty_s": empty.clock_s, "list_empty_cpu_s": empty.cpu_s}
        results |= {"list_10k_without_index_s": unindexed.clock_s, "list_10k_without_index_cpu_s": unindexed.cpu_s}
        for name, command in COMMANDS.items():
            took = least_times(command, store, tries=tries)
            results |= {f"{name}_s": took.clock_s, f"{name}_cpu_s": took.cpu_s}
            progress(f"{name:<16} {took.clock_s:.2f} s, {took.cpu_s:.2f} s of CPU")
        results["index_mb"] = (store / INDEX).stat().st_size / 1e6
    return results


def fill(store: Path, runs: int) -> None:
    """Fill a store with this many synthetic runs."""
    with tempfile.TemporaryDirectory() as folder:
        (plan, *_) = unfold(spec_of(tree_of(EXPERIMENT, "<bench>"), Path("<bench>"), {}), fabric="sim")
        real = execute(plan, Path(folder), group="g", watch=lambda _: None).path
        plain = msgspec.json.decode((real / PLAN).read_bytes())
        summary = msgspec.json.decode((real / SUMMARY).read_bytes())
    store.mkdir(parents=True)
    for number in range(runs):
        run = f"{number:08x}"
        path = store / f"{time.strftime('%Y%m%d-%H%M%S', time.gmtime(1_700_000_000 + number))}-bench-store-{run}"
        path.mkdir()
        created_ns = (1_700_000_000 + number) * 1_000_000_000
        plain["origin"] |= {"run": run, "group": f"g{number // OF_A_GROUP:08x}", "created_ns": created_ns}
        plain["seed"] = number
        (path / PLAN).write_bytes(msgspec.json.encode(plain))
        (path / SUMMARY).write_bytes(msgspec.json.encode(summary | {"run": run, "seed": number}))
        identity = Identity(run, plain["origin"]["group"], created_ns, plain["experiment"])
        (path / CHECKSUMS).write_bytes(Checksums(identity, of_files(path)).encoded())
        (path / LOCK).touch()
        (path / JOURNALS).mkdir()  # with neither journals nor tables, the run would be damaged


class Times(NamedTuple):
    """The wall time and CPU time of a command."""

    clock_s: float
    cpu_s: float


def lowest_times(tries: Iterable[Times]) -> Times:
    """The lowest wall time and the lowest CPU time, which may be of different tries."""
    return Times(*map(min, zip(*tries, strict=True)))


def least_times(command: Sequence[str], store: Path, *, before: Path | None = None, tries: int = TRIES) -> Times:
    """The shortest times of a command; the file `before` is deleted before each try."""
    took = []
    for _ in range(tries):
        if before is not None:
            before.unlink(missing_ok=True)
        took.append(run_command(command, store)[0])
    return lowest_times(took)


def run_command(
    command: Sequence[str], store: Path, *, env: Mapping[str, str] | None = None, prefix: Sequence[str] = ()
) -> tuple[Times, str]:
    """Run a command in the store's parent folder. Returns its times and its output. Raises BenchmarkFailed.

    Args:
        env: variables to add or replace.
        prefix: a program that starts Python, with its options.
    """
    env = {**os.environ, "PYTHONPATH": str(ROOT), "SPLITBRAIN_STORE": str(store), **(env or {})}
    args = [*prefix, sys.executable, "-m", "splitbrain", *command]
    began_s, used_s = time.perf_counter(), children_s()
    done = subprocess.run(args, env=env, cwd=store.parent, capture_output=True, errors="replace", check=False)
    took = Times(time.perf_counter() - began_s, children_s() - used_s)
    if done.returncode:
        output = _failed_checks(done.stdout) or done.stderr or done.stdout
        raise command_failed(shlex.join(["splitbrain", *command]), done.returncode, output)
    return took, done.stdout


def cpu_s_of(command: Sequence[str], store: Path) -> float:
    """The CPU time of one try of a command."""
    return run_command(command, store)[0].cpu_s


def _failed_checks(output: str) -> str:
    """A line for each check that did not pass, if this is the output of `run --json`; else ""."""
    try:
        verdicts = [item for run in msgspec.json.decode(output)["runs"] for item in run["verdicts"].items()]
        return "\n".join(f"{name}: {verdict['reason']}" for name, verdict in verdicts if verdict["valid"] is not True)
    except msgspec.DecodeError, KeyError, TypeError:
        return ""


def children_s() -> float:
    """The CPU time of all processes that were started and waited for."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime
