"""`splitbrain bench ray`: the Ray fabric's speed on 3 nodes without injected latency, beside a bare pyzmq pair.

Commits are measured end to end: client, leader, majority and back, with fdatasync on every node unless the name ends in
`_no_fsync`. An `embedded` commit has its client in the leader's process, like PySyncObj's: two hops instead of four.
Delay errors are those of messages that a link delays by 20 ms, at 1,000 and 5,000 messages per second.
"""

from collections.abc import Callable
from functools import partial
from statistics import median

from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import SECOND
from splitbrain.benchmarks import bare_zmq, delays, load, pysyncobj_raft
from splitbrain.benchmarks.alternation import alternate
from splitbrain.benchmarks.failures import until_measured
from splitbrain.benchmarks.on_ray import SMALL_S, answers_and_cores, answers_s_and_cores, run_and_read
from splitbrain.cluster.fabric import ActorSpec, DiskModel, Setup
from splitbrain.cluster.journal import NodeStarted
from splitbrain.cluster.models.latency import load_profile
from splitbrain.experiments.measure.percentiles import percentile, sorted_ns

RUN_S = 4
WARM_UP_S = 2
RING_TOKENS = 64
PAIRS = 3
MANY_NODES = 1000
PEER_LATENCY = "pysyncobj_commit_p50_ms_no_fsync"
PEER_RATE = "pysyncobj_commits_s_512_no_fsync"


def figures(progress: Callable[[str], None], *, peers: bool = False, small: bool = False) -> dict[str, float]:
    """Commit latency and throughput, delay precision, start-up, and message rate relative to bare sockets.

    Args:
        peers: measure PySyncObj in the same run; it comes with the `bench` extra.
    """
    from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster

    rounds, run_s, nodes = (1, SMALL_S[1], 2) if small else (PAIRS, RUN_S, MANY_NODES)
    progress("starting Ray")
    with ray_cluster(None):
        progress("lone commits")
        results = alternate(_lone_commits(run_s, peers=peers, small=small), rounds=rounds, best=min)
        progress("64 and 512 commits in flight")
        for fastest in alternate(_pipelines(run_s, peers=peers, small=small), rounds=rounds, best=_fastest).values():
            results |= fastest
        progress("messages that are held until their time")
        results |= delay_errors_ms(sum(SMALL_S) if small else RUN_S)
        progress("messages beside a bare pair")
        rings = {
            "messages_s": partial(ring_messages_s, run_s),
            "bare_zmq_messages_s": partial(bare_zmq.messages_s, RING_TOKENS, run_s),
        }
        results |= alternate(rings, rounds=rounds, best=max)
        progress(f"{nodes:,} nodes")
        results |= many_nodes(nodes)
    results["messages_ratio_to_bare_zmq"] = results["messages_s"] / results["bare_zmq_messages_s"]
    return results | _ratios_to_pysyncobj(results) if peers else results


def _lone_commits(run_s: float, *, peers: bool, small: bool) -> dict[str, Callable[[], float]]:
    """What measures each latency of a lone commit, by the name of its result."""
    ours = partial(commit_p50_ms, small=small)
    sides: dict[str, Callable[[], float]] = {
        "commit_p50_ms": partial(ours, real_fsync=True),
        "commit_p50_ms_no_fsync": partial(ours, real_fsync=False),
        "embedded_commit_p50_ms_no_fsync": partial(ours, real_fsync=False, embedded=True),
    }
    if peers:
        theirs = partial(pysyncobj_raft.commit_p50_ms, seconds=run_s)
        sides[PEER_LATENCY] = partial(theirs, pysyncobj_raft.BEST)
        sides[f"{PEER_LATENCY}_defaults"] = partial(theirs, {})
    return sides


def _pipelines(run_s: float, *, peers: bool, small: bool) -> dict[str, Callable[[], dict[str, float]]]:
    """What measures each rate of commits. Each side returns its results by name, the rate first."""
    ours = partial(commits, small=small)
    sides: dict[str, Callable[[], dict[str, float]]] = {
        "64": partial(ours, 64, real_fsync=True),
        "512": partial(ours, 512, real_fsync=True),
        "512 without fsync": partial(ours, 512, real_fsync=False),
    }
    if peers:
        theirs = partial(pysyncobj_raft.commits_s, seconds=run_s, window=512)
        sides["PySyncObj"] = lambda: {PEER_RATE: theirs(pysyncobj_raft.BEST_PIPELINED)}
        sides["PySyncObj's defaults"] = lambda: {f"{PEER_RATE}_defaults": theirs({})}
    return sides


def _fastest(samples: list[dict[str, float]]) -> dict[str, float]:
    return max(samples, key=lambda sample: next(iter(sample.values())))


def commit_p50_ms(*, real_fsync: bool, small: bool = False, embedded: bool = False) -> float:
    """The median latency of a single write at a time, from the client's send to its handling of the reply."""
    reports, _ = answers_and_cores(*_writes(1, real_fsync=real_fsync, small=small, embedded=embedded))
    return median(answered.took_ns for _, answered in reports) / 1e6


def commits(window: int, *, real_fsync: bool, small: bool = False) -> dict[str, float]:
    """Replies per second with `window` writes in flight, the cores in use, and the CPU time per commit.

    All four hosts share this machine, so the share of its cores in use bounds how much more it could do.
    """
    rate_s, cores = answers_s_and_cores(*_writes(window, real_fsync=real_fsync, small=small))
    name = f"{window}" if real_fsync else f"{window}_no_fsync"
    return {f"commits_s_{name}": rate_s, f"cores_{name}": cores, f"cpu_us_commit_{name}": cores * 1e6 / rate_s}


def _writes(window: int, *, real_fsync: bool, small: bool, embedded: bool = False) -> tuple[Setup, int]:
    """Three servers, and a client that keeps `window` writes in flight; and the warm-up in seconds.

    Args:
        embedded: the client is part of the leader, and has one write in flight.
    """
    warm_up_s, run_s = SMALL_S if small else (WARM_UP_S, RUN_S)
    settings = RaftSettings(election_timeout_ns=(SECOND, 2 * SECOND), batch=1024, parallel_write=True)
    server = ActorSpec(load.FirstLeads, settings)
    if embedded:
        actors = [ActorSpec(load.FirstWrites, settings), server, server]
    else:
        actors = [server, server, server, ActorSpec(load.Window, load.WindowSettings(window=window))]
    setup = load.setup(
        "bench-commit",
        tuple(actors),
        servers=3,
        inside_region_rtt_ns=0,
        disk=DiskModel(fsync_ns=0, real=real_fsync),
        duration_ns=round((warm_up_s + run_s) * SECOND),
    )
    return setup, warm_up_s


def _ratios_to_pysyncobj(results: dict[str, float]) -> dict[str, float]:
    """Our ratios to the better of PySyncObj's default and tuned settings; above 1 favours us.

    Both sides have the same durability: a log in a file, without fdatasync, which PySyncObj does not offer.
    """
    lone_ms = min(results[PEER_LATENCY], results[f"{PEER_LATENCY}_defaults"])
    best_rate = max(results[PEER_RATE], results[f"{PEER_RATE}_defaults"])
    return {
        "commit_ratio_to_pysyncobj": lone_ms / results["commit_p50_ms_no_fsync"],
        "embedded_commit_ratio_to_pysyncobj": lone_ms / results["embedded_commit_p50_ms_no_fsync"],
        "pipelined_ratio_to_pysyncobj": results["commits_s_512_no_fsync"] / best_rate,
    }


def delay_errors_ms(run_s: float = RUN_S) -> dict[str, float]:
    """How late messages and timers are handled, in ms, at p50 and p99."""
    return until_measured("delayed messages", lambda stretch: _delay_errors_ms(run_s * stretch))


def _delay_errors_ms(run_s: float) -> dict[str, float] | None:
    setup = delays.speakers(0, 1000, 5000, duration_ns=round(run_s * SECOND))
    trip_ns = median(load_profile("loopback").trip("loopback", "loopback").table()) + delays.HELD_NS
    _, entries = run_and_read(setup, delays.Holding())
    late = [(e.node, e.item.after_ns) for e in entries if isinstance(e.item, delays.Late) and e.time_ns > SECOND]
    results = {}
    for name, node, due_ns in (("timer", 0, delays.TICK_NS), ("delay", 2, trip_ns), ("delay_5000", 4, trip_ns)):
        errors_ns = sorted_ns(max(0, int(after_ns - due_ns)) for at, after_ns in late if at == node)
        if not len(errors_ns):
            return None
        label = name.removesuffix("_5000") + "_error"
        suffix = "_5000" if name.endswith("_5000") else ""
        for share in (50, 99):
            results[f"{label}_p{share}_ms{suffix}"] = (percentile(errors_ns, share * 10) or 0) / 1e6
    return results


def many_nodes(nodes: int = MANY_NODES) -> dict[str, float]:
    """The start-up time, processes included, and the memory of this many nodes on up to 8 hosts."""
    actors = (ActorSpec(load.Ring, load.RingSettings(tokens=0)),) * nodes
    setup = load.setup("bench-nodes", actors, servers=nodes, duration_ns=SECOND, density=-(-nodes // 8))
    result, entries = run_and_read(setup, load.NoFaults())
    started = sum(isinstance(e.item, NodeStarted) for e in entries)
    return {"nodes": started, "nodes_start_s": result.start_s or 0.0, "nodes_memory_mb": result.memory_mb or 0.0}


def ring_messages_s(run_s: float = RUN_S) -> float:
    """Messages per second between two nodes on two hosts."""
    setup = load.setup(
        "bench-ring",
        (ActorSpec(load.Ring, load.RingSettings(tokens=RING_TOKENS // 2)),) * 2,
        servers=2,
        inside_region_rtt_ns=0,
        duration_ns=round(run_s * SECOND),
    )
    result, _ = run_and_read(setup, load.NoFaults())
    return result.messages / run_s
