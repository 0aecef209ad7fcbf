"""`splitbrain bench servers`: what the emulated network costs real servers, against the same loads on loopback.

Links have no modelled delay. The loopback is that of a container, so nothing listens on the machine's own.
"""

import json
import shlex
import statistics
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from splitbrain.benchmarks import socket_loads
from splitbrain.benchmarks.socket_loads import ETCD_CLIENTS, ETCD_KEYS, ETCD_S, ETCD_WARM_UP_S
from splitbrain.cluster.failures import FabricError
from splitbrain.library import run
from splitbrain.results import Run

LOADS = shlex.join([sys.executable, "-m", socket_loads.__name__])


def figures(progress: Callable[[str], None]) -> dict[str, float]:
    """Round trips, throughput and etcd's writes a second: relayed, on loopback, and how they compare."""
    with tempfile.TemporaryDirectory() as folder:
        progress("etcd through the emulated network")
        etcd_ops_per_s = _run_etcd(Path(folder)).metrics["throughput_ops_s"]
        progress("etcd and an echo server on loopback; then the echo server through the emulated network")
        bare, relayed = _measure_echo(Path(folder))
    return {
        "round_trip_ms": relayed["round_trip_ms"],
        "loopback_round_trip_ms": bare["round_trip_ms"],
        "added_round_trip_ms": relayed["round_trip_ms"] - bare["round_trip_ms"],
        "mb_per_s": relayed["mb_per_s"],
        "loopback_mb_per_s": bare["mb_per_s"],
        "etcd_ops_per_s": etcd_ops_per_s,
        "loopback_etcd_ops_per_s": bare["etcd_ops_per_s"],
        "etcd_to_loopback": etcd_ops_per_s / bare["etcd_ops_per_s"],
    }


def _run_etcd(folder: Path) -> Run:
    workload = {"clients": ETCD_CLIENTS, "keys": ETCD_KEYS, "mix": {"write": "100%"}}
    times = {"duration": f"{ETCD_WARM_UP_S + ETCD_S}s", "warm_up": f"{ETCD_WARM_UP_S}s"}
    return _run(folder, nodes=3, system="etcd", workload={"register": workload}, **times)


def _measure_echo(folder: Path) -> tuple[dict[str, float], dict[str, float]]:
    """The results on loopback, which the server's `setup` measures, and the medians of those of its client."""
    bare = folder / "bare.json"
    server = {
        "setup": f"{LOADS} bare {shlex.quote(str(bare))}",
        "run": [f"exec {LOADS} echo"],
        "client": f"{socket_loads.__file__}:EchoConnection",
    }
    workload = {"register": {"clients": 1, "timeout": "20s", "mix": {"read": "100%"}}}
    echo = _run(folder, nodes=1, system={"server": server}, workload=workload, duration="5s", warm_up="0s")
    reads = [json.loads(str(read.result)) for read in echo.recording().history if read.outcome == "ok"]
    return json.loads(bare.read_text()), {name: statistics.median(read[name] for read in reads) for name in reads[0]}


def _run(folder: Path, *, nodes: int, **keys: Any) -> Run:
    cluster = {"nodes": nodes, "inside_region": "0ms"}
    (result,) = run({"name": "bench", "cluster": cluster, **keys}, store=folder).runs
    if not result.ok:
        reasons = (verdict.reason for verdict in result.verdicts.values() if not verdict.valid)
        raise FabricError(f"a run of the benchmark has failed: {'; '.join(reasons)}")
    return result
