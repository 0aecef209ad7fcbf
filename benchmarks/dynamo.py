"""`splitbrain bench dynamo`: a Dynamo-style store of 3 replicas under a closed loop of gets and puts, on both fabrics.

Successful operations are counted, from client to quorum and back, with every copy saved (and synced by fdatasync on
Ray) before it is acknowledged. Bytes are those of the Ray fabric's frames, background work included.

`cpu_vs_raft` is the CPU time of `splitbrain run` on a simulated Dynamo, divided by that of the same file with Raft.
"""

import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from splitbrain.actors.client import ClientSettings
from splitbrain.actors.history import Return
from splitbrain.actors.protocols.dynamo.client import ContextClient
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.settings import SECOND
from splitbrain.benchmarks import load
from splitbrain.benchmarks.alternation import alternate
from splitbrain.benchmarks.on_ray import run_and_read
from splitbrain.benchmarks.store import cpu_s_of
from splitbrain.cluster.fabric import ActorSpec, DiskModel, Setup
from splitbrain.cluster.journal import Journal, Traffic
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.experiments.measure.workloads.siblings import Siblings

CLIENTS = 64
KEYS = 1000
RUN_S = 4
ROUNDS = 3
SIMULATED_NS = SECOND // 10
REGISTERS = """
name: registers
cluster: {nodes: 5}
system: dynamo
workload: {register: {clients: 100, rate: 5000/s}}
duration: 4s
"""


def figures(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """Operations per second of real time on each fabric, the bytes sent per operation, and the ratio to Raft."""
    from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster

    rounds, run_s = (1, 1) if small else (ROUNDS, RUN_S)
    progress("against Raft")
    ratio = cpu_vs_raft(rounds, "400ms" if small else "4s")
    progress("in the simulator and on Ray, in turn")
    with ray_cluster(None):
        sides = {"sim": lambda: (sim_ops_s(), 0.0), "ray": lambda: ray_ops_s_and_bytes(run_s)}
        (simulated_s, _), (live_s, size_bytes) = alternate(sides, rounds=rounds, best=max).values()
    return {
        "ops_s_sim": simulated_s,
        "ops_s_ray": live_s,
        "bytes_op": size_bytes,
        "cpu_vs_raft": ratio,
    }


def store(duration_ns: int, **changes: object) -> Setup:
    """Three servers and one pool of clients."""
    workload = Siblings(clients=CLIENTS, keys=KEYS)
    client = ClientSettings(
        name="siblings",
        workload=workload,
        processes=tuple(range(CLIENTS)),
        first_fresh=CLIENTS,
        pool=0,
        pools=1,
        stop_after_ns=duration_ns,
    )
    actors = (ActorSpec(Dynamo, DynamoSettings()),) * 3 + (ActorSpec(ContextClient, client),)
    return load.setup("bench-dynamo", actors, servers=3, duration_ns=duration_ns, **changes)


def sim_ops_s() -> float:
    """Operations that the simulator carries out in a second of real time."""
    journal = Journal(None, host="bench", origin_ns=0)
    loop = FastLoop(store(SIMULATED_NS), journal, load.NoFaults())
    for node in range(4):
        loop.start(node)
    began_s = time.perf_counter()
    loop.run_until(SIMULATED_NS, lambda _: None)
    took_s = time.perf_counter() - began_s
    journal.flush()
    return sum(isinstance(entry.item, Return) and entry.item.outcome == "ok" for entry in journal.entries) / took_s


def cpu_vs_raft(rounds: int, duration: str) -> float:
    """The ratio of the lowest CPU times."""
    with TemporaryDirectory() as folder:
        file = Path(folder) / "registers.yaml"
        file.write_text(REGISTERS)
        command = ("run", str(file), "--quiet", "--json", f"--set=duration={duration}")
        sides = {
            system: partial(cpu_s_of, (*command, f"--set=system={system}"), file.parent / "runs")
            for system in ("dynamo", "raft")
        }
        cpu_s: dict[str, float] = alternate(sides, rounds=rounds, best=min)
    return cpu_s["dynamo"] / cpu_s["raft"]


def ray_ops_s_and_bytes(run_s: int = RUN_S) -> tuple[float, float]:
    """Operations a second on the Ray fabric without injected latency, and the bytes of each."""
    setup = store(run_s * SECOND, inside_region_rtt_ns=0, disk=DiskModel(fsync_ns=0))
    _, entries = run_and_read(setup, load.NoFaults())
    done = sum(isinstance(entry.item, Return) and entry.item.outcome == "ok" for entry in entries)
    sent = sum(entry.item.bytes for entry in entries if isinstance(entry.item, Traffic))
    return done / run_s, sent / max(1, done)
