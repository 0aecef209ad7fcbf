"""`splitbrain bench parity`: the same experiments on the simulator and on Ray, side by side.

For the latency-bound experiments, the medians over pairs of runs are compared. For the CPU-bound ones, the simulator
uses this machine's costs from a calibration in the same run. The fabrics must also agree on the verdicts, on the
schedule as it was injected, and on the servers' final states.
"""

import math
import os
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any, ClassVar, NamedTuple

import msgspec

from splitbrain.actors.client import Reply
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.benchmarks import calibration, load
from splitbrain.benchmarks.failures import BenchmarkFailed, until_measured
from splitbrain.cluster.engine.flight import flights_of, merged
from splitbrain.cluster.fabric import ActorSpec, DiskModel, Setup
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.models.capacity import Capacity
from splitbrain.cluster.ray_fabric.fabric import run
from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.cluster.sim.flight_replay import FlightLoop
from splitbrain.experiments.run.execute import Finished, execute
from splitbrain.experiments.run.request import Changes, plans_of_mapping

PAIRS = 5
CPU_WINDOWS = (64, 512)  # commands in flight: enough to keep a machine's cores half busy, and fully busy
CPU_RUNS = 3
CPU_RUN_S, CPU_WARM_UP_S = 4, 3
CPU_SIMULATED_NS = (SECOND + SECOND // 5, SECOND // 5)  # (warm-up, measured); the client starts after 1 s
COMMANDS = 200
QUIET_S = 8  # for all of them

NOT_MODELLED = (
    "the driver and Ray's own processes, the kernel's fair shares (hosts are served in turn), and a host's second "
    "thread, which writes and reads its sockets while the first goes on"
)
"""Why the simulator gets more commits out of a machine's processors than Ray does."""

FILES: dict[str, dict[str, Any]] = {
    "raft-in-a-region": {
        "cluster": {"nodes": 3, "inside_region": "10ms", "fsync": "20ms"},
        "system": "raft",
        "workload": {"register": {"clients": 100, "rate": "700/s", "keys": 50}},
        "chaos": [{"at": "3s", "delay": {"nodes": ["n3"], "time": "5ms"}, "for": "2s"}],
        "check": ["linearizable", "raft-safety"],
    },
    "raft-over-regions": {
        "cluster": {"regions": {"us-east-1": 2, "eu-west-1": 2, "ap-southeast-1": 1}, "fsync": "20ms"},
        "system": {"raft": {"election_timeout": "2s..4s"}},
        "workload": {"register": {"clients": 400, "rate": "700/s", "keys": 400}},
        "chaos": [{"at": "4s", "partition": {"isolate": ["n5"]}, "for": "1s"}],
        "check": ["linearizable", "raft-safety"],
    },
    "dynamo-over-regions": {
        "cluster": {"regions": {"us-east-1": 1, "eu-west-1": 1, "ap-southeast-1": 1}, "fsync": "20ms"},
        "system": {"dynamo": {"n": 3, "r": 2, "w": 2}},
        "workload": {"register": {"clients": 400, "rate": "700/s", "keys": 400}},
        "check": [],
    },
}
"""The latency-bound experiments: their waits take tens of milliseconds. Each has more than 5,000 operations."""


class RunResult(NamedTuple):
    """The values of one run that are compared between the fabrics."""

    p50_ms: float
    p99_ms: float
    operations: int
    verdicts: dict[str, Any]
    schedule: list[tuple[Any, ...]]
    too_small: bool  # the run reported that the machine could not keep up


def figures(progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """Both fabrics' results for every experiment, and the simulator's worst relative error."""
    results: dict[str, float] = {}
    with tempfile.TemporaryDirectory() as folder, ray_cluster(None):
        names = list(FILES)[:1] if small else FILES
        errors = [_latency_bound(name, Path(folder), progress, results, small=small) for name in names]
        progress("calibrating")
        capacity = calibration.measure(lambda _: None, Path(folder), small=small)
        results.update(cpu_bound(capacity, progress, small=small))
        progress("what servers end with")
        results["final_states_agree"] = float(final_states(Path(folder) / "quiet", 3 if small else QUIET_S))
    results["p50_error"] = max(p50 for p50, _ in errors)
    results["p99_error"] = max(p99 for _, p99 in errors)
    return results


def _latency_bound(
    name: str, folder: Path, progress: Callable[[str], None], results: dict[str, float], *, small: bool
) -> tuple[float, float]:
    """Run one experiment in pairs, and add both fabrics' values to `results`. Returns the errors of p50 and p99."""
    count, run_s = (1, 5) if small else (PAIRS, 10)
    pairs = []
    for number in range(count):
        pairs.append(until_measured("operations", partial(_run_pair, name, folder, seed=number + 1, run_s=run_s)))
        progress(f"{name} {number + 1}/{count}: {_pair_text(*pairs[-1])}")
    errors = []
    for quantile in ("p50_ms", "p99_ms"):
        sim, ray = (median(getattr(result, quantile) for result in side) for side in zip(*pairs, strict=True))
        results[f"{name}_{quantile}_sim"], results[f"{name}_{quantile}_ray"] = sim, ray
        errors.append(abs(sim / ray - 1))
        results[f"{name}_{quantile.removesuffix('_ms')}_error"] = errors[-1]
    results[f"{name}_runs_too_small"] = sum(ray.too_small for _, ray in pairs)
    results[f"{name}_operations"] = min(result.operations for pair in pairs for result in pair)
    results[f"{name}_verdicts_agree"] = float(all(sim.verdicts == ray.verdicts for sim, ray in pairs))
    results[f"{name}_schedules_agree"] = float(all(sim.schedule == ray.schedule for sim, ray in pairs))
    return errors[0], errors[1]


def _pair_text(sim: RunResult, ray: RunResult) -> str:
    load_1m = f", load {os.getloadavg()[0]:.0f}{', machine too small' if ray.too_small else ''}"
    return (
        f"p50 {sim.p50_ms:.1f} | {ray.p50_ms:.1f} ms, p99 {sim.p99_ms:.1f} | {ray.p99_ms:.1f} ms (sim | ray){load_1m}"
    )


def _run_pair(name: str, store: Path, stretch: int, *, seed: int, run_s: int) -> tuple[RunResult, RunResult] | None:
    sim, ray = (_run_once(name, fabric, store, seed=seed, run_s=run_s * stretch) for fabric in ("sim", "ray"))
    return (sim, ray) if sim and ray else None


def _run_once(name: str, fabric: str, store: Path, *, seed: int, run_s: int) -> RunResult | None:
    experiment = {"name": name, "duration": f"{run_s}s", "warm_up": "2s", **FILES[name]}
    plan = plans_of_mapping(experiment, Changes(fabric=fabric, seed=seed)).plans[0]
    ended: Finished = execute(plan, store, group="parity", watch=lambda _: None)
    if ended.recording is None or ended.summary.failed:
        raise BenchmarkFailed(f"{name} on {fabric}: {ended.summary.failed}")
    metrics = ended.summary.metrics
    if metrics.get("latency_p99_ms") is None:
        return None
    return RunResult(
        p50_ms=metrics["latency_p50_ms"],
        p99_ms=metrics["latency_p99_ms"],
        operations=len(ended.recording.history),
        verdicts={checker: verdict.valid for checker, verdict in ended.summary.verdicts.items()},
        schedule=[(fault.number, fault.fault, fault.planned_ns, fault.nodes) for fault in ended.recording.faults],
        too_small=ended.summary.too_small,
    )


# CPU-bound runs


class Commits(NamedTuple):
    """The throughput and CPU use of a Raft with a fixed number of commands in flight."""

    commits_s: float
    cores: float  # the cores that its hosts kept busy

    @property
    def cpu_us(self) -> float:
        """Processor time of all hosts for one commit."""
        return self.cores * 1e6 / self.commits_s if self.commits_s else math.inf


def cpu_bound(capacity: Capacity, progress: Callable[[str], None], *, small: bool = False) -> dict[str, float]:
    """The commit rate of a Raft without network or disk latency, and the simulator's worst relative error.

    Also reports the processor time per commit and the number of busy cores. Other work on the machine slows Ray's hosts
    but not the simulated ones, and affects the cost less than the rate.
    """
    results, errors = dict[str, float](), list[tuple[float, float]]()
    windows, count = (CPU_WINDOWS[:1], 1) if small else (CPU_WINDOWS, CPU_RUNS)
    for window in windows:
        sim, runs = sim_commits(capacity, window), list[Commits]()
        for number in range(count):
            runs.append(ray_commits(window, small=small))
            progress(
                f"{window} in flight {number + 1}/{count}: {sim.commits_s:,.0f} | {runs[-1].commits_s:,.0f} "
                f"commits/s, {sim.cores:.2f} | {runs[-1].cores:.2f} cores (sim | ray), load {os.getloadavg()[0]:.0f}"
            )
        ray = Commits(*(median(side) for side in zip(*runs, strict=True)))
        for fabric, commits in (("sim", sim), ("ray", ray)):
            results[f"cpu_bound_{window}_commits_s_{fabric}"] = commits.commits_s
            results[f"cpu_bound_{window}_cores_{fabric}"] = commits.cores
            results[f"cpu_bound_{window}_us_a_commit_{fabric}"] = commits.cpu_us
        errors.append((abs(sim.commits_s / ray.commits_s - 1), abs(sim.cpu_us / ray.cpu_us - 1)))
    progress(f"the simulated machine does not know of {NOT_MODELLED}")
    return {
        **results,
        "cpu_bound_error": max(rate for rate, _ in errors),
        "cpu_bound_cost_error": max(us for _, us in errors),
    }


def _busy(window: int, **changes: object) -> Setup:
    servers = (ActorSpec(load.FirstLeads, RaftSettings(election_timeout_ns=(SECOND, 2 * SECOND), batch=1024)),) * 3
    client = ActorSpec(load.Window, load.WindowSettings(window=window))
    fields: dict[str, object] = {"inside_region_rtt_ns": 0, "disk": DiskModel(fsync_ns=0, real=False)}
    return load.setup("parity-cpu", (*servers, client), servers=3, **{**fields, **changes})


def sim_commits(capacity: Capacity, window: int) -> Commits:
    """Measure commits on the simulator, with the machine's costs and cores."""
    loop = FastLoop(_busy(window, machine=capacity.costs), Journal(None, host="parity", origin_ns=0), load.NoFaults())
    for node in range(4):
        loop.start(node)
    client: Any = loop.nodes[3].actor
    done, busy_ns = [], []
    for until_ns in (CPU_SIMULATED_NS[0], sum(CPU_SIMULATED_NS)):
        loop.run_until(until_ns, lambda _: None)
        done.append(client.answers)
        busy_ns.append(0 if loop.machine is None else loop.machine.busy_ns)
    took_s = CPU_SIMULATED_NS[1] / SECOND
    return Commits((done[1] - done[0]) / took_s, (busy_ns[1] - busy_ns[0]) / CPU_SIMULATED_NS[1])


def ray_commits(window: int, *, small: bool = False) -> Commits:
    """Measure commits on Ray, from the client's reply count and the hosts' processor time."""
    from splitbrain.benchmarks.on_ray import SMALL_S, answers_s_and_cores

    warm_up_s, run_s = SMALL_S if small else (CPU_WARM_UP_S, CPU_RUN_S)
    setup = _busy(window, duration_ns=round((warm_up_s + run_s) * SECOND))
    return Commits(*answers_s_and_cores(setup, warm_up_s))


# final states


class Sequence(load.Window):
    """A client that sends COMMANDS writes, one after another, and then stops."""

    def write(self) -> None:
        if self.serial < COMMANDS:
            super().write()

    def on_reply(self, sender: NodeId, reply: Reply) -> None:
        """Send the next write only after a reply."""
        super().on_reply(sender, reply)

    handlers: ClassVar = {**load.Window.handlers, Reply: on_reply}


def final_states(folder: Path, run_s: int = QUIET_S) -> bool:
    """Whether all servers' state machines end up equal on both fabrics. Ray's are rebuilt from the flight recorder."""
    return until_measured("replies on Ray", lambda stretch: _final_states(folder / str(stretch), run_s * stretch))


def _final_states(folder: Path, run_s: int) -> bool | None:
    servers = (ActorSpec(load.FirstLeads, RaftSettings(election_timeout_ns=(SECOND, 2 * SECOND))),) * 3
    client = ActorSpec(Sequence, load.WindowSettings(window=1))
    setup = load.setup(
        "parity-quiet",
        (*servers, client),
        servers=3,
        inside_region_rtt_ns=MS,
        duration_ns=run_s * SECOND,
        record="inputs",
    )
    loop = FastLoop(setup, Journal(None, host="parity", origin_ns=0), load.NoFaults())
    for node in range(4):
        loop.start(node)
    loop.run_until(setup.duration_ns, lambda _: None)
    folder.mkdir(parents=True)
    run(setup, load.NoFaults(), folder, lambda _: None)
    real = FlightLoop(setup)
    real.run(merged(flights_of(folder)), None)
    both = [[_machine(side.nodes[node].actor) for node in range(3)] for side in (loop, real)]
    ended = all(getattr(side.nodes[3].actor, "answers", 0) == COMMANDS for side in (loop, real))
    if not ended:
        return None
    return both[0] == both[1] and len({msgspec.json.encode(state) for state in both[0]}) == 1


def _machine(actor: Actor) -> Any:
    """The state of a server's state machine, which is the same on all servers once no message is in flight."""
    return actor.state()["machine"]
