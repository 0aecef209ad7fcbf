"""`splitbrain bench programs`: the example nodes in virtual time, for each language that is installed.

A run's time includes the start of its processes, but not that of splitbrain; the command's time has both. A message is
one line between two nodes, so a request and its reply are two.
"""

import json
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from splitbrain.benchmarks.failures import BenchmarkFailed
from splitbrain.benchmarks.run import time_command
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.processes.program import why_no_stepper
from splitbrain.experiments.define.examples import source_of

TOOLS = {"python": sys.executable, "javascript": "node", "go": "go"}
TRIES = 5
LOAD_S, SETTLE_S = 20, 10
PARTITIONED = {
    "workload": {"broadcast": {"clients": 5, "rate": "10/s"}},
    "duration": f"{LOAD_S}s",
    "chaos": [{"at": "5s", "partition": {"halves": "random"}, "for": "10s"}],
    "final": {"wait": f"{SETTLE_S}s"},
    "check": ["final-reads"],
}
BUSY = {"clients": 10, "rate": "1000/s"}
BUSY_S = 5


def figures(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """For each language, the speed of a broadcast against real time, and a message's cost at 1,000 operations/s."""
    if (reason := why_no_stepper()) is not None:
        raise FabricError(f"there is no virtual time to measure: {reason}")
    results: dict[str, float] = {}
    with tempfile.TemporaryDirectory(prefix="splitbrain-bench-") as folder:
        for language, tool in TOOLS.items():
            progress(language if shutil.which(tool) else f"{language} is left out, because {tool} is not installed")
            if shutil.which(tool):
                measured = _measure(language, Path(folder), small=small)
                results |= {f"{language}_{name}": value for name, value in measured.items()}
    return results


def _measure(language: str, folder: Path, *, small: bool) -> dict[str, float]:
    commands = {node: _build(node, language, folder) for node in ("echo", "broadcast")}
    tries = [_run(folder, commands["broadcast"], PARTITIONED) for _ in range(1 if small else TRIES)]
    results = {name: min(times[name] for times in tries) for name in ("run_s", "command_s", "command_cpu_s")}
    results["times_real_time"] = (LOAD_S + SETTLE_S) / results["run_s"]
    for node, command in commands.items():
        busy = _run(folder, command, {"workload": {node: BUSY}, "duration": "100ms" if small else f"{BUSY_S}s"})
        results[f"{node}_message_ms"] = 1000 * busy["run_s"] / busy["messages"]
    return results


def _build(node: str, language: str, folder: Path) -> str:
    """The command of an example node, which is compiled into this folder if it must be."""
    source = source_of(node, language)
    if language != "go":
        return shlex.join([TOOLS[language], str(source)])
    built = subprocess.run(["go", "build", "-o", node, source], cwd=folder, capture_output=True, text=True, check=False)
    if built.returncode:
        raise BenchmarkFailed(f"{source} can't be compiled: {built.stderr.strip()}")
    return f"./{node}"


def _run(folder: Path, command: str, keys: dict[str, Any]) -> dict[str, float]:
    """Run five servers, and return the times and the number of messages."""
    system = {"program": {"command": command, "clock": "virtual"}}
    file = folder / "bench.yaml"
    file.write_text(json.dumps({"name": "bench", "cluster": {"nodes": 5}, "system": system, **keys}))
    took, printed = time_command(folder, "run", str(file), "--quiet")
    (run,) = printed["runs"]
    return {"run_s": run["wall_s"], "command_s": took.clock_s, "command_cpu_s": took.cpu_s, "messages": run["messages"]}
