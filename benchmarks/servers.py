"""`splitbrain bench servers`: what the emulated network costs real servers, against the same loads on loopback.

It also measures what the tracking of syncs costs in a run that may lose power, and the speed of virtual time.

Links have no modelled delay. The loopback is that of a container, so nothing listens on the machine's own.
"""

import json
import shlex
import statistics
import sys
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from splitbrain.benchmarks import socket_loads, virtual_servers
from splitbrain.benchmarks.alternation import alternate
from splitbrain.benchmarks.failures import BenchmarkFailed, until_measured
from splitbrain.benchmarks.socket_loads import ETCD_CLIENTS, ETCD_KEYS, ETCD_S, ETCD_WARM_UP_S
from splitbrain.experiments.results.judge.judge import CLIENTS
from splitbrain.library import run
from splitbrain.results import Run

ROUNDS = 3
LOADS = shlex.join([sys.executable, "-m", socket_loads.__name__])


def figures(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """Round trips, throughput and etcd's writes a second: relayed, on loopback, and how they compare."""
    rounds, run_s = (1, 1) if small else (ROUNDS, ETCD_S)
    with tempfile.TemporaryDirectory() as folder:
        virtual = virtual_servers.measure(Path(folder), progress, small=small)
        progress("etcd and an echo server, through the emulated network and on loopback")
        results = _network_cost(Path(folder), run_s, rounds=rounds)
        for system in ("etcd", "postgres"):
            progress(f"{system} with and without the tracking of syncs that power_loss needs")
            results |= _tracking_cost(Path(folder), system, run_s, rounds=rounds)
    return results | virtual


def _network_cost(folder: Path, run_s: int, *, rounds: int) -> dict[str, float]:
    """The results through the emulated network and on loopback, and how they compare."""

    def etcd() -> dict[str, float]:
        return {"etcd_ops_per_s": _writes_per_s(folder, run_s, nodes=3, system="etcd")}

    def echo() -> dict[str, float]:
        bare, relayed = until_measured("replies", lambda stretch: _measure_echo(folder, run_s * stretch))
        return relayed | {f"loopback_{name}": value for name, value in bare.items()}

    best = alternate({"etcd": etcd, "echo": echo}, rounds=rounds, best=_best_of_each)
    results = best["echo"] | best["etcd"]
    return results | {
        "added_round_trip_ms": results["round_trip_ms"] - results["loopback_round_trip_ms"],
        "etcd_to_loopback": results["etcd_ops_per_s"] / results["loopback_etcd_ops_per_s"],
    }


def _best_of_each(samples: list[dict[str, float]]) -> dict[str, float]:
    """The lowest of each time, and the highest of each rate."""
    return {name: (min if name.endswith("_ms") else max)(sample[name] for sample in samples) for name in samples[0]}


def _tracking_cost(folder: Path, system: str, run_s: int, *, rounds: int) -> dict[str, float]:
    """The writes a second of one server, without and with a `power_loss` in its schedule that never happens."""
    rate = partial(_writes_per_s, folder, run_s, nodes=1, system=system)
    power_loss = {"when": "node crashes", "power_loss": {"nodes": "n1"}, "allow_empty": True}
    sides = {"plain": partial(rate, chaos=[]), "tracked": partial(rate, chaos=[power_loss])}
    plain, tracked = alternate(sides, rounds=rounds, best=max).values()
    return {
        f"untracked_{system}_ops_per_s": plain,
        f"tracked_{system}_ops_per_s": tracked,
        f"tracked_{system}_to_untracked": tracked / plain,
    }


def _writes_per_s(folder: Path, run_s: int, **keys: Any) -> float:
    what = f"writes to {keys['system']}"
    return until_measured(what, lambda stretch: _measure_writes(folder, run_s * stretch, **keys))


def _measure_writes(folder: Path, run_s: int, **keys: Any) -> float | None:
    workload = {"clients": ETCD_CLIENTS, "keys": ETCD_KEYS, "timeout": f"{run_s}s", "mix": {"write": "100%"}}
    keys |= {"duration": f"{ETCD_WARM_UP_S + run_s}s", "warm_up": f"{ETCD_WARM_UP_S}s"}
    result = _run(folder, workload={"register": workload}, **keys)
    return None if result is None else result.metrics.get("throughput_ops_s") or None


def _measure_echo(folder: Path, run_s: int) -> tuple[dict[str, float], dict[str, float]] | None:
    """The results on loopback, which the server's `setup` measures, and the medians of those of its client."""
    bare = folder / "bare.json"
    server = {
        "setup": f"{LOADS} bare {shlex.quote(str(bare))} {run_s}",
        "run": [f"exec {LOADS} echo"],
        "ready_within": f"{run_s + 120}s",
        "client": f"{socket_loads.__file__}:EchoConnection",
    }
    workload = {"register": {"clients": 1, "timeout": f"{4 * run_s}s", "mix": {"read": "100%"}}}
    echo = _run(folder, nodes=1, system={"server": server}, workload=workload, duration=f"{run_s}s", warm_up="0s")
    if echo is None:
        return None
    reads = [json.loads(str(read.result)) for read in echo.recording().history if read.outcome == "ok"]
    on_loopback = json.loads(bare.read_text())
    if not reads or not on_loopback["etcd_ops_per_s"]:
        return None
    return on_loopback, {name: statistics.median(read[name] for read in reads) for name in reads[0]}


def _run(folder: Path, *, nodes: int, **keys: Any) -> Run | None:
    """A run that has passed; None if its operations timed out. It lasts one timeout longer than its duration."""
    cluster = {"nodes": nodes, "inside_region": "0ms"}
    (result,) = run({"name": "bench", "cluster": cluster, **keys}, store=folder).runs
    if [name for name, verdict in result.verdicts.items() if verdict.valid is not True] == [CLIENTS]:
        return None
    if not result.ok:
        reasons = (verdict.reason for verdict in result.verdicts.values() if verdict.valid is not True)
        raise BenchmarkFailed(f"a run has failed: {'; '.join(reasons)}")
    return result
