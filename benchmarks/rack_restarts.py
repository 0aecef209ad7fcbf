"""Whole runs in which a rack of servers like Cassandra restarts. Their gossip grows with the servers squared."""

import tempfile
from collections.abc import Callable
from pathlib import Path

from splitbrain.benchmarks.long_runs import cost_of
from splitbrain.benchmarks.store import children_s, cpu_s_of

SERVERS, MOST_SERVERS, SMALL_SERVERS = 300, 1_000, 12
RACK = """
name: rack
system: {dynamo: {like: cassandra, racks: 3, r: quorum, w: quorum}}
cluster: {latency: lan}
workload: {register: {rate: 100/s, keys: 1000}}
duration: 20s
chaos: [{at: 5s, for: 5s, kill: {nodes: rack3}}]
"""
VIRTUAL_NODES = ("virtual-nodes", "--variant=many")
SMALL = (f"--set=cluster.nodes={SMALL_SERVERS}", "--set=workload.register.rate=2/s", "--set=expect=[]")


def figures(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """The CPU time of a restart among SERVERS servers, and of the catalogue's `virtual-nodes`."""
    results = {}
    with tempfile.TemporaryDirectory(prefix="splitbrain-bench-") as name:
        folder = Path(name)
        for figure, experiment in (("rack_restart", _rack(SERVERS, folder)), ("virtual_nodes", VIRTUAL_NODES)):
            progress(f"a whole run: {figure.replace('_', ' ')}")
            results[f"{figure}_cpu_s"] = cpu_s_of(_command(experiment, small=small), folder / "runs")
    return results


def scale(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """The CPU time and peak memory of `virtual-nodes`, and of a restart among MOST_SERVERS servers."""
    results = {}
    with tempfile.TemporaryDirectory(prefix="splitbrain-bench-") as name:
        folder = Path(name)
        experiments = {"virtual_nodes": VIRTUAL_NODES, "large_rack_restart": _rack(MOST_SERVERS, folder)}
        for figure, experiment in experiments.items():
            progress(f"a whole run: {figure.replace('_', ' ')}")
            before_s = children_s()
            cost = cost_of(*_command(experiment, small=small), f"--store={folder / 'runs'}")
            results[f"{figure}_cpu_s"] = children_s() - before_s
            results[f"{figure}_peak_mb"] = cost.peak_mb
    return results


def _rack(servers: int, folder: Path) -> tuple[str, ...]:
    """Write the experiment RACK. Returns the arguments that select it with this many servers."""
    file = folder / "rack.yaml"
    file.write_text(RACK)
    return str(file), f"--set=cluster.nodes={servers}"


def _command(experiment: tuple[str, ...], *, small: bool) -> tuple[str, ...]:
    return "run", *experiment, *(SMALL if small else ()), "--jobs=1", "--quiet"
