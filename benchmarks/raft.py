"""`splitbrain bench raft`: commits per second of the bare core, in the simulator and on Ray, and each feature's cost.

There are three servers, and one client that keeps a window of writes in flight. The core runs on a bare heap; the
simulator has everything on; on Ray every commit is on a majority's disks (fdatasync) before its reply. A feature's cost
is the commit rate with it as a share of the plain core's.
"""

import time
from collections.abc import Callable
from functools import partial
from typing import Any

import msgspec

from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import SECOND
from splitbrain.benchmarks import load, pysyncobj_raft
from splitbrain.benchmarks.alternation import alternate
from splitbrain.benchmarks.heap_loop import HeapLoop
from splitbrain.cluster.fabric import ActorSpec, Setup
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.fast_loop import FastLoop

WINDOW = 64
RAY_WINDOW = 512
RUN_S = 0.4
RAY_RUN_S = 4
WARM_UP_S = 3
PAIRS = 3

PAPER: dict[str, Any] = {"pre_vote": False, "check_quorum": False}
PARTS: dict[str, dict[str, Any]] = {
    "pre_vote": {"pre_vote": True},
    "check_quorum": {"check_quorum": True},
    "read_rounds": {"reads": "read-index"},
    "parallel_write": {"parallel_write": True},
    "in_flight_bytes": {"in_flight_kb": 1024},
    "uncommitted_bound": {"uncommitted_kb": 1024},
    "sessions_expire": {"session_entries": 10_000},
    "snapshots": {"snapshot_every": 10_000},
}
"""The features that are compared with the plain core, one at a time."""


def figures(progress: Callable[[str], None], *, peers: bool = False, small: bool = False) -> dict[str, float]:
    """Commits per second at each level, and the share of the core's rate that is left with each feature on.

    Args:
        peers: measure PySyncObj in the same run; it comes with the `bench` extra.
    """
    from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster

    rounds, run_s = (1, 0.01) if small else (PAIRS, RUN_S)
    progress("the core alone, in the simulator and with each feature, in turn")
    sides = {"core": partial(core_commits_s, run_s), "sim": partial(sim_commits_s, run_s)}
    sides |= {name: partial(core_commits_s, run_s, **settings) for name, settings in PARTS.items()}
    rates = alternate(sides, rounds=rounds, best=max)
    results = {"core_commits_s": rates["core"], "sim_commits_s": rates["sim"]}
    results["sim_ratio_to_core"] = rates["sim"] / rates["core"]
    results |= {f"core_share_with_{name}": rates[name] / rates["core"] for name in PARTS}
    live = {"ray_commits_s": partial(ray_commits_s, small=small)}
    if peers:
        theirs = partial(pysyncobj_raft.commits_s, seconds=1 if small else RAY_RUN_S, window=RAY_WINDOW)
        live["pysyncobj_commits_s_no_fsync"] = partial(theirs, pysyncobj_raft.BEST_PIPELINED)
    progress("on Ray and PySyncObj, in turn" if peers else "on Ray")
    with ray_cluster(None):
        return results | alternate(live, rounds=rounds, best=max)


def setup(window: int, **settings: Any) -> Setup:
    """Three servers, the first of which leads, and the client."""
    chosen = RaftSettings(election_timeout_ns=(SECOND, 2 * SECOND), batch=1024, **PAPER | settings)
    servers = (ActorSpec(load.FirstLeads, chosen),) * 3
    client = ActorSpec(load.Window, load.WindowSettings(window=window))
    return load.setup("bench-raft", (*servers, client), servers=3)


def core_commits_s(run_s: float = RUN_S, **settings: Any) -> float:
    """Commits per CPU second on a bare `HeapLoop`."""
    loop = HeapLoop(setup(WINDOW, **settings))
    client: Any = loop.actors[-1]
    loop.run(2_000)
    before, began_s = client.serial, time.process_time()
    while time.process_time() - began_s < run_s:
        loop.run(2_000)
    return float(client.serial - before) / (time.process_time() - began_s)


def sim_commits_s(run_s: float = RUN_S) -> float:
    """Commits per CPU second in the simulator, with latency model, digest and journal."""
    loop = FastLoop(setup(WINDOW), Journal(None, host="bench", origin_ns=0), load.NoFaults())
    for node in range(4):
        loop.start(node)
    loop.run_until(SECOND + SECOND // 10, lambda _: None)
    client: Any = loop.nodes[3].actor
    before, began_s = client.serial, time.process_time()
    while time.process_time() - began_s < run_s:
        loop.run_until(loop.now_ns + SECOND // 50, lambda _: None)
    return float(client.serial - before) / (time.process_time() - began_s)


def ray_commits_s(*, small: bool = False) -> float:
    """Commits per second of wall time on Ray, counted by the client after a warm-up."""
    from splitbrain.benchmarks.on_ray import SMALL_S, answers_s_and_cores

    warm_up_s, run_s = SMALL_S if small else (WARM_UP_S, RAY_RUN_S)
    duration_ns = round((warm_up_s + run_s) * SECOND)
    ray_setup = setup(RAY_WINDOW, parallel_write=True)
    ray_setup = msgspec.structs.replace(ray_setup, duration_ns=duration_ns, inside_region_rtt_ns=0)
    return answers_s_and_cores(ray_setup, warm_up_s)[0]
