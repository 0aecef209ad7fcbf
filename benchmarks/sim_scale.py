"""How the simulator's cost grows with the number of nodes, and of entries on its heap."""

import gc
import mmap
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import msgspec

from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.protocols.gossip import Heard
from splitbrain.benchmarks import load, long_runs
from splitbrain.benchmarks.alternation import alternate
from splitbrain.benchmarks.bars import bar
from splitbrain.benchmarks.check import peak_mb
from splitbrain.benchmarks.failures import command_failed
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.fast_loop import FastLoop

NODES = 10_000
PAGE_BYTES = mmap.PAGESIZE
SIZES = (10, 100, 1_000, 10_000)
PENDING = (10, 100, 1_000, 10_000, 100_000)
MESSAGES = 100_000  # messages over which a cost is measured
ROUNDS = 3
BLOCK_US = 0.4  # per block of a bar

DYNAMO_SERVERS = 1_000
DYNAMO = """
name: large
system: {dynamo: {n: 3}}
workload: {register: {rate: 100/s, keys: 1000}}
duration: 20s
chaos: [{at: 5s, for: 5s, crash: {nodes: n2}}]
"""


class Spread(msgspec.Struct, frozen=True):
    """The cost of spreading a rumour to every node."""

    cpu_s: float  # until every node had the rumour
    us_message: float
    memory_bytes: int  # the growth of the process's memory during the simulation


def node_figures(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """The memory per node, links included, and the time to spread a rumour among NODES nodes."""
    nodes = 100 if small else NODES
    progress(f"gossip among {nodes:,} nodes")
    spread = in_fresh_process(nodes)
    return {
        "node_kb": spread.memory_bytes / nodes / 1000,
        "gossip_s": spread.cpu_s,
        "nodes_in_a_minute": nodes * 60 / spread.cpu_s,
    }


def dynamo_figures(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """The CPU time of a whole `splitbrain run` of DYNAMO_SERVERS servers, with its start and its analysis."""
    from splitbrain.benchmarks.store import cpu_s_of  # imported here: `in_fresh_process` should start lean

    servers, options = (3, ["--set=workload.register.rate=1/s"]) if small else (DYNAMO_SERVERS, [])
    progress(f"a whole run of Dynamo with {servers:,} servers")
    with tempfile.TemporaryDirectory(prefix="splitbrain-bench-") as folder:
        file = Path(folder) / "large.yaml"
        file.write_text(f"{DYNAMO}cluster: {{nodes: {servers}}}")
        return {"large_dynamo_cpu_s": cpu_s_of(("run", str(file), "--quiet", *options), Path(folder) / "runs")}


def scale(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """The cost per message by the number of nodes and of heap entries, and the costs of large and long runs."""
    from splitbrain.benchmarks import rack_restarts  # imported here: `in_fresh_process` should start lean

    results: dict[str, float] = {}
    rounds, sizes, heaps = (1, SIZES[:1], PENDING[:1]) if small else (ROUNDS, SIZES, PENDING)
    gossips = {nodes: partial(in_fresh_process, nodes) for nodes in sizes}
    for nodes, spread in alternate(gossips, rounds=rounds, best=_cheapest).items():
        results[f"gossip_us_message_{nodes}_nodes"] = spread.us_message
        results[f"gossip_node_kb_{nodes}_nodes"] = spread.memory_bytes / nodes / 1000
        progress(f"{nodes:>8,} nodes    {spread.us_message:6.2f} us a message  {bar(spread.us_message / BLOCK_US)}")
    rings = {pending: partial(ring_us_message, pending) for pending in heaps}
    for pending, cost_us in alternate(rings, rounds=rounds, best=min).items():
        results[f"ring_us_message_{pending}_pending"] = cost_us
        progress(f"{pending:>8,} pending  {cost_us:6.2f} us a message  {bar(cost_us / BLOCK_US)}")
    results |= rack_restarts.scale(progress, small=small)
    shortest_s = (long_runs.SHORTEST_S,)
    results |= long_runs.figures(progress, shortest_s if small else long_runs.LENGTHS_S)
    return results | long_runs.metrics_figures(progress, shortest_s if small else long_runs.QUIET_LENGTHS_S)


def _cheapest(spreads: list[Spread]) -> Spread:
    return min(spreads, key=lambda spread: spread.us_message)


class Listener(load.NoFaults):
    """Collects the nodes that the rumour has reached."""

    watches = (Heard,)

    def __init__(self) -> None:
        self.heard: set[NodeId] = set()

    def observe(self, node: NodeId, event: Event, time_ns: int) -> None:
        if type(event) is Heard:
            self.heard.add(node)


def in_fresh_process(nodes: int) -> Spread:
    """Run `spread_rumour` in a new process, so that earlier work does not distort its memory."""
    done = subprocess.run(
        [sys.executable, "-m", "splitbrain.benchmarks.sim_scale", str(nodes)],
        check=False,
        capture_output=True,
        text=True,
    )
    if done.returncode:
        raise command_failed(" ".join(done.args), done.returncode, done.stderr)
    return msgspec.json.decode(done.stdout, type=Spread)


def spread_rumour(nodes: int) -> Spread:
    """Simulate a gossip from the start of all nodes until every node has the rumour."""
    setup, listener = load.gossip(nodes), Listener()
    with tempfile.TemporaryDirectory(prefix="splitbrain-bench-") as folder:
        with Journal(Path(folder) / "journal", host="bench", origin_ns=0) as journal:
            before, began_s = resident_bytes(), time.process_time()
            loop = started(setup, journal, listener)
            while len(listener.heard) < nodes:
                loop.run_until(loop.now_ns + 100_000_000, lambda _: None)
            cpu_s, memory_bytes = time.process_time() - began_s, max(0, resident_bytes() - before)
            us_message = us_a_message(loop, 100_000_000)
        return Spread(cpu_s, us_message, memory_bytes)


def ring_us_message(pending: int) -> float:
    """The CPU time per message, in us, of a ring of 10 nodes with `pending` messages in flight."""
    setup = load.ring(10, tokens=pending // 10)
    loop = started(setup, Journal(None, host="bench", origin_ns=0), load.NoFaults())
    loop.run_until(1_000_000, lambda _: None)
    return us_a_message(loop, max(10_000, 10**9 // pending))


def us_a_message(loop: FastLoop, step_ns: int) -> float:
    """The CPU time per message, in us, over the next MESSAGES messages."""
    before, began_s = loop.delivered, time.process_time()
    while loop.delivered - before < MESSAGES:
        loop.run_until(loop.now_ns + step_ns, lambda _: None)
    return (time.process_time() - began_s) * 1e6 / (loop.delivered - before)


def started(setup: Setup, journal: Journal, director: load.NoFaults) -> FastLoop:
    """A simulator whose nodes have started."""
    loop = FastLoop(setup, journal, director)
    for node in range(len(setup.actors)):
        loop.start(node)
    return loop


def resident_bytes() -> int:
    """The resident memory of this process, or its peak where the system does not report the current value."""
    gc.collect()
    statm = Path("/proc/self/statm")
    return int(statm.read_text().split()[1]) * PAGE_BYTES if statm.exists() else round(peak_mb() * 1024 * 1024)


if __name__ == "__main__":
    print(msgspec.json.encode(spread_rumour(int(sys.argv[1]))).decode())
